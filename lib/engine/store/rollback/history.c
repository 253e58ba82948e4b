#include "engine/store/rollback/history.h"

#include "base/reader.h"

#include <string.h>

uint64_t store__history_end_lsn(const struct history *h) {
    return h->run_count > 0 ? h->runs[h->run_count - 1].end_lsn : 0;
}

void store__history_begin_run(struct history *h, uint64_t id, uint64_t lsn) {
    if (h->run_count == HISTORY_RUNS_MAX) {
        h->run_count--;
        memmove(&h->runs[0], &h->runs[1], h->run_count * sizeof h->runs[0]);
    }
    h->runs[h->run_count++] = (struct history_run){.id = id, .start_lsn = lsn, .end_lsn = lsn};
}

/* ---- comparison */

static enum history_order order_of(bool ahead, bool behind) {
    if (ahead)
        return behind ? HISTORY_DIVERGED : HISTORY_AHEAD;
    return behind ? HISTORY_BEHIND : HISTORY_EQUAL;
}

/* Without a common run, one history continues the other only if their ranges do not overlap. */
static enum history_order compare_ranges(const struct history *a, const struct history *b) {
    if (a->run_count == 0 || b->run_count == 0)
        return order_of(a->run_count > 0, b->run_count > 0);
    if (store__history_end_lsn(b) <= a->runs[0].start_lsn)
        return HISTORY_AHEAD;
    return store__history_end_lsn(a) <= b->runs[0].start_lsn ? HISTORY_BEHIND : HISTORY_DIVERGED;
}

enum history_order store__history_compare(const struct history *a, const struct history *b) {
    if (a->era != b->era)
        return a->era > b->era ? HISTORY_AHEAD : HISTORY_BEHIND;
    for (uint32_t i = a->run_count; i > 0; i--)
        for (uint32_t k = b->run_count; k > 0; k--) {
            const struct history_run *x = &a->runs[i - 1], *y = &b->runs[k - 1];
            if (x->id == y->id)
                return order_of(i < a->run_count || x->end_lsn > y->end_lsn,
                                k < b->run_count || y->end_lsn > x->end_lsn);
        }
    return compare_ranges(a, b);
}

bool store__history_merge(struct history *known, const struct history *other) {
    enum history_order order = store__history_compare(known, other);
    uint32_t diverged = order == HISTORY_DIVERGED ? known->era + 1 : 0;
    diverged = other->diverged > diverged ? other->diverged : diverged;
    bool changed = order == HISTORY_BEHIND || other->boot > known->boot ||
                   diverged > known->diverged || other->resolved > known->resolved;
    if (order == HISTORY_BEHIND) {
        known->era = other->era;
        known->run_count = other->run_count;
        memcpy(known->runs, other->runs, sizeof known->runs);
    }
    known->boot = other->boot > known->boot ? other->boot : known->boot;
    known->diverged = diverged > known->diverged ? diverged : known->diverged;
    known->resolved = other->resolved > known->resolved ? other->resolved : known->resolved;
    return changed;
}

/* ---- encoding */

void store__history_encode(const struct history *h, struct tc_buf *out) {
    tc_buf_append(out, h->store, sizeof h->store);
    tc_buf_append_varint(out, h->boot);
    tc_buf_append_varint(out, h->era);
    tc_buf_append_varint(out, h->diverged);
    tc_buf_append_varint(out, h->resolved);
    tc_buf_append_u8(out, (uint8_t)h->run_count);
    for (uint32_t i = 0; i < h->run_count; i++) {
        tc_buf_append_u64(out, h->runs[i].id);
        tc_buf_append_varint(out, h->runs[i].start_lsn);
        tc_buf_append_varint(out, h->runs[i].end_lsn);
    }
}

/* The bounds leave room for the increments of boot and era. */
bool store__history_decode(struct tc_reader *r, struct history *ret_history) {
    struct tc_slice store = tc_reader_bytes(r, HISTORY_UUID_BYTES);
    uint64_t boot = tc_reader_varint(r);
    uint64_t era = tc_reader_varint(r);
    uint64_t diverged = tc_reader_varint(r);
    uint64_t resolved = tc_reader_varint(r);
    struct history h = {.boot = boot,
                        .era = (uint32_t)era,
                        .diverged = (uint32_t)diverged,
                        .resolved = (uint32_t)resolved,
                        .run_count = tc_reader_u8(r)};
    if (!tc_reader_ok(r) || boot > INT64_MAX || era >= INT32_MAX || diverged > era + 1 ||
        resolved > diverged || h.run_count > HISTORY_RUNS_MAX)
        return false;
    memcpy(h.store, store.data, sizeof h.store);
    for (uint32_t i = 0; i < h.run_count; i++) {
        h.runs[i].id = tc_reader_u64(r);
        h.runs[i].start_lsn = tc_reader_varint(r);
        h.runs[i].end_lsn = tc_reader_varint(r);
        if (h.runs[i].start_lsn > h.runs[i].end_lsn)
            return false;
    }
    *ret_history = h;
    return tc_reader_ok(r);
}
