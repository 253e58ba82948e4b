/* The system tables, as maps in memory that are always available. */
#include "base/assert.h"
#include "proto/bytes.h"
#include "world.h"

#include <stdlib.h>

enum {
    REQUEST_NS = 1000000, /* a write waits for two disks */
    PAGE_BYTES = 1 << 20,
};

typeof(catalog_read) __wrap_catalog_read;
typeof(catalog_read_page) __wrap_catalog_read_page;
typeof(catalog_get) __wrap_catalog_get;
typeof(catalog_write) __wrap_catalog_write;
typeof(catalog_delete) __wrap_catalog_delete;

static struct tc_map *records_of(struct tc_slice kind) {
    struct tc_map *records = tc_map_get(&world.records, kind);
    if (records == NULL) {
        records = calloc(1, sizeof *records);
        (void)tc_map_put(&world.records, kind, records);
    }
    return records;
}

const struct system_record *system_find(const char *kind, struct tc_slice name) {
    return tc_map_get(records_of(tc_slice_str(kind)), name);
}

/* Version 0 deletes the record. */
static void apply(const struct system_record *r) {
    struct tc_buf key = {0}, item = {0};
    char kind[16] = "";
    memcpy(kind, r->kind.data, r->kind.len);
    system_key(&key, kind, r->name);
    if (r->version > 0)
        system_item(&item, r);
    world.log_index++;
    system_journal_add(&world.journal, (struct system_position){world.log_index, ~world.log_index},
                       tc_buf_slice(&key), tc_buf_slice(&item), world.now_ns / MS_NS);
    free(tc_map_del(records_of(r->kind), r->name));
    if (r->version > 0) {
        struct system_record *copy = malloc(sizeof *copy + item.len);
        TC_ASSERT(copy != NULL);
        memcpy(copy + 1, item.data, item.len);
        tc_err err = system_decode(tc_slice(copy + 1, item.len), copy);
        TC_ASSERT(err == TC_OK);
        (void)tc_map_put(records_of(copy->kind), copy->name, copy);
    }
    tc_buf_deinit(&key);
    tc_buf_deinit(&item);
}

void system_put(const char *kind, struct tc_slice name, uint64_t version,
                const ProtobufCMessage *message) {
    struct tc_buf data = {0};
    if (message)
        proto_append(&data, message);
    apply(&(struct system_record){tc_slice_str(kind), name, version, tc_buf_slice(&data)});
    tc_buf_deinit(&data);
}

void system_free(void) {
    struct tc_slice key;
    void *records, *record;
    for (size_t at = 0; tc_map_next(&world.records, &at, &key, &records);) {
        for (size_t k = 0; tc_map_next(records, &k, &key, &record);)
            free(record);
        tc_map_deinit(records);
        free(records);
    }
    tc_map_deinit(&world.records);
    system_journal_deinit(&world.journal);
}

/* ---- autoadmin's requests */

static void count_request(struct catalog *s, size_t bytes) {
    world.now_ns += REQUEST_NS;
    world.counts.calls++;
    world.counts.bytes += bytes;
    while (!world.stores[stores_find(s->addrs[s->leader_index])]
                .up) /* any store stands in for the leader */
        s->leader_index = (s->leader_index + 1) % s->addr_count;
}

tc_err __wrap_catalog_write(struct catalog *s, const struct system_record *r, uint64_t expected) {
    const struct system_record *old = tc_map_get(records_of(r->kind), r->name);
    count_request(s, r->name.len + r->data.len);
    if ((old ? old->version : 0) != expected)
        return TC_ESTALE;
    if (tc_slice_eq(r->kind, TC_SLICE_LIT(SYSTEM_KIND_PARTITION)))
        world.acted_ns = world.now_ns;
    apply(r);
    return TC_OK;
}

tc_err __wrap_catalog_delete(struct catalog *s, const char *kind, struct tc_slice name,
                             uint64_t expected) {
    return __wrap_catalog_write(
        s, &(struct system_record){.kind = tc_slice_str(kind), .name = name}, expected);
}

tc_err __wrap_catalog_get(struct catalog *s, const char *kind, struct tc_slice name,
                          struct tc_arena *arena, struct system_record *ret_record) {
    const struct system_record *r = system_find(kind, name);
    (void)arena;
    count_request(s, r ? r->data.len : 0);
    *ret_record = r ? *r : (struct system_record){0};
    return TC_OK;
}

static int by_name(const void *a, const void *b) {
    return tc_slice_cmp(((const struct system_record *)a)->name,
                        ((const struct system_record *)b)->name);
}

tc_err __wrap_catalog_read(struct catalog *s, const char *kind, struct tc_arena *arena,
                           struct catalog_records *ret_records) {
    const struct tc_map *records = records_of(tc_slice_str(kind));
    struct tc_slice name;
    void *record;
    *ret_records = (struct catalog_records){
        .at = tc_arena_calloc(arena, records->count + 1, sizeof *ret_records->at)};
    for (size_t at = 0; tc_map_next(records, &at, &name, &record);)
        ret_records->at[ret_records->count++] = *(const struct system_record *)record;
    qsort(ret_records->at, ret_records->count, sizeof *ret_records->at, by_name);
    count_request(s, 0);
    return TC_OK;
}

/* Only the placement records take more than one page. Their names are the ids of the groups. */
tc_err __wrap_catalog_read_page(struct catalog *s, const char *kind, struct tc_slice after,
                                struct tc_arena *arena, struct catalog_records *ret_records,
                                bool *ret_more) {
    *ret_more = false;
    if (strcmp(kind, SYSTEM_KIND_PARTITION) != 0)
        return __wrap_catalog_read(s, kind, arena, ret_records);
    struct tc_buf page = {0};
    size_t bytes = 0;
    for (uint64_t id = model_name_id(after) + 1; id < world.group_end && !*ret_more; id++) {
        char name[MODEL_NAME_BYTES];
        const struct system_record *r = system_find(kind, model_id_name(id, name));
        if (r == NULL)
            continue;
        tc_buf_append(&page, r, sizeof *r);
        bytes += r->name.len + r->data.len;
        *ret_more = bytes >= PAGE_BYTES;
    }
    *ret_records = (struct catalog_records){
        .at = (void *)(uintptr_t)tc_arena_dup(arena, tc_buf_slice(&page)).data,
        .count = page.len / sizeof *ret_records->at};
    tc_buf_deinit(&page);
    count_request(s, bytes);
    return TC_OK;
}
