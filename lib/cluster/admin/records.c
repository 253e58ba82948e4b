#include "cluster/admin/records.h"

#include "base/sort.h"
#include "env/posix/posix.h"
#include "proto/bytes.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

static tc_err read_kind(struct records *r, const char *kind, struct catalog_records *ret) {
    return catalog_read(&r->catalog, kind, &r->arena, ret);
}

static int by_table_id(const void *a, const void *b) {
    const struct records_name *x = a, *y = b;
    return (x->table_id > y->table_id) - (x->table_id < y->table_id);
}

static void add_name(struct records *r, struct tc_arena *arena, uint64_t table_id,
                     const char *table, const char *index) {
    size_t bytes = strlen(table) + strlen(index) + 2;
    char *text = tc_arena_alloc(arena, bytes);
    if (table_id == 0 || text == NULL)
        return;
    snprintf(text, bytes, "%s%s%s", table, index[0] ? "/" : "", index);
    r->names[r->name_count++] = (struct records_name){table_id, text};
}

/* Build a sorted index of names, because a listing may look up thousands of groups among
 * thousands of tables. */
void records_index_names(struct records *r, struct tc_arena *arena) {
    size_t count = 0;
    struct tc_arena scratch = {0};
    struct catalog_tables tables;
    /* The groups of a damaged table are still listed, under its ID. */
    TC_IGNORE(catalog_decode_tables(&r->tables, &scratch, &tables));
    for (size_t i = 0; i < tables.count; i++)
        count += 1 + tables.at[i]->n_indexes;
    r->names = tc_arena_calloc(arena, count, sizeof *r->names);
    for (size_t i = 0; r->names && i < tables.count; i++) {
        const Tercet__Pb__TableDescriptor *d = tables.at[i];
        add_name(r, arena, d->table_id, d->name, "");
        for (size_t k = 0; k < d->n_indexes; k++)
            add_name(r, arena, d->indexes[k]->table_id, d->name, d->indexes[k]->name);
    }
    tc_arena_deinit(&scratch);
    tc_sort(r->names, r->name_count, sizeof *r->names, by_table_id);
}

static tc_err read_placement(struct records *r) {
    struct catalog_records directory = {0}, levels = {0};
    TC_TRY(read_kind(r, SYSTEM_KIND_NODE, &r->marks));
    TC_TRY(read_kind(r, SYSTEM_KIND_MOVE, &r->moves));
    TC_TRY(read_kind(r, SYSTEM_KIND_DIRECTORY, &directory));
    TC_TRY(read_kind(r, SYSTEM_KIND_LEVEL, &levels));
    r->format_level = levels.count ? (uint32_t)levels.at[0].version : 1;
    if (directory.count)
        r->directory = tercet__pb__directory__unpack(NULL, directory.at[0].data.len,
                                                     directory.at[0].data.data);
    return TC_OK;
}

tc_err records_open(struct records *r, struct cluster *c, const struct groups *g) {
    *r = (struct records){0};
    const struct group *system = groups_find(g, SYSTEM_GID);
    if (system == NULL)
        return TC_EUNAVAILABLE;
    TC_TRY(catalog_init(&r->catalog, c->rpc, c->storage, c->storage_count));
    r->open = true;
    if (system->leader) { /* otherwise the catalog searches for the leader */
        r->catalog.leader_index = system->leader_node;
        r->catalog.epoch = system->leader->partition->epoch;
    }
    TC_TRY(read_kind(r, SYSTEM_KIND_TABLE, &r->tables));
    records_index_names(r, &r->arena);
    return read_placement(r);
}

tc_err records_open_placement(struct records *r, struct rpc *rpc, const char *const *leader) {
    *r = (struct records){0};
    tc_arena_init(&r->arena, RECORDS_ARENA_BYTES_MAX);
    TC_TRY(catalog_init(&r->catalog, rpc, leader, 1));
    r->open = true;
    return read_placement(r);
}

void records_close(struct records *r) {
    if (r->open)
        catalog_deinit(&r->catalog);
    if (r->directory)
        tercet__pb__directory__free_unpacked(r->directory, NULL);
    tc_arena_deinit(&r->arena);
    *r = (struct records){0};
}

const char *records_table_name(const struct records *r, uint64_t table_id) {
    static thread_local char number[24];
    const struct records_name key = {.table_id = table_id};
    if (table_id == SYSTEM_TABLE_ID)
        return "system";
    const struct records_name *name =
        tc_search(&key, r->names, r->name_count, sizeof key, by_table_id);
    if (name)
        return name->text;
    snprintf(number, sizeof number, "%llu", (unsigned long long)table_id);
    return number;
}

static const struct system_record *find_record(const struct catalog_records *list,
                                               struct tc_slice name) {
    for (size_t i = 0; i < list->count; i++)
        if (tc_slice_eq(list->at[i].name, name))
            return &list->at[i];
    return NULL;
}

bool records_draining(const struct records *r, const char *node) {
    const struct system_record *record = find_record(&r->marks, tc_slice_str(node));
    if (record == NULL)
        return false;
    Tercet__Pb__NodeMark *mark =
        tercet__pb__node_mark__unpack(NULL, record->data.len, record->data.data);
    bool draining = mark && mark->draining;
    if (mark)
        tercet__pb__node_mark__free_unpacked(mark, NULL);
    return draining;
}

const Tercet__Pb__DirectoryNode *records_at_addr(const struct records *r, const char *addr) {
    for (size_t i = 0; r->directory && i < r->directory->n_nodes; i++)
        if (strcmp(r->directory->nodes[i]->addr, addr) == 0)
            return r->directory->nodes[i];
    return NULL;
}

const Tercet__Pb__DirectoryNode *records_named(const struct records *r, const char *node) {
    for (size_t i = 0; r->directory && i < r->directory->n_nodes; i++)
        if (strcmp(r->directory->nodes[i]->node, node) == 0)
            return r->directory->nodes[i];
    return NULL;
}

bool records_is_displaced(const struct records *r, const struct cluster *c,
                          const Tercet__Pb__DirectoryNode *n) {
    bool is_taken = false;
    for (size_t i = 0; i < c->storage_count; i++) {
        if (c->reports[i] && strcmp(c->reports[i]->node, n->node) == 0)
            return false;
        if (strcmp(c->storage[i], n->addr) == 0)
            is_taken = c->reports[i] || records_at_addr(r, n->addr) != n;
    }
    return is_taken;
}

/* Create or replace a record, provided that it has not changed since it was read. */
static tc_err put_record(struct records *r, const char *kind, const struct catalog_records *list,
                         struct tc_slice name, const ProtobufCMessage *message) {
    const struct system_record *old = find_record(list, name);
    uint64_t version = old ? old->version : 0;
    struct tc_buf data = {0};
    proto_append(&data, message);
    struct system_record fresh = {tc_slice_str(kind), name, version + 1, tc_buf_slice(&data)};
    tc_err err = catalog_write(&r->catalog, &fresh, version);
    tc_buf_deinit(&data);
    return err;
}

static tc_err delete_record(struct records *r, const char *kind, const struct catalog_records *list,
                            struct tc_slice name) {
    const struct system_record *old = find_record(list, name);
    return old ? catalog_delete(&r->catalog, kind, name, old->version) : TC_ENOTFOUND;
}

tc_err records_set_draining(struct records *r, const char *node, bool draining) {
    if (!draining) {
        tc_err err = delete_record(r, SYSTEM_KIND_NODE, &r->marks, tc_slice_str(node));
        return err == TC_ENOTFOUND ? TC_OK : err;
    }
    if (records_draining(r, node))
        return TC_OK;
    Tercet__Pb__NodeMark mark = TERCET__PB__NODE_MARK__INIT;
    mark.draining = true;
    mark.since_ms = posix_wall_ms();
    return put_record(r, SYSTEM_KIND_NODE, &r->marks, tc_slice_str(node), &mark.base);
}

tc_err records_set_level(struct records *r, uint32_t level) {
    struct system_record fresh = {TC_SLICE_LIT(SYSTEM_KIND_LEVEL), TC_SLICE_LIT("formats"), level,
                                  TC_SLICE_EMPTY};
    return catalog_write(&r->catalog, &fresh, r->format_level > 1 ? r->format_level : 0);
}

tc_err records_request_move(struct records *r, uint64_t group_id, const char *from,
                            const char *to) {
    char name[24];
    snprintf(name, sizeof name, "%020llu", (unsigned long long)group_id);
    if (to == NULL)
        return delete_record(r, SYSTEM_KIND_MOVE, &r->moves, tc_slice_str(name));
    Tercet__Pb__MoveOrder order = TERCET__PB__MOVE_ORDER__INIT;
    order.group_id = group_id;
    order.from = (char *)(uintptr_t)from;
    order.to = (char *)(uintptr_t)to;
    order.asked_ms = posix_wall_ms();
    return put_record(r, SYSTEM_KIND_MOVE, &r->moves, tc_slice_str(name), &order.base);
}
