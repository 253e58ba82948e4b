/* Builds one round's view by polling the nodes and reading the catalog. */
#include "../shell_fan.h"
#include "base/assert.h"
#include "proto/recovery.pb-c.h"
#include "shell_groups.h"
#include "shell_observe_private.h"

static void poll_nodes(struct shell_view *v, const struct catalog *c) {
    struct shell_fan_response *answers = shell_view_alloc(v, c->addr_count, sizeof *answers);
    shell_fan(c, /* to= */ NULL, "/tercet.Storage/NodeInfo", TC_SLICE_EMPTY,
              SHELL_REPORT_DEADLINE_MS, answers);
    for (size_t i = 0; i < c->addr_count; i++) {
        if (answers[i].err == TC_OK)
            v->reports[i] = tercet__pb__node_info_reply__unpack(NULL, answers[i].payload.len,
                                                                answers[i].payload.data);
        tc_buf_deinit(&answers[i].payload);
    }
}

void *shell_view_alloc(struct shell_view *v, size_t count, size_t size) {
    void *memory = tc_arena_calloc(&v->arena, count ? count : 1, size);
    TC_ASSERT(memory != NULL); /* the arena has no limit */
    return memory;
}

bool shell_view_owner(const struct shell_view *v, uint64_t table_id, size_t *ret_table,
                      const Tercet__Pb__IndexDescriptor **ret_index) {
    for (size_t i = 0; table_id != 0 && i < v->table_records.count; i++) {
        const Tercet__Pb__TableDescriptor *d = v->descriptors[i];
        *ret_table = i;
        *ret_index = NULL;
        if (d->table_id == table_id)
            return true;
        for (size_t k = 0; k < d->n_indexes; k++)
            if (d->indexes[k]->table_id == table_id) {
                *ret_index = d->indexes[k];
                return true;
            }
    }
    return false;
}

uint32_t shell_view_node(const struct shell_view *v, const char *name) {
    for (uint32_t i = 0; i < v->snapshot.node_count; i++)
        if (*name && tc_slice_eq(v->snapshot.nodes[i].name, tc_slice_str(name)))
            return i;
    return PLAN_NODE_NONE;
}

static bool read_kind(struct shell_view *v, struct catalog *c, const char *kind,
                      struct catalog_records *ret_records) {
    return catalog_read(c, kind, &v->arena, ret_records) == TC_OK;
}

static bool read_tables(struct shell_view *v, struct catalog *c) {
    return read_kind(v, c, SYSTEM_KIND_TABLE, &v->table_records) && shell_view_unpack_tables(v);
}

/* Read after the tables, so that a backup from before a DeleteTable is seen. */
static bool read_backups(struct shell_view *v, struct catalog *c) {
    struct catalog_records backups = {0};
    bool deleting = false;
    for (uint32_t i = 0; i < v->snapshot.table_count; i++)
        deleting |= v->snapshot.tables[i].status == PLAN_DELETING;
    if (deleting && !read_kind(v, c, SYSTEM_KIND_BACKUP, &backups))
        return false;
    for (size_t i = 0; i < backups.count && !v->snapshot.backup_pending; i++) {
        struct tc_slice data = backups.at[i].data;
        Tercet__Pb__BackupRecord *b = tercet__pb__backup_record__unpack(NULL, data.len, data.data);
        if (b == NULL)
            continue;
        v->snapshot.backup_pending = b->state == TERCET__PB__BACKUP_STATE__BACKUP_CREATING;
        tercet__pb__backup_record__free_unpacked(b, NULL);
    }
    return true;
}

static bool read_placement(struct shell_view *v, struct catalog *c) {
    if (!read_kind(v, c, SYSTEM_KIND_PARTITION, &v->partition_records) ||
        !read_kind(v, c, SYSTEM_KIND_COUNTER, &v->counters))
        return false;
    v->snapshot.next_id = PLAN_FIRST_ID;
    for (size_t i = 0; i < v->counters.count; i++)
        if (v->counters.at[i].version > v->snapshot.next_id)
            v->snapshot.next_id = v->counters.at[i].version;
    return shell_view_unpack_partitions(v);
}

/* A directory that cannot be unpacked is replaced by a newer one, which needs only its version. */
static bool read_control_records(struct shell_view *v, struct catalog *c) {
    struct catalog_records levels = {0};
    if (!read_kind(v, c, SYSTEM_KIND_NODE, &v->mark_records) ||
        !read_kind(v, c, SYSTEM_KIND_MOVE, &v->order_records) ||
        !read_kind(v, c, SYSTEM_KIND_DROPPED, &v->dropped_records) ||
        !read_kind(v, c, SYSTEM_KIND_DIRECTORY, &v->directory_records) ||
        !read_kind(v, c, SYSTEM_KIND_LEVEL, &levels))
        return false;
    v->format_level = levels.count ? (uint32_t)levels.at[0].version : 0;
    /* A new cluster has neither record yet, and is about to get the newest level. */
    v->snapshot.small =
        v->format_level < CLUSTER_LARGE_LEVEL && levels.count + v->directory_records.count > 0;
    if (v->directory_records.count > 0) {
        const struct system_record *r = &v->directory_records.at[0];
        v->directory_version = r->version;
        v->directory = tercet__pb__directory__unpack(NULL, r->data.len, r->data.data);
    }
    return true;
}

static bool is_system_group_reported(const struct shell_view *v) {
    for (size_t i = 0; i < v->snapshot.node_count; i++)
        for (size_t k = 0; v->reports[i] && k < v->reports[i]->n_replicas; k++)
            if (v->reports[i]->replicas[k]->partition &&
                v->reports[i]->replicas[k]->partition->group_id == SYSTEM_GID)
                return true;
    return false;
}

void shell_view_init(struct shell_view *v, struct catalog *system,
                     const struct shell_limits *limits, bool whole) {
    *v = (struct shell_view){.snapshot.node_count = (uint32_t)system->addr_count};
    v->reports = shell_view_alloc(v, system->addr_count, sizeof(void *));
    if (whole)
        poll_nodes(v, system);
    /* If no node reports the system group, there is no catalog to read. */
    bool read = (!whole || is_system_group_reported(v)) && read_tables(v, system);
    if (read && whole)
        read =
            read_placement(v, system) && read_control_records(v, system) && read_backups(v, system);
    v->snapshot.tables_read = read;
    shell_view_add_nodes(v, system, limits);
    shell_view_add_system(v, system);
    shell_view_add_orders(v);
    shell_view_add_dropped(v);
    shell_groups_fill(v, system);
}

void shell_view_deinit(struct shell_view *v) {
    for (size_t i = 0; i < v->snapshot.node_count; i++)
        if (v->reports[i])
            tercet__pb__node_info_reply__free_unpacked(v->reports[i], NULL);
    for (size_t i = 0; v->descriptors && i < v->table_records.count; i++)
        if (v->descriptors[i])
            tercet__pb__table_descriptor__free_unpacked(v->descriptors[i], NULL);
    for (size_t i = 0; v->partitions && i < v->partition_records.count; i++)
        if (v->partitions[i])
            tercet__pb__partition__free_unpacked(v->partitions[i], NULL);
    if (v->directory)
        tercet__pb__directory__free_unpacked(v->directory, NULL);
    tc_arena_deinit(&v->arena);
    *v = (struct shell_view){0};
}
