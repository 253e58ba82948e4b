#include "engine/wal/private.h"
#include "engine/wal/scan.h"

#include "base/assert.h"
#include "base/probe.h"
#include "base/sort.h"

#include <stdlib.h>

struct found_segment {
    uint32_t slot;
    uint32_t seq;
    uint64_t first_lsn;
    /* Zeroed if damaged; seq and first_lsn then come from the first batch. */
    struct wal_segment_header header;
};

struct recovery {
    struct wal *w;
    struct wal_scan scan;
    struct found_segment *segments;
    uint32_t count;
    uint32_t oldest_seq;
    uint64_t oldest_lsn;
    uint64_t mark_lsn;
    uint32_t scanning; /* the slot being scanned */
    bool keep;         /* cache the entry bodies of the segment being scanned */
};

static void read_mark(struct recovery *r) {
    for (uint64_t turn = 0; turn < 2; turn++) {
        uint8_t bytes[WAL_MARK_BYTES];
        uint64_t lsn = 0;
        if (tc_file_read_at(r->w->mark, turn * WAL_BLOCK_BYTES, bytes, sizeof bytes) == TC_OK &&
            wal__mark_decode(bytes, r->w->opts.store_uuid, &lsn) && lsn > r->mark_lsn)
            r->mark_lsn = lsn;
    }
}

static void add_found_segment(struct recovery *r, const struct found_segment *f) {
    r->segments[r->count++] = *f;
    if (f->seq > r->w->last_seq)
        r->w->last_seq = f->seq;
    if (f->header.oldest_seq > r->oldest_seq)
        r->oldest_seq = f->header.oldest_seq;
    if (f->header.oldest_lsn > r->oldest_lsn)
        r->oldest_lsn = f->header.oldest_lsn;
}

/* Return true if the first two blocks are zero, meaning that the segment was never written. */
static bool is_blank(struct wal_scan *scan) {
    if (tc_file_read_at(scan->file, 0, scan->bytes, 2 * WAL_BLOCK_BYTES) != TC_OK)
        return false;
    for (size_t i = 0; i < 2 * WAL_BLOCK_BYTES; i++)
        if (scan->bytes[i] != 0)
            return false;
    return true;
}

static tc_err identify_segment(struct recovery *r, uint32_t slot) {
    struct wal *w = r->w;
    struct wal_slot *s = &w->slots[slot];
    struct wal_scan *scan = &r->scan;
    scan->file = s->file;
    scan->size_bytes = s->size_bytes;
    struct found_segment f = {.slot = slot};
    tc_err err = tc_file_read_at(s->file, 0, scan->bytes, WAL_BLOCK_BYTES);
    bool good = err == TC_OK && wal__segment_decode(scan->bytes, &f.header);
    if (good && memcmp(f.header.store_uuid, w->opts.store_uuid, 16) != 0)
        return TC_ECORRUPT;
    if (good && f.header.segment_bytes == s->size_bytes) {
        s->key_generation = f.header.key_generation;
        f.seq = f.header.seq;
        f.first_lsn = f.header.first_lsn;
        add_found_segment(r, &f);
    } else if (wal__scan_peek(scan, &f.seq, &f.first_lsn)) {
        TC_PROBE("wal recovery identifies a segment by its first batch");
        f.header = (struct wal_segment_header){0};
        add_found_segment(r, &f);
    } else if (s->size_bytes != w->opts.segment_bytes || !is_blank(scan)) {
        /* The start of the file is damaged, so discard it. If it were reused with the same sequence
         * number, its old batches could be mistaken for new ones. */
        wal__slot_discard(w, slot);
    } else {
        s->key_generation = WAL_BLANK;
        wal__slot_free(w, slot);
    }
    return TC_OK;
}

static tc_err open_slot(struct recovery *r, uint32_t slot) {
    struct wal *w = r->w;
    struct wal_slot *s = &w->slots[slot];
    char path[TC_FS_PATH_MAX];
    wal__slot_path(w, slot, path, sizeof path);
    tc_err err = tc_fs_open(w->fs, path, TC_FS_DIRECT | TC_FS_DSYNC, &s->file);
    if (err == TC_ENOTFOUND)
        return TC_OK;
    TC_TRY(err);
    TC_TRY(tc_file_size(s->file, &s->size_bytes));
    s->size_bytes = s->size_bytes / WAL_BLOCK_BYTES * WAL_BLOCK_BYTES;
    if (s->size_bytes < WAL_SEGMENT_BYTES_MIN || s->size_bytes > WAL_SEGMENT_BYTES_MAX) {
        wal__slot_discard(w, slot);
        return TC_OK;
    }
    /* Sync first, so that recovery does not rely on data that is only in the page cache. */
    TC_TRY(tc_file_sync(s->file));
    if (s->size_bytes > r->scan.capacity_bytes) {
        wal__scan_deinit(&r->scan);
        TC_TRY(wal__scan_init(&r->scan, s->size_bytes));
    }
    return identify_segment(r, slot);
}

static int by_seq(const void *a, const void *b) {
    uint32_t left = ((const struct found_segment *)a)->seq;
    uint32_t right = ((const struct found_segment *)b)->seq;
    return (left > right) - (left < right);
}

/* Move the segments that the log no longer needed to the front of the free list, oldest first. */
static void drop_finished(struct recovery *r) {
    struct wal *w = r->w;
    tc_sort(r->segments, r->count, sizeof *r->segments, by_seq);
    uint32_t first = 0;
    while (first < r->count && r->segments[first].seq < r->oldest_seq)
        first++;
    for (uint32_t i = first; i-- > 0;) {
        uint32_t slot = r->segments[i].slot;
        if (w->slots[slot].size_bytes != w->opts.segment_bytes) {
            wal__slot_discard(w, slot); /* a batch might not fit in it */
            continue;
        }
        memmove(w->free + 1, w->free, w->free_count++ * sizeof *w->free);
        w->free[0] = slot;
        w->slots[slot].state = WAL_SLOT_FREE;
    }
    r->count -= first;
    memmove(r->segments, r->segments + first, r->count * sizeof *r->segments);
}

static void replay_record(void *user, const struct wal_scanned *s) {
    struct recovery *r = user;
    struct wal *w = r->w;
    bool known = wal__is_state(s->rec.type) || s->rec.type == WAL_FORGET ||
                 (s->rec.type >= 1 && s->rec.type <= WAL_ENTRY_TYPE_MAX);
    w->report.records_count++;
    w->last_lsn = s->lsn;
    if (!known)
        return;
    struct wal_new n = {
        .rec = s->rec,
        .lsn = s->lsn,
        .place = {.slot = r->scanning, .offset = s->offset},
        .body_len = s->body_len,
        .faulty = s->faulty,
        .encrypted = s->encrypted,
        .recovering = true,
    };
    /* State records are few and always stay in memory. The newest entries are cached too, because
     * applying, request deduplication and peers will need them next. Otherwise each group would
     * read the same part of the log from disk again. */
    bool state = wal__is_state(s->rec.type);
    bool keep = (state || r->keep) && !s->faulty && s->body.len > 0;
    struct tc_blob *body = keep ? tc_blob_dup(s->body) : NULL;
    tc_err err = wal__index_add(&w->index, &n, body);
    TC_ASSERT(err == TC_OK);
    if (keep && !state)
        wal__cache_add(w, &s->rec, s->lsn);
    tc_blob_unref(body);
}

static tc_err scan_one(struct recovery *r, uint32_t at) {
    struct wal *w = r->w;
    const struct found_segment *f = &r->segments[at];
    bool newest = at + 1 == r->count;
    uint64_t end_lsn = newest ? UINT64_MAX : r->segments[at + 1].first_lsn;
    struct wal_scan *s = &r->scan;
    if (f->first_lsn != s->next_lsn)
        s->identity_lost = true; /* a segment is missing in between */
    s->next_lsn = f->first_lsn;
    s->file = w->slots[f->slot].file;
    s->size_bytes = w->slots[f->slot].size_bytes;
    s->seq = f->seq;
    s->cipher = w->read_cipher;
    s->rejects_plain = w->opts.rejects_plain;
    s->proven_lsn = newest ? r->mark_lsn : end_lsn - 1;
    r->scanning = f->slot;
    r->keep = (uint64_t)(r->count - 1 - at) * w->opts.segment_bytes < w->opts.cache_max_bytes;
    struct wal_slot *slot = &w->slots[f->slot];
    slot->state = WAL_SLOT_LIVE;
    slot->seq = f->seq;
    slot->first_lsn = f->first_lsn;
    w->order[w->order_count++] = f->slot;
    TC_TRY(wal__scan_segment(s, end_lsn, replay_record, r));
    slot->append_offset = s->offset;
    if (newest ? s->next_lsn <= r->mark_lsn : s->next_lsn < end_lsn)
        s->identity_lost = true;
    return TC_OK;
}

static tc_err scan_all(struct recovery *r) {
    struct wal_scan *s = &r->scan;
    s->next_lsn = r->count ? r->segments[0].first_lsn : 1;
    for (uint32_t i = 0; i < r->count; i++)
        TC_TRY(scan_one(r, i));
    uint64_t oldest = s->oldest_lsn > r->oldest_lsn ? s->oldest_lsn : r->oldest_lsn;
    if (r->count > 0 && r->segments[0].first_lsn > oldest && oldest > 0)
        s->identity_lost = true; /* the oldest segments are missing */
    if (s->next_lsn <= r->mark_lsn) {
        s->identity_lost = true;
        s->next_lsn = r->mark_lsn + 1; /* never reuse an lsn */
    }
    return TC_OK;
}

/* Free trailing segments that contain no records, so that frequent restarts do not use up
 * segments. */
static void drop_empty_end(struct wal *w, uint64_t next_lsn) {
    while (w->order_count > 0) {
        uint32_t slot = w->order[w->order_count - 1];
        if (w->slots[slot].first_lsn != next_lsn || w->slots[slot].live_count != 0)
            return;
        w->order_count--;
        wal__slot_free(w, slot);
    }
}

static void finish_recovery(struct recovery *r) {
    struct wal *w = r->w;
    wal__index_settle(&w->index);
    size_t count = 0;
    uint64_t *group_ids = wal__index_group_ids(&w->index, &count);
    for (size_t i = 0; i < count; i++) {
        const struct wal_group_index *g = wal__index_group(&w->index, group_ids[i]);
        for (size_t k = 0; k < g->count; k++)
            w->report.faulty_count += g->items[g->head + k].entry.faulty;
        for (size_t k = 0; k < WAL_STATE_TYPES; k++)
            w->report.state_lost_count += g->states[k].lost;
    }
    free(group_ids);
    w->any_faulty = w->report.faulty_count > 0;
    w->last_lsn = w->durable_lsn = r->scan.next_lsn - 1;
    w->report.durable_lsn = w->durable_lsn;
    w->report.torn_bytes = r->scan.torn_bytes;
    w->report.identity_lost = r->scan.identity_lost;
    wal__cache_shrink(w);
    drop_empty_end(w, r->scan.next_lsn);
    wal__reuse(w);
}

/* After a restart, the log normally starts a new segment. If only the reserved ones are left, a few
 * restarts would use them up, so it continues in the newest segment instead. The rest of that
 * segment is zeroed first, because the remains of a torn batch would have the same generation as
 * new batches.
 *
 * The same applies if the disk has no space for a new segment. If the newest segment is also nearly
 * full, the log cannot be opened until space is freed.
 */
static tc_err resume_if_full(struct recovery *r) {
    struct wal *w = r->w;
    if (w->report.identity_lost)
        return TC_OK;
    TC_TRY(wal__slot_reserve(w));
    if (w->order_count + WAL_RESERVED_SEGMENTS < w->slot_count && !w->grow_failed)
        return TC_OK;
    if (w->order_count == 0)
        return TC_EFULL;
    const struct wal_slot *s = &w->slots[w->order[w->order_count - 1]];
    size_t rest = (size_t)(s->size_bytes - s->append_offset);
    if (w->grow_failed && (rest < s->size_bytes / 8 || s->size_bytes != w->opts.segment_bytes))
        return TC_EFULL;
    if (rest == 0)
        return TC_OK;
    TC_PROBE("wal recovery continues in the newest segment of a full log");
    memset(r->scan.bytes, 0, rest);
    TC_TRY(tc_file_write_at(s->file, s->append_offset, r->scan.bytes, rest));
    w->has_current = true;
    return TC_OK;
}

static void note_slot(void *user, const char *name) {
    uint32_t *slot_end = user;
    if (strncmp(name, WAL_SEGMENT_PREFIX, strlen(WAL_SEGMENT_PREFIX)) != 0)
        return;
    unsigned long slot = strtoul(name + strlen(WAL_SEGMENT_PREFIX), NULL, 10);
    if (slot < WAL_SEGMENTS_MAX && slot >= *slot_end)
        *slot_end = (uint32_t)slot + 1;
}

static tc_err remove_if_finished(struct recovery *r, uint32_t slot) {
    char path[TC_FS_PATH_MAX];
    struct tc_file *file = NULL;
    struct wal_segment_header h;
    wal__slot_path(r->w, slot, path, sizeof path);
    tc_err err = tc_fs_open(r->w->fs, path, TC_FS_READ_ONLY, &file);
    if (err != TC_OK)
        return err == TC_ENOTFOUND ? TC_OK : err;
    bool is_finished = tc_file_read_at(file, 0, r->scan.bytes, WAL_BLOCK_BYTES) == TC_OK &&
                       wal__segment_decode(r->scan.bytes, &h) && h.seq < r->segments[0].seq;
    tc_file_close(file);
    return is_finished ? tc_fs_unlink(r->w->fs, path) : TC_OK;
}

/* Lowering max_bytes can leave free files without a slot, which no key change would replace. */
static tc_err remove_files_without_slot(struct recovery *r) {
    uint32_t slot_end = 0;
    if (r->count == 0 || r->scan.identity_lost)
        return TC_OK;
    TC_TRY(tc_fs_list(r->w->fs, r->w->dir, note_slot, &slot_end));
    for (uint32_t slot = r->w->slot_count; slot < slot_end; slot++)
        TC_TRY(remove_if_finished(r, slot));
    return TC_OK;
}

tc_err wal__recover(struct wal *w) {
    struct recovery r = {.w = w};
    r.segments = calloc(w->slot_count, sizeof *r.segments);
    tc_err err = r.segments ? wal__scan_init(&r.scan, w->opts.segment_bytes) : TC_ENOMEM;
    if (err == TC_OK)
        read_mark(&r);
    for (uint32_t i = 0; err == TC_OK && i < w->slot_count; i++)
        err = open_slot(&r, i);
    if (err == TC_OK) {
        drop_finished(&r);
        err = scan_all(&r);
    }
    if (err == TC_OK)
        err = remove_files_without_slot(&r);
    if (err == TC_OK) {
        finish_recovery(&r);
        err = resume_if_full(&r);
    }
    wal__scan_deinit(&r.scan);
    free(r.segments);
    return err;
}
