#include "shell_groups.h"

#include "base/minmax.h"
#include "base/sort.h"
#include "core/heat/heat.h"
#include "engine/store/state_text.h"
#include "proto/bytes.h"
#include "shell_observe_private.h"

enum {
    /* Per group, because their keys are unavailable while a merge copies them. */
    MERGE_BYTES_MAX = 32 << 20,
};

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

static bool has_mark(const struct shell_view *v, const Tercet__Pb__ReplicaInfo *r, unsigned mark) {
    const struct model_group *g =
        r->partition ? model_group(v->model, r->partition->group_id) : NULL;
    return g && (g->marks & mark);
}

/* A node of an older release reports all its replicas, whichever it is asked for. */
static struct reports collect_reports(struct shell_view *v) {
    struct reports all = {0};
    size_t count = 0;
    for (uint32_t i = 0; i < v->snapshot.node_count; i++)
        count += v->reports[i] ? v->reports[i]->n_replicas : 0;
    all.at = shell_view_alloc(v, count, sizeof *all.at);
    for (uint32_t i = 0; i < v->snapshot.node_count; i++)
        for (size_t k = 0; v->reports[i] && k < v->reports[i]->n_replicas; k++)
            if (has_mark(v, v->reports[i]->replicas[k], MODEL_FOCUSED))
                all.at[all.count++] = (struct reported){v->reports[i]->replicas[k], i};
    tc_sort(all.at, all.count, sizeof *all.at, by_group_id_replica_id);
    return all;
}

/* Two small groups can be merged without the result being split for its size. */
static bool is_small(const Tercet__Pb__ReplicaInfo *r, const struct shell_limits *limits) {
    return r->item_bytes <= MERGE_BYTES_MAX &&
           (limits->partition_bytes == 0 || r->item_bytes <= limits->partition_bytes / 2);
}

/* A learner's log starts at its leader's position. A replica with a B-tree and a trimmed log, such
 * as the child of a split, may hold rows that are not counted as items. */
static bool is_blank(const Tercet__Pb__ReplicaInfo *r) {
    if (strcmp(r->state, "log") == 0)
        return r->last == r->base_index;
    return strcmp(r->state, "ok") == 0 && r->last == 0 && r->item_count == 0;
}

static struct plan_replica replica_of(size_t node, const Tercet__Pb__ReplicaInfo *r,
                                      const struct shell_limits *limits) {
    const Tercet__Pb__Partition *p = r->partition;
    bool splits = r->split_kind == (uint32_t)HEAT_SPLITS + 1;
    bool unsplit =
        r->split_kind == (uint32_t)HEAT_FRONT + 1 || r->split_kind == (uint32_t)HEAT_ITEM + 1;
    return (struct plan_replica){
        .node_index = (uint32_t)node,
        .group_id = p->group_id,
        .table_id = p->table_id,
        .epoch = p->epoch,
        .only_member = p->n_members == 1 && p->members[0]->replica_id == r->replica_id,
        .start = proto_slice(p->start),
        .parent_group_id = r->parent_group_id,
        .right_group_id = r->right_group_id,
        .bytes = max_u64(r->disk_bytes, r->item_bytes),
        .leader = r->role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER,
        .cannot_vote =
            strstr(r->state, STORE_ROLLED_BACK_TEXT) || strstr(r->state, STORE_LOST_TEXT),
        .has_entries = r->last > 0 || strstr(r->state, STORE_DAMAGED_TEXT) != NULL,
        .has_items = r->item_count > 0,
        .is_blank = is_blank(r),
        .schema_version = r->schema_version,
        .over_rate = r->over_rate,
        .large = limits->partition_bytes > 0 && r->item_bytes > limits->partition_bytes,
        .cold = limits->merge_after_ms > 0 && r->cold_ms >= limits->merge_after_ms &&
                is_small(r, limits),
        .median_key = proto_slice(r->median_key),
        .indivisible = r->indivisible,
        .warm = r->warm_ago_ms > 0 && r->warm_ago_ms < limits->merge_after_ms,
        .room_key = proto_slice(r->room_key),
        .unarchived = r->archive_waits,
        .has_gap = r->archive_needs_snapshot,
        .unsplit = unsplit,
        .here_ms = r->here_ms,
        .split_key = splits ? proto_slice(r->split_key) : TC_SLICE_EMPTY};
}

static void add_replicas(struct shell_view *v, const struct reports *all,
                         const struct shell_limits *limits) {
    struct plan_replica *replicas = shell_view_alloc(v, all->count, sizeof *replicas);
    v->infos = shell_view_alloc(v, all->count, sizeof(void *));
    for (size_t i = 0; i < all->count; i++) {
        v->infos[i] = all->at[i].info;
        replicas[i] = replica_of(all->at[i].node, v->infos[i], limits);
        replicas[i].provisioned = model_provisioned(v->model, replicas[i].table_id);
        replicas[i].partial = !has_mark(v, v->infos[i], MODEL_WHOLE);
    }
    v->snapshot.replicas = replicas;
    v->snapshot.replica_count = (uint32_t)all->count;
}

static void fill_member(const struct shell_view *v, const Tercet__Pb__ReplicaInfo *leader,
                        const Tercet__Pb__Member *m, struct plan_member *out) {
    uint32_t node = shell_view_node(v, m->node);
    *out = (struct plan_member){.replica_id = m->replica_id,
                                .node = tc_slice_str(m->node),
                                .node_index = node,
                                .zone = tc_slice_str(m->zone),
                                .log = m->role == TERCET__PB__MEMBER_ROLE__MEMBER_LOG,
                                .silent_ms = census_silent_ms(leader, m->replica_id)};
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

/* A group must weigh the same inside and outside the focus. Otherwise the nodes' loads would change
 * with each round's choice of groups, and leaderships would move back and forth. */
static uint32_t rounded_load(const Tercet__Pb__ReplicaInfo *leader) {
    return (uint32_t)census_state_of(leader).load * CENSUS_LOAD_STEP;
}

/* Tables that are being deleted do not wait for each other. */
static bool has_unfinished_transactions(const struct shell_view *v,
                                        const Tercet__Pb__ReplicaInfo *leader) {
    for (size_t i = 0; i < leader->n_txn_unfinished_tables; i++) {
        const struct model_table *t = model_table(v->model, leader->txn_unfinished_tables[i]);
        if (t && !t->deleting)
            return true;
    }
    return leader->txn_scanning;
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
                             .load = rounded_load(r),
                             .term_ms = r->term_ms,
                             .leader_node = leader->node,
                             .retired = census_is_retired(r),
                             .capturing = r->capturing,
                             .txn_unfinished = has_unfinished_transactions(v, r),
                             .txn_unarchived = r->txn_unarchived,
                             .changing = census_is_changing(r),
                             .change_node = PLAN_NODE_NONE};
    add_schema(v, r, g);
    if (g->changing)
        g->change_node = changing_node(all, first, end, r->change->replica_id);
    for (size_t m = 0; m < r->partition->n_members && m < PLAN_MEMBERS_MAX; m++)
        fill_member(v, r, r->partition->members[m], &g->members[g->member_count++]);
}

void shell_groups_fill(struct shell_view *v, const struct shell_limits *limits) {
    struct reports all = collect_reports(v);
    add_replicas(v, &all, limits);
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

struct shell_span shell_groups_replicas(const struct shell_view *v, uint64_t group_id) {
    struct shell_span span = {0, v->snapshot.replica_count};
    while (span.first < span.end) {
        uint32_t middle = span.first + (span.end - span.first) / 2;
        if (v->snapshot.replicas[middle].group_id < group_id)
            span.first = middle + 1;
        else
            span.end = middle;
    }
    while (span.end < v->snapshot.replica_count &&
           v->snapshot.replicas[span.end].group_id == group_id)
        span.end++;
    return span;
}

const Tercet__Pb__ReplicaInfo *shell_groups_leader(const struct shell_view *v, uint64_t group_id) {
    const struct plan_group *g = shell_groups_find(v, group_id);
    return g ? v->leaders[g - v->snapshot.groups] : NULL;
}
