/* The requests that a recovery sends to storage nodes. */
#include "engine/system/system.h"
#include "proto/methods.h"
#include "restore/recovery/recover_plan.h"
#include "rpc/target.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    ALIVE_DEADLINE_MS = 5000,
};

tc_err recover_call(struct cluster *c, const struct recover_group *g, size_t node,
                    const struct recover_options *apply, Tercet__Pb__RecoverReply **ret_reply) {
    Tercet__Pb__RecoverRequest req = TERCET__PB__RECOVER_REQUEST__INIT;
    req.group_id = g->group->group_id;
    if (apply) {
        req.store_uuid = c->reports[node]->store_uuid;
        req.lost = (uint32_t *)(uintptr_t)g->lost;
        req.n_lost = g->lost_count;
        req.without_archive = apply->without_archive;
    }
    return proto_call_recover(rpc_target(c->rpc, c->storage[node], CLUSTER_DEADLINE_MS), &req,
                              ret_reply);
}

tc_err recover_accept_rollback(struct cluster *c, size_t node, size_t *ret_fenced) {
    const Tercet__Pb__NodeInfoReply *n = c->reports[node];
    Tercet__Pb__RecoverRequest req = TERCET__PB__RECOVER_REQUEST__INIT;
    *ret_fenced = 0;
    for (size_t i = 0; i < n->n_replicas; i++)
        *ret_fenced += recover_is_fenced(n->replicas[i]);
    if (*ret_fenced == 0)
        return TC_OK;
    req.store_uuid = n->store_uuid;
    req.accept_rollback = true;
    return proto_call(rpc_target(c->rpc, c->storage[node], CLUSTER_DEADLINE_MS),
                      RPC_STORAGE_RECOVER, &req.base, NULL);
}

static bool probe_replica(struct cluster *c, size_t node,
                          const Tercet__Pb__ReplicaAliveRequest *req) {
    const struct proto_target to = rpc_target(c->rpc, c->storage[node], ALIVE_DEADLINE_MS);
    Tercet__Pb__ReplicaAliveReply *reply;
    bool alive = proto_call_replica_alive(to, req, &reply) == TC_OK && reply->alive;
    tercet__pb__replica_alive_reply__free_unpacked(reply, NULL);
    return alive;
}

bool recover_is_reached(struct cluster *c, uint64_t group_id, const Tercet__Pb__Member *m) {
    Tercet__Pb__ReplicaAliveRequest req = TERCET__PB__REPLICA_ALIVE_REQUEST__INIT;
    req.group_id = group_id;
    req.replica_id = m->replica_id;
    req.store_uuid = m->store_uuid;
    req.addr = m->addr;
    for (size_t i = 0; i < c->storage_count; i++)
        if (c->reports[i] && strcmp(c->storage[i], m->addr) != 0)
            return probe_replica(c, i, &req);
    return false;
}
