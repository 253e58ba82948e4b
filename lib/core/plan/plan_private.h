/* Functions shared between the files of core/plan. */
#ifndef TC_CORE_PLAN_PRIVATE_H
#define TC_CORE_PLAN_PRIVATE_H

#include "core/plan/plan.h"

/* Append an action. Return NULL if the list is full; the next round will plan it again. */
struct plan_action *plan__add(struct plan_out *out, enum plan_action_type type);

/* Return the group's placement record, or NULL if it has none. */
const struct plan_partition *plan__record(const struct plan_snapshot *s, uint64_t group_id);
/* Return the group as its leader reports it, or NULL if it has no reachable leader. */
const struct plan_group *plan__find_group(const struct plan_snapshot *s, uint64_t group_id);
/* Return the group's member on that node, or NULL. */
const struct plan_member *plan__member_on(const struct plan_group *g, uint32_t node);
bool plan__find_node(const struct plan_snapshot *s, struct tc_slice name, uint32_t *ret_node);
/* Return true if every node has responded, and none is still creating a replica. */
bool plan__sees_all_replicas(const struct plan_snapshot *s);
/* Return how many reachable nodes have a replica of the group. */
uint32_t plan__holders(const struct plan_snapshot *s, uint64_t group_id);
/* Return true if the reachable nodes have the group's only member, or enough replicas for a
 * majority. Learners count, because their promotion may be in the log. */
bool plan__may_elect(const struct plan_snapshot *s, uint64_t group_id);
bool plan__cannot_vote(const struct plan_snapshot *s, uint64_t group_id, uint32_t node);
bool plan__has_leader(const struct plan_snapshot *s, uint64_t group_id);
/* Combine the load reports of all replicas of the group, since each serves eventually consistent
 * reads. If several replicas suggest a key to split at, the leader's suggestion takes precedence.
 * Return false if the group has no leader. */
bool plan__demand(const struct plan_snapshot *s, uint64_t group_id, struct plan_replica *ret);
/* Return the leader's replica, or NULL if no reachable node reports one. */
const struct plan_replica *plan__leader(const struct plan_snapshot *s, uint64_t group_id);
/* Return the group's replica on that node, or NULL. */
const struct plan_replica *plan__replica(const struct plan_snapshot *s, uint64_t group_id,
                                         uint32_t node);
/* Return how many groups have replicas on reachable nodes but no leader. */
uint32_t plan__leaderless(const struct plan_snapshot *s);
/* Return true if a replica reports a newer membership than the placement record. */
bool plan__record_is_stale(const struct plan_snapshot *s, const struct plan_partition *p);
/* Return true if the record or a replica shows that the group may have had a leader. */
bool plan__has_started(const struct plan_snapshot *s, const struct plan_partition *p);
/* Create each replica that is in the placement record but missing from its node, unless the group
 * has started. */
void plan__create_replicas(const struct plan_snapshot *s, const struct plan_partition *p,
                           struct plan_out *out);
/* Create the index's missing replicas. Return true if all its groups have a leader. */
bool plan__create_index_replicas(const struct plan_snapshot *s, uint32_t table,
                                 const struct plan_index *index, struct plan_out *out);

/* index.c */
/* Whether a table's record has an ID, for the table or for one of its indexes. */
enum plan_use {
    PLAN_UNUSED,
    PLAN_UNSETTLED, /* the table or that index is CREATING or DELETING */
    PLAN_SETTLED,
};
enum plan_use plan__use_of(const struct plan_snapshot *s, uint64_t table_id);
bool plan__has_current_schema(const struct plan_table *t, const struct plan_group *g);
/* Send the table's schema to the groups that have an older one. Return false if the schema needs a
 * new version first, in which case no other action may write the table's record in this round. */
bool plan__sync_schema(const struct plan_snapshot *s, uint32_t table, struct plan_out *out);

static inline bool plan__is_among(const uint64_t *group_ids, uint32_t count, uint64_t group_id) {
    for (uint32_t i = 0; i < count; i++)
        if (group_ids[i] == group_id)
            return true;
    return false;
}

/* place.c */
bool plan__accepts_replicas(const struct plan_snapshot *s, uint32_t node);
/* Choose the nodes for a new group. If that is impossible, set out->halted and return false. */
bool plan__pick_nodes(const struct plan_snapshot *s, struct plan_out *out, uint32_t *ret_nodes);
/* Append an action that places partitions. Return NULL if that is not possible in this round. */
struct plan_action *plan__place(const struct plan_snapshot *s, struct plan_out *out,
                                enum plan_action_type type);

/* grow.c */
/* The groups of a table or global index, and how many it should have. */
struct plan_growth {
    uint32_t table_index;
    uint64_t table_id;
    const uint64_t *group_ids;
    uint32_t group_id_count;
    uint32_t wanted;
};
void plan__grow(const struct plan_snapshot *s, const struct plan_growth *g, struct plan_out *out);
/* Split hot and large groups. An on-demand table and each of its global indexes start with one
 * partition and gain one whenever a partition exceeds its throughput limit, up to
 * PLAN_ON_DEMAND_PARTITIONS. Adjacent groups that stay cold for a long time are merged again, one
 * pair at a time. */
void plan__grow_busy(const struct plan_snapshot *s, uint32_t table, struct plan_out *out);

/* plan_lost.c */
/* Return true if the node is unreachable and the operator has drained it. The planner does not wait
 * for such a node. */
bool plan__abandoned(const struct plan_node *n);
/* Return true if one of these groups has no leader and has lost a majority of the stores that held
 * its replicas. */
bool plan__any_lost(const struct plan_snapshot *s, const uint64_t *group_ids, uint32_t count);
/* The same for an index that is being created. A missing replica of a group that has started also
 * counts, because it will not be created. */
bool plan__new_index_lost(const struct plan_snapshot *s, const struct plan_index *index);
/* Handle a CREATING table that has no items yet and has lost one of its groups (see
 * plan__new_index_lost): plan to undo its placement, or to delete it if that is not possible.
 * Return true for such a table, and false for any other. */
bool plan__creation_lost(const struct plan_snapshot *s, uint32_t table, struct plan_out *out);

/* plan_orphan.c: delete leftover replicas of groups that have neither a leader nor a placement
 * record, as far as the safety rules in plan.h allow. */
void plan__orphans(const struct plan_snapshot *s, struct plan_out *out);

/* close.c: return true if the snapshot has both halves of a split group, or the result of its
 * merge. Every leader that such a group elects rejects writes. */
bool plan__has_successors(const struct plan_snapshot *s, uint64_t group_id);

/* plan_drop.c */
/* Plan the deletion of every reported replica of the table. Return true if there are none. */
bool plan__delete_reported_replicas(const struct plan_snapshot *s, uint64_t table_id,
                                    struct plan_out *out);
/* Return true if, according to the catalog, an unreachable node may hold a replica of the table. */
bool plan__hidden_replicas(const struct plan_snapshot *s, uint64_t table_id);
/* Plan the deletion of the table's reported replicas. Return true if no node reports a replica and
 * the unreachable nodes hold no quorum. Always return true for table ID 0.
 */
bool plan__delete_replicas(const struct plan_snapshot *s, uint64_t table_id, struct plan_out *out);
void plan__deleting(const struct plan_snapshot *s, uint32_t table, struct plan_out *out);
void plan__dropped(const struct plan_snapshot *s, struct plan_out *out);

#endif
