/* Actions that update the catalog records of tables, indexes and schemas, from creation to
 * deletion. */
#include "base/assert.h"
#include "core/cluster/format_levels.h"
#include "engine/system/tombstone.h"
#include "proto/methods.h"
#include "shell_execute_private.h"

static const Tercet__Pb__TableStatus ACTIVE = TERCET__PB__TABLE_STATUS__TABLE_ACTIVE;

tc_err shell_table_copy(const struct shell_view *v, size_t table, struct shell_table *ret_table) {
    const Tercet__Pb__TableDescriptor *d = v->descriptors[table];
    if (d->n_indexes > INDEX_DEFS_MAX)
        return TC_ECORRUPT;
    *ret_table = (struct shell_table){.record = &v->table_records.at[table], .d = *d};
    for (size_t i = 0; i < d->n_indexes; i++) {
        ret_table->indexes[i] = *d->indexes[i];
        ret_table->list[i] = &ret_table->indexes[i];
    }
    ret_table->d.indexes = ret_table->list;
    return TC_OK;
}

tc_err shell_table_write(struct catalog *system, struct shell_table *t) {
    t->d.version = t->record->version + 1;
    return shell_write_record(system, SYSTEM_KIND_TABLE, t->record->name, t->d.version,
                              t->record->version, &t->d.base);
}

/* An UPDATING table becomes ACTIVE when its last index does. */
static void activate_if_indexes_active(struct shell_table *t) {
    bool all = t->d.status == TERCET__PB__TABLE_STATUS__TABLE_UPDATING;
    for (size_t i = 0; i < t->d.n_indexes; i++)
        all = all && t->indexes[i].status == ACTIVE;
    if (all)
        t->d.status = ACTIVE;
}

tc_err shell_set_active(struct catalog *system, const struct shell_view *v,
                        const struct plan_action *a) {
    struct shell_table t;
    TC_TRY(shell_table_copy(v, a->table_index, &t));
    t.d.status = ACTIVE;
    for (size_t i = 0; i < t.d.n_indexes; i++)
        t.indexes[i].status = ACTIVE;
    return shell_table_write(system, &t);
}

tc_err shell_abandon_table(struct catalog *system, const struct shell_view *v,
                           const struct plan_action *a) {
    struct shell_table t;
    TC_TRY(shell_table_copy(v, a->table_index, &t));
    t.d.status = TERCET__PB__TABLE_STATUS__TABLE_DELETING;
    return shell_table_write(system, &t);
}

tc_err shell_backfill(struct catalog *system, const struct shell_view *v,
                      const struct plan_action *a) {
    struct shell_table t;
    TC_TRY(shell_table_copy(v, a->table_index, &t));
    t.indexes[a->index_index].backfilling = true;
    t.d.schema_version++;
    return shell_table_write(system, &t);
}

tc_err shell_index_active(struct catalog *system, const struct shell_view *v,
                          const struct plan_action *a) {
    struct shell_table t;
    TC_TRY(shell_table_copy(v, a->table_index, &t));
    t.indexes[a->index_index].status = ACTIVE;
    t.indexes[a->index_index].backfilling = false;
    activate_if_indexes_active(&t);
    return shell_table_write(system, &t);
}

/* Raise the schema version above that of every group of the table. */
tc_err shell_raise_schema(struct catalog *system, const struct shell_view *v,
                          const struct plan_action *a) {
    struct shell_table t;
    TC_TRY(shell_table_copy(v, a->table_index, &t));
    for (uint32_t i = 0; i < v->snapshot.group_count; i++) {
        const struct plan_group *g = &v->snapshot.groups[i];
        if (g->table_id == t.d.table_id && g->schema_version > t.d.schema_version)
            t.d.schema_version = g->schema_version;
    }
    t.d.schema_version++;
    return shell_table_write(system, &t);
}

tc_err shell_set_schema(struct catalog *system, const struct shell_view *v,
                        const struct plan_action *a) {
    Tercet__Pb__SetSchemaRequest request = TERCET__PB__SET_SCHEMA_REQUEST__INIT;
    struct tc_slice schema = v->snapshot.tables[a->table_index].schema;
    request.group_id = a->group_id;
    request.schema = (ProtobufCBinaryData){schema.len, (uint8_t *)(uintptr_t)schema.data};
    return shell_control(system, a->leader_node, RPC_STORAGE_SET_SCHEMA, &request.base);
}

/* ---- deletion */

tc_err shell_mark_archived(struct catalog *system, const struct shell_view *v,
                           const struct plan_action *a) {
    struct shell_table t;
    TC_TRY(shell_table_copy(v, a->table_index, &t));
    t.d.archived = true;
    return shell_table_write(system, &t);
}

/* The record already exists if this is a retry after a crash. */
static tc_err remember_dropped(struct catalog *system, uint64_t table_id) {
    char name[MODEL_NAME_BYTES];
    tc_err err =
        shell_write_record(system, SYSTEM_KIND_DROPPED, model_id_name(table_id, name), 1, 0, NULL);
    return err == TC_ESTALE ? TC_OK : err;
}

tc_err shell_forget_dropped(struct catalog *system, const struct shell_view *v,
                            const struct plan_action *a) {
    const struct system_record *r = &v->dropped_records.at[a->dropped_index];
    return catalog_delete(system, SYSTEM_KIND_DROPPED, r->name, r->version);
}

/* Since the view was read, an earlier round may have deleted the record, or another autoadmin may
 * have changed it. A record that outlives its table would keep the group's archive forever. */
static tc_err delete_partition_record(struct catalog *system, const struct system_record *seen) {
    tc_err err = catalog_delete(system, SYSTEM_KIND_PARTITION, seen->name, seen->version);
    if (err != TC_ESTALE)
        return err;
    struct tc_arena arena = {0};
    struct system_record current;
    err = catalog_get(system, SYSTEM_KIND_PARTITION, seen->name, &arena, &current);
    if (err == TC_OK && current.version != 0)
        err = catalog_delete(system, SYSTEM_KIND_PARTITION, seen->name, current.version);
    tc_arena_deinit(&arena);
    return err;
}

/* Delete the placement records of a table or index. If a node is unreachable, record the id as
 * dropped, because the node may return with replicas. */
static tc_err forget_partitions(struct catalog *system, const struct shell_view *v,
                                uint64_t table_id, bool node_silent) {
    if (table_id == 0)
        return TC_OK;
    if (node_silent)
        TC_TRY(remember_dropped(system, table_id));
    for (size_t i = 0; i < v->partition_records.count; i++)
        if (v->partitions[i]->table_id == table_id)
            TC_TRY(delete_partition_record(system, &v->partition_records.at[i]));
    return TC_OK;
}

tc_err shell_forget_groups(struct catalog *system, const struct shell_view *v,
                           const struct plan_action *a) {
    return forget_partitions(system, v, a->table_id, /* node_silent= */ false);
}

tc_err shell_drop_table(struct catalog *system, const struct shell_view *v,
                        const struct plan_action *a) {
    const struct system_record *record = &v->table_records.at[a->table_index];
    const Tercet__Pb__TableDescriptor *d = v->descriptors[a->table_index];
    TC_TRY(forget_partitions(system, v, d->table_id, a->node_silent));
    for (size_t i = 0; i < d->n_indexes; i++)
        TC_TRY(forget_partitions(system, v, d->indexes[i]->table_id, a->node_silent));
    TC_TRY(catalog_delete(system, SYSTEM_KIND_TABLE, record->name, record->version));
    char name[MODEL_NAME_BYTES];
    const struct system_record *count =
        model_get(v->model, MODEL_COUNT, model_id_name(d->table_id, name));
    if (count) /* if this fails, the next pass deletes the record */
        TC_IGNORE(catalog_delete(system, SYSTEM_KIND_COUNT, count->name, count->version));
    return TC_OK;
}

/* The tombstone is written first, so that the groups always have a table record. It already exists
 * if this is a retry. */
tc_err shell_hide_table(struct catalog *system, const struct shell_view *v,
                        const struct plan_action *a) {
    struct shell_table t;
    TC_TRY(shell_table_copy(v, a->table_index, &t));
    struct system_tombstone_name name = system_tombstone_name(t.d.table_id);
    t.d.name = name.text;
    t.d.version = t.record->version;
    const tc_err err = shell_write_record(system, SYSTEM_KIND_TABLE, tc_slice_str(name.text),
                                          t.d.version, 0, &t.d.base);
    if (err != TC_OK && err != TC_ESTALE)
        return err;
    return catalog_delete(system, SYSTEM_KIND_TABLE, t.record->name, t.record->version);
}

tc_err shell_drop_index(struct catalog *system, const struct shell_view *v,
                        const struct plan_action *a) {
    struct shell_table t;
    TC_TRY(shell_table_copy(v, a->table_index, &t));
    size_t at = a->index_index;
    TC_TRY(forget_partitions(system, v, t.indexes[at].table_id, a->node_silent));
    for (size_t i = at + 1; i < t.d.n_indexes; i++)
        t.indexes[i - 1] = t.indexes[i]; /* t.list still points to the entries in order */
    t.d.n_indexes--;
    activate_if_indexes_active(&t);
    return shell_table_write(system, &t);
}

/* ---- undoing a placement */

static void unplace_index(Tercet__Pb__IndexDescriptor *x) {
    x->table_id = 0;
    x->n_group_ids = 0;
    x->backfilling = false;
}

/* Write a table's record without these ids. They are recorded as dropped first, so that their
 * groups are removed even if this stops halfway. Below the format level they are recorded last,
 * because an older autoadmin removes the groups of a dropped id even if the table is ACTIVE. */
static tc_err replace_ids(struct catalog *system, const struct shell_view *v, struct shell_table *t,
                          const uint64_t *ids, size_t count) {
    for (size_t i = 0; i < count && v->format_level >= FORMAT_LEVEL_EARLY_DROPS; i++)
        if (ids[i] != 0)
            TC_TRY(remember_dropped(system, ids[i]));
    TC_TRY(shell_table_write(system, t));
    for (size_t i = 0; i < count; i++)
        TC_TRY(forget_partitions(system, v, ids[i], /* node_silent= */ true));
    return TC_OK;
}

tc_err shell_unplace(struct catalog *system, const struct shell_view *v,
                     const struct plan_action *a) {
    struct shell_table t;
    TC_TRY(shell_table_copy(v, a->table_index, &t));
    uint64_t old_ids[1 + INDEX_DEFS_MAX] = {t.d.table_id};
    t.d.table_id = 0;
    t.d.n_group_ids = 0;
    for (size_t i = 0; i < t.d.n_indexes; i++) {
        old_ids[1 + i] = t.indexes[i].table_id;
        unplace_index(&t.indexes[i]);
    }
    return replace_ids(system, v, &t, old_ids, 1 + t.d.n_indexes);
}

/* A backfill belongs to the index's table id, so the new placement starts it from the beginning. */
tc_err shell_unplace_index(struct catalog *system, const struct shell_view *v,
                           const struct plan_action *a) {
    struct shell_table t;
    TC_TRY(shell_table_copy(v, a->table_index, &t));
    const uint64_t old_id = t.indexes[a->index_index].table_id;
    t.d.schema_version += t.indexes[a->index_index].backfilling != 0;
    unplace_index(&t.indexes[a->index_index]);
    return replace_ids(system, v, &t, &old_id, 1);
}
