/* Range requests: a forward or backward scan of the applied state between two storage keys, over
 * a table's items or the rows of a local or global index. */
#include "base/assert.h"
#include "base/buf.h"
#include "base/err.h"
#include "core/expr/expr.h"
#include "core/index/index.h"
#include "core/item/capacity.h"
#include "engine/store/group/seal.h"
#include "engine/store/replica/aux.h"
#include "engine/store/replica/replica.h"
#include "engine/store/replica/span.h"
#include "engine/store/request/admit.h"
#include "engine/store/request/insights.h"
#include "engine/store/request/load.h"
#include "engine/store/request/overload.h"
#include "engine/store/request/respond.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/serve/locked_read.h"
#include "engine/store/txn/txn.h"
#include "proto/bytes.h"
#include "proto/storage.pb-c.h"

struct store_page {
    const Tercet__Pb__RangeRequest *req; /* borrowed */
    uint64_t bytes_max;
    struct tc_buf items;
    struct tc_buf projected; /* scratch */
    struct tc_buf last_key;  /* of the last item evaluated */
    uint64_t bytes;
    uint64_t fetch_bytes; /* of fetched items, each rounded up to read units */
    uint32_t count;
    uint32_t scanned;
    bool more;
    bool at_end;
};

/* Errors: TC_EINVAL: a program in req is not well formed. */
static TC_MUST_USE tc_err page_init(struct store_page *p, const Tercet__Pb__RangeRequest *req);
static void page_deinit(struct store_page *p);
/* Evaluate the next item, which counts as size_bytes. Returns false if the page is full.
 * last_key is the key of the last item that belongs to the page. */
static bool page_add(struct store_page *p, struct tc_slice key, uint64_t size_bytes,
                     struct tc_slice item);
/* Charge for fetching the table item of a local index row. */
static void page_fetched(struct store_page *p, struct tc_slice item);

/* Return the request's bounds, clamped to the group's range. */
static struct store_span span_of(const struct replica *r, const Tercet__Pb__RangeRequest *req) {
    const Tercet__Pb__Partition *p = r->desc->partition;
    struct store_span span = {.start = proto_slice(req->start),
                              .end = proto_slice(req->end),
                              .after = proto_slice(req->after),
                              .reverse = req->reverse,
                              .index_id = req->auxiliary ? (uint8_t)req->index_id : 0};
    if (tc_slice_cmp(span.start, proto_slice(p->start)) < 0)
        span.start = proto_slice(p->start);
    bool cut = p->end.len && (span.end.len == 0 || tc_slice_cmp(span.end, proto_slice(p->end)) > 0);
    if (cut)
        span.end = proto_slice(p->end);
    return span;
}

/* The state of one scan. */
struct walk {
    struct replica *r;
    struct store_page *page;
    struct tc_buf row;  /* a global index row without its version */
    struct tc_buf base; /* key of the item that a local index row refers to */
};

/* Add a global index row, unless it is a tombstone. */
static bool add_global(struct walk *w, struct tc_slice key, struct tc_slice value) {
    if (index_version_is_tombstone(value))
        return true;
    tc_buf_clear(&w->row);
    index_version_strip(value, &w->row);
    struct tc_slice row = tc_buf_slice(&w->row);
    return page_add(w->page, key, item_size_bytes(row), row);
}

/* Add the table item that a local index row refers to. */
static bool add_fetched(struct walk *w, struct tc_slice key, struct tc_slice row, tc_err *ret_err) {
    struct tc_slice item;
    uint64_t size_bytes = item_size_bytes(row);
    tc_buf_clear(&w->base);
    *ret_err = TC_ECORRUPT; /* a row and its item are written in one entry */
    if (!index_base_key(w->r->data.schema, row, &w->base))
        return false;
    *ret_err = lsm_get(w->r->tree, tc_buf_slice(&w->base), &item);
    if (*ret_err == TC_ENOTFOUND)
        *ret_err = TC_ECORRUPT;
    if (*ret_err != TC_OK)
        return false;
    page_fetched(w->page, item);
    return page_add(w->page, key, size_bytes, item);
}

static bool add_row(struct walk *w, struct tc_slice key, struct tc_slice value, tc_err *ret_err) {
    if (store__aux_is_global(w->r))
        return add_global(w, key, value);
    if (w->page->req->auxiliary && w->page->req->fetch)
        return add_fetched(w, key, value, ret_err);
    return page_add(w->page, key, item_size_bytes(value), value);
}

static tc_err walk_rows(struct walk *w, struct store_span *span) {
    struct lsm_cursor c;
    lsm_cursor_init(&c, w->r->tree);
    tc_err err = store__span_first(span, &c);
    while (err == TC_OK) {
        struct tc_slice value;
        err = lsm_cursor_value(&c, &value);
        if (err != TC_OK)
            break;
        bool full = !add_row(w, tc_buf_slice(&c.key), value, &err);
        if (full && (err != TC_OK || !w->page->req->tell_end))
            break;
        err = store__span_next(span, &c);
        w->page->at_end = full && err == TC_EEND;
        if (full)
            break;
    }
    lsm_cursor_deinit(&c);
    return err == TC_EEND ? TC_OK : err;
}

static tc_err scan_range(struct replica *r, struct store_span *span, struct store_page *page) {
    struct walk w = {.r = r, .page = page};
    tc_err err = walk_rows(&w, span);
    tc_buf_deinit(&w.row);
    tc_buf_deinit(&w.base);
    return err;
}

/* Set the page's last key and item, even if the group has no more rows. `stripped` is backing
 * memory for a global index row. */
static void fill_last(const struct replica *r, const struct store_page *page,
                      Tercet__Pb__RangeReply *reply, struct tc_buf *stripped) {
    struct tc_slice last_item;
    reply->last_key = proto_bytes(tc_buf_slice(&page->last_key));
    if (lsm_get(r->tree, tc_buf_slice(&page->last_key), &last_item) != TC_OK)
        return;
    if (store__aux_is_global(r)) {
        index_version_strip(last_item, stripped);
        last_item = tc_buf_slice(stripped);
    }
    reply->last_item = proto_bytes(last_item);
}

static void respond_page(struct store *s, struct replica *r, uint64_t token,
                         const struct store_page *page) {
    Tercet__Pb__RangeReply reply = TERCET__PB__RANGE_REPLY__INIT;
    struct tc_buf stripped = {0};
    reply.items = proto_bytes(tc_buf_slice(&page->items));
    reply.count = page->count;
    reply.scanned = page->scanned;
    reply.bytes = page->bytes;
    reply.index = r->data.applied.index;
    reply.more = page->more;
    reply.at_end = page->at_end;
    if (page->scanned > 0)
        fill_last(r, page, &reply, &stripped);
    reply.fetch_units = page->fetch_bytes / CAPACITY_READ_BYTES;
    s->counters.ranges++;
    store__admit_charge_read(r, page->bytes + page->fetch_bytes, page->req->consistent);
    store__reply(s, token, TC_OK, &reply.base);
    tc_buf_deinit(&stripped);
}

/* A requested index must be a local index of this table. */
static bool index_is_valid(const struct replica *r, const Tercet__Pb__RangeRequest *req) {
    if (!req->auxiliary)
        return true;
    const struct index_def *def = r->data.schema && req->index_id <= UINT8_MAX
                                      ? index_schema_find(r->data.schema, (uint8_t)req->index_id)
                                      : NULL;
    return def != NULL && !def->global;
}

static void serve_range(struct store *s, struct replica *r, uint64_t token,
                        const Tercet__Pb__RangeRequest *req) {
    struct store_page page;
    if (!index_is_valid(r, req) || page_init(&page, req) != TC_OK) {
        store__reply(s, token, TC_EINVAL, NULL);
        return;
    }
    struct store_span span = span_of(r, req);
    tc_err err = scan_range(r, &span, &page);
    store__span_deinit(&span);
    if (err == TC_OK) {
        respond_page(s, r, token, &page);
    } else {
        store__replica_note_read(r, err);
        store__respond_redirect(s, token, TC_EUNAVAILABLE, r, /* is_range= */ true);
    }
    page_deinit(&page);
}

/* Return the key at which the scan starts. A backward scan starts just before it, or at the end
 * if it is empty. */
static struct tc_slice first_key(const Tercet__Pb__RangeRequest *req) {
    if (req->after.len)
        return proto_slice(req->after);
    return proto_slice(req->reverse ? req->end : req->start);
}

void store_range_request(struct store *s, uint64_t token, const Tercet__Pb__RangeRequest *req) {
    struct replica *r = store__find(s, req->group_id);
    tc_err err = store__admit_route(r, req->epoch, TC_SLICE_EMPTY);
    if (err == TC_OK) {
        err = store__admit_read(r, req->consistent);
        store__load_note(r, first_key(req), err);
        store__overload_set_provisioned(r, req->promised, /* write= */ false);
        store__insights_note(r, req->insight, proto_slice(req->insight_key), err);
        store__insights_add_throttled(r, req->refused);
    }
    if (err != TC_OK)
        store__respond_redirect(s, token, err, store__seal_target(r, first_key(req), req->reverse),
                                /* is_range= */ true);
    else if (!req->consistent || !store__txn_may_have_locks(r) ||
             !store__txn_defers_range(r, token, req))
        serve_range(s, r, token, req);
}

/* ---- page */

static tc_err page_init(struct store_page *p, const Tercet__Pb__RangeRequest *req) {
    if (req->filter.len && expr_check(proto_slice(req->filter), EXPR_CONDITION) != TC_OK)
        return TC_EINVAL;
    if (req->projection.len && expr_check(proto_slice(req->projection), EXPR_PROJECTION) != TC_OK)
        return TC_EINVAL;
    bool bounded = req->max_bytes > 0 && req->max_bytes < STORE_PAGE_BYTES_MAX;
    *p = (struct store_page){.req = req,
                             .bytes_max = bounded ? req->max_bytes : STORE_PAGE_BYTES_MAX};
    return TC_OK;
}

static void page_deinit(struct store_page *p) {
    tc_buf_deinit(&p->items);
    tc_buf_deinit(&p->projected);
    tc_buf_deinit(&p->last_key);
}

static void append_item(struct store_page *p, struct tc_slice item) {
    if (p->req->projection.len) {
        tc_buf_clear(&p->projected);
        expr_project(proto_slice(p->req->projection), item, &p->projected);
        item = tc_buf_slice(&p->projected);
    }
    tc_buf_append_varint(&p->items, item.len);
    tc_buf_append_slice(&p->items, item);
}

static void page_fetched(struct store_page *p, struct tc_slice item) {
    p->fetch_bytes +=
        capacity_units(item_size_bytes(item), CAPACITY_READ_BYTES) * CAPACITY_READ_BYTES;
}

static bool page_add(struct store_page *p, struct tc_slice key, uint64_t size_bytes,
                     struct tc_slice item) {
    TC_ASSERT(!p->more);
    p->scanned++;
    p->bytes += size_bytes;
    if (expr_match(proto_slice(p->req->filter), item)) {
        p->count++;
        if (!p->req->count_only)
            append_item(p, item);
    }
    tc_buf_clear(&p->last_key);
    tc_buf_append_slice(&p->last_key, key);
    /* The item that reaches the page's size still belongs to it. */
    bool full = p->bytes >= p->bytes_max || p->items.len >= STORE_PAGE_BYTES_MAX;
    p->more = full || (p->req->limit > 0 && p->scanned == p->req->limit);
    return !p->more;
}
