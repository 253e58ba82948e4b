/* Derives from the census which groups may need attention, and the totals that the planner needs
 * about all others. A false alarm costs one report. A need that is missed here waits for the pass.
 */
#include "core/plan/balance.h"
#include "core/plan/heal.h"
#include "model_private.h"

/* Return the flags that any reachable replica has. */
static unsigned flags_of(const struct model *m, const struct model_group *g) {
    const struct model_replica *r = model_replicas(g);
    unsigned flags = 0;
    for (uint32_t i = 0; i < g->replica_count; i++)
        flags |= m->nodes[r[i].node].alive ? r[i].state.flags : 0u;
    return flags;
}

const struct model_replica *model__leader(const struct model *m, const struct model_group *g) {
    const struct model_replica *r = model_replicas(g);
    for (uint32_t i = 0; i < g->replica_count; i++)
        if ((r[i].state.flags & CENSUS_LEADER) && m->nodes[r[i].node].alive)
            return &r[i];
    return NULL;
}

/* The totals are unsigned, so adding the negative of a value wraps around to subtract it. */
void model__account(struct model *m, const struct model_group *g, int sign) {
    const struct model_replica *r = model_replicas(g), *leader = model__leader(m, g);
    unsigned flags = flags_of(m, g);
    uint32_t one = (uint32_t)sign;
    model__account_holdings(m, g, sign);
    m->totals.groups += flags ? one : 0;
    m->totals.unhealthy += flags && (leader == NULL || (flags & CENSUS_DEGRADED)) ? one : 0;
    m->totals.changing += flags & CENSUS_CHANGING ? one : 0;
    if (leader == NULL || (flags & CENSUS_RETIRED))
        return;
    /* A move or a log replica adds a fourth member, which may have to share a zone. */
    if ((flags & CENSUS_CROWDED) && !(flags & (CENSUS_CHANGING | CENSUS_DEGRADED | CENSUS_NO_TREE)))
        m->crowded_count += one;
    uint32_t load = (uint32_t)leader->state.load * CENSUS_LOAD_STEP;
    m->nodes[leader->node].totals.leader_weight += (uint64_t)sign * plan_leader_weight(load);
    for (uint32_t i = 0; i < g->replica_count; i++) {
        struct plan_node_rest *totals = &m->nodes[r[i].node].totals;
        totals->replica_weight += (uint64_t)sign * plan_replica_weight(load, &r[i] == leader);
        totals->incoming +=
            (flags & CENSUS_CHANGING) && (r[i].state.flags & CENSUS_NO_TREE) ? one : 0;
    }
}

static bool has_replica_on_draining(const struct model *m, const struct model_group *g) {
    for (uint32_t i = 0; i < g->replica_count; i++)
        if (m->nodes[model_replicas(g)[i].node].draining)
            return true;
    return false;
}

bool model__has_old_record(const struct model *m, const struct model_group *g) {
    const struct model_replica *leader = model__leader(m, g);
    return leader && g->record && g->record_epoch != leader->state.epoch;
}

/* Nothing can be done for a group while it has no leader or a change is in progress. */
bool model__is_troubled(const struct model *m, const struct model_group *g) {
    const struct model_replica *leader = model__leader(m, g);
    unsigned flags = flags_of(m, g);
    if (leader == NULL || (flags & CENSUS_CHANGING))
        return false;
    if (model__has_old_record(m, g))
        return true;
    return (flags & (CENSUS_DEGRADED | CENSUS_STRAINED)) ||
           ((flags & CENSUS_CROWDED) && m->three_zones) ||
           (!(flags & CENSUS_RETIRED) && has_replica_on_draining(m, g));
}

bool model__needs_table(const struct model *m, const struct model_group *g) {
    const struct model_replica *leader = model__leader(m, g);
    unsigned flags = flags_of(m, g);
    if (leader == NULL) /* it may be an orphan */
        return flags && g->record == NULL && g->id != SYSTEM_GID;
    if (flags & CENSUS_RETIRED)
        return false;
    const struct model_table *t = model_table(m, g->table_id);
    return t && ((flags & CENSUS_HOT) || leader->state.size >= m->large ||
                 (t->table_id == g->table_id && t->schema != leader->state.schema));
}

static void queue_needs(struct model *m, struct model_group *g) {
    if (!(g->marks & MODEL_TROUBLED) && model__is_troubled(m, g)) {
        g->marks |= MODEL_TROUBLED;
        tc_buf_append(&m->troubled, &g->id, sizeof g->id);
    }
    if (model__needs_table(m, g))
        model_watch(m, g->table_id);
}

/* Return true if anything has changed on which the needs of all groups depend. */
static bool update_conditions(struct model *m, const struct plan_snapshot *s,
                              uint64_t partition_bytes) {
    uint8_t large = partition_bytes ? census_size(partition_bytes) : UINT8_MAX;
    bool three_zones = plan_has_three_zones(s);
    bool changed = m->large != large || m->three_zones != three_zones;
    m->large = large;
    m->three_zones = three_zones;
    for (uint32_t i = 0; i < m->node_count; i++) {
        struct model_node *n = &m->nodes[i];
        changed = changed || n->alive != s->nodes[i].alive || n->draining != s->nodes[i].draining;
        n->alive = s->nodes[i].alive;
        n->draining = s->nodes[i].draining;
    }
    return changed;
}

static void check_all_groups(struct model *m) {
    m->stirred = true;
    m->totals = (struct plan_rest){0};
    m->crowded_count = 0;
    for (uint32_t i = 0; i < m->node_count; i++) {
        m->nodes[i].totals = (struct plan_node_rest){0};
        m->nodes[i].holdings = (struct plan_holdings){0};
    }
    for (uint32_t i = 0; i < m->group_end; i++) {
        model__account(m, &m->groups[i], 1);
        queue_needs(m, &m->groups[i]);
    }
}

void model_settle(struct model *m, const struct plan_snapshot *s, uint64_t partition_bytes) {
    bool all = update_conditions(m, s, partition_bytes);
    for (size_t at = 0; at < m->changed.len; at += sizeof(uint32_t)) {
        uint32_t link;
        memcpy(&link, m->changed.data + at, sizeof link);
        struct model_group *g = model__linked(m, link);
        model__unmark(g, MODEL_CHANGED);
        if (g->record == NULL && g->replica_count == 0)
            model__remove_group(m, g);
        else if (!all)
            queue_needs(m, g);
    }
    tc_buf_deinit(&m->changed);
    if (all)
        check_all_groups(m);
}
