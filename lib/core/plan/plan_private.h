/* plan, private: what its files share. */
#ifndef TC_CORE_PLAN_PRIVATE_H
#define TC_CORE_PLAN_PRIVATE_H

#include "core/plan/plan.h"

/* NULL: the list is full; the rest follows in the next round. */
struct plan_action *plan__add(struct plan_out *out, enum plan_action_type type);

/* The placement record of a group; NULL: it has none. */
const struct plan_partition *plan__record(const struct plan_snapshot *s, uint64_t group_id);
/* A living node with room in each of three zones. False: there are no three. */
bool plan__pick_nodes(const struct plan_snapshot *s, uint32_t *ret_nodes);
bool plan__find_node(const struct plan_snapshot *s, struct tc_slice name, uint32_t *ret_node);
bool plan__all_answer(const struct plan_snapshot *s);
/* Answering nodes that have a replica of the group. */
uint32_t plan__holders(const struct plan_snapshot *s, uint64_t group_id);
bool plan__has_leader(const struct plan_snapshot *s, uint64_t group_id);
/* What its replicas say of its load together, for each serves eventually consistent reads; the
 * leader's keys come first. False: it has no leader. */
bool plan__demand(const struct plan_snapshot *s, uint64_t group_id, struct plan_replica *ret);
/* Its leader's, as its node reports it; NULL: none answers. */
const struct plan_replica *plan__leader(const struct plan_snapshot *s, uint64_t group_id);
/* The replica on that node; NULL: none. */
const struct plan_replica *plan__replica(const struct plan_snapshot *s, uint64_t group_id,
                                         uint32_t node);
/* Groups that answering nodes hold replicas of, and no leader. */
uint32_t plan__leaderless(const struct plan_snapshot *s);
/* An action that places partitions on nodes; NULL: no room for it in this round. */
struct plan_action *plan__place(const struct plan_snapshot *s, struct plan_out *out,
                                enum plan_action_type type);
/* A replica of the group reports newer members than the record has. */
bool plan__outgrown(const struct plan_snapshot *s, const struct plan_partition *p);
/* Create what a placement record names and its node lacks. */
void plan__replicas(const struct plan_snapshot *s, const struct plan_partition *p,
                    struct plan_out *out);
/* Its replicas are made where they are missing. True: every group of the index has a leader. */
bool plan__index_made(const struct plan_snapshot *s, const struct plan_index *index,
                      struct plan_out *out);

/* grow.c */
/* A table's groups or those of one of its global indexes, and how many there are to be. */
struct plan_growth {
    uint32_t table_index;
    uint64_t table_id;
    const uint64_t *group_ids;
    uint32_t group_id_count;
    uint32_t wanted;
};
void plan__grow(const struct plan_snapshot *s, const struct plan_growth *g, struct plan_out *out);
/* Hot and large groups are split. An on-demand table and each of its global indexes begin with one
 * partition; another one as soon as one is over its rate, up to PLAN_ON_DEMAND_PARTITIONS. What
 * came by splits goes by merges, one at a time, when two neighbours have been cold for long. */
void plan__grow_busy(const struct plan_snapshot *s, uint32_t table, struct plan_out *out);

/* plan_lost.c */
/* The node does not respond and the operator has drained it: it is not waited for. */
bool plan__abandoned(const struct plan_node *n);
/* One of these groups has no leader, and a majority of its recorded stores is lost. */
bool plan__any_lost(const struct plan_snapshot *s, const uint64_t *group_ids, uint32_t count);
/* Returns true, and plans what follows, if this CREATING table cannot be completed where it is. */
bool plan__creation_lost(const struct plan_snapshot *s, uint32_t table, struct plan_out *out);

/* plan_orphan.c: delete the leaderless replicas of groups that have ended. */
void plan__orphans(const struct plan_snapshot *s, struct plan_out *out);

/* plan_drop.c */
/* False: some node holds a replica of the table, and is asked to delete it. */
bool plan__nobody_holds(const struct plan_snapshot *s, uint64_t table_id, struct plan_out *out);
/* A node that does not answer now may hold one, by the records. */
bool plan__hidden_replicas(const struct plan_snapshot *s, uint64_t table_id);
/* Nobody holds any, shown or hidden; id 0 has none. Else whoever shows one is asked to delete it.
 */
bool plan__gone(const struct plan_snapshot *s, uint64_t table_id, struct plan_out *out);
void plan__deleting(const struct plan_snapshot *s, uint32_t table, struct plan_out *out);
void plan__dropped(const struct plan_snapshot *s, struct plan_out *out);

#endif
