#include "shell_groups.h"

#include <stdlib.h>

/* One reported replica, and the node that reports it. */
struct reported {
    const Tercet__Pb__ReplicaInfo *info;
    uint32_t node;
};

struct reports {
    struct reported *at;
    size_t count;
};

static int by_group_id_replica_id(const void *a, const void *b) {
    const struct reported *x = a, *y = b;
    uint64_t gx = x->info->partition->group_id, gy = y->info->partition->group_id;
    if (gx != gy)
        return gx < gy ? -1 : 1;
    return (x->info->replica_id > y->info->replica_id) -
           (x->info->replica_id < y->info->replica_id);
}

static struct reports collect_reports(struct shell_view *v, const struct catalog *c) {
    struct reports all = {0};
    size_t count = 0;
    for (size_t i = 0; i < c->addr_count; i++)
        count += v->reports[i] ? v->reports[i]->n_replicas : 0;
    all.at = shell_view_alloc(v, count, sizeof *all.at);
    for (size_t i = 0; i < c->addr_count; i++)
        for (size_t k = 0; v->reports[i] && k < v->reports[i]->n_replicas; k++)
            if (v->reports[i]->replicas[k]->partition)
                all.at[all.count++] = (struct reported){v->reports[i]->replicas[k], (uint32_t)i};
    if (all.count)
        qsort(all.at, all.count, sizeof *all.at, by_group_id_replica_id);
    return all;
}

/* Nodes of older versions do not report their peers. All members then count as reachable. */
static uint64_t unreachable_ms(const Tercet__Pb__ReplicaInfo *leader, uint32_t replica_id) {
    if (replica_id == leader->replica_id || leader->n_peers == 0)
        return 0;
    for (size_t i = 0; i < leader->n_peers; i++)
        if (leader->peers[i]->replica_id == replica_id)
            return leader->peers[i]->silent_ms;
    return PLAN_SILENT_NEVER;
}

static void fill_member(const struct shell_view *v, const Tercet__Pb__ReplicaInfo *leader,
                        const Tercet__Pb__Member *m, struct plan_member *out) {
    uint32_t node = shell_view_node(v, m->node);
    *out = (struct plan_member){.replica_id = m->replica_id,
                                .node = tc_slice_str(m->node),
                                .node_index = node,
                                .zone = tc_slice_str(m->zone),
                                .log = m->role == TERCET__PB__MEMBER_ROLE__MEMBER_LOG,
                                .silent_ms = unreachable_ms(leader, m->replica_id)};
    /* A replaced disk can be detected only while the node is reachable. An unreachable node may
     * still have its data. */
    if (node != PLAN_NODE_NONE && v->snapshot.nodes[node].alive)
        out->lost = !tc_slice_eq(v->snapshot.nodes[node].store,
                                 tc_slice(m->store_uuid.data, m->store_uuid.len));
}

/* Return the node that holds the group's replica with this replica_id. */
static uint32_t changing_node(const struct reports *all, size_t first, size_t end,
                              uint32_t replica_id) {
    for (size_t i = first; i < end; i++)
        if (all->at[i].info->replica_id == replica_id)
            return all->at[i].node;
    return PLAN_NODE_NONE;
}

static bool is_in_progress(const Tercet__Pb__ChangeReplicaReply *change) {
    return change && change->state != TERCET__PB__CHANGE_STATE__CHANGE_NONE &&
           change->state != TERCET__PB__CHANGE_STATE__CHANGE_LOG &&
           change->state != TERCET__PB__CHANGE_STATE__CHANGE_DONE;
}

static bool is_retired(const Tercet__Pb__ReplicaInfo *r) {
    return (r->split && r->split->state >= TERCET__PB__SPLIT_STATE__SPLIT_MADE) ||
           (r->seal && r->seal->state == TERCET__PB__SEAL_STATE__SEAL_DONE) ||
           (r->merge && r->merge->state >= TERCET__PB__MERGE_STATE__MERGE_MADE);
}

/* If several replicas claim to lead, the one with the highest ballot is the leader. */
static const struct reported *find_leader(const struct reports *all, size_t first, size_t end) {
    const struct reported *best = NULL;
    for (size_t i = first; i < end; i++)
        if (all->at[i].info->role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER &&
            (best == NULL ||
             all->at[i].info->partition->leader_round > best->info->partition->leader_round))
            best = &all->at[i];
    return best;
}

/* Copy the schema and the completed backfills from the leader's report. */
static void add_schema(struct shell_view *v, const Tercet__Pb__ReplicaInfo *leader,
                       struct plan_group *g) {
    const ProtobufCBinaryData *schema = &leader->partition->schema;
    g->schema = tc_slice(schema->data, schema->len);
    g->schema_version = leader->schema_version;
    if (leader->n_backfills == 0)
        return;
    uint32_t *done = shell_view_alloc(v, leader->n_backfills, sizeof *done);
    for (size_t i = 0; i < leader->n_backfills; i++)
        if (leader->backfills[i]->done)
            done[g->backfilled_count++] = leader->backfills[i]->id;
    g->backfilled = done;
}

static void add_group(struct shell_view *v, const struct reports *all, size_t first, size_t end,
                      struct plan_group *groups) {
    const struct reported *leader = find_leader(all, first, end);
    if (leader == NULL)
        return;
    const Tercet__Pb__ReplicaInfo *r = leader->info;
    uint32_t i = v->snapshot.group_count++;
    struct plan_group *g = &groups[i];
    v->leaders[i] = r;
    *g = (struct plan_group){.group_id = r->partition->group_id,
                             .table_id = r->partition->table_id,
                             .epoch = r->partition->epoch,
                             .leader_replica_id = r->replica_id,
                             .load = r->steady_permille,
                             .term_ms = r->term_ms,
                             .leader_node = leader->node,
                             .retired = is_retired(r),
                             .changing = is_in_progress(r->change),
                             .change_node = PLAN_NODE_NONE};
    add_schema(v, r, g);
    if (g->changing)
        g->change_node = changing_node(all, first, end, r->change->replica_id);
    for (size_t m = 0; m < r->partition->n_members && m < PLAN_MEMBERS_MAX; m++)
        fill_member(v, r, r->partition->members[m], &g->members[g->member_count++]);
}

void shell_groups_fill(struct shell_view *v, const struct catalog *c) {
    struct reports all = collect_reports(v, c);
    struct plan_group *groups = shell_view_alloc(v, all.count, sizeof *groups);
    v->leaders = shell_view_alloc(v, all.count, sizeof *v->leaders);
    v->snapshot.groups = groups;
    for (size_t first = 0, end = 0; first < all.count; first = end) {
        uint64_t group_id = all.at[first].info->partition->group_id;
        while (end < all.count && all.at[end].info->partition->group_id == group_id)
            end++;
        add_group(v, &all, first, end, groups);
    }
}

/* Groups are sorted by group_id, like the reports that they were built from. */
const struct plan_group *shell_groups_find(const struct shell_view *v, uint64_t group_id) {
    uint32_t from = 0, to = v->snapshot.group_count;
    while (from < to) {
        uint32_t middle = from + (to - from) / 2;
        if (v->snapshot.groups[middle].group_id < group_id)
            from = middle + 1;
        else
            to = middle;
    }
    bool found = from < v->snapshot.group_count && v->snapshot.groups[from].group_id == group_id;
    return found ? &v->snapshot.groups[from] : NULL;
}

const Tercet__Pb__ReplicaInfo *shell_groups_leader(const struct shell_view *v, uint64_t group_id) {
    const struct plan_group *g = shell_groups_find(v, group_id);
    return g ? v->leaders[g - v->snapshot.groups] : NULL;
}
