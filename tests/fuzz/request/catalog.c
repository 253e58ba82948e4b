/* Table records as memds serves them, and the part of autoadmin that places new tables. */
#include "node.h"

#include "base/assert.h"
#include "base/map.h"
#include "core/cluster/format_levels.h"
#include "engine/system/system.h"
#include "proto/bytes.h"
#include "schema/schema.h"

#include <stdlib.h>

static struct tc_map tables; /* name -> struct route_table */
static uint64_t table_count;

void catalog_observe(struct tc_slice item) {
    struct system_record r;
    tc_err err = system_decode(item, &r);
    TC_ASSERT(err == TC_OK);
    if (!tc_slice_eq(r.kind, tc_slice_str(SYSTEM_KIND_TABLE)))
        return;
    struct route_table *t = calloc(1, sizeof *t);
    TC_ASSERT(t != NULL);
    t->refs = 1;
    t->descriptor = route_table_unpack(r.data);
    TC_ASSERT(t->descriptor != NULL);
    route_table_unref(tc_map_put(&tables, r.name, t));
}

void catalog_clear(void) {
    struct tc_slice name;
    void *table;
    for (size_t at = 0; tc_map_next(&tables, &at, &name, &table);)
        route_table_unref(table);
    tc_map_deinit(&tables);
    table_count = 0;
}

static void on_record_stored(struct route_call *c, tc_err err, const ProtobufCMessage *reply,
                             const Tercet__Pb__Partition *partition) {
    (void)c, (void)reply, (void)partition;
    TC_ASSERT(err == TC_OK);
}

static void store_system_record(const struct system_record *r) {
    struct tc_buf key = {0}, item = {0};
    system_key(&key, (const char *)r->kind.data, r->name);
    system_item(&item, r);
    struct route_call c = {
        .kind = ROUTE_ITEM, .table_id = SYSTEM_TABLE_ID, .done = on_record_stored};
    tercet__pb__item_request__init(&c.request.item);
    c.request.item.op = TERCET__PB__ITEM_OP__ITEM_PUT;
    c.request.item.key = proto_bytes(tc_buf_slice(&key));
    c.request.item.item = proto_bytes(tc_buf_slice(&item));
    node_call(&c, 0);
    node_run();
    tc_buf_deinit(&key);
    tc_buf_deinit(&item);
}

/* d is freed, because the stored record replaces it. */
static void store_record(const Tercet__Pb__TableDescriptor *d) {
    struct tc_buf data = {0};
    proto_append(&data, &d->base);
    store_system_record(&(struct system_record){
        tc_slice_str(SYSTEM_KIND_TABLE), tc_slice_str(d->name), d->version, tc_buf_slice(&data)});
    tc_buf_deinit(&data);
}

void catalog_allow_captures(const char *kinesis_arn) {
    store_system_record(&(struct system_record){tc_slice_str(SYSTEM_KIND_DIRECTORY),
                                                TC_SLICE_LIT("nodes"), 1, TC_SLICE_EMPTY});
    store_system_record(&(struct system_record){tc_slice_str(SYSTEM_KIND_LEVEL),
                                                TC_SLICE_LIT("formats"), FORMAT_LEVEL_NEWEST,
                                                TC_SLICE_EMPTY});
    store_system_record(&(struct system_record){tc_slice_str(SYSTEM_KIND_TRIGGER),
                                                tc_slice_str(kinesis_arn), 1, TC_SLICE_EMPTY});
}

/* Every table that the router has accepted must have a schema that storage accepts. */
static void create_group(Tercet__Pb__TableDescriptor *d, Tercet__Pb__IndexDescriptor *index) {
    struct tc_buf schema = {0};
    const uint64_t table_id = 1000 + table_count++;
    *(index ? &index->table_id : &d->table_id) = table_id;
    tc_err err = index ? schema_append_index(d, index, &schema) : schema_append_table(d, &schema);
    TC_ASSERT(err == TC_OK);
    node_create_group(table_id, tc_buf_slice(&schema));
    tc_buf_deinit(&schema);
}

static void activate_table(Tercet__Pb__TableDescriptor *d) {
    for (size_t i = 0; i < d->n_captures; i++)
        d->captures[i]->state = TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLED;
    for (size_t i = 0; i < d->n_indexes; i++) {
        d->indexes[i]->status = TERCET__PB__TABLE_STATUS__TABLE_ACTIVE;
        if (d->indexes[i]->global)
            create_group(d, d->indexes[i]);
    }
    create_group(d, /* index= */ NULL);
    d->status = TERCET__PB__TABLE_STATUS__TABLE_ACTIVE;
    store_record(d);
}

void catalog_activate(void) {
    struct tc_slice name;
    void *table;
    for (size_t at = 0; tc_map_next(&tables, &at, &name, &table);) {
        Tercet__Pb__TableDescriptor *d = ((struct route_table *)table)->descriptor;
        if (d->status != TERCET__PB__TABLE_STATUS__TABLE_CREATING)
            continue;
        activate_table(d);
        at = 0;
    }
}

/* ---- what the router calls */

void __wrap_route_find(struct route *r, struct route_find *f) {
    (void)r;
    TC_ASSERT(f->name.len > 0 && f->name.len <= SYSTEM_NAME_BYTES_MAX); /* as system_key demands */
    struct route_table *t = tc_map_get(&tables, f->name);
    if (t != NULL)
        t->refs++;
    f->done(f, t ? TC_OK : TC_ENOTFOUND, t);
}

void __wrap_route_find_newest(struct route *r, struct route_find *f) {
    __wrap_route_find(r, f);
}

void __wrap_route_learn_table(struct route *r, const Tercet__Pb__TableDescriptor *d) {
    (void)r, (void)d;
}

/* Each table is one partition. */
bool __wrap_route_partition_end(struct route *r, uint64_t table_id, struct tc_slice key,
                                struct tc_buf *ret_end) {
    (void)r, (void)table_id, (void)key, (void)ret_end;
    return true;
}

bool __wrap_route_cached_fencing_token(struct route *r, uint64_t table_id, struct tc_slice key,
                                       struct route_fencing_token *ret_pass) {
    (void)r, (void)table_id, (void)key, (void)ret_pass;
    return false;
}

bool __wrap_route_wrote_recently(const struct route *r, uint64_t table_id) {
    (void)r, (void)table_id;
    return false;
}
