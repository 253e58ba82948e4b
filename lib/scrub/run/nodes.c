#include "scrub/run/run_private.h"

#include "base/assert.h"
#include "proto/bytes.h"

#include <stdlib.h>

static uint64_t group_id_of(const Tercet__Pb__ReplicaInfo *r) {
    return r->partition ? r->partition->group_id : 0;
}

static int by_group_id(const void *a, const void *b) {
    const Tercet__Pb__ReplicaInfo *const *x = a, *const *y = b;
    return (group_id_of(*x) > group_id_of(*y)) - (group_id_of(*x) < group_id_of(*y));
}

/* Return the position of the first replica whose group ID is at least group_id. */
static size_t lower_bound(const Tercet__Pb__NodeInfoReply *info, uint64_t group_id) {
    size_t low = 0, high = info->n_replicas;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (group_id_of(info->replicas[middle]) < group_id)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const Tercet__Pb__ReplicaInfo *scrub__find_replica(const Tercet__Pb__NodeInfoReply *info,
                                                   uint64_t group_id) {
    size_t at = info ? lower_bound(info, group_id) : 0;
    bool found = info && at < info->n_replicas && group_id_of(info->replicas[at]) == group_id;
    return found ? info->replicas[at] : NULL;
}

void scrub_nodes_query(const struct scrub_env *env, const char *const *addrs, size_t count,
                       struct scrub_nodes *ret_nodes) {
    *ret_nodes = (struct scrub_nodes){.count = count < SCRUB_NODES_MAX ? count : SCRUB_NODES_MAX};
    for (size_t i = 0; i < ret_nodes->count; i++) {
        struct tc_buf reply = {0};
        ret_nodes->node[i].addr = addrs[i];
        if (env->ask(env->user, addrs[i], "/tercet.Storage/NodeInfo", TC_SLICE_EMPTY,
                     SCRUB_DEADLINE_MS, &reply) == TC_OK)
            ret_nodes->node[i].info =
                tercet__pb__node_info_reply__unpack(NULL, reply.len, reply.data);
        tc_buf_deinit(&reply);
        Tercet__Pb__NodeInfoReply *info = ret_nodes->node[i].info;
        if (info && info->n_replicas > 0)
            qsort((void *)info->replicas, info->n_replicas, sizeof(void *), by_group_id);
    }
}

void scrub_nodes_deinit(struct scrub_nodes *n) {
    for (size_t i = 0; i < n->count; i++)
        if (n->node[i].info)
            tercet__pb__node_info_reply__free_unpacked(n->node[i].info, NULL);
    n->count = 0;
}

/* A group that was split or merged holds no data any more, and its successors are scrubbed instead.
 * A sealed group cannot log a scrub marker. */
static bool has_ended(const Tercet__Pb__ReplicaInfo *r) {
    return (r->split && r->split->n_children > 0) ||
           (r->merge && r->merge->state >= TERCET__PB__MERGE_STATE__MERGE_MADE) ||
           (r->seal && r->seal->state == TERCET__PB__SEAL_STATE__SEAL_DONE);
}

bool scrub__has_ended(const struct scrub_nodes *n, uint64_t group_id) {
    return scrub_nodes_unreachable(n, /* ret_text= */ NULL) == 0 &&
           scrub_nodes_next_group_id(n, group_id - 1) != group_id;
}

void scrub__nodes_query_again(const struct scrub_env *env, const struct scrub_nodes *known,
                              struct scrub_nodes *ret_nodes) {
    const char *addrs[SCRUB_NODES_MAX] = {NULL};
    for (size_t i = 0; i < known->count; i++)
        addrs[i] = known->node[i].addr;
    scrub_nodes_query(env, addrs, known->count, ret_nodes);
}

void scrub__nodes_refresh(const struct scrub_env *env, struct scrub_nodes *n) {
    struct scrub_nodes now;
    scrub__nodes_query_again(env, n, &now);
    scrub_nodes_deinit(n);
    *n = now;
}

uint64_t scrub_nodes_next_group_id(const struct scrub_nodes *n, uint64_t group_id) {
    uint64_t next = 0;
    for (size_t i = 0; i < n->count; i++) {
        const Tercet__Pb__NodeInfoReply *info = n->node[i].info;
        size_t k = info ? lower_bound(info, group_id + 1) : 0;
        while (info && k < info->n_replicas && has_ended(info->replicas[k]))
            k++;
        if (info && k < info->n_replicas && (next == 0 || group_id_of(info->replicas[k]) < next))
            next = group_id_of(info->replicas[k]);
    }
    return next;
}

static bool is_healthy_at(const Tercet__Pb__ReplicaInfo *r, uint64_t index) {
    return r->last == index && r->applied == index && strcmp(r->state, "ok") == 0;
}

uint64_t scrub_nodes_idle_index(const struct scrub_nodes *n, uint64_t group_id) {
    const Tercet__Pb__Partition *newest = NULL;
    uint64_t index = 0;
    size_t healthy = 0;
    for (size_t i = 0; i < n->count; i++) {
        const Tercet__Pb__ReplicaInfo *r = scrub__find_replica(n->node[i].info, group_id);
        if (r == NULL)
            continue;
        if (newest == NULL || r->partition->epoch > newest->epoch)
            newest = r->partition;
        index = index ? index : r->last;
        if (!is_healthy_at(r, index))
            return 0;
        healthy++;
    }
    return newest && healthy == newest->n_members ? index : 0;
}

size_t scrub_nodes_unreachable(const struct scrub_nodes *n, struct tc_buf *ret_text) {
    size_t count = 0;
    for (size_t i = 0; i < n->count; i++) {
        if (n->node[i].info)
            continue;
        if (ret_text)
            tc_buf_printf(ret_text, "%s%s", count ? ", " : "no response from storage ",
                          n->node[i].addr);
        count++;
    }
    return count;
}

tc_err scrub__call_replica(const struct scrub_run *p, const struct scrub_run_replica *r,
                           const char *method, const ProtobufCMessage *request,
                           uint32_t deadline_ms, struct tc_buf *ret_reply) {
    if (r->addr == NULL)
        return TC_EUNAVAILABLE;
    struct tc_buf packed = {0};
    proto_append(&packed, request);
    tc_buf_clear(ret_reply);
    tc_err err =
        p->env->ask(p->env->user, r->addr, method, tc_buf_slice(&packed), deadline_ms, ret_reply);
    tc_buf_deinit(&packed);
    return err;
}
