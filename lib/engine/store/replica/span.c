#include "engine/store/replica/span.h"

#include "core/index/index_aux.h"
#include "core/key/key.h"

void store__trail_add(struct store_trail *t, struct tc_slice key, uint64_t count) {
    if (key.len >= STORE_KEY_HASH_BYTES && t->last.len >= STORE_KEY_HASH_BYTES &&
        memcmp(key.data, t->last.data, STORE_KEY_HASH_BYTES) != 0) {
        struct tc_buf spare = t->previous;
        t->previous = t->last;
        t->last = spare;
    }
    tc_buf_clear(&t->last);
    tc_buf_append_slice(&t->last, key);
    t->count += count;
}

void store__span_deinit(struct store_span *s) {
    tc_buf_deinit(&s->jump);
}

void store__span_clip(struct store_span *s, const Tercet__Pb__Partition *p) {
    if (tc_slice_cmp(s->start, proto_slice(p->start)) < 0)
        s->start = proto_slice(p->start);
    if (p->end.len && (s->end.len == 0 || tc_slice_cmp(s->end, proto_slice(p->end)) > 0))
        s->end = proto_slice(p->end);
}

/* ---- seek targets: forward to the first key >= jump, backward to the last key < jump */

static void jump_to_kind(struct store_span *s, struct tc_slice key, uint8_t kind) {
    tc_buf_clear(&s->jump);
    tc_buf_append(&s->jump, key.data, STORE_KEY_HASH_BYTES);
    if (kind)
        tc_buf_append_u8(&s->jump, kind);
}

/* After the highest hash, `jump` stays empty, which ends the scan. */
static void jump_behind_hash(struct store_span *s, struct tc_slice key) {
    tc_buf_clear(&s->jump);
    key_append_prefix_end(&s->jump, tc_slice(key.data, STORE_KEY_HASH_BYTES));
}

/* Set the jump past an auxiliary row. Returns false if the key is an item. */
static bool past_auxiliary(struct store_span *s, struct tc_slice key) {
    if (!index_key_is_auxiliary(key))
        return false;
    if (s->reverse)
        jump_to_kind(s, key, INDEX_KIND_COLLECTION); /* the lowest auxiliary kind */
    else
        jump_behind_hash(s, key);
    return true;
}

/* The local index rows of one partition key are ordered by index id. */
static void past_other_index(struct store_span *s, struct tc_slice head, uint8_t id) {
    tc_buf_clear(&s->jump);
    if (id < s->index_id) {
        tc_buf_append_slice(&s->jump, head);
        if (!s->reverse)
            tc_buf_append_u8(&s->jump, s->index_id);
    } else if (s->reverse) {
        tc_buf_append_slice(&s->jump, head);
        tc_buf_append_u8(&s->jump, s->index_id);
        s->jump.data[s->jump.len - 1]++; /* cannot overflow, because `id` is higher */
    } else {
        key_append_prefix_end(&s->jump, head);
    }
}

/* Skip a key that is damaged or is not a local index row. */
static void past_foreign(struct store_span *s, struct tc_slice key) {
    if (!s->reverse) {
        jump_behind_hash(s, key);
        return;
    }
    tc_buf_clear(&s->jump);
    tc_buf_append_slice(&s->jump, key);
}

/* Skip a key that is too short to have a hash. */
static void past_hashless(struct store_span *s, struct tc_slice key) {
    tc_buf_clear(&s->jump);
    tc_buf_append_slice(&s->jump, key);
    if (!s->reverse)
        tc_buf_append_u8(&s->jump, 0);
}

/* Set the jump past a row that is not in the local index. Returns false if the row is in it. */
static bool past_others(struct store_span *s, struct tc_slice key) {
    size_t head_bytes = 0;
    uint8_t id = 0;
    const enum index_kind kind = index_key_kind(key);
    if (key.len < STORE_KEY_HASH_BYTES) {
        past_hashless(s, key);
        return true;
    }
    if (kind < INDEX_KIND_LOCAL) {
        jump_to_kind(s, key, s->reverse ? 0 : INDEX_KIND_LOCAL);
        return true;
    }
    if (kind > INDEX_KIND_LOCAL && s->reverse) {
        jump_to_kind(s, key, INDEX_KIND_OUTBOX); /* the next kind after local rows */
        return true;
    }
    if (index_local_key_decode(key, &head_bytes, &id) != TC_OK) {
        past_foreign(s, key);
        return true;
    }
    if (id == s->index_id)
        return false;
    past_other_index(s, tc_slice(key.data, head_bytes), id);
    return true;
}

static bool must_skip(struct store_span *s, struct tc_slice key) {
    return s->index_id ? past_others(s, key) : past_auxiliary(s, key);
}

static tc_err seek_jump(const struct store_span *s, struct lsm_cursor *c) {
    return lsm_cursor_seek(c, s->reverse ? BTREE_LT : BTREE_GE, tc_buf_slice(&s->jump));
}

/* Record the tombstones of a move that returned `err`. One beyond the range ends the scan. */
static tc_err note_tombstones(struct store_span *s, struct lsm_cursor *c, tc_err err) {
    if (s->trail == NULL || c->tombstone_count == 0 || (err != TC_OK && err != TC_EPENDING))
        return err;
    if (!key_in_range(tc_buf_slice(&c->tombstone), s->start, s->end))
        return TC_EEND;
    store__trail_add(s->trail, tc_buf_slice(&c->tombstone), c->tombstone_count);
    c->tombstone_count = 0;
    return err;
}

/* Advance the cursor until it is on a matching row. */
static tc_err skip_to_match(struct store_span *s, struct lsm_cursor *c) {
    for (;;) {
        const struct tc_slice key = tc_buf_slice(&c->key);
        if (!key_in_range(key, s->start, s->end))
            return TC_EEND;
        if (!must_skip(s, key))
            return TC_OK;
        if (s->trail)
            store__trail_add(s->trail, key, 1);
        s->jumping = s->jump.len > 0;
        if (!s->jumping)
            return TC_EEND;
        if (++s->skip_count == s->skip_max)
            return TC_EPENDING;
        TC_TRY(note_tombstones(s, c, seek_jump(s, c)));
    }
}

static tc_err seek_first(const struct store_span *s, struct lsm_cursor *c) {
    if (s->jumping)
        return seek_jump(s, c);
    if (!s->reverse) {
        bool later = s->after.len && tc_slice_cmp(s->after, s->start) >= 0;
        if (later)
            return lsm_cursor_seek(c, BTREE_GT, s->after);
        return lsm_cursor_seek(c, BTREE_GE, s->start);
    }
    bool earlier = s->after.len && (s->end.len == 0 || tc_slice_cmp(s->after, s->end) < 0);
    if (earlier)
        return lsm_cursor_seek(c, BTREE_LT, s->after);
    if (s->end.len)
        return lsm_cursor_seek(c, BTREE_LT, s->end);
    return lsm_cursor_last(c);
}

tc_err store__span_first(struct store_span *s, struct lsm_cursor *c) {
    TC_TRY(note_tombstones(s, c, seek_first(s, c)));
    return skip_to_match(s, c);
}

tc_err store__span_next(struct store_span *s, struct lsm_cursor *c) {
    TC_TRY(note_tombstones(s, c, s->reverse ? lsm_cursor_prev(c) : lsm_cursor_next(c)));
    return skip_to_match(s, c);
}

tc_err store__span_end_page(tc_err err, struct tc_buf *last) {
    if (err == TC_EEND)
        tc_buf_clear(last);
    return err == TC_EEND || (err == TC_EPENDING && last->len > 0) ? TC_OK : err;
}

bool store__span_will_visit(const struct store_span *s, struct tc_slice key) {
    int order = tc_slice_cmp(key, s->after);
    if (!key_in_range(key, s->start, s->end) ||
        (s->after.len > 0 && (s->reverse ? order >= 0 : order <= 0)))
        return false;
    struct store_span probe = {.reverse = s->reverse, .index_id = s->index_id};
    bool skipped = must_skip(&probe, key);
    store__span_deinit(&probe);
    return !skipped;
}

bool store__span_may_index(struct tc_slice start, struct tc_slice end, struct tc_slice key) {
    key.len = key.len < STORE_KEY_HASH_BYTES ? key.len : STORE_KEY_HASH_BYTES;
    start.len = start.len < STORE_KEY_HASH_BYTES ? start.len : STORE_KEY_HASH_BYTES;
    return key_in_range(key, start, end);
}
