/* A merge needs the replicas of both groups on the same nodes. This file finds the differences and
 * removes them one replica at a time, by writing move requests that healing executes. */
#include "../execute/shell_execute_private.h"
#include "../observe/shell_groups.h"
#include "base/assert.h"
#include "env/posix/posix.h"
#include "proto/methods.h"
#include "shell_orders_private.h"

static bool has_member_on(const struct plan_group *g, uint32_t node) {
    for (uint32_t i = 0; i < g->member_count; i++)
        if (g->members[i].node_index == node)
            return true;
    return false;
}

static bool holds_replica(const struct shell_view *v, uint32_t node, uint64_t group_id) {
    struct shell_span span = shell_groups_replicas(v, group_id);
    for (uint32_t i = span.first; i < span.end; i++)
        if (v->snapshot.replicas[i].node_index == node)
            return true;
    return false;
}

static bool is_moving(const struct shell_view *v, uint64_t group_id) {
    for (uint32_t i = 0; i < v->snapshot.order_count; i++)
        if (v->snapshot.orders[i].group_id == group_id)
            return true;
    const struct plan_group *g = shell_groups_find(v, group_id);
    return g && g->changing;
}

void shell_order_observe_alignment(const struct shell_order *o, const struct shell_view *v,
                                   struct reshape_view *seen) {
    const uint64_t *group_ids = o->message.parents;
    const struct plan_group *left = shell_groups_find(v, group_ids[0]),
                            *right = shell_groups_find(v, group_ids[1]);
    uint32_t shared = 0, covered = 0;
    seen->moving = is_moving(v, group_ids[0]) || is_moving(v, group_ids[1]);
    for (uint32_t i = 0; left && i < left->member_count; i++) {
        uint32_t node = left->members[i].node_index;
        shared += right && node != PLAN_NODE_NONE && has_member_on(right, node);
        covered += node != PLAN_NODE_NONE && holds_replica(v, node, group_ids[1]);
    }
    seen->aligned = left && right && !seen->moving && left->member_count == right->member_count &&
                    shared == left->member_count;
    seen->leader_covered = left && holds_replica(v, left->leader_node, group_ids[1]);
    seen->quorum_covered = left && 2 * covered > left->member_count;
}

/* Return a member of g that can move to node `to` without sharing a zone with another member of g.
 */
static const struct plan_member *pick_member(const struct shell_view *v, const struct plan_group *g,
                                             uint64_t other_group_id, uint32_t to) {
    struct tc_slice zone = v->snapshot.nodes[to].zone;
    for (uint32_t i = 0; i < g->member_count; i++) {
        const struct plan_member *m = &g->members[i];
        bool apart =
            m->node_index != PLAN_NODE_NONE && !holds_replica(v, m->node_index, other_group_id);
        for (uint32_t k = 0; k < g->member_count; k++)
            apart = apart && (k == i || !tc_slice_eq(g->members[k].zone, zone));
        if (apart)
            return m;
    }
    return NULL;
}

tc_err shell_order_move(const struct shell_order *o, struct catalog *c, const struct shell_view *v,
                        uint32_t index) {
    uint64_t group_id = o->message.parents[index], other_group_id = o->message.parents[1 - index];
    const struct plan_group *g = shell_groups_find(v, group_id);
    if (g == NULL)
        return TC_EUNAVAILABLE;
    for (uint32_t to = 0; to < v->snapshot.node_count; to++) {
        if (!v->snapshot.nodes[to].alive || !holds_replica(v, to, other_group_id) ||
            holds_replica(v, to, group_id))
            continue;
        const struct plan_member *m = pick_member(v, g, other_group_id, to);
        if (m && v->reports[m->node_index])
            return shell_request_move(c, v, group_id, m->node_index, to, posix_wall_ms());
    }
    return TC_ELIMIT;
}

tc_err shell_order_transfer(const struct shell_order *o, struct catalog *c,
                            const struct shell_view *v) {
    const struct plan_group *g = shell_groups_find(v, o->message.parents[0]);
    for (uint32_t i = 0; g && i < g->member_count; i++) {
        const struct plan_member *m = &g->members[i];
        if (m->log || m->node_index == PLAN_NODE_NONE ||
            !holds_replica(v, m->node_index, o->message.parents[1]))
            continue;
        Tercet__Pb__TransferRequest request = TERCET__PB__TRANSFER_REQUEST__INIT;
        request.group_id = g->group_id;
        request.replica_id = m->replica_id;
        return shell_control(c, g->leader_node, RPC_STORAGE_TRANSFER, &request.base);
    }
    return TC_EUNAVAILABLE;
}
