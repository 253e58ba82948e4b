/* GroupScan and GroupSum. A page is read without a pause, so it shows one applied state. If it
 * needs the disk, it either ends there or is read again from its start. */
#include "base/assert.h"
#include "core/global/sum.h"
#include "core/key/key.h"
#include "engine/store/global/op.h"
#include "engine/store/group/replication.h"
#include "engine/store/replica/read.h"
#include "engine/store/replica/reading.h"
#include "engine/store/replica/replica.h"
#include "engine/store/replica/span.h"
#include "engine/store/request/park.h"
#include "proto/arena.h"

enum {
    PREFETCH_ITEMS = 64,
    COLD_KEYS_MIN = 256, /* a page with this many keys no longer waits for the disk */
};

struct page {
    struct global_op *op;
    struct global_group group;
    struct tc_slice end;
    size_t bytes_max;
    size_t bytes;
    size_t key_count;
    size_t row_count;
    struct tc_buf next; /* all keys below it are done; empty: none are, or all when a walk ends */
    struct global_sum sum;
    size_t skip_at; /* the first key of GroupSum.skip that has not been passed */
};

/* A visitor that fails has changed nothing. */
typedef tc_err version_visitor(struct page *p, struct tc_slice key, struct global_version version);
typedef void item_visitor(struct page *p, struct tc_slice key, struct global_item row);

static struct page page_begin(struct global_op *op, uint32_t max_bytes) {
    const struct tc_slice group_end = proto_slice(op->r->desc->partition->end);
    const struct tc_slice end = proto_slice(op->req->end);
    store__request_read_ahead(op->r->store, STORE_AHEAD_PAGES);
    return (struct page){
        .op = op,
        .group = store__replication_applied(op->r),
        .end = end.len > 0 && key_in_range(end, TC_SLICE_EMPTY, group_end) ? end : group_end,
        .bytes_max = store__global_page_bytes(max_bytes)};
}

static ProtobufCBinaryData copy_for_reply(struct global_op *op, const struct tc_buf *bytes) {
    const struct tc_slice copy = tc_arena_dup(&op->memory, tc_buf_slice(bytes));
    TC_ASSERT(copy.len == bytes->len);
    return proto_bytes(copy);
}

/* ---- walking */

static bool is_before_end(const struct page *p, struct tc_slice key) {
    return key_in_range(key, TC_SLICE_EMPTY, p->end);
}

static void move_past(struct page *p, struct tc_slice key) {
    if (key.len == 0 || tc_slice_cmp(key, tc_buf_slice(&p->next)) < 0)
        return;
    tc_buf_clear(&p->next);
    tc_buf_append_slice(&p->next, key);
    tc_buf_append_u8(&p->next, 0);
}

static bool is_full(const struct page *p) {
    return p->key_count >= STORE_GLOBAL_KEYS_MAX || p->bytes >= p->bytes_max;
}

/* Set p->next for a walk that was stopped by `err`, and return TC_OK if it made a page. */
static tc_err end_walk(struct page *p, tc_err err) {
    if (err == TC_EPENDING && p->next.len > 0 &&
        (p->key_count >= COLD_KEYS_MIN || p->bytes >= STORE_SHORT_PAGE_BYTES_MIN ||
         store__request_is_overdue(p->op->r->store)))
        err = TC_OK;
    if (err == TC_EEND || (err == TC_OK && !is_before_end(p, tc_buf_slice(&p->next)))) {
        tc_buf_clear(&p->next);
        return TC_OK;
    }
    store__replica_note_read(p->op->r, err);
    return err;
}

static tc_err visit_item(struct page *p, struct lsm_cursor *c, item_visitor *visit) {
    const struct tc_slice key = tc_buf_slice(&c->key);
    struct global_item row;
    TC_TRY(store__replication_read_version(p->op->r, key, &row.version, NULL));
    TC_TRY(lsm_cursor_value(c, &row.item));
    visit(p, key, row);
    p->bytes += key.len + row.item.len;
    p->key_count++;
    move_past(p, key);
    return TC_OK;
}

static tc_err walk_items(struct page *p, item_visitor *visit) {
    struct store_trail trail = {0};
    struct store_span span = {
        .start = proto_slice(p->op->req->key), .end = p->end, .trail = &trail};
    struct lsm_cursor c;
    lsm_cursor_init(&c, p->op->r->tree);
    tc_err err = store__span_first(&span, &c);
    while (err == TC_OK && !is_full(p) && (err = visit_item(p, &c, visit)) == TC_OK) {
        err = store__span_next(&span, &c);
        p->key_count += trail.count;
        trail.count = 0;
    }
    p->key_count += trail.count;
    move_past(p, tc_buf_slice(&trail.last));
    lsm_cursor_deinit(&c);
    store__span_deinit(&span);
    tc_buf_deinit(&trail.last);
    tc_buf_deinit(&trail.previous);
    return end_walk(p, err);
}

/* Returns TC_EEND if the cursor has left the page's version rows. */
static tc_err read_version(const struct page *p, struct lsm_cursor *c, struct tc_slice *ret_key,
                           struct global_version *ret_version) {
    struct tc_slice value;
    if (!global_version_item_key(tc_buf_slice(&c->key), ret_key) || !is_before_end(p, *ret_key))
        return TC_EEND;
    TC_TRY(lsm_cursor_value(c, &value));
    return global_version_decode(value, ret_version);
}

static void prefetch_items(const struct page *p, struct lsm_cursor *c, uint64_t after_ns) {
    struct global_version version;
    struct tc_slice key;
    for (size_t i = 0; i < PREFETCH_ITEMS && lsm_cursor_next(c) == TC_OK &&
                       read_version(p, c, &key, &version) == TC_OK;
         i++)
        if (version.time_ns > after_ns)
            store__read_prefetch(p->op->r, key);
}

/* Count the deleted version rows that a move has skipped, because there may be millions. */
static tc_err note_move(struct page *p, struct lsm_cursor *c, tc_err err) {
    struct tc_slice key;
    if (c->tombstone_count == 0 || (err != TC_OK && err != TC_EPENDING))
        return err;
    if (!global_version_item_key(tc_buf_slice(&c->tombstone), &key) || !is_before_end(p, key))
        return TC_EEND;
    p->key_count += c->tombstone_count;
    c->tombstone_count = 0;
    move_past(p, key);
    return err;
}

/* Visit the version rows with a time above after_ns. */
static tc_err walk_versions(struct page *p, uint64_t after_ns, version_visitor *visit) {
    struct global_version version;
    struct tc_slice key;
    struct tc_buf first = {0};
    struct lsm_cursor c;
    global_version_key(proto_slice(p->op->req->key), &first);
    lsm_cursor_init(&c, p->op->r->tree);
    tc_err err = note_move(p, &c, lsm_cursor_seek(&c, BTREE_GE, tc_buf_slice(&first)));
    tc_buf_deinit(&first);
    while (err == TC_OK && (err = read_version(p, &c, &key, &version)) == TC_OK && !is_full(p)) {
        err = version.time_ns > after_ns ? visit(p, key, version) : TC_OK;
        if (err == TC_EPENDING)
            prefetch_items(p, &c, after_ns);
        if (err != TC_OK)
            break;
        p->key_count++;
        move_past(p, key);
        err = note_move(p, &c, lsm_cursor_next(&c));
    }
    lsm_cursor_deinit(&c);
    return end_walk(p, err);
}

/* ---- GroupScan */

static void send_item(struct page *p, struct tc_slice key, struct global_item row) {
    if (row.version.time_ns <= p->op->req->scan->after_ns)
        row.version = (struct global_version){0};
    store__global_append_row(&p->op->rows, key, row);
    p->row_count++;
}

static tc_err send_version(struct page *p, struct tc_slice key, struct global_version version) {
    struct global_item row = {.version = version};
    TC_TRY(store__read_applied(p->op->r, key, &row.item));
    p->bytes += key.len + row.item.len;
    if (global_exchange_sends(&p->group, row, p->op->req->scan->after_ns))
        send_item(p, key, row);
    return TC_OK;
}

tc_err store__global_scan(struct global_op *op) {
    const Tercet__Pb__GroupScan *scan = op->req->scan;
    struct page p = page_begin(op, scan->max_bytes);
    const tc_err err =
        scan->items ? walk_items(&p, send_item) : walk_versions(&p, scan->after_ns, send_version);
    op->reply.next = copy_for_reply(op, &p.next);
    op->r->store->counters.global_rows_sent += err == TC_OK ? p.row_count : 0;
    tc_buf_deinit(&p.next);
    return err;
}

/* ---- GroupSum */

static tc_err list_version(struct page *p, struct tc_slice key, struct global_version version) {
    Tercet__Pb__GlobalRow *row =
        proto_arena_new(&p->op->memory, &tercet__pb__global_row__descriptor);
    row->key = proto_bytes(tc_arena_dup(&p->op->memory, key));
    row->time_ns = version.time_ns;
    row->member = version.member;
    TC_ASSERT(row->key.data != NULL && p->op->reply.n_rows < STORE_GLOBAL_KEYS_MAX);
    p->op->reply.rows[p->op->reply.n_rows++] = row;
    p->bytes += key.len;
    return TC_OK;
}

static void sum_item(struct page *p, struct tc_slice key, struct global_item row) {
    const Tercet__Pb__GroupSum *req = p->op->req->sum;
    while (p->skip_at < req->n_skip && tc_slice_cmp(proto_slice(req->skip[p->skip_at]), key) < 0)
        p->skip_at++;
    if (row.version.time_ns > req->floor_ns ||
        (p->skip_at < req->n_skip && tc_slice_eq(proto_slice(req->skip[p->skip_at]), key)))
        return;
    const struct btree_item_hash hash = btree_item_hash(key, row.item);
    global_sum_add(&p->sum, (struct global_sum){hash.lo, hash.hi});
    p->op->reply.summed++;
}

/* Tombstones have no item, so the recent keys need a walk of their own. The page ends where the
 * shorter walk does. */
static tc_err sum_page(struct global_op *op, struct page *versions, struct page *items) {
    Tercet__Pb__GroupReply *reply = &op->reply;
    struct tc_buf sum = {0};
    if (!global_group_may_compare(&items->group, op->req->epoch, op->req->sum->floor_ns))
        return TC_ECONDITION;
    reply->rows =
        tc_arena_alloc(&op->memory, STORE_GLOBAL_KEYS_MAX * sizeof(Tercet__Pb__GlobalRow *));
    TC_ASSERT(reply->rows != NULL);
    TC_TRY(walk_versions(versions, op->req->sum->floor_ns, list_version));
    if (versions->next.len > 0)
        items->end = tc_buf_slice(&versions->next);
    TC_TRY(walk_items(items, sum_item));
    reply->next = copy_for_reply(op, items->next.len > 0 ? &items->next : &versions->next);
    while (reply->n_rows > 0 && !key_in_range(proto_slice(reply->rows[reply->n_rows - 1]->key),
                                              TC_SLICE_EMPTY, proto_slice(reply->next)))
        reply->n_rows--;
    global_sum_encode(items->sum, &sum);
    reply->sum = copy_for_reply(op, &sum);
    tc_buf_deinit(&sum);
    return TC_OK;
}

tc_err store__global_sum(struct global_op *op) {
    struct page versions = page_begin(op, 0), items = page_begin(op, 0);
    const tc_err err = sum_page(op, &versions, &items);
    tc_buf_deinit(&versions.next);
    tc_buf_deinit(&items.next);
    return err;
}
