#include "core/plan/leader_zone.h"

void plan_leader_zone_mark(struct tc_slice zone, struct plan_node *n, uint64_t *steady_ns,
                           uint64_t now_ns) {
    n->in_leader_zone = zone.len > 0 && tc_slice_eq(n->zone, zone);
    if (n->in_leader_zone && (!n->alive || n->draining || n->leads_not))
        *steady_ns = now_ns + PLAN_STEADY_MS * UINT64_C(1000000);
    n->attracts_leaders = n->in_leader_zone && now_ns >= *steady_ns &&
                          (n->uptime_ms == 0 || n->uptime_ms >= PLAN_STEADY_MS);
}

bool plan_leader_zone_is_unknown(struct tc_slice zone, const struct plan_snapshot *s) {
    for (uint32_t i = 0; i < s->node_count; i++)
        if (s->nodes[i].in_leader_zone)
            return false;
    return zone.len > 0;
}
