/* plan: the machines and settings of a cluster, which `tercet init` keeps in
 * DIRECTORY/cluster.conf, and the roles that follow from them. Failures are reported on standard
 * error.
 *
 * Roles depend on the order of the machines. Adding or removing a machine never takes a role from
 * another one.
 */
#ifndef TC_CLI_SETUP_PLAN_H
#define TC_CLI_SETUP_PLAN_H

#include "base/buf.h"

enum {
    PLAN_MACHINES_MAX = 64,
    PLAN_HOST_BYTES = 256,
    PLAN_NAME_BYTES = 65,
    PLAN_URL_BYTES = 1025,
    PLAN_PATH_BYTES = 4096,
    PLAN_ZONES_MIN = 3,
};

#define PLAN_CANARY_ACCESS_KEY "tercet-canary"

struct plan_machine {
    char zone[33];
    char host[PLAN_HOST_BYTES]; /* letters, digits and ".:-_" */
    unsigned number;            /* in its zone, from 1 */
};

struct plan {
    const char *directory;
    char cluster[PLAN_NAME_BYTES];
    char archive[PLAN_URL_BYTES];
    /* Empty in the plan of a cluster that an older release set up. Its configuration then gets
     * nothing that those releases reject, so that an upgrade can still be rolled back. */
    char buckets[PLAN_URL_BYTES];
    char allowed_buckets[PLAN_URL_BYTES];
    bool has_s3_credentials;
    char access_key[32];
    char secret_key[64];
    /* Empty if routers and canaries use the machine's certificate and the clients' access key. */
    char canary_secret_key[64];
    size_t count;
    struct plan_machine machines[PLAN_MACHINES_MAX];
    /* The highest number of a removed machine in each zone. Numbers are not used again, because
     * `tercet drain` marks a node by its name, and the mark would apply to the successor. */
    size_t retired_count;
    struct plan_machine retired[PLAN_MACHINES_MAX];
};

/* A directory without cluster.conf gives the defaults and no machines. */
bool plan_load(const char *directory, struct plan *ret_plan);
/* The same, but it is an error if there are no machines. */
bool plan_load_existing(const char *directory, struct plan *ret_plan);
bool plan_save(const struct plan *p);

/* Whether text is 1 to max letters, digits and ".:-_". */
bool plan_is_name(const char *text, size_t max);
/* text: ZONE=HOST. Adding a machine that is there already succeeds and changes nothing. */
bool plan_add(struct plan *p, const char *text);
bool plan_remove(struct plan *p, const char *host);
/* The machine's index, or SIZE_MAX. */
size_t plan_find(const struct plan *p, const char *host);
size_t plan_zone_count(const struct plan *p);
void plan_machine_directory(const struct plan *p, size_t at, char ret_path[PLAN_PATH_BYTES]);

bool plan_has_roles(const struct plan *p);
/* Each machine has so many of the certificates in enum certificates_holder. */
unsigned plan_certificate_count(const struct plan *p);

bool plan_is_s3(const char *url);
/* Whether the machine with this index runs the daemon, such as "archiver". */
bool plan_runs(const struct plan *p, size_t at, const char *daemon);

/* Print the command that copies the machine's directory to it. */
void plan_print_install(const struct plan *p, size_t at);
/* Print text as one word of a shell command. */
void plan_print_word(const char *text);

#endif
