#include "core/perkle/perkle_sync.h"

#include "base/assert.h"

static bool same_hash(struct tc_hash128 a, struct tc_hash128 b) {
    return a.lo == b.lo && a.hi == b.hi;
}

static void *allocate(struct tc_arena *arena, size_t count, size_t size) {
    void *memory = tc_arena_calloc(arena, count + 1, size);
    TC_ASSERT(memory != NULL);
    return memory;
}

/* Add a stored record to the response, and return its size. */
static size_t add_record(const struct perkle *t, struct perkle_record r, struct tc_buf *scratch,
                         struct tc_arena *arena, struct perkle_answer *a) {
    tc_buf_clear(scratch);
    perkle_append_value(t, &r, scratch);
    if (!tc_slice_eq(r.value, tc_buf_slice(scratch)))
        r.value = tc_arena_dup(arena, tc_buf_slice(scratch));
    TC_ASSERT(r.value.len == scratch->len);
    a->records[a->record_count++] = r;
    return r.key.len + r.value.len;
}

void perkle_answer(const struct perkle *t, struct tc_slice prefix, bool bulk,
                   struct tc_arena *arena, struct perkle_answer *ret) {
    const size_t bytes_max = bulk ? PERKLE_BULK_BYTES_MAX : PERKLE_ANSWER_BYTES_MAX;
    struct tc_buf scratch = {0};
    struct perkle_part part;
    struct perkle_record r = {.key = prefix};
    perkle_part(t, prefix, &part);
    bool fits = part.count <= (bulk ? PERKLE_BULK_RECORDS_MAX : PERKLE_ANSWER_RECORDS_MAX);
    *ret = (struct perkle_answer){.prefix = prefix,
                                  .hash = part.hash,
                                  .records = allocate(arena, fits ? part.count : 1, sizeof r)};
    for (size_t i = 0, bytes = 0; fits && i < part.count; i++) {
        const bool found = perkle_ceiling(t, r.key, /* strict= */ i > 0, PERKLE_ANY, &r);
        TC_ASSERT(found);
        bytes += add_record(t, r, &scratch, arena, ret);
        fits = i == 0 || bytes <= bytes_max;
    }
    if (!fits) {
        bool has_record = false;
        ret->record_count = 0;
        ret->children = allocate(arena, PERKLE_CHILDREN_MAX, sizeof *ret->children);
        ret->child_count = perkle_children(t, prefix, ret->children, &has_record, &r);
        if (has_record)
            (void)add_record(t, r, &scratch, arena, ret);
    }
    tc_buf_deinit(&scratch);
}

static void push_prefix(struct perkle_sync *s, struct tc_slice prefix) {
    if (s->pending.len >= PERKLE_SYNC_PENDING_BYTES_MAX || prefix.len > PERKLE_KEY_BYTES_MAX) {
        s->incomplete = true;
        return;
    }
    tc_buf_append_slice(&s->pending, prefix);
    tc_buf_append_u16(&s->pending, (uint16_t)prefix.len);
    s->pending_count++;
}

void perkle_sync_start(struct perkle_sync *s, struct perkle *tree) {
    struct tc_buf pending = s->pending;
    tc_buf_clear(&pending);
    *s = (struct perkle_sync){.tree = tree, .pending = pending};
    push_prefix(s, TC_SLICE_EMPTY);
}

void perkle_sync_deinit(struct perkle_sync *s) {
    tc_buf_deinit(&s->pending);
    *s = (struct perkle_sync){0};
}

bool perkle_sync_next(struct perkle_sync *s, struct tc_buf *ret_prefix) {
    if (s->pending_count == 0 || s->in_flight_count == PERKLE_SYNC_IN_FLIGHT_MAX)
        return false;
    TC_ASSERT(s->pending.len >= 2);
    const uint8_t *end = s->pending.data + s->pending.len - 2;
    const size_t len = (size_t)end[0] | (size_t)end[1] << 8;
    TC_ASSERT(s->pending.len >= len + 2);
    tc_buf_clear(ret_prefix);
    tc_buf_append(ret_prefix, end - len, len);
    s->pending.len -= len + 2;
    s->pending_count--;
    s->in_flight_count++;
    return true;
}

static tc_err merge_records(struct perkle_sync *s, const struct perkle_answer *a, uint64_t now_ms) {
    tc_err first = TC_OK;
    for (size_t i = 0; i < a->record_count; i++) {
        if (!tc_slice_has_prefix(a->records[i].key, a->prefix))
            return TC_ECORRUPT;
        bool changed = false;
        const tc_err err = perkle_put(s->tree, &a->records[i], now_ms, &changed);
        if (err != TC_OK && first == TC_OK)
            first = err;
        s->changed_count += changed;
    }
    return first;
}

/* Each child prefix must extend the requested one; otherwise a faulty peer could make the round run
 * forever. */
static tc_err queue_differing_children(struct perkle_sync *s, const struct perkle_answer *a) {
    for (size_t i = 0; i < a->child_count; i++) {
        const struct perkle_part *theirs = &a->children[i];
        if (theirs->prefix.len <= a->prefix.len || !tc_slice_has_prefix(theirs->prefix, a->prefix))
            return TC_ECORRUPT;
        struct perkle_part ours;
        perkle_part(s->tree, theirs->prefix, &ours);
        if (!same_hash(ours.hash, theirs->hash))
            push_prefix(s, theirs->prefix);
    }
    return TC_OK;
}

tc_err perkle_sync_take(struct perkle_sync *s, const struct perkle_answer *a, uint64_t now_ms) {
    TC_ASSERT(s->in_flight_count > 0);
    s->in_flight_count--;
    struct perkle_part ours;
    perkle_part(s->tree, a->prefix, &ours);
    if (same_hash(ours.hash, a->hash))
        return TC_OK;
    tc_err err = merge_records(s, a, now_ms);
    if (err != TC_ECORRUPT) {
        const tc_err below = queue_differing_children(s, a);
        err = below != TC_OK ? below : err;
    }
    s->incomplete = s->incomplete || err != TC_OK;
    return err;
}

void perkle_sync_lost(struct perkle_sync *s) {
    TC_ASSERT(s->in_flight_count > 0);
    s->in_flight_count--;
    s->incomplete = true;
}

bool perkle_sync_done(const struct perkle_sync *s) {
    return s->pending_count == 0 && s->in_flight_count == 0;
}
