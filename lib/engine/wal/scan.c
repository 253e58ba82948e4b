#include "engine/wal/scan.h"

#include "base/assert.h"
#include "base/probe.h"

#include <stdlib.h>

enum {
    CHUNK_BYTES = 1 << 20,
};

tc_err wal__scan_init(struct wal_scan *s, uint64_t capacity_bytes) {
    *s = (struct wal_scan){.capacity_bytes = capacity_bytes};
    void *memory = NULL;
    if (posix_memalign(&memory, WAL_BLOCK_BYTES, (size_t)capacity_bytes) != 0)
        return TC_ENOMEM;
    s->bytes = memory;
    return TC_OK;
}

void wal__scan_deinit(struct wal_scan *s) {
    free(s->bytes);
    s->bytes = NULL;
    tc_buf_deinit(&s->frame);
    tc_buf_deinit(&s->scratch);
}

/* If a chunk cannot be read in one call, read it block by block. Unreadable blocks are zeroed in
 * the buffer, so the scan treats them as damage. */
static void load_chunk(struct wal_scan *s, uint64_t from, uint64_t to) {
    if (tc_file_read_at(s->file, from, s->bytes + from, (size_t)(to - from)) == TC_OK)
        return;
    for (uint64_t at = from; at < to; at += WAL_BLOCK_BYTES) {
        if (tc_file_read_at(s->file, at, s->bytes + at, WAL_BLOCK_BYTES) == TC_OK)
            continue;
        memset(s->bytes + at, 0, WAL_BLOCK_BYTES);
        s->unreadable_end = at + WAL_BLOCK_BYTES;
    }
}

static void load_through(struct wal_scan *s, uint64_t end) {
    TC_ASSERT(end <= s->size_bytes);
    while (s->loaded < end) {
        uint64_t to =
            s->loaded + CHUNK_BYTES < s->size_bytes ? s->loaded + CHUNK_BYTES : s->size_bytes;
        load_chunk(s, s->loaded, to);
        s->loaded = to;
    }
}

static bool decrypt(struct wal_scan *s, struct wal_header *h, struct tc_slice *body,
                    struct tc_buf *plain) {
    tc_err err = s->rejects_plain && !h->encrypted ? TC_EKEY
                                                   : wal__record_decrypt(s->cipher, h, body, plain);
    s->key_failed = s->key_failed || err == TC_EKEY;
    return err == TC_OK;
}

/* Return true if a valid frame of this segment starts at off. Its items may point into `plain`. */
static bool frame_at(struct wal_scan *s, uint64_t off, struct tc_buf *plain,
                     struct wal_found *ret_found) {
    if (off + WAL_HEADER_BYTES > s->size_bytes)
        return false;
    load_through(s, off + WAL_HEADER_BYTES);
    struct wal_header h;
    if (!wal__header_decode(s->bytes + off, &h) || h.gen != s->seq)
        return false;
    if (h.rec.type != WAL_FRAME_HEAD && h.rec.type != WAL_FRAME_TAIL)
        return false;
    /* This comes before decrypting, so that a stray frame of another log is not a key error. */
    if (h.lsn == 0 || h.lsn < s->next_lsn || h.lsn >= s->lsn_end)
        return false;
    uint64_t end = off + WAL_HEADER_BYTES + h.body_len;
    if (end > s->size_bytes)
        return false;
    load_through(s, end);
    struct wal_found f = {.offset = off, .lsn = h.lsn};
    struct tc_slice body;
    if (!wal__record_decode(tc_slice(s->bytes + off, (size_t)(end - off)), &h, &body))
        return false;
    if (!decrypt(s, &h, &body, plain) ||
        !wal__frame_decode(body, h.encrypted, s->size_bytes, &f.frame))
        return false;
    uint64_t where = f.frame.batch_offset;
    if (h.rec.type == WAL_FRAME_TAIL)
        where += f.frame.tail_offset;
    if (where != off)
        return false;
    *ret_found = f;
    return true;
}

/* Find the next valid frame at or after off whose lsn is at least `lsn`. */
static bool next_frame(struct wal_scan *s, uint64_t off, uint64_t lsn, struct tc_buf *plain,
                       struct wal_found *ret) {
    for (; off + WAL_HEADER_BYTES <= s->size_bytes; off += TC_FS_SECTOR_BYTES)
        if (frame_at(s, off, plain, ret) && ret->lsn >= lsn)
            return true;
    return false;
}

static bool record_at(struct wal_scan *s, const struct wal_found *f, uint32_t index,
                      struct wal_frame_item *ret_item, struct tc_slice *ret_body) {
    *ret_item = wal__frame_item(&f->frame, index);
    uint64_t at = f->frame.batch_offset + ret_item->offset;
    struct wal_header h;
    struct tc_slice bytes =
        tc_slice(s->bytes + at, (size_t)wal__body_offset(f->frame.encrypted) + ret_item->body_len);
    return wal__record_decode(bytes, &h, ret_body) && h.gen == s->seq && h.lsn == f->lsn + index &&
           h.encrypted == f->frame.encrypted && decrypt(s, &h, ret_body, &s->scratch) &&
           h.body_len == ret_item->body_len && h.rec.group_id == ret_item->rec.group_id &&
           h.rec.idx == ret_item->rec.idx && h.rec.ballot == ret_item->rec.ballot &&
           h.rec.chain == ret_item->rec.chain && h.rec.type == ret_item->rec.type &&
           h.rec.flags == ret_item->rec.flags;
}

static bool batch_is_complete(struct wal_scan *s, const struct wal_found *f) {
    for (uint32_t i = 0; i < f->frame.count; i++) {
        struct wal_frame_item item;
        struct tc_slice body;
        if (!record_at(s, f, i, &item, &body))
            return false;
    }
    return true;
}

/* Return true if the batch is incomplete, and is not known to have been acknowledged. Batches are
 * written one at a time, so any later write proves that it was. */
static bool is_torn(struct wal_scan *s, const struct wal_found *f) {
    uint64_t last = f->lsn + f->frame.count - 1;
    if (s->proven_lsn >= last || batch_is_complete(s, f))
        return false;
    struct wal_found later;
    uint64_t off = f->frame.batch_offset + f->frame.batch_bytes;
    return !next_frame(s, off, last + 1, &s->scratch, &later) || later.frame.durable_lsn < last;
}

static void visit_batch_records(struct wal_scan *s, const struct wal_found *f,
                                wal_scan_visit *visit, void *user) {
    if (f->frame.oldest_lsn > s->oldest_lsn)
        s->oldest_lsn = f->frame.oldest_lsn;
    for (uint32_t i = 0; i < f->frame.count; i++) {
        struct wal_scanned r = {.lsn = f->lsn + i};
        struct wal_frame_item item;
        r.faulty = !record_at(s, f, i, &item, &r.body);
        r.rec = item.rec;
        r.encrypted = f->frame.encrypted;
        r.body_len = item.body_len;
        r.offset = (uint32_t)(f->frame.batch_offset + item.offset);
        if (r.faulty)
            r.body = TC_SLICE_EMPTY;
        visit(user, &r);
    }
}

/* Scan the batch at s->offset, or skip to the next valid one. Returns false at the end of the
 * segment's records. */
static bool scan_batch(struct wal_scan *s, wal_scan_visit *visit, void *user) {
    struct wal_found f;
    bool head = frame_at(s, s->offset, &s->frame, &f) && f.lsn == s->next_lsn;
    if (!head) {
        if (!next_frame(s, s->offset + TC_FS_SECTOR_BYTES, s->next_lsn, &s->frame, &f))
            return false;
        if (f.lsn == s->next_lsn && f.frame.batch_offset != s->offset)
            return false;
        if (f.lsn > s->next_lsn) {
            /* A later batch exists, so the missing one was acknowledged. Both of its frames are
             * lost, so its records cannot be identified. */
            TC_PROBE("wal recovery finds records that cannot be identified");
            s->identity_lost = true;
            s->next_lsn = f.lsn;
            s->offset = f.frame.batch_offset;
            return true;
        }
        TC_PROBE("wal recovery reads a batch by its tail frame");
    }
    load_through(s, f.frame.batch_offset + f.frame.batch_bytes);
    if (is_torn(s, &f)) {
        TC_PROBE("wal recovery discards a torn batch");
        s->torn_bytes += f.frame.batch_bytes;
        return false;
    }
    visit_batch_records(s, &f, visit, user);
    s->next_lsn += f.frame.count;
    s->offset += f.frame.batch_bytes;
    return true;
}

tc_err wal__scan_segment(struct wal_scan *s, uint64_t end_lsn, wal_scan_visit *visit, void *user) {
    s->offset = WAL_BLOCK_BYTES;
    s->loaded = 0;
    s->unreadable_end = 0;
    /* Lsns are consecutive, so the segment's size limits the lsns that it can validly contain. */
    s->lsn_end = s->next_lsn + s->size_bytes / WAL_HEADER_BYTES;
    TC_ASSERT(s->size_bytes <= s->capacity_bytes);
    while (s->next_lsn < end_lsn && !s->key_failed && scan_batch(s, visit, user)) {
    }
    if (s->key_failed)
        return TC_EKEY;
    if (s->next_lsn >= end_lsn)
        return TC_OK;
    /* Unreadable blocks after the apparent end of the log might hold acknowledged records, so
     * report an I/O error instead of truncating there. */
    return s->unreadable_end > s->offset ? TC_EIO : TC_OK;
}

bool wal__scan_peek(struct wal_scan *s, uint32_t *ret_seq, uint64_t *ret_first_lsn) {
    struct wal_header h;
    if (s->size_bytes < 2 * WAL_BLOCK_BYTES)
        return false;
    if (tc_file_read_at(s->file, WAL_BLOCK_BYTES, s->bytes, WAL_BLOCK_BYTES) != TC_OK)
        return false;
    if (!wal__header_decode(s->bytes, &h) || h.rec.type != WAL_FRAME_HEAD || h.gen == 0 ||
        h.lsn == 0 || h.lsn > WAL_FIRST_LSN_MAX)
        return false;
    *ret_seq = h.gen;
    *ret_first_lsn = h.lsn;
    return true;
}
