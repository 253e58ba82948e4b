/* Collects the locks, decisions and commits of transactions from log entries. */
#include "base/array.h"
#include "base/assert.h"
#include "base/minmax.h"
#include "core/index/index.h"
#include "core/key/key.h"
#include "restore/torn/torn_private.h"

#include <string.h>

#define UNDO_PREFIX TC_SLICE_LIT("undo")

enum {
    PART_OVERHEAD_BYTES = 256,
    SPLIT_FINISH_BYTES = 1 << 20, /* a larger FINISH may remove its lock in a second entry */
};

struct item_name {
    uint8_t bytes[sizeof(uint64_t) + KEY_BYTES_MAX];
};

static struct tc_slice name_of(uint64_t table_id, struct tc_slice key, struct item_name *name) {
    const size_t len = min_u64(key.len, KEY_BYTES_MAX);
    memcpy(name->bytes, &table_id, sizeof table_id);
    if (len > 0)
        memcpy(name->bytes + sizeof table_id, key.data, len);
    return tc_slice(name->bytes, sizeof table_id + len);
}

/* ---- items, transactions and parts */

void torn_add_table(struct torn *t, uint64_t table_id, uint64_t from_ns) {
    uint64_t *copy = tc_malloc(sizeof *copy);
    *copy = from_ns;
    free(tc_map_put(&t->tables, tc_map_u64_key(&table_id), copy));
}

struct torn_item *torn_find_item(const struct torn *t, uint64_t table_id, struct tc_slice key) {
    struct item_name name;
    return tc_map_get(&t->items, name_of(table_id, key, &name));
}

struct torn_item *torn__item(struct torn *t, uint64_t table_id, struct tc_slice key) {
    struct item_name name;
    struct torn_item *item = torn_find_item(t, table_id, key);
    if (item != NULL)
        return item;
    item = tc_calloc(1, sizeof *item);
    item->table_id = table_id;
    tc_buf_append_slice(&item->key, key);
    (void)tc_map_put(&t->items, name_of(table_id, key, &name), item);
    return item;
}

static struct torn_transaction *transaction_of(struct torn *t, const uint8_t txid[TXN_ID_BYTES]) {
    struct torn_transaction *x = tc_map_get(&t->open, tc_slice(txid, TXN_ID_BYTES));
    if (x != NULL)
        return x;
    x = tc_calloc(1, sizeof *x);
    memcpy(x->txid, txid, TXN_ID_BYTES);
    (void)tc_map_put(&t->open, tc_slice(txid, TXN_ID_BYTES), x);
    return x;
}

static bool is_on_item(const struct torn_part *p, uint64_t table_id, struct tc_slice key) {
    return p->table_id == table_id && tc_slice_eq(tc_buf_slice(&p->key), key);
}

struct torn_part *torn__part(struct torn *t, struct torn_transaction *x, struct txn_part which) {
    for (size_t i = 0; i < x->part_count; i++)
        if (x->parts[i].lock == which.lock && is_on_item(&x->parts[i], which.table_id, which.key))
            return &x->parts[i];
    TC_RESIZE(x->parts, x->part_count + 1);
    struct torn_part *p = &x->parts[x->part_count++];
    *p = (struct torn_part){.table_id = which.table_id, .lock = which.lock, .state = TORN_MISSING};
    tc_buf_append_slice(&p->key, which.key);
    t->part_bytes += PART_OVERHEAD_BYTES + p->key.len;
    return p;
}

void torn__free_item(struct torn_item *item) {
    tc_buf_deinit(&item->key);
    tc_buf_deinit(&item->undone);
    tc_buf_deinit(&item->before);
    free(item);
}

void torn__free_part(struct torn *t, struct torn_part *p) {
    t->part_bytes -= PART_OVERHEAD_BYTES + p->key.len;
    tc_buf_deinit(&p->key);
}

void torn__free_transaction(struct torn *t, struct torn_transaction *x) {
    for (size_t i = 0; i < x->part_count; i++)
        torn__free_part(t, &x->parts[i]);
    tc_buf_deinit(&x->primary_key);
    free(x->parts);
    free(x);
}

void torn_deinit(struct torn *t) {
    struct tc_slice key;
    void *value;
    for (size_t at = 0; tc_map_next(&t->open, &at, &key, &value);)
        torn__free_transaction(t, value);
    for (size_t at = 0; tc_map_next(&t->items, &at, &key, &value);)
        torn__free_item(value);
    for (size_t i = 0; i < t->found_count; i++)
        torn__free_transaction(t, t->found[i]);
    for (size_t at = 0; tc_map_next(&t->tables, &at, &key, &value);)
        free(value);
    free((void *)t->found);
    tc_map_deinit(&t->tables);
    tc_map_deinit(&t->open);
    tc_map_deinit(&t->locks);
    tc_map_deinit(&t->items);
    *t = (struct torn){0};
}

/* ---- log entries */

void torn_undo_id(const struct torn_item *item, uint32_t random,
                  uint8_t ret_id[ENTRY_REQUEST_ID_BYTES]) {
    struct tc_buf id = {0};
    tc_buf_append_slice(&id, UNDO_PREFIX);
    tc_buf_append_u32(&id, random);
    tc_buf_append_u64(&id, item->since_ns);
    TC_ASSERT(id.len == ENTRY_REQUEST_ID_BYTES);
    memcpy(ret_id, id.data, id.len);
    tc_buf_deinit(&id);
}

static void note_undo(struct torn *t, uint64_t table_id, struct tc_slice key,
                      const struct entry_write *w) {
    const struct tc_slice id = tc_slice(w->request_id, sizeof w->request_id);
    if (!tc_slice_has_prefix(id, UNDO_PREFIX))
        return;
    struct tc_reader since = tc_reader(tc_slice_from(id, id.len - sizeof(uint64_t)));
    const struct torn__undo undo = {.since_ns = tc_reader_u64(&since), .time_ns = w->hlc_ns};
    tc_buf_append(&torn__item(t, table_id, key)->undone, &undo, sizeof undo);
}

bool torn_is_plain_write(const struct entry_write *w) {
    struct entry_mutation m;
    for (struct entry_iter it = entry_iter(w); entry_next(&it, &m);)
        if (index_key_kind(m.key) == INDEX_KIND_LOCK || index_key_kind(m.key) == INDEX_KIND_OUTCOME)
            return false;
    return !tc_slice_has_prefix(tc_slice(w->request_id, sizeof w->request_id), UNDO_PREFIX);
}

static void resolve_lock(struct torn *t, uint64_t table_id, struct tc_slice key,
                         enum torn_state state) {
    struct item_name name;
    struct torn_transaction *x = tc_map_del(&t->locks, name_of(table_id, key, &name));
    for (size_t i = 0; x && i < x->part_count; i++)
        if (x->parts[i].state == TORN_LOCKED && is_on_item(&x->parts[i], table_id, key))
            x->parts[i].state = state;
}

static tc_err add_lock(struct torn *t, uint64_t table_id, uint64_t time_ns,
                       const struct entry_mutation *row) {
    const struct tc_slice key = index_key_owner(row->key);
    struct item_name name;
    struct txn_lock lock;
    TC_TRY(txn_lock_decode(row->item, &lock));
    struct torn_transaction *x = transaction_of(t, lock.txid);
    struct torn_part *p = torn__part(t, x, (struct txn_part){table_id, key, lock.lock});
    p->state = TORN_LOCKED;
    p->time_ns = time_ns;
    p->is_check = !lock.writes;
    if (!x->is_decided)
        x->time_ns = max_u64(x->time_ns, time_ns);
    x->primary_table_id = lock.home_table_id;
    if (x->primary_key.len == 0)
        tc_buf_append_slice(&x->primary_key, lock.home_key);
    (void)tc_map_put(&t->locks, name_of(table_id, key, &name), x);
    return TC_OK;
}

static tc_err add_decision(struct torn *t, uint64_t table_id, const struct entry_write *w,
                           struct tc_slice row) {
    struct txn_outcome outcome;
    struct entry_mutation m;
    TC_TRY(txn_outcome_decode(row, &outcome));
    struct torn_transaction *x = transaction_of(t, outcome.txid);
    x->is_decided = true;
    x->time_ns = w->hlc_ns;
    for (struct entry_iter it = entry_iter(w); entry_next(&it, &m);) {
        if (index_key_kind(m.key) != INDEX_KIND_ITEM)
            continue;
        struct torn_part *p = torn__part(t, x, (struct txn_part){table_id, m.key, /* lock= */ 0});
        p->state = TORN_APPLIED;
        p->time_ns = w->hlc_ns;
        p->is_committed = true;
    }
    for (size_t i = 0; i < outcome.part_count; i++)
        torn__part(t, x, outcome.parts[i])->is_committed = true;
    return TC_OK;
}

/* An entry that commits a lock begins with the item, and ends by removing the lock. */
tc_err torn_add_write(struct torn *t, uint64_t table_id, const struct entry_write *w) {
    struct entry_iter it = entry_iter(w);
    struct entry_mutation first, m;
    if (!entry_next(&it, &first))
        return TC_OK;
    note_undo(t, table_id, first.key, w);
    if (w->mutations.len > SPLIT_FINISH_BYTES)
        resolve_lock(t, table_id, first.key, TORN_APPLIED);
    for (it = entry_iter(w); entry_next(&it, &m);) {
        const struct tc_slice owner = index_key_owner(m.key);
        const bool is_lock = index_key_kind(m.key) == INDEX_KIND_LOCK;
        if (is_lock && m.op == ENTRY_DELETE)
            resolve_lock(t, table_id, owner,
                         tc_slice_eq(owner, first.key) ? TORN_APPLIED : TORN_MISSING);
        else if (is_lock)
            TC_TRY(add_lock(t, table_id, w->hlc_ns, &m));
        else if (index_key_kind(m.key) == INDEX_KIND_OUTCOME && m.op == ENTRY_PUT)
            TC_TRY(add_decision(t, table_id, w, m.item));
    }
    return TC_OK;
}
