#include "engine/wal/private.h"

#include "base/assert.h"
#include "base/crc32c.h"
#include "base/minmax.h"
#include "base/mutant.h"

#include <stdlib.h>

enum {
    MEAN_BATCHES = 16,
};

static bool reserve_write_buffer(struct wal *w, uint64_t bytes) {
    struct wal_batch *b = &w->batch;
    if (bytes <= b->memory_bytes)
        return true;
    bytes += bytes / 2; /* so that slowly growing batches do not each get new memory */
    void *memory = NULL;
    if (posix_memalign(&memory, WAL_BLOCK_BYTES, (size_t)bytes) != 0)
        return false;
    free(b->memory);
    b->memory = memory;
    b->memory_bytes = bytes;
    return true;
}

/* A reused file keeps leftovers of its earlier segments. */
static uint32_t segment_key_generation(const struct wal *w, const struct wal_slot *s) {
    uint32_t generation = w->encrypts ? w->key_generation : 0;
    return s->file ? (uint32_t)min_u64(generation, s->key_generation) : generation;
}

/* Use the current segment if the batch fits, and otherwise start a new one. */
static tc_err choose_segment(struct wal *w, uint64_t batch_bytes) {
    struct wal_batch *b = &w->batch;
    struct wal_slot *s = wal__current(w);
    b->begins_segment = s == NULL || batch_bytes > s->size_bytes - s->append_offset;
    if (!b->begins_segment) {
        b->slot = w->order[w->order_count - 1];
        return TC_OK;
    }
    w->has_current = false;
    wal__reuse(w);
    uint32_t slot = wal__slot_next(w);
    if (slot == WAL_NOWHERE || w->last_seq == UINT32_MAX)
        return TC_EFULL;
    s = &w->slots[slot];
    TC_ASSERT(s->state != WAL_SLOT_LIVE && s->live_count == 0);
    TC_ASSERT(w->order_count < w->slot_count);
    *s = (struct wal_slot){
        .state = WAL_SLOT_LIVE,
        .file = s->file,
        .unlink_failed = s->unlink_failed,
        .seq = ++w->last_seq,
        .key_generation = segment_key_generation(w, s),
        .first_lsn = b->first_lsn,
        .size_bytes = s->file ? s->size_bytes : w->opts.segment_bytes,
        .append_offset = WAL_BLOCK_BYTES,
    };
    w->order[w->order_count++] = slot;
    w->has_current = true;
    b->slot = slot;
    return TC_OK;
}

static void fill_batch_headers(struct wal *w, uint64_t batch_bytes) {
    struct wal_batch *b = &w->batch;
    struct wal_slot *s = &w->slots[b->slot];
    const struct wal_slot *oldest = &w->slots[w->order[0]];
    b->cipher = w->encrypts ? w->write_cipher : NULL;
    b->gen = s->seq;
    b->file = s->file;
    b->frame = (struct wal_frame){
        .batch_offset = s->append_offset,
        .batch_bytes = (uint32_t)batch_bytes,
        .count = (uint32_t)b->queue.count,
        .durable_lsn = w->durable_lsn,
        .oldest_lsn = oldest->first_lsn,
        .oldest_seq = oldest->seq,
        .tail_offset = (uint32_t)wal__tail_offset(b->queue.count, b->queue.bytes, w->encrypts),
        .encrypted = w->encrypts,
    };
    b->header = (struct wal_segment_header){
        .seq = s->seq,
        .oldest_seq = oldest->seq,
        .first_lsn = s->first_lsn,
        .oldest_lsn = oldest->first_lsn,
        .durable_lsn = w->durable_lsn,
        .segment_bytes = s->size_bytes,
        .key_generation = s->key_generation,
    };
    memcpy(b->header.store_uuid, w->opts.store_uuid, 16);
    memcpy(b->store_uuid, w->opts.store_uuid, 16);
    wal__slot_path(w, b->slot, b->path, sizeof b->path);
    b->dir = w->dir;
    b->fs = w->fs;
    b->mark = w->mark;
    b->mark_offset = w->mark_turn++ % 2 * WAL_BLOCK_BYTES;
}

static void place_records(struct wal *w) {
    struct wal_batch *b = &w->batch;
    uint64_t at = wal__frame_bytes(b->queue.count, w->encrypts);
    for (size_t i = 0; i < b->queue.count; i++) {
        struct wal_queued *q = &b->queue.records[i];
        q->offset = (uint32_t)at;
        struct wal_place place = {.slot = b->slot,
                                  .offset = (uint32_t)(b->frame.batch_offset + at)};
        wal__index_place(&w->index, &q->rec, q->lsn, place, w->encrypts);
        at += wal__align(wal__body_offset(w->encrypts) + tc_blob_slice(q->body).len, 8);
    }
    TC_ASSERT(at <= b->frame.tail_offset);
}

struct wal_batch *wal_batch_take(struct wal *w) {
    if (w->failed || w->batch_out || w->queue.count == 0)
        return NULL;
    struct wal_batch *b = &w->batch;
    struct wal_queue rest = b->queue;
    wal__queue_split(&w->queue, w->opts.queue_max_bytes, w->encrypts, &rest);
    b->queue = w->queue;
    w->queue = rest;
    uint64_t bytes = wal__batch_bytes(b->queue.count, b->queue.bytes, w->encrypts);
    b->first_lsn = b->queue.records[0].lsn;
    b->last_lsn = b->queue.records[b->queue.count - 1].lsn;
    TC_ASSERT(b->first_lsn == w->durable_lsn + 1);
    TC_ASSERT(b->last_lsn - b->first_lsn + 1 == b->queue.count);
    TC_ASSERT(b->last_lsn + w->queue.count == w->last_lsn);
    if (!reserve_write_buffer(w, bytes) || choose_segment(w, bytes) != TC_OK) {
        /* Appends reserve disk space, so only memory allocation can fail here. The queued records
         * can then never become durable. */
        w->failed = true;
        return NULL;
    }
    w->mean_batch_bytes = (w->mean_batch_bytes * (MEAN_BATCHES - 1) + bytes) / MEAN_BATCHES;
    b->is_bulk = wal__is_bulk(w);
    fill_batch_headers(w, bytes);
    w->slots[b->slot].append_offset += bytes;
    TC_ASSERT(w->slots[b->slot].append_offset <= w->slots[b->slot].size_bytes);
    place_records(w);
    w->batch_out = true;
    wal__start_encrypting(w);
    return b;
}

static uint8_t *body_at(const struct wal_batch *b, uint32_t offset) {
    return b->memory + offset + wal__body_offset(b->frame.encrypted);
}

/* Complete the record at this offset in the batch, whose plain body is already in place. */
static void finish_record(const struct wal_batch *b, uint32_t offset, const struct wal_header *h) {
    if (b->cipher)
        wal__record_encrypt(b->cipher, *h, b->memory + offset);
    else
        wal__header_encode(h, b->memory + offset);
}

static void encode_frame(struct wal_batch *b, uint32_t offset, uint16_t type) {
    uint8_t *body = body_at(b, offset);
    wal__frame_encode(&b->frame, body);
    uint8_t *at = body + WAL_FRAME_FIXED_BYTES;
    for (size_t i = 0; i < b->queue.count; i++, at += WAL_FRAME_ITEM_BYTES) {
        const struct wal_queued *q = &b->queue.records[i];
        struct wal_frame_item item = {
            .rec = q->rec, .offset = q->offset, .body_len = (uint32_t)tc_blob_slice(q->body).len};
        wal__frame_item_encode(&item, at);
    }
    uint32_t len = (uint32_t)(at - body);
    struct wal_header h = {
        .rec = {.type = type, .body_crc = tc_crc32c(0, body, len)},
        .lsn = b->first_lsn,
        .body_len = len,
        .gen = b->gen,
    };
    finish_record(b, offset, &h);
}

static tc_err encode_record(const struct wal_batch *b, const struct wal_queued *q) {
    struct tc_slice body = tc_blob_slice(q->body);
    uint8_t *to = body_at(b, q->offset);
    struct wal_header h = {
        .rec = q->rec, .lsn = q->lsn, .body_len = (uint32_t)body.len, .gen = b->gen};
    if (body.len > 0)
        memcpy(to, body.data, body.len);
    /* Verify the copy that will be written, to catch memory corruption while it was queued. */
    if (tc_crc32c(0, to, body.len) != q->rec.body_crc)
        return TC_ECORRUPT;
    finish_record(b, q->offset, &h);
    return TC_OK;
}

static tc_err begin_segment(struct wal_batch *b) {
    if (b->file == NULL)
        TC_TRY(wal__segment_create(b->fs, b->dir, b->path, b->header.segment_bytes, b->is_bulk,
                                   &b->file));
    TC_ASSERT(b->file != NULL);
    memset(b->memory, 0, WAL_BLOCK_BYTES);
    wal__segment_encode(&b->header, b->memory);
    /* The header must be durable before any batch. Otherwise recovery could read a partly written
     * batch under the segment's old sequence number. */
    return tc_file_write_at(b->file, 0, b->memory, WAL_BLOCK_BYTES);
}

/* Zero all of the batch except the bodies, which encode_record overwrites. */
static void clear_around_bodies(const struct wal_batch *b) {
    uint8_t *from = b->memory;
    for (size_t i = 0; i < b->queue.count; i++) {
        const struct wal_queued *q = &b->queue.records[i];
        uint8_t *body = body_at(b, q->offset);
        memset(from, 0, (size_t)(body - from));
        from = body + tc_blob_slice(q->body).len;
    }
    memset(from, 0, (size_t)(b->memory + b->frame.batch_bytes - from));
}

tc_err wal_batch_write(struct wal_batch *b) {
    if (b->begins_segment)
        TC_TRY(begin_segment(b));
    clear_around_bodies(b);
    if (b->cipher)
        (void)crypto_cipher_begin(b->cipher);
    encode_frame(b, 0, WAL_FRAME_HEAD);
    for (size_t i = 0; i < b->queue.count; i++)
        TC_TRY(encode_record(b, &b->queue.records[i]));
    encode_frame(b, b->frame.tail_offset, WAL_FRAME_TAIL);
    tc_err err = tc_file_write_at(b->file, b->frame.batch_offset, b->memory, b->frame.batch_bytes);
    if (TC_MUTANT("retry-failed-sync") && err == TC_EIO)
        err = tc_file_sync(b->file); /* the retry succeeds although the data is lost */
    TC_TRY(err);
    uint8_t mark[WAL_MARK_BYTES];
    wal__mark_encode(b->last_lsn, b->store_uuid, mark);
    /* The mark is allowed to lag behind the log, so a failure to write it is harmless. */
    TC_IGNORE(tc_file_write_at(b->mark, b->mark_offset, mark, sizeof mark));
    return TC_OK;
}

tc_err wal_batch_done(struct wal *w, struct wal_batch *b, tc_err err, uint64_t *ret_lsn) {
    TC_ASSERT(b == &w->batch && w->batch_out);
    w->batch_out = false;
    wal__queue_clear(&b->queue);
    struct wal_slot *s = &w->slots[b->slot];
    if (s->file == NULL)
        s->file = b->file;
    b->file = NULL;
    if (err != TC_OK || w->failed) {
        w->failed = true;
        return TC_EIO;
    }
    TC_ASSERT(b->first_lsn == w->durable_lsn + 1 && b->last_lsn >= b->first_lsn);
    w->durable_lsn = b->last_lsn;
    if (b->begins_segment)
        w->recorded_oldest_seq = b->header.oldest_seq;
    wal__reuse(w);
    wal__cache_shrink(w);
    *ret_lsn = w->durable_lsn;
    return TC_OK;
}

tc_err wal_flush(struct wal *w) {
    TC_ASSERT(!w->batch_out);
    for (;;) {
        struct wal_batch *b = wal_batch_take(w);
        if (b == NULL)
            return w->failed ? TC_EIO : TC_OK;
        uint64_t lsn = 0;
        TC_TRY(wal_batch_done(w, b, wal_batch_write(b), &lsn));
    }
}
