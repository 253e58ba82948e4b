#include "engine/store/group/tables.h"

#include "base/assert.h"
#include "core/item/item.h"
#include "core/key/key.h"
#include "engine/store/cluster/clock.h"
#include "engine/store/group/group.h"
#include "engine/store/replica/reading.h"
#include "engine/system/system.h"
#include "proto/bytes.h"
#include "proto/table.pb-c.h"

#include <stdio.h>

enum {
    PUSH_BYTES = 64 << 10, /* a push is sent once its table records reach this size */
};

static bool is_table_key(struct tc_slice key) {
    struct tc_buf start = {0}, end = {0};
    system_kind_range(SYSTEM_KIND_TABLE, &start, &end);
    bool inside = key_in_range(key, tc_buf_slice(&start), tc_buf_slice(&end));
    tc_buf_deinit(&start);
    tc_buf_deinit(&end);
    return inside;
}

/* Add the table record in `item` to a packed PushRequest. */
static void append_record(struct tc_buf *out, struct tc_slice item, bool deleted) {
    struct system_record record;
    char name[SYSTEM_NAME_BYTES_MAX + 1];
    if (item_check(item) != TC_OK || system_decode(item, &record) != TC_OK)
        return; /* not a record of autoadmin, so memds cannot use it */
    Tercet__Pb__TableDescriptor *d =
        tercet__pb__table_descriptor__unpack(NULL, record.data.len, record.data.data);
    if (d == NULL)
        return;
    (void)snprintf(name, sizeof name, "%.*s", TC_SLICE_ARGS(record.name));
    Tercet__Pb__TableRecord table = TERCET__PB__TABLE_RECORD__INIT;
    table.name = name;
    table.table_id = d->table_id;
    table.version = record.version + (deleted ? 1 : 0);
    table.deleted = deleted;
    if (!deleted)
        table.descriptor = (ProtobufCBinaryData){.len = record.data.len,
                                                 .data = (uint8_t *)(uintptr_t)record.data.data};
    Tercet__Pb__TableRecord *tables[1] = {&table};
    Tercet__Pb__PushRequest push = TERCET__PB__PUSH_REQUEST__INIT;
    push.tables = tables;
    push.n_tables = 1;
    proto_append(out, &push.base); /* concatenated protobuf messages parse as one */
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
}

/* Push the records in `packed`, if there are any, and clear it. */
static void push_records(struct store *s, struct tc_buf *packed) {
    if (packed->len == 0)
        return;
    Tercet__Pb__PushRequest *push =
        tercet__pb__push_request__unpack(NULL, packed->len, packed->data);
    TC_ASSERT(push != NULL);
    store__push(s, push);
    tercet__pb__push_request__free_unpacked(push, NULL);
    tc_buf_clear(packed);
}

tc_err store__tables_prepare(struct replica *r, const struct entry_mutation *m) {
    struct tc_slice old;
    tc_err err = m->op == ENTRY_DELETE ? lsm_get(r->tree, m->key, &old) : TC_OK;
    return err == TC_ENOTFOUND ? TC_OK : err;
}

void store__tables_changing(struct replica *r, const struct entry_mutation *m) {
    if (!store__group_leads(r) || !is_table_key(m->key))
        return;
    struct tc_buf packed = {0};
    struct tc_slice old;
    if (m->op == ENTRY_PUT)
        append_record(&packed, m->item, /* deleted= */ false);
    else if (lsm_get(r->tree, m->key, &old) == TC_OK)
        append_record(&packed, old, /* deleted= */ true);
    push_records(r->store, &packed);
    tc_buf_deinit(&packed);
}

static void push_tables(struct replica *r, const struct store_attempt *attempt) {
    size_t *left = &r->store->group.tables_left;
    struct tc_buf *at = &r->store->group.tables_at;
    struct tc_buf start = {0}, end = {0}, packed = {0};
    struct lsm_cursor c;
    system_kind_range(SYSTEM_KIND_TABLE, &start, &end);
    lsm_cursor_init(&c, r->tree);
    tc_err err = at->len ? lsm_cursor_seek(&c, BTREE_GT, tc_buf_slice(at))
                         : lsm_cursor_seek(&c, BTREE_GE, tc_buf_slice(&start));
    while (err == TC_OK && *left > 0 &&
           key_in_range(tc_buf_slice(&c.key), tc_buf_slice(&start), tc_buf_slice(&end))) {
        struct tc_slice item;
        err = lsm_cursor_value(&c, &item);
        if (err == TC_EPENDING)
            break;
        if (err == TC_OK)
            append_record(&packed, item, /* deleted= */ false);
        if (packed.len >= PUSH_BYTES)
            push_records(r->store, &packed);
        tc_buf_clear(at);
        tc_buf_append_slice(at, tc_buf_slice(&c.key));
        store__task_progress(attempt);
        err = --*left > 0 ? lsm_cursor_next(&c) : TC_OK;
    }
    if (err != TC_EPENDING && *left > 0) {
        tc_buf_clear(at);
        *left = 0;
    }
    push_records(r->store, &packed);
    lsm_cursor_deinit(&c);
    tc_buf_deinit(&packed);
    tc_buf_deinit(&start);
    tc_buf_deinit(&end);
}

void store__tables_push(struct replica *r, size_t count) {
    if (r == NULL || !store__group_leads(r))
        return;
    size_t *left = &r->store->group.tables_left;
    *left = count > *left ? count : *left;
    if (*left == 0 || store__task_waits(r, STORE_TASK_TABLES))
        return;
    struct store_attempt attempt = store__task_begin(r, STORE_TASK_TABLES);
    push_tables(r, &attempt);
    (void)store__task_end(&attempt);
}
