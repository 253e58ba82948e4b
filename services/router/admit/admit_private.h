/* Shared by the files of admit: what requests are held to, and who asks for it. */
#ifndef TC_ROUTER_ADMIT_PRIVATE_H
#define TC_ROUTER_ADMIT_PRIVATE_H

#include "base/list.h"
#include "base/map.h"
#include "core/quota/share.h"
#include "daemon/rpc/peers.h"
#include "daemon/worker.h"
#include "router/admit/admit.h"
#include "rpc/message.h"

#include <pthread.h>

struct admit_table {
    uint64_t table_id;
    uint64_t version;
    struct quota_share shares[2]; /* read, write */
    struct quota own[2];          /* without a gac: the division, by this router alone */
    struct tc_list active;        /* in admit.active while something is to be reported */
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
    bool woken;       /* the worker will look at once */
    uint64_t next_ns; /* otherwise then */
    uint64_t swept_ns;
    uint32_t routers;  /* of the cluster, as a gac told it last; 0: none has */
    uint64_t count_ns; /* then a gac is asked for that number */
};

void admit__free_table(struct admit_table *t);
/* daemon_worker_config.run; user: struct admit. */
uint64_t admit__ask_run(void *user, void **entries, size_t count, uint64_t now_ns);

#endif
