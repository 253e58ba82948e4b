/* What each node holds, for core/plan/usage.h: provisioned throughput, and replicas on the move. */
#include "core/plan/heal.h"
#include "model_private.h"

uint32_t model_provisioned(const struct model *m, uint64_t table_id) {
    const struct model_owner *o = model__owner(m, table_id);
    return o ? o->provisioned : 0;
}

/* This inverts census_size, and returns the end of the class. */
uint64_t model__bytes(const struct model_replica *leader) {
    const unsigned size = leader->state.size + 1u;
    return (size < 16 ? size : (uint64_t)(8 + size % 8) << (size / 8 - 1)) << 10;
}

/* The census does not say which replica a change replaces, so each one may be leaving. That lasts
 * until the replaced one is deleted. */
void model__account_holdings(struct model *m, const struct model_group *g, int sign) {
    const struct model_replica *r = model_replicas(g), *leader = model__leader(m, g);
    const uint64_t provisioned = model_provisioned(m, g->table_id), one = (uint64_t)sign;
    const uint64_t bytes = leader ? model__bytes(leader) : 0;
    uint32_t reachable = 0;
    for (uint32_t i = 0; i < g->replica_count; i++)
        reachable += m->nodes[r[i].node].alive;
    const bool leaving = reachable > PLAN_REPLICAS_PER_GROUP ||
                         (leader && (leader->state.flags & (CENSUS_CHANGING | CENSUS_RETIRED)));
    for (uint32_t i = 0; i < g->replica_count; i++) {
        struct plan_holdings *held = &m->nodes[r[i].node].holdings;
        held->provisioned += one * provisioned;
        if (r[i].state.flags & CENSUS_NO_TREE) {
            held->arriving_bytes += one * bytes;
        } else if (leaving) {
            held->leaving_bytes += one * bytes;
            held->leaving_weight += one * (PLAN_GROUP_LOAD + provisioned);
        }
    }
}

static void account_owner(struct model *m, const struct model_owner *o, int sign) {
    for (const struct model_group *g = model__linked(m, o->first_group); g;
         g = model__linked(m, g->next_in_owner))
        model__account_holdings(m, g, sign);
}

void model__set_provisioned(struct model *m, uint64_t table_id, uint32_t provisioned) {
    struct model_owner *o = model__owner(m, table_id);
    if (o == NULL || o->provisioned == provisioned)
        return;
    account_owner(m, o, -1);
    o->provisioned = provisioned;
    account_owner(m, o, 1);
}
