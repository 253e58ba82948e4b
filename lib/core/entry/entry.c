#include "core/entry/entry.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "core/entry/change.h"

enum {
    FRAMING_BYTES = 64, /* usual upper bounds, for sizing the buffer */
    MUTATION_FRAMING_BYTES = 6,
};

static uint8_t version_of(const struct entry_write *w) {
    if (w->period > 0)
        return ENTRY_VERSION_CHANGES;
    return w->answer.len ? ENTRY_VERSION_ANSWER : ENTRY_VERSION;
}

void entry_write_encode(const struct entry_write *w, const struct entry_mutation *mutations,
                        size_t count, struct tc_buf *out) {
    TC_ASSERT(count > 0 && count <= ENTRY_MUTATIONS_MAX);
    TC_ASSERT(TC_IMPLIES(w->has_old, w->old_bytes > 0));
    TC_ASSERT(TC_IMPLIES(w->changes.len > 0, w->period > 0));
    const uint8_t version = version_of(w);
    size_t bytes =
        FRAMING_BYTES + w->answer.len + w->changes.len + (w->has_old ? w->old_item.len : 0);
    for (size_t i = 0; i < count; i++)
        bytes += MUTATION_FRAMING_BYTES + mutations[i].key.len + mutations[i].item.len;
    (void)tc_buf_reserve(out, bytes);
    tc_buf_append_u8(out, version);
    tc_buf_append_u64(out, w->hlc_ns);
    tc_buf_append(out, w->request_id, sizeof w->request_id);
    tc_buf_append_varint(out, count);
    for (size_t i = 0; i < count; i++) {
        TC_ASSERT(TC_IMPLIES(mutations[i].op == ENTRY_DELETE, mutations[i].item.len == 0));
        tc_buf_append_u8(out, (uint8_t)mutations[i].op);
        tc_buf_append_lenbytes(out, mutations[i].key);
        tc_buf_append_lenbytes(out, mutations[i].item);
    }
    if (version >= ENTRY_VERSION_ANSWER)
        tc_buf_append_lenbytes(out, w->answer);
    if (version == ENTRY_VERSION_CHANGES) {
        tc_buf_append_varint(out, w->period);
        tc_buf_append_lenbytes(out, w->changes);
    }
    tc_buf_append_varint(out, w->old_bytes);
    if (w->has_old)
        tc_buf_append_lenbytes(out, w->old_item);
}

/* Read one mutation from r. Return false if it is malformed. */
static bool take_mutation(struct tc_reader *r, struct entry_mutation *ret) {
    uint8_t op = tc_reader_u8(r);
    ret->key = tc_reader_lenbytes(r);
    ret->item = tc_reader_lenbytes(r);
    if (!tc_reader_ok(r) || (op != ENTRY_PUT && op != ENTRY_DELETE))
        return false;
    ret->op = (enum entry_op)op;
    return ret->key.len > 0 && (ret->item.len == 0) == (ret->op == ENTRY_DELETE);
}

static bool changes_are_valid(const struct entry_write *w) {
    if (w->changes.len == 0)
        return true;
    struct entry_change_iter it = entry_change_iter(w);
    struct entry_change change;
    while (entry_change_next(&it, &change))
        continue;
    return tc_reader_at_end(&it.rest);
}

tc_err entry_write_decode(struct tc_slice body, struct entry_write *ret_write) {
    struct tc_reader r = tc_reader(body);
    struct entry_write w = {0};
    const uint8_t version = tc_reader_u8(&r);
    w.hlc_ns = tc_reader_u64(&r);
    struct tc_slice id = tc_reader_bytes(&r, sizeof w.request_id);
    w.mutation_count = tc_reader_varint(&r);
    if (!tc_reader_ok(&r) || w.mutation_count == 0 || w.mutation_count > ENTRY_MUTATIONS_MAX)
        return TC_ECORRUPT;
    memcpy(w.request_id, id.data, sizeof w.request_id);
    struct tc_slice from = r.rest;
    for (uint64_t i = 0; i < w.mutation_count; i++) {
        struct entry_mutation m;
        if (!take_mutation(&r, &m))
            return TC_ECORRUPT;
    }
    w.mutations = tc_slice(from.data, from.len - r.rest.len);
    if (version >= ENTRY_VERSION_ANSWER)
        w.answer = tc_reader_lenbytes(&r);
    if (version == ENTRY_VERSION_CHANGES) {
        w.period = tc_reader_varint(&r);
        w.changes = tc_reader_lenbytes(&r);
    }
    w.old_bytes = tc_reader_varint(&r);
    w.has_old = tc_reader_ok(&r) && r.rest.len > 0;
    if (w.has_old)
        w.old_item = tc_reader_lenbytes(&r);
    if (!tc_reader_at_end(&r) || (w.has_old && (w.old_bytes == 0 || w.old_item.len == 0)))
        return TC_ECORRUPT;
    if (version != version_of(&w) || !changes_are_valid(&w))
        return TC_ECORRUPT;
    *ret_write = w;
    return TC_OK;
}

struct entry_iter entry_iter(const struct entry_write *w) {
    return (struct entry_iter){.rest = tc_reader(w->mutations), .left_count = w->mutation_count};
}

bool entry_next(struct entry_iter *it, struct entry_mutation *ret_mutation) {
    if (it->left_count == 0)
        return false;
    it->left_count--;
    bool taken = take_mutation(&it->rest, ret_mutation);
    TC_ASSERT(taken);
    return true;
}

bool entry_lookback_takes(struct entry_lookback *l, uint64_t hlc_ns) {
    const uint64_t all_ns = 20000000000, step_ns = 5000000000;
    uint64_t apart_ns = l->hlc_ns > hlc_ns ? l->hlc_ns - hlc_ns : 0;
    l->hlc_ns = hlc_ns;
    l->age_ns += apart_ns < step_ns ? apart_ns : step_ns;
    return l->age_ns < all_ns;
}

void entry_scrub_encode(uint64_t hlc_ns, struct tc_buf *out) {
    tc_buf_append_u8(out, ENTRY_VERSION);
    tc_buf_append_u64(out, hlc_ns);
}

tc_err entry_scrub_decode(struct tc_slice body, uint64_t *ret_hlc_ns) {
    struct tc_reader r = tc_reader(body);
    uint8_t version = tc_reader_u8(&r);
    uint64_t hlc_ns = tc_reader_u64(&r);
    if (!tc_reader_at_end(&r) || version != ENTRY_VERSION)
        return TC_ECORRUPT;
    *ret_hlc_ns = hlc_ns;
    return TC_OK;
}
