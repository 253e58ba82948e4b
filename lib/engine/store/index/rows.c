#include "engine/store/index/rows.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "base/reader.h"
#include "core/entry/entry.h"
#include "core/index/index.h"
#include "core/index/index_aux.h"
#include "core/index/index_vector.h"
#include "core/item/capacity.h"
#include "engine/store/group/apply.h"
#include "engine/store/group/group.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/group/seal.h"
#include "engine/store/replica/read.h"
#include "engine/store/replica/schema.h"
#include "engine/store/request/admit.h"
#include "engine/store/request/load.h"
#include "engine/store/request/park.h"
#include "engine/store/request/propose.h"
#include "engine/store/request/respond.h"
#include "engine/store/runtime/runtime.h"
#include "proto/bytes.h"

enum {
    MUTATIONS_PER_ROW = 2, /* the row and its tombstone expiry row */
    TOMBSTONE_LAYOUT = 2,
};

static_assert(STORE_INDEX_ROWS_MAX * MUTATIONS_PER_ROW <= ENTRY_MUTATIONS_MAX,
              "all rows of a request fit in one entry");

/* The state of one request, for the duration of the call. */
struct rows_op {
    struct replica *r;
    const Tercet__Pb__IndexRequest *req;
    uint64_t hlc_ns; /* of the entry */
    struct entry_mutation mutations[ENTRY_MUTATIONS_MAX];
    size_t count;
    uint64_t seen_index; /* latest pending entry that makes one of the rows stale */
    uint64_t sizes[STORE_INDEX_ROWS_MAX]; /* of the changed rows, for charging capacity */
    size_t size_count;
};

void store__tombstone_encode(uint64_t version, struct tc_buf *out) {
    tc_buf_append_u8(out, TOMBSTONE_LAYOUT);
    tc_buf_append_u64be(out, version);
}

tc_err store__tombstone_decode(struct tc_slice value, uint64_t *ret_version) {
    struct tc_reader r = tc_reader(value);
    uint8_t layout = tc_reader_u8(&r);
    uint64_t version = tc_reader_u64be(&r);
    if (!tc_reader_at_end(&r) || layout != TOMBSTONE_LAYOUT)
        return TC_ECORRUPT;
    *ret_version = version;
    return TC_OK;
}

/* ---- checks */

/* The empty attribute name is reserved for the version, which the receiver adds. */
static bool is_row_item(struct tc_slice item) {
    struct item_value unused;
    return item.len <= ITEM_ENCODED_BYTES_MAX && item_check(item) == TC_OK &&
           item_iter(item).left > 0 && !item_get(item, TC_SLICE_EMPTY, &unused);
}

static bool row_is_valid(const Tercet__Pb__IndexRow *row) {
    struct tc_slice key = proto_slice(row->key), item = proto_slice(row->item);
    return row->version > 0 && key.len > 8 && key.len <= INDEX_KEY_BYTES_MAX &&
           !index_key_is_auxiliary(key) && (item.len == 0 || is_row_item(item));
}

static bool is_in_order(const Tercet__Pb__IndexRequest *req, size_t i) {
    return i == 0 ||
           tc_slice_cmp(proto_slice(req->rows[i - 1]->key), proto_slice(req->rows[i]->key)) < 0;
}

tc_err store__rows_check(const Tercet__Pb__IndexRequest *req) {
    if (req->n_rows == 0 || req->n_rows > STORE_INDEX_ROWS_MAX ||
        req->request_id.len != ENTRY_REQUEST_ID_BYTES)
        return TC_EINVAL;
    for (size_t i = 0; i < req->n_rows; i++)
        if (!row_is_valid(req->rows[i]) || !is_in_order(req, i))
            return TC_EINVAL;
    return TC_OK;
}

static tc_err admit_rows(struct replica *r, const Tercet__Pb__IndexRequest *req) {
    TC_TRY(store__admit_route(r, req->epoch, proto_slice(req->rows[0]->key)));
    TC_TRY(store__admit_route(r, req->epoch, proto_slice(req->rows[req->n_rows - 1]->key)));
    if (r->data.schema == NULL || r->data.schema->kind != INDEX_GLOBAL)
        return TC_EINVAL;
    tc_err err = store__admit_write(r, /* deletes= */ false);
    for (size_t i = 0; i < req->n_rows && !store__request_is_resumed(r->store); i++)
        store__load_note_row(r, proto_slice(req->rows[i]->key), err);
    return err;
}

/* ---- one row */

static void add_mutation(struct rows_op *op, enum entry_op how, struct tc_slice key,
                         struct tc_slice item) {
    TC_ASSERT(op->count < ENTRY_MUTATIONS_MAX);
    op->mutations[op->count++] = (struct entry_mutation){.op = how, .key = key, .item = item};
}

/* Move the content of `buf` to the store's scratch arena. */
static tc_err copy_to_scratch(struct rows_op *op, struct tc_buf *buf, struct tc_slice *ret) {
    *ret = tc_arena_dup(&op->r->store->scratch, tc_buf_slice(buf));
    tc_buf_clear(buf);
    return ret->data ? TC_OK : TC_ENOMEM;
}

/* Add the expiry row of a tombstone. An expiry row of an earlier tombstone remains, but has no
 * effect because its version differs. */
static tc_err add_tombstone_expiry(struct rows_op *op, const Tercet__Pb__IndexRow *row,
                                   struct tc_buf *buf) {
    struct tc_slice key, value;
    index_expiry_key(op->hlc_ns / STORE_SECOND_NS, proto_slice(row->key), buf);
    TC_TRY(copy_to_scratch(op, buf, &key));
    store__tombstone_encode(row->version, buf);
    TC_TRY(copy_to_scratch(op, buf, &value));
    add_mutation(op, ENTRY_PUT, key, value);
    return TC_OK;
}

static void count_size(struct rows_op *op, struct tc_slice old, struct tc_slice item) {
    uint64_t before = old.len ? item_size_bytes(old) : 0;
    uint64_t after = item.len ? item_size_bytes(item) : 0;
    op->sizes[op->size_count++] = before > after ? before : after;
}

/* `old` is the stored value, or empty if there is not even a tombstone. */
static tc_err write_row(struct rows_op *op, const Tercet__Pb__IndexRow *row, struct tc_slice old,
                        struct tc_buf *buf) {
    struct tc_slice key = proto_slice(row->key), item = proto_slice(row->item), value;
    count_size(op, old, item);
    tc_buf_clear(buf);
    index_version_put(item, row->version, buf);
    TC_TRY(copy_to_scratch(op, buf, &value));
    if (TC_MUTANT("index-drops-tombstone") && item.len == 0) {
        add_mutation(op, ENTRY_DELETE, key, TC_SLICE_EMPTY);
        return TC_OK;
    }
    add_mutation(op, ENTRY_PUT, key, value);
    return item.len == 0 ? add_tombstone_expiry(op, row, buf) : TC_OK;
}

static tc_err process_row(struct rows_op *op, const Tercet__Pb__IndexRow *row, struct tc_buf *buf) {
    struct tc_slice old;
    uint64_t old_version = 0, index = 0;
    TC_TRY(store__read_latest(op->r, proto_slice(row->key), &old, &index));
    if (old.len > 0 && !index_version_take(old, &old_version))
        return TC_ECORRUPT;
    bool is_newer = row->version > old_version || TC_MUTANT("index-accepts-old-version");
    if (is_newer)
        return write_row(op, row, old, buf);
    if (row->version == old_version)
        TC_PROBE("index: rows reached an index twice");
    else
        TC_PROBE("index: a row arrived after a newer one");
    if (index > op->seen_index)
        op->seen_index = index;
    return TC_OK;
}

/* ---- the whole request */

/* A vector index is limited by bytes, and its rows are not rounded up to whole units. */
static void charge_vector_rows(struct rows_op *op) {
    uint64_t bytes = 0;
    for (size_t i = 0; i < op->size_count; i++)
        bytes += max_u64(op->sizes[i], INDEX_VECTOR_CHARGE_BYTES_MIN);
    store__admit_charge_write(op->r, bytes * CAPACITY_WRITE_BYTES / INDEX_VECTOR_WRITE_UNIT_BYTES);
}

static void charge_rows(struct rows_op *op) {
    if (index_schema_own_vector(op->r->data.schema)) {
        charge_vector_rows(op);
        return;
    }
    for (size_t i = 0; i < op->size_count; i++)
        store__admit_charge_write(op->r, op->sizes[i]);
}

static void propose_rows(struct rows_op *op, uint64_t token) {
    struct store *s = op->r->store;
    struct entry_write w = {.hlc_ns = op->hlc_ns};
    struct tc_buf bytes = {0};
    uint64_t index = 0;
    memcpy(w.request_id, op->req->request_id.data, sizeof w.request_id);
    const struct store_encoded_write write =
        store__write_encode(&bytes, &w, op->mutations, op->count);
    tc_err err = store__write_propose(op->r, write, &index);
    if (err == TC_OK) {
        s->counters.index_rows_taken += op->size_count;
        charge_rows(op);
        store__defer_rows_response(op->r, token, index);
        store__apply_add_pending(op->r, index, write.body);
    } else {
        store__respond_rows_redirect(s, token, err, op->r);
    }
    tc_blob_unref(write.body);
    tc_buf_deinit(&bytes);
}

/* All rows are stale. If a pending entry makes one stale, wait for it: the entry could still be
 * lost, and the sender would no longer have the row. */
static void respond_all_stale(struct rows_op *op, uint64_t token) {
    if (op->seen_index > op->r->data.applied.index) {
        TC_PROBE("index: an answer waited for what made its rows old");
        store__defer_rows_response(op->r, token, op->seen_index);
        return;
    }
    Tercet__Pb__IndexReply reply = TERCET__PB__INDEX_REPLY__INIT;
    reply.hlc_ns = op->r->group.time.last_write_ns;
    store__reply(op->r->store, token, TC_OK, &reply.base);
}

static void process_rows(struct rows_op *op, uint64_t token) {
    struct store *s = op->r->store;
    struct tc_buf buf = {0};
    tc_err err = TC_OK;
    tc_arena_reset(&s->scratch);
    for (size_t i = 0; i < op->req->n_rows; i++)
        store__hybrid_time_observe(op->r, op->req->rows[i]->version);
    op->hlc_ns = store__hybrid_time_next(op->r);
    for (size_t i = 0; i < op->req->n_rows && err == TC_OK; i++)
        err = process_row(op, op->req->rows[i], &buf);
    tc_buf_deinit(&buf);
    if (err == TC_EPENDING && store__request_parks(s))
        for (size_t i = 0; i < op->req->n_rows; i++)
            store__read_prefetch(op->r, proto_slice(op->req->rows[i]->key));
    else if (err != TC_OK)
        store__respond_rows_redirect(s, token, TC_EUNAVAILABLE, op->r);
    else if (op->count > 0)
        propose_rows(op, token);
    else
        respond_all_stale(op, token);
}

static void serve_rows(struct store *s, uint64_t token, void *request) {
    const Tercet__Pb__IndexRequest *req = request;
    tc_err err = store__rows_check(req);
    if (err != TC_OK) {
        store__reply(s, token, err, NULL);
        return;
    }
    struct replica *r = store__find(s, req->group_id);
    err = admit_rows(r, req);
    if (err != TC_OK) {
        store__respond_rows_redirect(
            s, token, err,
            store__seal_target(r, proto_slice(req->rows[0]->key), /* before= */ false));
        return;
    }
    struct rows_op op = {.r = r, .req = req};
    process_rows(&op, token);
}

void store_index_request(struct store *s, uint64_t token, const Tercet__Pb__IndexRequest *req) {
    store__request_run(s, req->group_id, token, serve_rows, &req->base);
}
