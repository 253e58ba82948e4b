#include "engine/store/serve/scan.h"

#include "base/assert.h"
#include "core/expr/expr.h"
#include "core/index/index.h"
#include "core/item/capacity.h"
#include "engine/store/replica/aux.h"
#include "engine/store/replica/read.h"
#include "engine/store/replica/reading.h"
#include "engine/store/request/condition.h"

/* Work is measured in bytes, so that a scan pauses at the same rows in every run. */
enum {
    ROW_WORK = 32,      /* for visiting a row */
    SEEK_WORK = 256,    /* for skipping rows of other kinds */
    PROGRAM_BYTES = 64, /* each time this much of a program counts as another pass over the row */
};

/* ---- starting */

/* Set the span to the request's range, within the group's range. */
static void set_bounds(struct store_scan *scan) {
    const Tercet__Pb__RangeRequest *req = scan->req;
    struct store_span *span = &scan->span;
    span->start = proto_slice(req->start);
    span->end = proto_slice(req->end);
    span->after = proto_slice(req->after);
    store__span_clip(span, scan->r->desc->partition);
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

tc_err store__scan_init(struct store_scan *scan, struct replica *r,
                        const Tercet__Pb__RangeRequest *req) {
    if (!index_is_valid(r, req) ||
        (req->filter.len && expr_check(proto_slice(req->filter), EXPR_CONDITION) != TC_OK) ||
        (req->projection.len && expr_check(proto_slice(req->projection), EXPR_PROJECTION) != TC_OK))
        return TC_EINVAL;
    *scan = (struct store_scan){
        .r = r,
        .req = req,
        .index = r->data.applied.index,
        .span = {.reverse = req->reverse, .index_id = req->auxiliary ? (uint8_t)req->index_id : 0}};
    set_bounds(scan);
    return TC_OK;
}

static bool fetches(const struct store_scan *scan) {
    return scan->req->auxiliary && scan->req->fetch;
}

/* The bounds are copied, because a change of members replaces the replica's descriptor. */
void store__scan_keep(struct store_scan *scan, const Tercet__Pb__RangeRequest *req) {
    struct store_span *span = &scan->span;
    tc_buf_append_slice(&scan->bounds[0], span->start);
    tc_buf_append_slice(&scan->bounds[1], span->end);
    span->start = tc_buf_slice(&scan->bounds[0]);
    span->end = tc_buf_slice(&scan->bounds[1]);
    if (scan->position.len == 0)
        span->after = proto_slice(req->after);
    scan->req = req;
    store__view_open(&scan->view, scan->r, span, fetches(scan));
}

void store__scan_deinit(struct store_scan *scan) {
    store__view_close(&scan->view);
    store__span_deinit(&scan->span);
    tc_buf_deinit(&scan->page.items);
    tc_buf_deinit(&scan->page.last_key);
    tc_buf_deinit(&scan->page.last_row);
    tc_buf_deinit(&scan->bounds[0]);
    tc_buf_deinit(&scan->bounds[1]);
    tc_buf_deinit(&scan->position);
    tc_buf_deinit(&scan->compared);
    tc_buf_deinit(&scan->trail.last);
    tc_buf_deinit(&scan->trail.previous);
    tc_buf_deinit(&scan->row);
    tc_buf_deinit(&scan->base_key);
    tc_buf_deinit(&scan->projected);
}

/* ---- one row */

static void append_item(struct store_scan *scan, struct tc_slice item) {
    if (scan->req->projection.len) {
        tc_buf_clear(&scan->projected);
        expr_project(proto_slice(scan->req->projection), item, &scan->projected);
        item = tc_buf_slice(&scan->projected);
    }
    tc_buf_append_varint(&scan->page.items, item.len);
    tc_buf_append_slice(&scan->page.items, item);
}

/* Evaluate `item` for the row in scan->row, which becomes the page's last row. After TC_EPENDING,
 * the next slice starts with the same row. */
static tc_err evaluate(struct store_scan *scan, struct tc_slice key, struct tc_slice item) {
    const Tercet__Pb__RangeRequest *req = scan->req;
    struct store_page *p = &scan->page;
    TC_ASSERT(!p->more);
    const tc_err matched =
        store__condition_continue(scan->r->store, proto_slice(req->filter), item, &scan->compared);
    if (matched == TC_EPENDING)
        return matched;
    tc_buf_clear(&scan->compared);
    if (fetches(scan))
        p->fetch_bytes +=
            capacity_units(item_size_bytes(item), CAPACITY_READ_BYTES) * CAPACITY_READ_BYTES;
    p->scanned++;
    p->bytes += item_size_bytes(tc_buf_slice(&scan->row));
    scan->work +=
        (ROW_WORK + item.len) * (1 + (req->filter.len + req->projection.len) / PROGRAM_BYTES);
    if (matched == TC_OK) {
        p->count++;
        if (!req->count_only)
            append_item(scan, item);
    }
    struct tc_buf previous = p->last_row;
    p->last_row = scan->row;
    scan->row = previous;
    tc_buf_clear(&p->last_key);
    tc_buf_append_slice(&p->last_key, key);
    /* The item that reaches the page's size still belongs to it. */
    p->more = p->bytes >= STORE_PAGE_BYTES_MAX || p->items.len >= STORE_PAGE_BYTES_MAX ||
              (req->max_bytes > 0 && p->bytes >= req->max_bytes) ||
              (req->limit > 0 && p->scanned == req->limit);
    return TC_OK;
}

static bool find_base_key(struct store_scan *scan, struct tc_slice row) {
    tc_buf_clear(&scan->base_key);
    return index_base_key(scan->r->data.schema, row, &scan->base_key);
}

/* Read the table item that the local index row in scan->row refers to. A row and its item are
 * written in one entry, so the item must exist. */
static tc_err fetch_item(struct store_scan *scan, struct tc_slice *ret_item) {
    if (scan->r->data.schema == NULL)
        return TC_EUNAVAILABLE; /* replaced during a pause by one that this release cannot read */
    if (!find_base_key(scan, tc_buf_slice(&scan->row)))
        return TC_ECORRUPT;
    const struct store_image *old = store__view_item(&scan->view, tc_buf_slice(&scan->base_key));
    if (old)
        *ret_item = old->value;
    else
        TC_TRY(store__read_applied(scan->r, tc_buf_slice(&scan->base_key), ret_item));
    return ret_item->len > 0 ? TC_OK : TC_ECORRUPT;
}

/* Add a row to the page, unless it is a tombstone of a global index. */
static tc_err add_row(struct store_scan *scan, struct tc_slice key, struct tc_slice value) {
    bool global = store__aux_is_global(scan->r);
    if (global && index_version_is_tombstone(value)) {
        store__trail_add(&scan->trail, key, 1);
        return TC_OK;
    }
    tc_buf_clear(&scan->row);
    if (global)
        index_version_strip(value, &scan->row);
    else
        tc_buf_append_slice(&scan->row, value);
    struct tc_slice item = tc_buf_slice(&scan->row);
    if (fetches(scan))
        TC_TRY(fetch_item(scan, &item));
    return evaluate(scan, key, item);
}

/* ---- walking */

static void move_past(struct store_scan *scan, struct tc_slice key) {
    tc_buf_clear(&scan->position);
    tc_buf_append_slice(&scan->position, key);
    scan->span.after = tc_buf_slice(&scan->position);
    scan->span.jumping = false;
    scan->work += ROW_WORK;
}

/* Request the items of the next local index rows, which lie anywhere in the item collection. */
static void prefetch_items(struct store_scan *scan, struct lsm_cursor *c) {
    const Tercet__Pb__RangeRequest *req = scan->req;
    struct store_span span = scan->span;
    struct tc_slice row;
    uint32_t left = req->limit > 0 ? req->limit - scan->page.scanned - 1 : UINT32_MAX;
    span.trail = NULL;
    span.jump = (struct tc_buf){0};
    span.skip_max = span.skip_count + STORE_AHEAD_PAGES;
    for (uint32_t i = 0; i < STORE_AHEAD_PAGES && i < left; i++) {
        if (store__span_next(&span, c) != TC_OK || lsm_cursor_value(c, &row) != TC_OK ||
            !find_base_key(scan, row))
            break;
        store__read_prefetch(scan->r, tc_buf_slice(&scan->base_key));
    }
    store__span_deinit(&span);
}

static tc_err visit_current(struct store_scan *scan, struct lsm_cursor *c) {
    struct tc_slice value;
    TC_TRY(lsm_cursor_value(c, &value));
    tc_err err = add_row(scan, tc_buf_slice(&c->key), value);
    if (err == TC_OK)
        move_past(scan, tc_buf_slice(&c->key));
    else if (err == TC_EPENDING && scan->compared.len == 0)
        prefetch_items(scan, c);
    return err;
}

static tc_err visit_saved(struct store_scan *scan, const struct store_image *old) {
    if (old->value.len > 0)
        TC_TRY(add_row(scan, old->key, old->value));
    move_past(scan, old->key);
    store__view_advance(&scan->view);
    return TC_OK;
}

/* Merge the rows of the tree with those that the view has saved. A full page goes on only to tell
 * whether another row follows. */
static tc_err walk_rows(struct store_scan *scan, struct lsm_cursor *c, uint64_t pause_at) {
    struct store_page *page = &scan->page;
    tc_err at = store__span_first(&scan->span, c);
    while (at == TC_OK || at == TC_EEND) {
        struct tc_slice key = at == TC_OK ? tc_buf_slice(&c->key) : TC_SLICE_EMPTY;
        const struct store_image *old = store__view_row(&scan->view, key);
        if (old == NULL && at == TC_EEND) {
            page->at_end = page->more;
            return TC_OK;
        }
        if (page->more && (old == NULL || old->value.len > 0))
            return TC_OK;
        if (scan->work >= pause_at)
            return TC_EPENDING;
        bool passes_cursor = old == NULL || tc_slice_eq(old->key, key);
        TC_TRY(old ? visit_saved(scan, old) : visit_current(scan, c));
        if (page->more && !scan->req->tell_end)
            return TC_OK;
        if (passes_cursor)
            at = store__span_next(&scan->span, c);
    }
    return at;
}

tc_err store__scan_slice(struct store_scan *scan, uint64_t work_max) {
    struct store_span *span = &scan->span;
    struct lsm_cursor c;
    span->trail = &scan->trail;
    span->skip_count = 0;
    span->skip_max = work_max ? 1 + work_max / SEEK_WORK : 0;
    lsm_cursor_init(&c, scan->r->tree);
    tc_err err = walk_rows(scan, &c, work_max ? scan->work + work_max : UINT64_MAX);
    lsm_cursor_deinit(&c);
    scan->work += span->skip_count * SEEK_WORK;
    span->trail = NULL; /* the scan may move */
    return err;
}
