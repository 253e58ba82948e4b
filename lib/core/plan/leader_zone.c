#include "core/plan/leader_zone.h"

#include "base/hash.h"

void plan_leader_zone_mark(struct plan_leader_zone *z, struct plan_node *nodes, uint32_t count,
                           uint64_t now_ns) {
    for (struct plan_node *n = nodes; n < nodes + count; n++) {
        n->in_leader_zone = z->name.len > 0 && tc_slice_eq(n->zone, z->name);
        n->attracts_leaders = false;
        if (!n->in_leader_zone)
            continue;
        uint64_t *steady_ns = &z->steady_ns[tc_hash64(n->name, 0) % PLAN_NODES_MAX];
        if (!n->alive || n->draining || n->leads_not)
            *steady_ns = now_ns + PLAN_STEADY_MS * UINT64_C(1000000);
        n->attracts_leaders =
            now_ns >= *steady_ns && (n->uptime_ms == 0 || n->uptime_ms >= PLAN_STEADY_MS);
    }
}

bool plan_leader_zone_is_unknown(const struct plan_leader_zone *z, const struct plan_snapshot *s) {
    for (uint32_t i = 0; i < s->node_count; i++)
        if (s->nodes[i].in_leader_zone)
            return false;
    return z->name.len > 0;
}
