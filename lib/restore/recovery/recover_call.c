/* The requests that a recovery sends to storage nodes. */
#include "engine/system/system.h"
#include "proto/bytes.h"
#include "restore/recovery/recover_plan.h"
#include "rpc/unary.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    ALIVE_DEADLINE_MS = 5000,
};

tc_err recover_call(struct cluster *c, const struct recover_group *g, size_t node,
                    const struct recover_options *apply, Tercet__Pb__RecoverReply **ret_reply) {
    Tercet__Pb__RecoverRequest req = TERCET__PB__RECOVER_REQUEST__INIT;
    struct tc_buf packed = {0}, response = {0};
    req.group_id = g->group->group_id;
    if (apply) {
        req.store_uuid = c->reports[node]->store_uuid;
        req.lost = (uint32_t *)(uintptr_t)g->lost;
        req.n_lost = g->lost_count;
        req.without_archive = apply->without_archive;
    }
    proto_append(&packed, &req.base);
    tc_err err = rpc_unary_wait(c->rpc, c->storage[node], "/tercet.Storage/Recover",
                                tc_buf_slice(&packed), CLUSTER_DEADLINE_MS, &response);
    if (err == TC_OK)
        *ret_reply = tercet__pb__recover_reply__unpack(NULL, response.len, response.data);
    if (err == TC_OK && *ret_reply == NULL)
        err = TC_ECORRUPT;
    tc_buf_deinit(&packed);
    tc_buf_deinit(&response);
    return err;
}

tc_err recover_accept_rollback(struct cluster *c, size_t node, size_t *ret_fenced) {
    const Tercet__Pb__NodeInfoReply *n = c->reports[node];
    Tercet__Pb__RecoverRequest req = TERCET__PB__RECOVER_REQUEST__INIT;
    struct tc_buf packed = {0}, response = {0};
    *ret_fenced = 0;
    for (size_t i = 0; i < n->n_replicas; i++)
        *ret_fenced += recover_is_fenced(n->replicas[i]);
    if (*ret_fenced == 0)
        return TC_OK;
    req.store_uuid = n->store_uuid;
    req.accept_rollback = true;
    proto_append(&packed, &req.base);
    tc_err err = rpc_unary_wait(c->rpc, c->storage[node], "/tercet.Storage/Recover",
                                tc_buf_slice(&packed), CLUSTER_DEADLINE_MS, &response);
    tc_buf_deinit(&packed);
    tc_buf_deinit(&response);
    return err;
}

static bool probe_replica(struct cluster *c, size_t node,
                          const Tercet__Pb__ReplicaAliveRequest *req) {
    struct tc_buf packed = {0}, response = {0};
    proto_append(&packed, &req->base);
    tc_err err = rpc_unary_wait(c->rpc, c->storage[node], "/tercet.Storage/ReplicaAlive",
                                tc_buf_slice(&packed), ALIVE_DEADLINE_MS, &response);
    Tercet__Pb__ReplicaAliveReply *reply =
        err == TC_OK ? tercet__pb__replica_alive_reply__unpack(NULL, response.len, response.data)
                     : NULL;
    bool alive = reply && reply->alive;
    if (reply)
        tercet__pb__replica_alive_reply__free_unpacked(reply, NULL);
    tc_buf_deinit(&packed);
    tc_buf_deinit(&response);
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
