/* Tables and indexes that are being created on permanently lost stores.
 *
 * A replica is created only on the store that its placement record names. A group that loses a
 * majority of those stores before it starts serving can never elect a leader. Its table or index
 * has no data yet, so it is placed again under new IDs. */
#include "core/plan/plan_private.h"

bool plan__abandoned(const struct plan_node *n) {
    return !n->alive && n->draining;
}

/* Return true if the member's node has a different disk or was drained while unreachable, or if
 * the replica has lost its promises. */
static bool is_member_lost(const struct plan_snapshot *s, const struct plan_partition *p,
                           uint32_t member) {
    uint32_t node;
    if (p->stores[member].len == 0 || !plan__find_node(s, p->nodes[member], &node))
        return false;
    const struct plan_node *n = &s->nodes[node];
    return plan__abandoned(n) || plan__cannot_vote(s, p->group_id, node) ||
           (n->store.len > 0 && !tc_slice_eq(n->store, p->stores[member]));
}

static bool is_member_absent(const struct plan_snapshot *s, const struct plan_partition *p,
                             uint32_t member) {
    uint32_t node;
    return plan__find_node(s, p->nodes[member], &node) && s->nodes[node].alive &&
           plan__replica(s, p->group_id, node) == NULL;
}

/* What it means that a member's node responds without the replica. */
enum absence {
    ABSENCE_IGNORED,
    /* The replica may have been created since the node was polled, so it counts only together with
     * a lost member. Other such groups are left to `tercet recover`. */
    ABSENCE_SUSPECT,
    ABSENCE_FINAL, /* the catalog shows that the group had started before the poll */
};

static bool is_group_lost(const struct plan_snapshot *s, const struct plan_partition *p,
                          enum absence absence) {
    uint32_t members = 0, lost = 0, absent = 0;
    if (p == NULL || plan__has_leader(s, p->group_id) || plan__record_is_stale(s, p))
        return false;
    for (uint32_t i = 0; i < PLAN_REPLICAS_PER_GROUP; i++) {
        if (p->replica_ids[i] == 0)
            continue;
        members++;
        if (is_member_lost(s, p, i))
            lost++;
        else if (absence != ABSENCE_IGNORED && is_member_absent(s, p, i))
            absent++;
    }
    return (lost > 0 || absence == ABSENCE_FINAL) && (lost + absent) * 2 > members;
}

bool plan__any_lost(const struct plan_snapshot *s, const uint64_t *group_ids, uint32_t count) {
    for (uint32_t i = 0; i < count; i++)
        if (is_group_lost(s, plan__record(s, group_ids[i]), ABSENCE_IGNORED))
            return true;
    return false;
}

static bool any_new_group_lost(const struct plan_snapshot *s, const uint64_t *group_ids,
                               uint32_t count, bool have_started) {
    for (uint32_t i = 0; i < count; i++) {
        const struct plan_partition *p = plan__record(s, group_ids[i]);
        const enum absence reported =
            p && plan__has_started(s, p) ? ABSENCE_SUSPECT : ABSENCE_IGNORED;
        if (is_group_lost(s, p, have_started ? ABSENCE_FINAL : reported))
            return true;
    }
    return false;
}

bool plan__new_index_lost(const struct plan_snapshot *s, const struct plan_index *index) {
    return any_new_group_lost(s, index->group_ids, index->group_id_count, index->backfilling);
}

static bool may_have_items(const struct plan_snapshot *s, uint64_t table_id) {
    for (uint32_t i = 0; i < s->replica_count; i++)
        if (s->replicas[i].table_id == table_id && s->replicas[i].has_items)
            return true;
    return plan__hidden_replicas(s, table_id);
}

/* A table that has items is left to `tercet recover`: either it is being loaded, or the system
 * group has lost the write that made it ACTIVE. A restore or import cannot restart on other groups,
 * so it fails. So does the creation of a table with a stream, whose shards may name the groups. */
bool plan__creation_lost(const struct plan_snapshot *s, uint32_t table, struct plan_out *out) {
    const struct plan_table *t = &s->tables[table];
    bool lost = any_new_group_lost(s, t->group_ids, t->group_id_count, /* have_started= */ false);
    for (uint32_t i = 0; i < t->index_count; i++)
        lost = lost || plan__new_index_lost(s, &t->indexes[i]);
    if (!lost || may_have_items(s, t->table_id))
        return false;
    struct plan_action *a = plan__add(
        out, t->source == PLAN_SOURCE_NONE && !t->has_captures ? PLAN_UNPLACE : PLAN_GIVE_UP);
    if (a) {
        a->table_index = table;
        a->table_id = t->table_id;
    }
    return true;
}
