/* The kinds of daemon, and what the programs that set up, start and watch a cluster know about
 * each.
 *
 * tools/lint/daemons.py checks the package, the Compose files and the Helm chart against the table.
 */
#ifndef TC_DAEMON_KINDS_H
#define TC_DAEMON_KINDS_H

#include <stdint.h>

/* `tercet status` shows the kinds in this order. The numbers are never stored or sent. */
enum daemon_id {
    DAEMON_STORAGE,
    DAEMON_ROUTER,
    DAEMON_MEMDS,
    DAEMON_GAC,
    DAEMON_ARCHIVER,
    DAEMON_SCRUBBER,
    DAEMON_BACKUP,
    DAEMON_AUTOADMIN,
    DAEMON_CANARY,
    DAEMON_STREAMS,
    DAEMON_TRIGGER,
    DAEMON_REPLICATOR,
    DAEMON_CONSOLE,
    DAEMON_KIND_COUNT,
};

/* Clients stop before their servers. A router finishes its requests immediately while the storage
 * nodes are up, but retries for ten seconds once they are gone. */
enum daemon_stop_stage {
    DAEMON_STOP_FIRST, /* the daemons that are not needed to serve requests */
    DAEMON_STOP_ROUTERS,
    DAEMON_STOP_STREAMS,
    DAEMON_STOP_LAST,
};

enum daemon_need {
    DAEMON_NEEDS_DISK = 1 << 0, /* a data directory */
    DAEMON_NEEDS_ARCHIVE = 1 << 1,
    DAEMON_NEEDS_ROOT_KEY = 1 << 2,
    DAEMON_NEEDS_REGION = 1 << 3,     /* the name of the cluster's region */
    DAEMON_NEEDS_ACCESS_KEY = 1 << 4, /* an access key of its own that the routers accept */
};

enum {
    DAEMON_ADMIN_PORT_OFFSET = 100, /* from rpc_port */
};

#define DAEMON_BIT(id) (1U << (id))

struct daemon_kind {
    const char *name;             /* "storage" for tercet-storage */
    const char *certificate_role; /* see rpc/role.h; NULL if its certificate is unrestricted */
    /* The DAEMON_BIT of each kind whose addresses `tercet local` passes as flags. A rollback passes
     * the same flags to an older program, so peers that were added later go in the environment. */
    unsigned peers;
    unsigned needs; /* a set of enum daemon_need */
    enum daemon_stop_stage stop_stage;
    /* The position in an upgrade, below DAEMON_KIND_COUNT. Servers come before their clients. The
     * canaries come last, because they watch the upgrade. */
    unsigned upgrade_rank;
    uint16_t rpc_port; /* on a machine that `tercet init` sets up */
    bool is_optional;  /* a cluster without one is healthy */
};

extern const struct daemon_kind daemon_kinds[DAEMON_KIND_COUNT];

/* Return the kind with this name, or NULL. */
const struct daemon_kind *daemon_kind_find(const char *name);
/* Return true if the named kind has this need. An unknown kind needs nothing. */
bool daemon_kind_needs(const char *name, enum daemon_need need);

#endif
