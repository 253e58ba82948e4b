#include "scrubber/shell_records.h"

#include "base/alloc.h"
#include "base/map_free.h"
#include "cluster/catalog/reshape.h"
#include "daemon/worker.h"
#include "proto/common.pb-c.h"
#include "proto/system.pb-c.h"
#include "proto/table.pb-c.h"

static tc_err list_global_tables(struct records *r, const struct catalog_records *all,
                                 struct tc_arena *arena) {
    struct catalog_tables tables;
    const tc_err err = catalog_decode_tables(all, arena, &tables);
    tc_map_free_all(&r->global_tables);
    for (size_t i = 0; i < tables.count; i++) {
        const Tercet__Pb__TableDescriptor *d = tables.at[i];
        if (d->global) {
            char *name = tc_strdup(d->name);
            free(tc_map_put(&r->global_tables, tc_map_u64_key(&d->table_id), name));
        }
    }
    return err;
}

const char *records_global_table(const struct records *r, uint64_t table_id) {
    return tc_map_get(&r->global_tables, tc_map_u64_key(&table_id));
}

void records_deinit(struct records *r) {
    tc_map_free_all(&r->global_tables);
    retention_deinit(&r->retention);
    pins_deinit(&r->pins);
    *r = (struct records){0};
}

static tc_err read_level(struct records *r, struct catalog *c, struct tc_arena *arena) {
    struct catalog_records levels = {0};
    TC_TRY(catalog_read(c, SYSTEM_KIND_LEVEL, arena, &levels));
    r->level = levels.count ? levels.at[0].version : 1;
    return TC_OK;
}

static tc_err read_retention(struct records *r, struct catalog *c, struct tc_arena *arena) {
    for (const char *const *kind = retention_kinds; *kind; kind++) {
        struct catalog_records all = {0};
        TC_TRY(catalog_read(c, *kind, arena, &all));
        if (strcmp(*kind, SYSTEM_KIND_TABLE) == 0)
            TC_TRY(list_global_tables(r, &all, arena));
        for (size_t i = 0; i < all.count; i++)
            TC_TRY(retention_add_record(&r->retention, *kind, all.at[i].data));
    }
    return TC_OK;
}

static bool has_plan(void *user, const char *key) {
    return pins_has_plan(user, key);
}

/* A plan is stored before its backup's record refers to it, so read the plans after the records. */
static tc_err read_plans(struct records *r) {
    if (r->store)
        TC_TRY(pins_refresh(&r->pins, r->store));
    retention_check_plans(&r->retention, has_plan, &r->pins);
    return TC_OK;
}

tc_err records_read(struct records *r, struct catalog *c) {
    struct tc_arena arena = {0};
    uint64_t now_ns = daemon_now_ns();
    retention_deinit(&r->retention);
    r->read_ns = 0;
    tc_err err = read_level(r, c, &arena);
    if (err == TC_OK)
        err = read_retention(r, c, &arena);
    tc_arena_deinit(&arena);
    catalog_disconnect(c);
    if (err == TC_OK)
        err = read_plans(r);
    r->read_ns = err == TC_OK ? now_ns : 0;
    return err;
}

tc_err records_renew(struct records *r, struct catalog *c, uint64_t age_max_ms) {
    bool fresh = r->read_ns != 0 && daemon_now_ns() - r->read_ns < age_max_ms * UINT64_C(1000000);
    return fresh ? TC_OK : records_read(r, c);
}

Tercet__Pb__Directory *records_directory(struct catalog *c) {
    struct tc_arena arena = {0};
    struct catalog_records all = {0};
    Tercet__Pb__Directory *directory = NULL;
    if (catalog_read(c, SYSTEM_KIND_DIRECTORY, &arena, &all) == TC_OK && all.count > 0)
        directory = tercet__pb__directory__unpack(NULL, all.at[0].data.len, all.at[0].data.data);
    tc_arena_deinit(&arena);
    catalog_disconnect(c);
    return directory;
}

/* ---- groups in the catalog */

static void add_groups(struct tc_map *groups, const uint64_t *group_ids, size_t count) {
    for (size_t i = 0; i < count; i++)
        tc_map_put(groups, tc_map_u64_key(&group_ids[i]), groups); /* any value but NULL */
}

static tc_err add_partition_groups(struct tc_map *groups, struct tc_slice data) {
    Tercet__Pb__Partition *p = tercet__pb__partition__unpack(NULL, data.len, data.data);
    if (p == NULL)
        return TC_ECORRUPT;
    add_groups(groups, &p->group_id, 1);
    tercet__pb__partition__free_unpacked(p, NULL);
    return TC_OK;
}

static tc_err add_table_groups(struct tc_map *groups, struct tc_slice data) {
    Tercet__Pb__TableDescriptor *d =
        tercet__pb__table_descriptor__unpack(NULL, data.len, data.data);
    if (d == NULL)
        return TC_ECORRUPT;
    add_groups(groups, d->group_ids, d->n_group_ids);
    for (size_t i = 0; i < d->n_indexes; i++)
        add_groups(groups, d->indexes[i]->group_ids, d->indexes[i]->n_group_ids);
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
    return TC_OK;
}

static tc_err add_reshape_groups(struct tc_map *groups, struct tc_slice data) {
    Tercet__Pb__ReshapeOrder *o = tercet__pb__reshape_order__unpack(NULL, data.len, data.data);
    if (o == NULL)
        return TC_ECORRUPT;
    if (!catalog_reshape_is_closed(o)) {
        add_groups(groups, o->parents, o->n_parents);
        add_groups(groups, o->children, o->n_children);
    }
    tercet__pb__reshape_order__free_unpacked(o, NULL);
    return TC_OK;
}

static tc_err read_groups(struct catalog *c, struct tc_arena *arena, struct tc_map *groups) {
    static const struct {
        const char *kind;
        tc_err (*add)(struct tc_map *groups, struct tc_slice data);
    } kinds[] = {{SYSTEM_KIND_PARTITION, add_partition_groups},
                 {SYSTEM_KIND_TABLE, add_table_groups},
                 {SYSTEM_KIND_RESHAPE, add_reshape_groups}};
    for (size_t k = 0; k < sizeof kinds / sizeof kinds[0]; k++) {
        struct catalog_records all = {0};
        TC_TRY(catalog_read(c, kinds[k].kind, arena, &all));
        for (size_t i = 0; i < all.count; i++)
            TC_TRY(kinds[k].add(groups, all.at[i].data));
    }
    return TC_OK;
}

tc_err records_groups(struct catalog *c, struct tc_map *ret_groups) {
    struct tc_arena arena;
    const uint64_t system = SYSTEM_GID;
    *ret_groups = (struct tc_map){0};
    tc_arena_init(&arena, RECORDS_BYTES_MAX);
    add_groups(ret_groups, &system, 1);
    tc_err err = read_groups(c, &arena, ret_groups);
    tc_arena_deinit(&arena);
    catalog_disconnect(c);
    if (err != TC_OK) {
        tc_map_deinit(ret_groups);
        *ret_groups = (struct tc_map){0};
    }
    return err;
}
