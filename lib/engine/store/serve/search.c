#include "engine/store/serve/search.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "core/item/capacity.h"
#include "engine/store/replica/read.h"
#include "engine/store/replica/reading.h"
#include "engine/store/replica/replica.h"
#include "engine/store/replica/span.h"
#include "engine/store/request/admit.h"
#include "engine/store/request/load.h"
#include "engine/store/request/park.h"
#include "engine/store/request/respond.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/schedule/turns.h"
#include "engine/vector/search.h"

enum {
    PAUSED_BYTES_MAX = 128 << 20, /* the memory of a store's paused searches */
    /* The bytes that count as one byte of an ordinary read. With these, a partition's default
     * throughput is about what one thread can search. */
    CODE_BYTES_PER_BYTE = 512,
    ROW_BYTES_PER_BYTE = 32,
    DIVISIBLE_BYTES_MIN = 8 * CAPACITY_READ_BYTES,
};

struct search_op {
    struct replica *r;
    struct vector_search search;
    struct tc_buf start;
    size_t paused_bytes;
};

/* ---- reading rows */

struct tree_source {
    struct vector_source base;
    struct replica *r;
    struct lsm_cursor cursor;
    struct store_span span;
};

static tc_err get_row(struct vector_source *source, struct tc_slice key,
                      struct tc_slice *ret_value) {
    const struct tree_source *t = TC_CONTAINER(source, struct tree_source, base);
    store__request_read_ahead(t->r->store, 0);
    return store__read_applied(t->r, key, ret_value);
}

static tc_err next_row(struct vector_source *source, struct tc_slice from, bool continues,
                       struct tc_slice *ret_key, struct tc_slice *ret_value) {
    struct tree_source *t = TC_CONTAINER(source, struct tree_source, base);
    struct lsm_cursor *c = &t->cursor;
    store__request_read_ahead(t->r->store, STORE_AHEAD_PAGES);
    t->span.start = from;
    t->span.jumping = false;
    tc_err err = continues ? store__span_next(&t->span, c) : store__span_first(&t->span, c);
    *ret_key = tc_buf_slice(&c->key);
    if (err == TC_OK)
        err = lsm_cursor_value(c, ret_value);
    store__replica_note_read(t->r, err);
    return err;
}

/* Returns TC_OK or TC_EPENDING if the search needs another slice. */
static tc_err run_slice(struct search_op *op) {
    struct store *s = op->r->store;
    struct tree_source source = {.base = {get_row, next_row}, .r = op->r};
    const uint64_t now_ns = store__now_ns(s), row_bytes = op->search.work.row_bytes;
    tc_err err;
    lsm_cursor_init(&source.cursor, op->r->tree);
    do
        err = vector_search_step(&op->search, &source.base, now_ns);
    while (err == TC_OK && !store__slice_is_over(s, 0));
    lsm_cursor_deinit(&source.cursor);
    store__span_deinit(&source.span);
    if (op->search.work.row_bytes > row_bytes)
        store__request_progress(s);
    return err;
}

/* ---- responding */

static uint64_t cost_bytes(const struct search_op *op) {
    const struct vector_work *w = &op->search.work;
    const uint64_t code_bytes =
        w->codes * vector_code_bytes(&op->r->serve.codes->shape) + w->cells * sizeof(uint64_t);
    return code_bytes / CODE_BYTES_PER_BYTE + w->row_bytes / ROW_BYTES_PER_BYTE;
}

/* A split halves the cost of a long search, so its load counts for a key somewhere in its range. A
 * short search would cost both halves as much as it costs now. */
static void charge(const struct search_op *op) {
    const struct vector_work *w = &op->search.work;
    const struct vector_hits *hits = &op->search.hits;
    struct store_counters *counters = &op->r->store->counters;
    const uint64_t bytes = cost_bytes(op);
    const bool is_divisible = hits->count > 0 && bytes >= DIVISIBLE_BYTES_MIN &&
                              w->codes + w->scanned > VECTOR_BLOCK_ROWS_MAX + w->rescored;
    store__admit_charge_read(op->r, bytes, /* consistent= */ false);
    store__load_note(op->r, is_divisible ? proto_slice(hits->at[0]->key) : tc_buf_slice(&op->start),
                     TC_OK);
    counters->search_codes += w->codes;
    counters->search_rows_scanned += w->scanned;
    counters->search_rows_rescored += w->rescored;
}

static void respond_hits(struct search_op *op, uint64_t token, bool is_complete) {
    Tercet__Pb__RangeReply reply = TERCET__PB__RANGE_REPLY__INIT;
    reply.hits = op->search.hits.at;
    reply.n_hits = op->search.hits.count;
    reply.bytes =
        op->search.work.matches * op->r->serve.codes->shape.dimensions * INDEX_VECTOR_ELEMENT_BYTES;
    reply.index = op->r->data.applied.index;
    reply.more = !is_complete;
    if (reply.more)
        reply.position = proto_bytes(tc_buf_slice(&op->search.settled));
    charge(op);
    op->r->store->counters.searches++;
    store__reply(op->r->store, token, TC_OK, &reply.base);
}

static void reject_busy(const struct search_op *op, uint64_t token) {
    struct store *s = op->r->store;
    charge(op);
    s->counters.refused_cold++;
    store__reply(s, token, TC_EBUSY, NULL);
}

/* ---- pausing */

static void drop_search(void *state) {
    struct search_op *op = state;
    op->r->store->serve.search_bytes -= op->paused_bytes;
    vector_search_deinit(&op->search);
    tc_buf_deinit(&op->start);
    free(op);
}

static bool has_progressed(const struct search_op *op) {
    return !tc_slice_eq(tc_buf_slice(&op->search.settled), tc_buf_slice(&op->start));
}

static void expire_search(struct store *s, uint64_t token, void *state) {
    if (!has_progressed(state)) {
        reject_busy(state, token);
        return;
    }
    s->counters.pages_cut_short++;
    respond_hits(state, token, /* is_complete= */ false);
}

/* Searches for large items cannot take the room of ordinary ones. */
static bool reserve_room(struct search_op *op) {
    struct store *s = op->r->store;
    s->serve.search_bytes -= op->paused_bytes;
    op->paused_bytes = vector_search_bytes(&op->search);
    s->serve.search_bytes += op->paused_bytes;
    const bool is_large = op->paused_bytes > STORE_SHORT_PAGE_BYTES_MIN;
    return store__request_may_park(s) &&
           s->serve.search_bytes <= PAUSED_BYTES_MAX / (1u + is_large);
}

static store_handler resume_search;

/* Run one slice, and then respond or pause. Returns true if the search has paused. */
static bool continue_search(struct search_op *op, uint64_t token) {
    struct store *s = op->r->store;
    const tc_err err = op->r->state == REPLICA_OK ? run_slice(op) : TC_EUNAVAILABLE;
    if (err == TC_EEND) {
        respond_hits(op, token, /* is_complete= */ true);
    } else if (err != TC_OK && err != TC_EPENDING) {
        store__respond_redirect(s, token, TC_EUNAVAILABLE, op->r, /* is_range= */ true);
    } else if (!reserve_room(op)) {
        reject_busy(op, token);
    } else {
        const struct store_continuation next = {
            .run = resume_search, .expire = expire_search, .drop = drop_search, .state = op};
        store__request_note_partial_result(s, has_progressed(op));
        store__request_continue_take(s, next);
        return true;
    }
    return false;
}

static void resume_search(struct store *s, uint64_t token, void *state) {
    (void)s;
    (void)continue_search(state, token);
}

void store__search_begin(struct replica *r, uint64_t token, const Tercet__Pb__RangeRequest *req) {
    struct store *s = r->store;
    struct store_span span = {.start = proto_slice(req->start), .end = proto_slice(req->end)};
    struct search_op *op = tc_calloc(1, sizeof *op);
    op->r = r;
    store__span_clip(&span, r->desc->partition);
    tc_buf_append_slice(&op->start, span.start);
    if (r->serve.codes == NULL)
        r->serve.codes = vector_cache_new(s->serve.codes, r->data.schema,
                                          index_schema_own_vector(r->data.schema));
    if (vector_search_init(&op->search, r->serve.codes, req, span.start, span.end) != TC_OK)
        store__reply(s, token, TC_EINVAL, NULL);
    else if (continue_search(op, token))
        return;
    drop_search(op);
}
