/* A blocking client of this cluster's tercet-replicator daemons (proto/region.proto).
 * Results are allocated in the arena, which must have no limit. */
#ifndef TC_CLUSTER_CATALOG_REPLICATOR_H
#define TC_CLUSTER_CATALOG_REPLICATOR_H

#include "cluster/catalog/catalog.h"
#include "proto/region.pb-c.h"

struct catalog_replicator {
    const char *node;
    Tercet__Pb__ReplicatorRecord *record; /* its `region` is not NULL */
};

struct catalog_replicators {
    struct rpc *rpc;
    struct catalog_replicator *at;
    size_t count;
    size_t turn; /* index of the daemon to try first */
};

/* Read the leases; a daemon that has crashed may still have one. Errors: as catalog_read. */
TC_MUST_USE tc_err catalog_replicators_find(struct catalog *c, struct tc_arena *arena,
                                            struct catalog_replicators *ret_replicators);
/* Call one daemon. *ret_reply is always set, and has a `problem` after an error. */
TC_MUST_USE tc_err catalog_replicator_call(struct rpc *rpc, const char *addr,
                                           const Tercet__Pb__RegionRequest *request,
                                           uint32_t deadline_ms, struct tc_arena *arena,
                                           Tercet__Pb__RegionReply **ret_reply);
/* Like catalog_replicator_call, but try the daemons in turn, each with the full deadline. A change
 * or forward whose outcome is unknown is not repeated. Without daemons: TC_EUNAVAILABLE. */
TC_MUST_USE tc_err catalog_replicators_call(struct catalog_replicators *r,
                                            const Tercet__Pb__RegionRequest *request,
                                            uint32_t deadline_ms, struct tc_arena *arena,
                                            Tercet__Pb__RegionReply **ret_reply);

#endif
