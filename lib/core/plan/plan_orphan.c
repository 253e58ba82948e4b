/* Orphan replicas, whose group has ended without them.
 *
 * Splits and merges do not wait for an unreachable node, and deletions keep no record for a node
 * that was drained and forgotten. If the node returns, its replica finds no leader and no other
 * member. The replica's log is never archived, which holds back the restore point of the whole
 * cluster.
 *
 * A request to create a replica may also be delayed until its table has been deleted. Nothing would
 * ever write to that replica, and every scrub would fail on it. */
#include "core/key/key.h"
#include "core/plan/plan_private.h"

/* Return true if the partition's table or index lists it, so that it serves requests. */
static bool is_listed(const struct plan_snapshot *s, const struct plan_partition *p) {
    for (uint32_t i = 0; i < s->table_count; i++) {
        const struct plan_table *t = &s->tables[i];
        if (t->table_id == p->table_id)
            return plan__is_among(t->group_ids, t->group_id_count, p->group_id);
        for (uint32_t k = 0; k < t->index_count; k++) {
            const struct plan_index *index = &t->indexes[k];
            if (index->table_id == p->table_id)
                return plan__is_among(index->group_ids, index->group_id_count, p->group_id);
        }
    }
    return false;
}

/* Return true if a newer group has taken over the replica's first key. IDs increase, so a
 * descendant has a higher ID than its ancestors. A new group that is not in the catalog yet always
 * has a listed ancestor that covers its first key.
 *
 * A retiring ancestor is recorded but not listed. It does not protect the replica, because its
 * split or merge waits for the replica to be deleted. Unlisted records decide only if no listed
 * group has the key. */
static bool is_superseded(const struct plan_snapshot *s, const struct plan_replica *r) {
    bool has_older = false, has_newer = false;
    for (uint32_t i = 0; i < s->partition_count; i++) {
        const struct plan_partition *p = &s->partitions[i];
        if (p->table_id != r->table_id || !key_in_range(r->start, p->start, p->end))
            continue;
        if (is_listed(s, p))
            return p->group_id > r->group_id;
        has_older = has_older || p->group_id < r->group_id;
        has_newer = has_newer || p->group_id > r->group_id;
    }
    return has_newer && !has_older;
}

/* Return true if the ID was allocated but no table, index or dropped-table record uses it. */
static bool is_forgotten(const struct plan_snapshot *s, uint64_t table_id) {
    if (plan__use_of(s, table_id) != PLAN_UNUSED)
        return false;
    for (uint32_t i = 0; i < s->dropped_count; i++)
        if (s->dropped_ids[i] == table_id)
            return false;
    return table_id >= PLAN_FIRST_ID && table_id < s->next_id;
}

/* A recovered system group may have lost the record of a table that was never deleted. Such a
 * table's replica is therefore deleted only if it holds nothing, or if it is the last one and its
 * node is being emptied. */
static bool is_orphan(const struct plan_snapshot *s, const struct plan_replica *r) {
    if (r->partial)
        return false; /* its ancestor may be among the groups that are left out */
    if (plan__record(s, r->group_id) || plan__has_leader(s, r->group_id))
        return false;
    const bool is_dispensable =
        r->is_blank || (s->nodes[r->node_index].draining && plan__holders(s, r->group_id) == 1);
    return is_superseded(s, r) || (is_dispensable && is_forgotten(s, r->table_id));
}

void plan__orphans(const struct plan_snapshot *s, struct plan_out *out) {
    for (uint32_t i = 0; i < s->replica_count; i++) {
        const struct plan_replica *r = &s->replicas[i];
        struct plan_action *a = is_orphan(s, r) ? plan__add(out, PLAN_DELETE_REPLICA) : NULL;
        if (a) {
            a->group_id = r->group_id;
            a->node_index = r->node_index;
        }
    }
}
