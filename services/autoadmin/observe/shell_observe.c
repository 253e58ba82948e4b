/* Builds one round's view. */
#include "base/assert.h"
#include "base/sort.h"
#include "core/cluster/format_levels.h"
#include "engine/system/tombstone.h"
#include "proto/arena.h"
#include "proto/recovery.pb-c.h"
#include "schema/backup.h"
#include "shell_encryption.h"
#include "shell_groups.h"
#include "shell_observe_private.h"

void *shell_view_alloc(struct shell_view *v, size_t count, size_t size) {
    void *memory = tc_arena_calloc(&v->arena, count ? count : 1, size);
    TC_ASSERT(memory != NULL); /* the arena has no limit */
    return memory;
}

bool shell_view_owner(const struct shell_view *v, uint64_t table_id, size_t *ret_table,
                      const Tercet__Pb__IndexDescriptor **ret_index) {
    const struct model_table *t = model_table(v->model, table_id);
    if (t == NULL || t->focus_at == 0)
        return false;
    *ret_table = t->focus_at - 1;
    *ret_index = NULL;
    const Tercet__Pb__TableDescriptor *d = v->descriptors[*ret_table];
    for (size_t i = 0; i < d->n_indexes; i++)
        if (d->indexes[i]->table_id == table_id)
            *ret_index = d->indexes[i];
    return true;
}

static int compare_partition(const void *group_id, const void *partition) {
    uint64_t x = *(const uint64_t *)group_id,
             y = ((const struct plan_partition *)partition)->group_id;
    return (x > y) - (x < y);
}

bool shell_view_partition(const struct shell_view *v, uint64_t group_id, size_t *ret_at) {
    const struct plan_partition *all = v->snapshot.partitions;
    const struct plan_partition *p =
        tc_search(&group_id, all, v->snapshot.partition_count, sizeof *all, compare_partition);
    *ret_at = p ? (size_t)(p - all) : 0;
    return p != NULL;
}

static struct catalog_records list_kind(struct shell_view *v, enum model_kind kind) {
    struct catalog_records records = {0};
    records.at = model_list(v->model, kind, &v->arena, &records.count);
    return records;
}

/* A directory that cannot be unpacked is replaced by a newer one, which needs only its version. */
static void add_control_records(struct shell_view *v) {
    struct catalog_records levels = list_kind(v, MODEL_LEVEL);
    v->counters = list_kind(v, MODEL_COUNTER);
    v->mark_records = list_kind(v, MODEL_NODE);
    v->order_records = list_kind(v, MODEL_MOVE);
    v->dropped_records = list_kind(v, MODEL_DROPPED);
    v->directory_records = list_kind(v, MODEL_DIRECTORY);
    v->encryption_records = list_kind(v, MODEL_ENCRYPTION);
    v->snapshot.next_id = PLAN_FIRST_ID;
    for (size_t i = 0; i < v->counters.count; i++)
        if (v->counters.at[i].version > v->snapshot.next_id)
            v->snapshot.next_id = v->counters.at[i].version;
    v->format_level = levels.count ? (uint32_t)levels.at[0].version : 0;
    /* A new cluster has neither record yet, and is about to get the newest level. */
    v->snapshot.small = v->format_level < FORMAT_LEVEL_LARGE_CLUSTERS &&
                        levels.count + v->directory_records.count > 0;
    if (v->directory_records.count > 0) {
        const struct system_record *r = &v->directory_records.at[0];
        v->directory_version = r->version;
        v->directory = proto_arena_unpack(&v->arena, &tercet__pb__directory__descriptor, r->data);
    }
}

static bool is_system_group_reported(const struct shell_view *v) {
    const struct model_group *g = model_group(v->model, SYSTEM_GID);
    for (uint32_t i = 0; g && i < g->replica_count; i++)
        if (v->reports[model_replicas(g)[i].node])
            return true;
    return false;
}

static void add_nodes(struct shell_view *v, struct shell_observer *o,
                      const struct shell_limits *limits, uint64_t now_ns) {
    shell_view_add_nodes(v, o->system, limits);
    for (uint32_t i = 0; i < v->snapshot.node_count; i++) {
        struct model_node *kept = &v->model->nodes[i];
        plan_leader_zone_mark(o->leader_zone, &v->nodes[i], &kept->steady_ns, now_ns);
        plan_disk_note(&kept->disk, &v->nodes[i], now_ns);
        if (v->reports[i])
            v->nodes[i].replica_count = kept->replica_count;
    }
}

void shell_view_init(struct shell_view *v, struct shell_observer *o,
                     const struct shell_limits *limits, uint64_t now_ns) {
    *v = (struct shell_view){.model = &o->model};
    shell_view_poll(v, o);
    /* If no node reports the system group, there is no catalog to read. */
    v->snapshot.tables_read =
        is_system_group_reported(v) && shell_follow(o, /* all= */ true, now_ns);
    if (v->snapshot.tables_read)
        add_control_records(v);
    add_nodes(v, o, limits, now_ns);
    shell_view_add_orders(v);
    shell_view_add_dropped(v);
    v->encryption = shell_encryption_target(v);
    model_settle(v->model, &v->snapshot, limits->partition_bytes);
}

/* Read after the tables, so that a backup from before a DeleteTable is seen. If the read fails, a
 * backup may be pending. */
static bool is_backup_pending(struct shell_view *v, struct catalog *c) {
    struct catalog_records backups = {0};
    if (catalog_read(c, SYSTEM_KIND_BACKUP, &v->arena, &backups) != TC_OK)
        return true;
    for (size_t i = 0; i < backups.count; i++) {
        const Tercet__Pb__BackupRecord *b = proto_arena_unpack(
            &v->arena, &tercet__pb__backup_record__descriptor, backups.at[i].data);
        if (b && b->state == TERCET__PB__BACKUP_STATE__BACKUP_CREATING &&
            !schema_backup_is_incomplete(b))
            return true;
    }
    return false;
}

/* A table and its tombstone can both be in the view. */
static void mark_source(struct shell_view *v, uint64_t table_id) {
    for (uint32_t i = 0; table_id != 0 && i < v->snapshot.table_count; i++)
        v->tables[i].restorable |= v->tables[i].table_id == table_id;
}

/* A restore or export needs the end of its source's log, even if point-in-time recovery has been
 * disabled since it began. Returns false if the exports cannot be read. */
static bool mark_sources(struct shell_view *v, struct catalog *c) {
    struct catalog_records exports = {0};
    for (struct tc_list *at = v->model->tables.next; at != &v->model->tables; at = at->next)
        mark_source(v, TC_CONTAINER(at, struct model_table, order)->source_id);
    if (catalog_read(c, SYSTEM_KIND_EXPORT, &v->arena, &exports) != TC_OK)
        return false;
    for (size_t i = 0; i < exports.count; i++) {
        const Tercet__Pb__ExportRecord *e = proto_arena_unpack(
            &v->arena, &tercet__pb__export_record__descriptor, exports.at[i].data);
        if (e && e->table && e->state != TERCET__PB__JOB_STATE__JOB_DONE &&
            e->state != TERCET__PB__JOB_STATE__JOB_FAILED)
            mark_source(v, e->table->table_id);
    }
    return true;
}

/* Returns true if a DELETING table no longer waits for its transactions. */
static bool close_deleted_tables(struct shell_view *v, const struct shell_observer *o,
                                 uint64_t now_ns) {
    bool any = false;
    for (uint32_t i = 0; i < v->snapshot.table_count; i++) {
        struct plan_table *t = &v->tables[i];
        if (t->status != PLAN_DELETING || t->partial)
            continue;
        uint64_t group_id =
            plan_close_step(&v->focus.tables[i].table->close, &v->snapshot, t, now_ns);
        if (group_id != 0)
            DAEMON_WARN(o->log,
                        "deleting a table whose transactions may not be finished or archived; run "
                        "tercet transactions to see the affected items: table=%.*s gid=%llu",
                        TC_SLICE_ARGS(t->name), (unsigned long long)group_id);
        t->may_hide &= v->format_level >= FORMAT_LEVEL_TOMBSTONES && !system_is_tombstone(t->name);
        any = any || !t->closing;
    }
    return any;
}

void shell_view_focus(struct shell_view *v, struct shell_observer *o,
                      const struct shell_limits *limits,
                      const struct model_focus_request *request) {
    model_focus_begin(v->model, request, &v->snapshot, v->nodes, &v->focus);
    daemon_metric_add(o->metrics->groups_examined_total, v->focus.group_count);
    if (shell_view_fetch_reports(v, o, limits->partition_bytes)) {
        /* A node may have failed or restarted since the poll. */
        add_nodes(v, o, limits, request->now_ns);
        shell_view_add_orders(v);
    }
    model_focus_rest(v->model, &v->focus, v->nodes, &v->snapshot.rest);
    if (v->snapshot.tables_read) {
        shell_view_add_tables(v);
        shell_view_add_partitions(v);
    }
    shell_groups_fill(v, limits);
    shell_view_add_system(v);
    if (close_deleted_tables(v, o, request->now_ns))
        v->snapshot.backup_pending = is_backup_pending(v, o->system) || !mark_sources(v, o->system);
}

void shell_view_deinit(struct shell_view *v) {
    model_focus_end(&v->focus);
    tc_arena_deinit(&v->arena);
    *v = (struct shell_view){0};
}
