/* State shared by the files of admit: the per-table shares, and the worker that refreshes them. */
#ifndef TC_CLUSTER_ADMIT_ADMIT_PRIVATE_H
#define TC_CLUSTER_ADMIT_ADMIT_PRIVATE_H

#include "base/list.h"
#include "base/map.h"
#include "cluster/admit/admit.h"
#include "core/quota/share.h"
#include "daemon/rpc/peers.h"
#include "daemon/worker.h"
#include "rpc/message.h"

#include <pthread.h>

struct admit_table {
    uint64_t table_id;
    uint64_t version;
    struct quota_share shares[2]; /* read, write */
    struct quota own[2];          /* computes the shares locally if no gac is configured */
    struct tc_list active;        /* linked into admit.active while there is usage to report */
    uint64_t seen_ns;
};

struct admit {
    pthread_mutex_t lock;
    struct tc_map tables;
    struct tc_list active; /* of admit_table */
    struct daemon_peers *gac_peers;
    const struct daemon_peer_list *gac; /* acquired while the worker runs; may be empty */
    bool has_gac;                       /* --gac was given */
    const char *router;
    uint64_t on_demand_units_max;
    struct daemon_worker *worker;
    bool woken;       /* the worker has been asked to run immediately */
    uint64_t next_ns; /* otherwise, the time of its next run */
    uint64_t swept_ns;
    uint32_t routers;  /* number of routers as last reported by a gac; 0 if unknown */
    uint64_t count_ns; /* when to request that number again */
};

void admit__free_table(struct admit_table *t);
/* daemon_worker_config.run; user: struct admit. */
uint64_t admit__refresh_shares(void *user, void **entries, size_t count, uint64_t now_ns);

#endif
