/* What `tercet recover` asks of storage nodes. */
#include "engine/system/system.h"
#include "proto/bytes.h"
#include "recovery/recover_plan.h"
#include "rpc/unary.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    ALIVE_DEADLINE_MS = 5000,
};

tc_err recover_call(struct cluster *c, const struct recover_group *g, size_t node,
                    const struct recover_options *order, Tercet__Pb__RecoverReply **ret_reply) {
    Tercet__Pb__RecoverRequest req = TERCET__PB__RECOVER_REQUEST__INIT;
    struct tc_buf packed = {0}, answer = {0};
    req.group_id = g->group->group_id;
    if (order) {
        req.store_uuid = c->reports[node]->store_uuid;
        req.lost = (uint32_t *)(uintptr_t)g->lost;
        req.n_lost = g->lost_count;
        req.without_archive = order->without_archive;
    }
    proto_append(&packed, &req.base);
    tc_err err = rpc_unary_wait(c->rpc, c->storage[node], "/tercet.Storage/Recover",
                                tc_buf_slice(&packed), CLUSTER_DEADLINE_MS, &answer);
    if (err == TC_OK)
        *ret_reply = tercet__pb__recover_reply__unpack(NULL, answer.len, answer.data);
    if (err == TC_OK && *ret_reply == NULL)
        err = TC_ECORRUPT;
    tc_buf_deinit(&packed);
    tc_buf_deinit(&answer);
    return err;
}

/* The cluster allocates ids as soon as the system group has a leader, for example in splits. */
static int finish_accept(struct cluster *c, size_t node, size_t fenced) {
    struct groups g = {0};
    if (!c->json)
        printf("%s had %zu fenced replicas; all of its replicas vote now\n", c->reports[node]->node,
               fenced);
    bool responds = cluster_ask(c) > 0;
    groups_of(c, &g);
    const struct group *system = groups_find(&g, SYSTEM_GID);
    bool skips = fenced > 0 && system && recover_has_quorum(c, SYSTEM_GID, system->members);
    uint64_t next_id = skips ? recover_skip_ids(c, &g) : 0;
    groups_free(&g);
    if (!responds)
        fprintf(stderr, "tercet recover: no storage node responds any more; run `tercet recover "
                        "--skip-ids` when they do\n");
    if (c->json && next_id != 0)
        printf("{\"accepted\":%zu,\"next_id\":%" PRIu64 "}\n", fenced, next_id);
    else if (c->json)
        printf("{\"accepted\":%zu}\n", fenced);
    else if (next_id != 0)
        recover_print_next_id(next_id);
    else if (fenced > 0 && !skips)
        printf("No ids were skipped, because the system group has no quorum yet: continue with "
               "docs/runbooks/rolled-back.md\n");
    return responds && (!skips || next_id != 0) ? 0 : 1;
}

static int accept_on(struct cluster *c, size_t node) {
    const Tercet__Pb__NodeInfoReply *n = c->reports[node];
    Tercet__Pb__RecoverRequest req = TERCET__PB__RECOVER_REQUEST__INIT;
    struct tc_buf packed = {0}, answer = {0};
    size_t fenced = 0;
    for (size_t i = 0; i < n->n_replicas; i++)
        fenced += recover_is_fenced(n->replicas[i]);
    req.store_uuid = n->store_uuid;
    req.accept_rollback = true;
    proto_append(&packed, &req.base);
    tc_err err = fenced == 0 ? TC_OK
                             : rpc_unary_wait(c->rpc, c->storage[node], "/tercet.Storage/Recover",
                                              tc_buf_slice(&packed), CLUSTER_DEADLINE_MS, &answer);
    if (err != TC_OK)
        fprintf(stderr, "tercet recover: %s did not remove its fences: %s\n", n->node,
                tc_err_text(err));
    tc_buf_deinit(&packed);
    tc_buf_deinit(&answer);
    return err == TC_OK ? finish_accept(c, node, fenced) : 1;
}

int recover_accept_rollback(struct cluster *c, const char *node) {
    for (size_t i = 0; i < c->storage_count; i++)
        if (c->reports[i] && strcmp(c->reports[i]->node, node) == 0)
            return accept_on(c, i);
    fprintf(stderr,
            "tercet recover: no storage node named %s responds; `tercet nodes` lists them\n", node);
    return 1;
}

static bool ask_alive(struct cluster *c, size_t node, const Tercet__Pb__ReplicaAliveRequest *req) {
    struct tc_buf packed = {0}, answer = {0};
    proto_append(&packed, &req->base);
    tc_err err = rpc_unary_wait(c->rpc, c->storage[node], "/tercet.Storage/ReplicaAlive",
                                tc_buf_slice(&packed), ALIVE_DEADLINE_MS, &answer);
    Tercet__Pb__ReplicaAliveReply *reply =
        err == TC_OK ? tercet__pb__replica_alive_reply__unpack(NULL, answer.len, answer.data)
                     : NULL;
    bool alive = reply && reply->alive;
    if (reply)
        tercet__pb__replica_alive_reply__free_unpacked(reply, NULL);
    tc_buf_deinit(&packed);
    tc_buf_deinit(&answer);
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
            return ask_alive(c, i, &req);
    return false;
}
