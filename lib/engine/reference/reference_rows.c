/* Stores the rows of a reference in its row set, and reads them back in key order. */
#include "base/assert.h"
#include "base/hash.h"
#include "base/reader.h"
#include "core/index/index_aux.h"
#include "core/key/key.h"
#include "engine/reference/reference_private.h"

enum {
    HASH_BYTES = 17, /* u64 lo | u64 hi | u8 bucket */
};

static_assert(BTREE_KEY_BYTES_MAX + BTREE_VALUE_BYTES_MAX <= ROWSET_ROW_BYTES_MAX,
              "a row set holds every row that a replica can hold");

/* ---- writing */

bool reference__is_wanted(const struct reference *r, struct tc_slice key) {
    const struct tc_slice owner = index_key_owner(key);
    return owner.len == 0 || key_in_range(owner, tc_buf_slice(&r->start), tc_buf_slice(&r->end));
}

static bool is_valid_key(struct tc_slice key) {
    return key.len > 0 && key.len <= BTREE_KEY_BYTES_MAX;
}

/* The comparison of regions reads these rows. */
static bool keeps_value(struct tc_slice key) {
    const enum index_kind kind = index_key_kind(key);
    return kind == INDEX_KIND_VERSION || kind == INDEX_KIND_REPLICATION;
}

void reference_keep_hashes(struct reference *r, bool only_hashes) {
    r->only_hashes = only_hashes;
}

tc_err reference__put(struct reference *r, struct tc_slice key, struct tc_slice value,
                      const struct btree_item_hash *hash) {
    struct rowset_row row = {.key = key, .value = value, .kind = ROWSET_VALUE};
    if (!is_valid_key(key) || value.len > BTREE_VALUE_BYTES_MAX)
        return TC_ELIMIT;
    if (!reference__is_wanted(r, key))
        return TC_OK;
    if (r->only_hashes && value.len > HASH_BYTES && !keeps_value(key)) {
        const struct btree_item_hash h = hash ? *hash : btree_item_hash(key, value);
        tc_buf_clear(&r->encoded_hash);
        tc_buf_append_u64(&r->encoded_hash, h.lo);
        tc_buf_append_u64(&r->encoded_hash, h.hi);
        tc_buf_append_u8(&r->encoded_hash, (uint8_t)h.bucket);
        row = (struct rowset_row){key, tc_buf_slice(&r->encoded_hash), ROWSET_HASH};
    }
    const struct reference_observer *o = &r->rows->observer;
    if (o->on_row && !o->on_row(o->user, key.len + value.len))
        return TC_ECLOSED;
    return rowset_put(r->rows->set, &row);
}

tc_err reference__delete(struct reference *r, struct tc_slice key) {
    if (!is_valid_key(key) || !reference__is_wanted(r, key))
        return TC_OK; /* there is no such row */
    return rowset_put(r->rows->set, &(struct rowset_row){.key = key, .kind = ROWSET_DELETED});
}

/* ---- walking the rows */

typedef tc_err row_visit(void *user, const struct rowset_row *row);

static tc_err walk(struct reference *r, struct tc_slice from, struct tc_slice to, row_visit *visit,
                   void *user) {
    struct tc_buf key = {0};
    struct rowset_row row;
    tc_err err = rowset_seek(r->rows->set, from, &row);
    while (err == TC_OK && (to.len == 0 || tc_slice_cmp(row.key, to) < 0)) {
        tc_buf_clear(&key);
        tc_buf_append_slice(&key, row.key);
        err = visit(user, &row);
        if (err == TC_OK)
            err = rowset_next(r->rows->set, tc_buf_slice(&key), &row);
    }
    tc_buf_deinit(&key);
    return err == TC_EEND ? TC_OK : err;
}

static tc_err walk_all(struct reference *r, row_visit *visit, void *user) {
    return walk(r, TC_SLICE_EMPTY, TC_SLICE_EMPTY, visit, user);
}

struct row_copy {
    struct rowset *to;
    bool group_rows;
};

static tc_err copy_row(void *user, const struct rowset_row *row) {
    const struct row_copy *c = user;
    bool copies = c->group_rows || index_key_owner(row->key).len > 0;
    return copies ? rowset_put(c->to, row) : TC_OK;
}

tc_err reference__copy_rows(struct reference *to, struct reference *from, bool group_rows) {
    struct row_copy c = {.to = to->rows->set, .group_rows = group_rows};
    TC_ASSERT(to->rows != from->rows);
    TC_TRY(walk_all(from, copy_row, &c));
    return rowset_flush(c.to);
}

/* ---- hashes */

static struct btree_item_hash hash_of(const struct rowset_row *row) {
    struct btree_item_hash hash;
    if (row->kind == ROWSET_VALUE)
        return btree_item_hash(row->key, row->value);
    struct tc_reader r = tc_reader(row->value);
    hash.lo = tc_reader_u64(&r);
    hash.hi = tc_reader_u64(&r);
    hash.bucket = tc_reader_u8(&r);
    return hash;
}

static tc_err add_to_totals(void *user, const struct rowset_row *row) {
    struct reference_totals *totals = user;
    const struct btree_item_hash hash = hash_of(row);
    btree_sums_add(&totals->sums, &hash);
    totals->item_count++;
    return TC_OK;
}

tc_err reference_totals(struct reference *r, struct reference_totals *ret_totals) {
    *ret_totals = (struct reference_totals){0};
    return walk_all(r, add_to_totals, ret_totals);
}

static tc_err add_to_item_sums(void *user, const struct rowset_row *row) {
    struct reference_item_sums *sums = user;
    if (!index_key_is_auxiliary(row->key)) {
        sums->keys += tc_hash64(row->key, 0);
        sums->items += hash_of(row).lo;
    }
    return TC_OK;
}

tc_err reference__sum_items(struct reference *r, struct reference_item_sums *ret_sums) {
    *ret_sums = (struct reference_item_sums){0};
    return walk_all(r, add_to_item_sums, ret_sums);
}

struct bucket_walk {
    uint32_t bucket;
    reference_visit_hash *visit;
    void *user;
};

static tc_err visit_if_in_bucket(void *user, const struct rowset_row *row) {
    const struct bucket_walk *w = user;
    const struct btree_item_hash hash = hash_of(row);
    if (hash.bucket == w->bucket)
        w->visit(w->user, row->key, &hash);
    return TC_OK;
}

tc_err reference_bucket(struct reference *r, uint32_t bucket, reference_visit_hash *visit,
                        void *user) {
    struct bucket_walk w = {.bucket = bucket, .visit = visit, .user = user};
    return walk_all(r, visit_if_in_bucket, &w);
}

struct hash_walk {
    reference_take_hash *visit;
    void *user;
};

static tc_err visit_hash(void *user, const struct rowset_row *row) {
    const struct hash_walk *w = user;
    const struct btree_item_hash hash = hash_of(row);
    return w->visit(w->user, row->key, &hash);
}

tc_err reference_hashes(struct reference *r, struct tc_slice from, struct tc_slice to,
                        reference_take_hash *visit, void *user) {
    return walk(r, from, to, visit_hash, &(struct hash_walk){visit, user});
}

/* ---- values */

static struct tc_slice value_of(const struct rowset_row *row) {
    TC_ASSERT(row->kind == ROWSET_VALUE);
    return row->value;
}

tc_err reference_get(struct reference *r, struct tc_slice key, struct tc_slice *ret_value) {
    struct rowset_row row;
    tc_err err = rowset_seek(r->rows->set, key, &row);
    if (err == TC_EEND || (err == TC_OK && !tc_slice_eq(row.key, key)))
        return TC_ENOTFOUND;
    if (err == TC_OK)
        *ret_value = value_of(&row);
    return err;
}

tc_err reference_next(struct reference *r, struct tc_buf *key, struct tc_slice *ret_value) {
    struct rowset_row row;
    TC_TRY(rowset_next(r->rows->set, tc_buf_slice(key), &row));
    tc_buf_clear(key);
    tc_buf_append_slice(key, row.key);
    *ret_value = value_of(&row);
    return TC_OK;
}

struct value_walk {
    reference_find *find; /* NULL: every row has its value */
    reference_visit *visit;
    void *user;
};

static tc_err visit_value(void *user, const struct rowset_row *row) {
    const struct value_walk *w = user;
    struct tc_slice value;
    if (row->kind == ROWSET_HASH && w->find)
        TC_TRY(w->find(w->user, row->key, &value));
    else
        value = value_of(row);
    return w->visit(w->user, row->key, value);
}

tc_err reference_rows(struct reference *r, struct tc_slice from, struct tc_slice to,
                      reference_visit *visit, void *user) {
    return walk(r, from, to, visit_value, &(struct value_walk){.visit = visit, .user = user});
}

tc_err reference_rows_completed(struct reference *r, reference_find *find, reference_visit *visit,
                                void *user) {
    return walk_all(r, visit_value, &(struct value_walk){find, visit, user});
}
