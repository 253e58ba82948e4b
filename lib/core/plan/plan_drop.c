/* Planning the deletion of tables and indexes. */
#include "base/mutant.h"
#include "core/plan/plan_private.h"

/* Return true if the named node is unreachable and may still hold a replica. An unknown name may
 * belong to any node that has not responded since the cluster was bootstrapped. */
static bool may_hold_unreported(const struct plan_snapshot *s, struct tc_slice name) {
    uint32_t node;
    if (name.len == 0)
        return false;
    if (plan__find_node(s, name, &node))
        return !s->nodes[node].alive && !plan__abandoned(&s->nodes[node]);
    for (uint32_t i = 0; i < s->node_count; i++)
        if (!s->nodes[i].alive && s->nodes[i].name.len == 0)
            return true;
    return false;
}

static uint32_t count_hidden_members(const struct plan_snapshot *s,
                                     const struct plan_partition *p) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < PLAN_REPLICAS_PER_GROUP; i++)
        count += may_hold_unreported(s, p->nodes[i]);
    return count;
}

bool plan__hidden_replicas(const struct plan_snapshot *s, uint64_t table_id) {
    for (uint32_t i = 0; i < s->partition_count; i++)
        if (s->partitions[i].table_id == table_id && count_hidden_members(s, &s->partitions[i]) > 0)
            return true;
    return false;
}

/* Return true if unreachable nodes may hold a majority of one of the table's groups. */
static bool has_hidden_quorum(const struct plan_snapshot *s, uint64_t table_id) {
    for (uint32_t i = 0; i < s->partition_count; i++) {
        const struct plan_partition *p = &s->partitions[i];
        uint32_t members = 0;
        for (uint32_t k = 0; k < PLAN_REPLICAS_PER_GROUP; k++)
            members += p->replica_ids[k] != 0;
        if (p->table_id == table_id && 2 * count_hidden_members(s, p) > members)
            return true;
    }
    return false;
}

bool plan__delete_reported_replicas(const struct plan_snapshot *s, uint64_t table_id,
                                    struct plan_out *out) {
    bool nobody = true;
    for (uint32_t i = 0; i < s->replica_count; i++) {
        if (s->replicas[i].table_id != table_id)
            continue;
        nobody = false;
        struct plan_action *a = plan__add(out, PLAN_DELETE_REPLICA);
        if (a == NULL)
            return false;
        a->group_id = s->replicas[i].group_id;
        a->node_index = s->replicas[i].node_index;
    }
    return nobody;
}

bool plan__delete_replicas(const struct plan_snapshot *s, uint64_t table_id, struct plan_out *out) {
    return table_id == 0 ||
           (plan__delete_reported_replicas(s, table_id, out) && !has_hidden_quorum(s, table_id));
}

/* Return true if the table's last writes may not be archived yet. A leaderless group is waited for
 * if it may yet elect a leader, even with the help of nodes that are down now. The
 * children of a split or merge count even before the table's record lists them. */
static bool awaits_archive(const struct plan_snapshot *s, const struct plan_table *t) {
    bool needed = t->restorable || s->backup_pending;
    bool hidden = needed && plan__hidden_replicas(s, t->table_id);
    for (uint32_t i = 0; needed && i < s->replica_count; i++) {
        const struct plan_replica *r = &s->replicas[i];
        if (r->table_id != t->table_id)
            continue;
        const struct plan_replica *leader = plan__leader(s, r->group_id);
        if (leader ? leader->unarchived || leader->has_gap
                   : plan__may_elect(s, r->group_id) || hidden)
            return true;
    }
    return false;
}

static bool may_any_node_return(const struct plan_snapshot *s) {
    for (uint32_t i = 0; i < s->node_count; i++)
        if (!s->nodes[i].alive && !plan__abandoned(&s->nodes[i]))
            return true;
    return false;
}

/* Return a group of the table that has no leader but may still have writes, or 0. The placement
 * records cannot tell where those are: the children of a split may have no record yet, and only a
 * leader's report updates one. */
static uint64_t find_leaderless_group(const struct plan_snapshot *s, uint64_t table_id) {
    for (uint32_t i = 0; i < s->replica_count; i++) {
        const struct plan_replica *r = &s->replicas[i];
        if (r->table_id == table_id && !r->is_blank && !plan__has_leader(s, r->group_id))
            return r->group_id;
    }
    if (!may_any_node_return(s))
        return 0;
    for (uint32_t i = 0; i < s->partition_count; i++) {
        const struct plan_partition *p = &s->partitions[i];
        if (p->table_id == table_id && !plan__has_leader(s, p->group_id))
            return p->group_id;
    }
    return 0;
}

/* Return true if a pending backup may need the last replica of a group. Only a leader can report
 * that a log is archived, so a group without one is kept until the backups have ended. */
static bool awaits_recovery(const struct plan_snapshot *s, const struct plan_table *t,
                            struct plan_out *out) {
    if (!s->backup_pending || t->source == PLAN_SOURCE_FAILED)
        return false;
    const uint64_t group_id = find_leaderless_group(s, t->table_id);
    if (group_id != 0 && out->blocked == NULL) {
        out->blocked = "it has no leader, and a backup may need the last writes of its deleted "
                       "table: start the nodes that are down, run `tercet recover`, or delete the "
                       "unfinished backups with `tercet archive --delete-backup`";
        out->blocked_group_id = group_id;
    }
    return group_id != 0;
}

/* The final schema proves to a pending backup that a log is complete. Closing may have given up on
 * a slow group, so send it again, and return true while a leader lacks it. */
static bool awaits_final_schema(const struct plan_snapshot *s, uint32_t table,
                                struct plan_out *out) {
    const struct plan_table *t = &s->tables[table];
    if (!s->backup_pending || t->schema.len == 0 || t->source == PLAN_SOURCE_FAILED)
        return false;
    for (uint32_t i = 0; i < s->group_count; i++) {
        const struct plan_group *g = &s->groups[i];
        if (g->table_id == t->table_id && !g->retired && !plan__has_current_schema(t, g)) {
            (void)plan__sync_schema(s, table, out);
            return true;
        }
    }
    return false;
}

/* Return true if the group can still log or archive the end of its shards. A retired group's shards
 * ended with its log. A leaderless group is waited for only if it may yet get a majority. */
static bool has_open_shards(const struct plan_snapshot *s, const struct plan_table *t,
                            const struct plan_replica *r, bool has_hidden_replicas) {
    const struct plan_group *g = plan__find_group(s, r->group_id);
    if (g == NULL)
        return (plan__may_elect(s, r->group_id) || has_hidden_replicas) &&
               !plan__any_lost(s, &r->group_id, 1);
    /* Under an older schema, the leader may be about to write a capture row. */
    return r->unarchived || (!g->retired && (g->capturing || !plan__has_current_schema(t, g)));
}

/* A stream stays readable after its table is deleted. Send the schema, which has no captures now,
 * and return true once the archive has the end of every shard. */
static bool end_captures(const struct plan_snapshot *s, uint32_t table, struct plan_out *out) {
    const struct plan_table *t = &s->tables[table];
    if (!t->has_captures || t->schema.len == 0 || TC_MUTANT("stream-delete-skips-archive"))
        return true;
    if (!plan__sync_schema(s, table, out))
        return false;
    bool hidden = plan__hidden_replicas(s, t->table_id);
    for (uint32_t i = 0; i < s->replica_count; i++)
        if (s->replicas[i].table_id == t->table_id &&
            has_open_shards(s, t, &s->replicas[i], hidden))
            return false;
    return true;
}

static void close_groups(const struct plan_snapshot *s, uint32_t table, struct plan_out *out) {
    (void)plan__sync_schema(s, table, out);
    if (s->tables[table].stuck_group_id == 0 || out->blocked)
        return;
    out->blocked = "its table is not deleted until its transactions with other tables are "
                   "finished: recover the groups that have no leader, or delete their tables";
    out->blocked_group_id = s->tables[table].stuck_group_id;
}

/* Return true if any leader that the group may elect rejects writes. */
static bool is_closed(const struct plan_snapshot *s, const struct plan_table *t,
                      uint64_t group_id) {
    for (uint32_t i = 0; i < s->replica_count; i++)
        if (s->replicas[i].group_id == group_id &&
            s->replicas[i].schema_version == t->schema_version)
            return true;
    return plan__has_successors(s, group_id);
}

/* Free the name of a table whose groups must stay. Each group must be closed to writes first, or
 * a router with an old record could write to it instead of to a new table of that name. */
static void hide_table(const struct plan_snapshot *s, uint32_t table, struct plan_out *out) {
    const struct plan_table *t = &s->tables[table];
    if (!t->may_hide || has_hidden_quorum(s, t->table_id))
        return;
    for (uint32_t i = 0; i < s->replica_count; i++) {
        if (s->replicas[i].table_id != t->table_id)
            continue;
        const struct plan_group *g = plan__find_group(s, s->replicas[i].group_id);
        if (g ? !g->retired && !plan__has_current_schema(t, g)
              : !is_closed(s, t, s->replicas[i].group_id))
            return;
    }
    struct plan_action *a = plan__add(out, PLAN_HIDE_TABLE);
    if (a)
        a->table_index = table;
}

/* The end of the wait is recorded before any replica is deleted, even if there was nothing to wait
 * for. A partly deleted group cannot be distinguished from one that is electing a leader or needs
 * recovery. */
static void finish_archiving(const struct plan_snapshot *s, uint32_t table, struct plan_out *out) {
    const struct plan_table *t = &s->tables[table];
    if (!end_captures(s, table, out) || awaits_final_schema(s, table, out) ||
        awaits_recovery(s, t, out) || awaits_archive(s, t) || has_hidden_quorum(s, t->table_id)) {
        hide_table(s, table, out);
        return;
    }
    struct plan_action *a = plan__add(out, PLAN_MARK_ARCHIVED);
    if (a) {
        a->table_index = table;
        a->table_id = t->table_id;
    }
}

/* Stores keep a group for a while after it was split or merged, even if its table is deleted. */
static bool has_retired_group(const struct plan_snapshot *s, const struct plan_table *t) {
    for (uint32_t i = 0; i < s->group_count; i++) {
        bool is_own = s->groups[i].table_id == t->table_id;
        for (uint32_t k = 0; k < t->index_count; k++)
            is_own = is_own || s->groups[i].table_id == t->indexes[k].table_id;
        if (is_own && s->groups[i].retired)
            return true;
    }
    return false;
}

/* Delete every replica of the table and its indexes, whether or not the catalog lists it, because a
 * replica may have moved since its record was written. The table's records are removed once no
 * group can have a quorum. If a node is unreachable, the table IDs are kept as dropped, so that its
 * replicas are deleted when it returns. */
void plan__deleting(const struct plan_snapshot *s, uint32_t table, struct plan_out *out) {
    const struct plan_table *t = &s->tables[table];
    if (t->closing) {
        close_groups(s, table, out);
        return;
    }
    if (!t->archived) {
        finish_archiving(s, table, out);
        return;
    }
    bool gone = plan__delete_replicas(s, t->table_id, out);
    for (uint32_t i = 0; i < t->index_count; i++)
        gone = plan__delete_replicas(s, t->indexes[i].table_id, out) && gone;
    if (!gone && has_retired_group(s, t))
        hide_table(s, table, out);
    struct plan_action *a = gone ? plan__add(out, PLAN_DROP_TABLE) : NULL;
    if (a == NULL)
        return;
    a->table_index = table;
    a->node_silent = t->table_id != 0 && !plan__sees_all_replicas(s);
}

static bool has_placement_records(const struct plan_snapshot *s, uint64_t table_id) {
    for (uint32_t i = 0; i < s->partition_count; i++)
        if (s->partitions[i].table_id == table_id)
            return true;
    return false;
}

/* Plan the removal of what is left of a dropped ID. Return true if its record has no further use.
 */
static bool clean_up(const struct plan_snapshot *s, uint64_t table_id, struct plan_out *out) {
    if (table_id < PLAN_FIRST_ID)
        return true; /* no table can have such an ID */
    const enum plan_use use = plan__use_of(s, table_id);
    if (use != PLAN_UNUSED)
        return use == PLAN_SETTLED;
    const bool has_records = has_placement_records(s, table_id);
    struct plan_action *a = has_records ? plan__add(out, PLAN_FORGET_GROUPS) : NULL;
    if (a)
        a->table_id = table_id;
    return plan__delete_reported_replicas(s, table_id, out) && !has_records &&
           plan__sees_all_replicas(s);
}

void plan__dropped(const struct plan_snapshot *s, struct plan_out *out) {
    for (uint32_t i = 0; i < s->dropped_count; i++) {
        struct plan_action *a =
            clean_up(s, s->dropped_ids[i], out) ? plan__add(out, PLAN_FORGET_DROPPED) : NULL;
        if (a)
            a->dropped_index = i;
    }
}
