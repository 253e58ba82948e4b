#include "engine/wal/private.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "base/probe.h"
#include "engine/wal/fetch.h"

#include <stdlib.h>

enum {
    WAL_RING_COUNT_MIN = 256,
    LARGE_BODY_BYTES = 16 << 10,
};

static struct wal_item *cached_item(struct wal *w, const struct wal_cached *c) {
    struct wal_group_index *g = wal__index_group(&w->index, c->group_id);
    struct wal_item *item = g ? wal__index_find(g, c->idx) : NULL;
    return item && item->entry.lsn == c->lsn && item->body ? item : NULL;
}

/* Rebuild the ring without its stale elements. Old entries of idle groups can stay at the front
 * while later ones are trimmed, so the ring would otherwise grow with everything written since. The
 * new capacity is twice the number of cached bodies. */
static void ring_make_room(struct wal *w) {
    struct wal_cache *c = &w->cache;
    size_t kept = 0;
    for (size_t i = 0; i < c->count; i++)
        kept += cached_item(w, &c->ring[(c->head + i) % c->cap]) != NULL;
    size_t cap = kept * 2 > WAL_RING_COUNT_MIN ? kept * 2 : WAL_RING_COUNT_MIN;
    struct wal_cached *ring = malloc(cap * sizeof *ring);
    TC_ASSERT(ring != NULL);
    kept = 0;
    for (size_t i = 0; i < c->count; i++) {
        const struct wal_cached *at = &c->ring[(c->head + i) % c->cap];
        if (cached_item(w, at))
            ring[kept++] = *at;
    }
    free(c->ring);
    *c = (struct wal_cache){.ring = ring, .count = kept, .cap = cap};
}

void wal__cache_add(struct wal *w, const struct wal_record *rec, uint64_t lsn) {
    struct wal_cache *c = &w->cache;
    if (c->count == c->cap)
        ring_make_room(w);
    c->ring[(c->head + c->count++) % c->cap] =
        (struct wal_cached){.group_id = rec->group_id, .idx = rec->idx, .lsn = lsn};
}

void wal__cache_shrink(struct wal *w) {
    struct wal_cache *c = &w->cache;
    while (c->count > 0) {
        const struct wal_cached *oldest = &c->ring[c->head];
        struct wal_item *item = cached_item(w, oldest);
        bool over = w->index.cached_bytes > w->opts.cache_max_bytes;
        /* A body that is not durable yet cannot be evicted, because this is its only copy. */
        if (item && (!over || oldest->lsn > w->durable_lsn))
            return;
        if (item)
            wal__index_uncache(&w->index, item);
        c->head = (c->head + 1) % c->cap;
        c->count--;
    }
}

void wal_evict_large(struct wal *w, uint64_t group_id, uint64_t idx) {
    struct wal_group_index *g = wal__index_group(&w->index, group_id);
    if (g == NULL || g->count == 0)
        return;
    for (uint64_t at = max_u64(g->evicted_idx + 1, g->items[g->head].entry.idx); at <= idx; at++) {
        struct wal_item *item = wal__index_find(g, at);
        if (item == NULL || item->entry.lsn > w->durable_lsn)
            return;
        if (item->entry.body_len >= LARGE_BODY_BYTES)
            wal__index_uncache(&w->index, item);
        g->evicted_idx = at;
    }
}

void wal__cache_deinit(struct wal *w) {
    free(w->cache.ring);
}

bool wal_entry(const struct wal *w, uint64_t group_id, uint64_t idx, struct wal_entry *ret_entry) {
    struct wal_group_index *g = wal__index_group(&w->index, group_id);
    const struct wal_item *item = g ? wal__index_find(g, idx) : NULL;
    if (item == NULL)
        return false;
    *ret_entry = item->entry;
    return true;
}

bool wal_state(const struct wal *w, uint64_t group_id, enum wal_type type,
               struct tc_slice *ret_body) {
    TC_ASSERT(wal__is_state((uint16_t)type));
    const struct wal_group_index *g = wal__index_group(&w->index, group_id);
    const struct wal_state_item *s = g ? &g->states[type - WAL_HARDSTATE] : NULL;
    if (s == NULL || s->lsn == 0 || s->lost)
        return false;
    *ret_body = tc_blob_slice(s->body);
    return true;
}

static bool is_expected(const struct wal_header *h, uint64_t group_id, const struct wal_entry *e) {
    return h->rec.group_id == group_id && h->rec.idx == e->idx && h->rec.ballot == e->ballot &&
           h->rec.chain == e->chain && h->body_len == e->body_len;
}

tc_err wal__copy_verified_body(struct crypto_cipher *cipher, uint64_t group_id,
                               const struct wal_item *item, struct wal_extent extent,
                               struct tc_blob **ret_body) {
    const size_t at = (size_t)(item->place.offset - extent.from);
    struct wal_header h;
    struct tc_slice body;
    /* A leftover or a misdirected write is damage, whether or not it could be decrypted. */
    if (extent.bytes.len == 0 || !wal__record_decode(tc_slice_from(extent.bytes, at), &h, &body) ||
        h.gen != extent.seq || h.lsn != item->entry.lsn || h.encrypted != item->entry.encrypted)
        return TC_ECORRUPT;
    struct tc_buf scratch = {0};
    tc_err err = wal__record_decrypt(cipher, &h, &body, &scratch);
    if (err == TC_OK && !is_expected(&h, group_id, &item->entry))
        err = TC_ECORRUPT;
    if (err == TC_OK)
        *ret_body = tc_blob_dup(body);
    tc_buf_deinit(&scratch);
    return err;
}

uint64_t wal__item_end(const struct wal_item *item) {
    uint64_t bytes = wal__body_offset(item->entry.encrypted) + item->entry.body_len;
    return wal__align(item->place.offset + bytes, WAL_BLOCK_BYTES);
}

static tc_err read_record_directly(struct wal *w, uint64_t group_id, const struct wal_item *item,
                                   uint64_t from, uint64_t bytes, struct tc_blob **ret_body) {
    const struct wal_slot *s = &w->slots[item->place.slot];
    void *memory = NULL;
    if (posix_memalign(&memory, WAL_BLOCK_BYTES, (size_t)bytes) != 0)
        return TC_ENOMEM;
    tc_err err = tc_file_read_at(s->file, from, memory, (size_t)bytes);
    const struct wal_extent extent = {s->seq, from, tc_slice(memory, (size_t)bytes)};
    if (err == TC_OK)
        err = wal__copy_verified_body(w->read_cipher, group_id, item, extent, ret_body);
    free(memory);
    return err == TC_EEND ? TC_ECORRUPT : err;
}

/* Try the read-ahead buffer, which may be stale, then a refilled buffer, and then a direct read.
 * Only a failed direct read means that the record is damaged. */
static tc_err read_record(struct wal *w, uint64_t group_id, const struct wal_item *item,
                          struct tc_blob **ret_body) {
    uint32_t slot = item->place.slot;
    uint64_t from = item->place.offset / WAL_BLOCK_BYTES * WAL_BLOCK_BYTES;
    uint64_t bytes = wal__item_end(item) - from;
    for (int fresh = 0; fresh <= 1; fresh++) {
        const struct wal_extent extent = {w->slots[slot].seq, from,
                                          wal__ahead_read(w, slot, from, bytes, fresh == 1)};
        if (wal__copy_verified_body(w->read_cipher, group_id, item, extent, ret_body) == TC_OK)
            return TC_OK;
    }
    return read_record_directly(w, group_id, item, from, bytes, ret_body);
}

tc_err wal_read(struct wal *w, uint64_t group_id, uint64_t idx, struct tc_blob **ret_body) {
    struct wal_group_index *g = wal__index_group(&w->index, group_id);
    struct wal_item *item = g ? wal__index_find(g, idx) : NULL;
    if (item == NULL)
        return TC_ENOTFOUND;
    if (item->body) {
        *ret_body = tc_blob_ref(item->body);
        return TC_OK;
    }
    if (item->entry.faulty)
        return TC_ECORRUPT;
    if (item->entry.body_len == 0) {
        *ret_body = tc_blob_new(0);
        return TC_OK;
    }
    TC_ASSERT(item->place.slot != WAL_NOWHERE && item->entry.lsn <= w->durable_lsn);
    tc_err err = read_record(w, group_id, item, ret_body);
    /* Treat an unreadable record as damaged, because rewriting it elsewhere repairs both cases. */
    if (err == TC_EIO)
        err = TC_ECORRUPT;
    if (err == TC_ECORRUPT) {
        TC_PROBE("wal read finds a damaged record");
        item->entry.faulty = true;
        w->any_faulty = true;
    }
    return err;
}
