/* The daemon's state, and the rounds that its single worker runs.
 *
 * An idle round costs two small reads of the system group. The nodes are polled when the records
 * show pending work, and otherwise at intervals.
 *
 * Threads: all fields belong to the worker, except those that `lock` guards. /status reads the
 * guarded fields.
 */
#ifndef TC_SERVICES_AUTOADMIN_SHELL_ROUND_H
#define TC_SERVICES_AUTOADMIN_SHELL_ROUND_H

#include "catalog/stores.h"
#include "core/plan/lease.h"
#include "daemon/daemon.h"
#include "daemon/rpc/daemon_rpc.h"
#include "daemon/worker.h"
#include "metrics.h"
#include "observe/shell_seen.h"
#include "options.h"
#include "publish/shell_counts.h"
#include "publish/shell_directory.h"
#include "reshape/shell_orders.h"

#include <pthread.h>

struct autoadmin {
    struct daemon daemon;
    struct autoadmin_options options;
    struct autoadmin_metrics metrics;
    struct daemon_rpc rpc;
    struct catalog system;
    struct catalog_stores stores; /* the storage nodes that `system` uses */
    uint64_t stores_ns;           /* time of the last node discovery */
    struct plan_lease lease;
    struct plan_out plan;
    struct shell_directory directory;
    struct shell_orders orders; /* this round's splits and merges */
    struct shell_counts counts;
    uint64_t nodes_polled_ns;
    struct shell_seen idle; /* cluster state at the last idle round */
    uint64_t tables_seen;   /* hash of the table records when no action was last needed */
    struct tc_buf deleting; /* ids of the tables that the previous round saw DELETING */
    bool healing;           /* a group is changing its members or waiting to */
    bool busy;              /* the last round had pending work */
    uint64_t acted_ns;      /* time of the last round that executed an action; 0 if none */
    uint32_t done_count;    /* actions that succeeded in the last round */
    bool catalog_available; /* the system group responded in the last round */
    pthread_mutex_t lock;   /* guards `seen`, which /status reads on the admin thread */
    struct autoadmin_seen {
        struct plan_out plan; /* only its texts and counts are used */
        uint64_t directory_version;
        uint32_t tables;
        uint32_t orders; /* splits and merges in progress */
        bool holder;
    } seen;
    bool holder;
};

/* The worker's run function; `user` is the struct autoadmin. */
uint64_t shell_round_run(void *user, void **entries, size_t count, uint64_t now_ns);
/* The daemon's status callback, which runs on the admin thread. */
void shell_round_status(void *user, struct tc_buf *ret_json);

#endif
