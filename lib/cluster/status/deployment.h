/* How a cluster is deployed, and the commands with which an operator manages it there.
 *
 * Only deployment_detect does I/O. Texts are returned by value, without backquotes, so a call can
 * be an argument: printf("Run `%s`.", deployment_start(&d, &daemon).text). Capital letters, such as
 * HOST, stand for what is not known. */
#ifndef TC_CLUSTER_STATUS_DEPLOYMENT_H
#define TC_CLUSTER_STATUS_DEPLOYMENT_H

#include <stddef.h>

enum {
    DEPLOYMENT_NAME_BYTES = 129,
    DEPLOYMENT_PATH_BYTES = 1024,
    DEPLOYMENT_TEXT_BYTES = 3 * DEPLOYMENT_PATH_BYTES,
};

enum deployment_kind {
    DEPLOYMENT_SYSTEMD, /* the package; assumed unless something points to another kind */
    DEPLOYMENT_LOCAL,   /* `tercet local up` */
    DEPLOYMENT_COMPOSE,
    DEPLOYMENT_KUBERNETES,
};

/* A zeroed struct is valid. It holds no pointers. */
struct deployment {
    enum deployment_kind kind;
    bool has_docs; /* the manual is installed in /usr/share/tercet */
    /* Local: the cluster's directory. The caller may set `is_default` if commands need no --data.
     */
    char directory[DEPLOYMENT_PATH_BYTES];
    bool is_default;
    /* Kubernetes: the prefix of the objects' names, their namespace, and a storage pod. */
    char name[DEPLOYMENT_NAME_BYTES];
    char space[DEPLOYMENT_NAME_BYTES];
    char pod[DEPLOYMENT_NAME_BYTES];
};

/* What a process knows about its cluster. Any string may be NULL or empty. */
struct deployment_facts {
    const char *local_directory;
    const char *cluster; /* its name */
    const char *storage; /* the address of any storage node */
    /* deployment_detect fills in the rest. */
    bool is_compose_container;
    bool has_docs;
};

/* Only `role` is required. The other strings may be NULL or empty. */
struct deployment_daemon {
    const char *role; /* "storage" */
    const char *node; /* ignored if it is an address */
    const char *zone;
    const char *address; /* HOST:PORT */
};

struct deployment_text {
    char text[DEPLOYMENT_TEXT_BYTES];
};

struct deployment deployment_recognize(const struct deployment_facts *facts);
/* Add what the environment and the file system tell to `facts`, and recognize the deployment. */
struct deployment deployment_detect(struct deployment_facts facts);
/* Return "systemd", "local", "compose" or "kubernetes". */
const char *deployment_name(const struct deployment *d);

/* With Compose, these three apply to all instances of the daemon's service. */
struct deployment_text deployment_start(const struct deployment *d,
                                        const struct deployment_daemon *daemon);
struct deployment_text deployment_restart(const struct deployment *d,
                                          const struct deployment_daemon *daemon);
struct deployment_text deployment_log(const struct deployment *d,
                                      const struct deployment_daemon *daemon);
/* Start every daemon that is stopped. With systemd, this covers only the machine at `address`,
 * which may be NULL. Kubernetes starts pods automatically, so there the command lists them. */
struct deployment_text deployment_start_all(const struct deployment *d, const char *address);

/* Add an instance of a role, or for storage a node to each zone. `existing` lists the role's
 * daemons, running or not. The text is empty if the deployment cannot scale the role. */
struct deployment_text deployment_add(const struct deployment *d, const char *role,
                                      const struct deployment_daemon *existing, size_t count);

/* Run `tercet` on this cluster with `arguments`, such as "heal --watch". */
struct deployment_text deployment_tercet(const struct deployment *d, const char *arguments);
/* Return where a page such as "docs/runbooks/lost-node.md" can be read. */
struct deployment_text deployment_page(const struct deployment *d, const char *page);

#endif
