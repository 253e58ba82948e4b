#include "engine/wal/private.h"

#include "base/assert.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "engine/wal/rekey.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    SPARE_COUNT = 1, /* free segments that are never deleted */
    BULK_BATCH_BYTES = 256 << 10,
};

tc_err wal__slots_init(struct wal *w) {
    w->slot_count = (uint32_t)(w->opts.max_bytes / w->opts.segment_bytes);
    w->slots = calloc(w->slot_count, sizeof *w->slots);
    w->order = calloc(w->slot_count, sizeof *w->order);
    w->free = calloc(w->slot_count, sizeof *w->free);
    return w->slots && w->order && w->free ? TC_OK : TC_ENOMEM;
}

void wal__slots_deinit(struct wal *w) {
    for (uint32_t i = 0; w->slots && i < w->slot_count; i++)
        tc_file_close(w->slots[i].file);
    free(w->slots);
    free(w->order);
    free(w->free);
}

void wal__segment_path(const char *dir, uint32_t slot, char *to, size_t cap) {
    int n = snprintf(to, cap, "%s/" WAL_SEGMENT_PREFIX "%04u", dir, slot);
    TC_ASSERT(n > 0 && (size_t)n < cap);
}

void wal__slot_path(const struct wal *w, uint32_t slot, char *to, size_t cap) {
    wal__segment_path(w->dir, slot, to, cap);
}

bool wal__is_bulk(const struct wal *w) {
    return w->mean_batch_bytes >= BULK_BATCH_BYTES;
}

tc_err wal__segment_create(struct tc_fs *fs, const char *dir, const char *path, uint64_t bytes,
                           bool is_bulk, struct tc_file **ret_file) {
    const unsigned flags = TC_FS_CREATE | TC_FS_DIRECT | TC_FS_DSYNC | (is_bulk ? TC_FS_BULK : 0);
    struct tc_file *f = NULL;
    TC_TRY(tc_fs_open(fs, path, flags, &f));
    uint64_t old_bytes = 0;
    tc_err err = tc_file_size(f, &old_bytes);
    if (err == TC_OK && old_bytes > 0)
        err = tc_file_truncate(f, 0); /* it could not be deleted, and may hold plain data */
    if (err == TC_OK)
        err = tc_file_prewrite(f, bytes);
    if (err == TC_OK)
        err = tc_fs_sync_dir(fs, dir);
    if (err != TC_OK) {
        /* Remove the partial file to release its space, which matters most when the disk is
         * full. */
        tc_file_close(f);
        TC_IGNORE(tc_fs_unlink(fs, path));
        return err;
    }
    *ret_file = f;
    return TC_OK;
}

void wal__slot_discard(struct wal *w, uint32_t slot) {
    char path[TC_FS_PATH_MAX];
    wal__slot_path(w, slot, path, sizeof path);
    tc_file_close(w->slots[slot].file);
    w->slots[slot] = (struct wal_slot){.state = WAL_SLOT_ABSENT};
    const tc_err err = tc_fs_unlink(w->fs, path);
    w->slots[slot].unlink_failed = err != TC_OK && err != TC_ENOTFOUND;
}

void wal__slot_free(struct wal *w, uint32_t slot) {
    struct wal_slot *s = &w->slots[slot];
    TC_ASSERT(s->file != NULL && s->live_count == 0 && w->free_count < w->slot_count);
    if (s->size_bytes != w->opts.segment_bytes) {
        wal__slot_discard(w, slot);
        return;
    }
    s->state = WAL_SLOT_FREE;
    w->free[w->free_count++] = slot;
}

/* Return a slot that has no file and is not being prepared, or WAL_NOWHERE. */
static uint32_t absent_slot(const struct wal *w) {
    for (uint32_t i = 0; i < w->slot_count; i++)
        if (w->slots[i].state == WAL_SLOT_ABSENT &&
            (w->prepare_out == NULL || w->prepare_out->slot != i))
            return i;
    return WAL_NOWHERE;
}

uint32_t wal__free_blank(const struct wal *w) {
    for (uint32_t i = 0; i < w->free_count; i++)
        if (w->slots[w->free[i]].key_generation == WAL_BLANK)
            return i;
    return WAL_NOWHERE;
}

static uint32_t take_free(struct wal *w, uint32_t at) {
    uint32_t slot = w->free[at];
    memmove(w->free + at, w->free + at + 1, (--w->free_count - at) * sizeof *w->free);
    if (w->free_count < w->free_count_min)
        w->free_count_min = w->free_count;
    if (w->surplus_count > 0)
        w->surplus_count--;
    return slot;
}

uint32_t wal__slot_next(struct wal *w) {
    if (w->free_count == 0)
        return absent_slot(w);
    uint32_t blank = wal__is_outdated(w, &w->slots[w->free[0]]) ? wal__free_blank(w) : WAL_NOWHERE;
    return take_free(w, blank == WAL_NOWHERE ? 0 : blank);
}

uint32_t wal__slots_unused(const struct wal *w) {
    /* On a full disk, count only allocated segments, so that appends are rejected before a batch
     * would have to create a file. */
    if (w->grow_failed)
        return w->free_count;
    /* A slot that is being prepared is unavailable until the preparation finishes. */
    return w->slot_count - w->order_count - (w->prepare_out ? 1 : 0);
}

struct wal_slot *wal__current(struct wal *w) {
    TC_ASSERT(TC_IMPLIES(w->has_current, w->order_count > 0));
    return w->has_current ? &w->slots[w->order[w->order_count - 1]] : NULL;
}

static struct wal_prepare *prepare_new(struct wal *w, uint32_t slot) {
    struct wal_prepare *p = calloc(1, sizeof *p);
    TC_ASSERT(p != NULL);
    p->fs = w->fs;
    memcpy(p->dir, w->dir, sizeof p->dir);
    wal__slot_path(w, slot, p->path, sizeof p->path);
    p->slot = slot;
    p->segment_bytes = w->opts.segment_bytes;
    p->is_bulk = wal__is_bulk(w);
    w->prepare_out = p;
    return p;
}

void wal_shrink(struct wal *w) {
    w->surplus_count = w->free_count_min > SPARE_COUNT ? w->free_count_min - SPARE_COUNT : 0;
    w->free_count_min = w->free_count;
}

bool wal__can_spare_slot(const struct wal *w) {
    return !w->grow_failed && wal__slots_unused(w) > 2 &&
           w->queue.bytes <= w->opts.queue_max_bytes / 2;
}

/* The slot is unavailable while its file is deleted, so the log must be able to do without it. */
static struct wal_prepare *deletion_new(struct wal *w, uint32_t free_at) {
    TC_ASSERT(wal__can_spare_slot(w));
    struct wal_prepare *p = prepare_new(w, take_free(w, free_at));
    p->deletes = true;
    p->file = w->slots[p->slot].file;
    p->key_generation = w->slots[p->slot].key_generation;
    w->slots[p->slot] = (struct wal_slot){.state = WAL_SLOT_ABSENT};
    return p;
}

/* Recovery reports a missing segment as lost unless a segment header says that it is no longer
 * needed. If no header says so yet, the next batch is made to start a segment. Files are deleted
 * oldest first, so that the remaining ones have no gap even if that header is damaged. */
static struct wal_prepare *take_deletion(struct wal *w) {
    TC_ASSERT(w->free_count > SPARE_COUNT);
    uint32_t seq = w->slots[w->free[0]].seq;
    if (seq >= w->recorded_oldest_seq && !TC_MUTANT("delete-segment-without-record")) {
        bool is_recording = w->batch_out && w->batch.begins_segment;
        if (w->has_current && !is_recording && seq < w->slots[w->order[0]].seq)
            w->has_current = false;
        return NULL;
    }
    TC_PROBE("wal deletes a segment that it has not needed for a while");
    return deletion_new(w, 0);
}

/* Keep a blank file ready, so that no outdated one has to be reused, and delete those. */
static struct wal_prepare *take_replacement(struct wal *w) {
    uint32_t absent = absent_slot(w), at = wal__free_to_retire(w);
    if (absent != WAL_NOWHERE && wal__free_blank(w) == WAL_NOWHERE)
        return prepare_new(w, absent);
    if (at == WAL_NOWHERE || w->slots[w->free[at]].seq >= w->recorded_oldest_seq)
        return NULL;
    TC_PROBE("wal deletes an outdated segment");
    return deletion_new(w, at);
}

struct wal_prepare *wal_prepare_take(struct wal *w) {
    struct wal_slot *s = wal__current(w);
    if (w->failed || w->prepare_out)
        return NULL;
    if (wal__can_spare_slot(w) && wal_outdated_count(w) > 0)
        return take_replacement(w);
    if (wal__can_spare_slot(w) && w->surplus_count > 0)
        return take_deletion(w);
    /* After a failure, keep retrying, which is the only way to detect that space is available. */
    if (!w->grow_failed && (w->free_count > 0 || (s && s->append_offset < s->size_bytes / 2)))
        return NULL;
    /* Never prepare the last unused slot, because a batch may need it at any time. */
    if (!w->grow_failed && wal__slots_unused(w) < 2)
        return NULL;
    uint32_t slot = absent_slot(w);
    return slot == WAL_NOWHERE ? NULL : prepare_new(w, slot);
}

static tc_err delete_segment(struct wal_prepare *p) {
    tc_file_close(p->file);
    p->file = NULL;
    tc_err err = tc_fs_unlink(p->fs, p->path);
    return err == TC_OK || err == TC_ENOTFOUND ? tc_fs_sync_dir(p->fs, p->dir) : err;
}

void wal_prepare_run(struct wal_prepare *p) {
    p->err = p->deletes ? delete_segment(p)
                        : wal__segment_create(p->fs, p->dir, p->path, p->segment_bytes, p->is_bulk,
                                              &p->file);
}

tc_err wal_prepare_done(struct wal *w, struct wal_prepare *p) {
    tc_err err = p->err;
    TC_ASSERT(p == w->prepare_out);
    w->prepare_out = NULL;
    w->grow_failed = p->err != TC_OK && !p->deletes;
    if (p->err == TC_OK && p->file) {
        w->slots[p->slot].file = p->file;
        w->slots[p->slot].size_bytes = p->segment_bytes;
        w->slots[p->slot].key_generation = WAL_BLANK;
        wal__slot_free(w, p->slot);
    }
    free(p);
    return err;
}

tc_err wal__slot_reserve(struct wal *w) {
    struct tc_fs_space space;
    if (w->free_count > 0 || tc_fs_space(w->fs, w->dir, &space) != TC_OK ||
        space.free_bytes >= 2 * w->opts.segment_bytes)
        return TC_OK;
    uint32_t slot = absent_slot(w);
    if (slot == WAL_NOWHERE)
        return TC_OK;
    char path[TC_FS_PATH_MAX];
    wal__slot_path(w, slot, path, sizeof path);
    tc_err err = wal__segment_create(w->fs, w->dir, path, w->opts.segment_bytes,
                                     /* is_bulk= */ false, &w->slots[slot].file);
    w->grow_failed = err == TC_EFULL;
    if (err != TC_OK)
        return w->grow_failed ? TC_OK : err;
    w->slots[slot].size_bytes = w->opts.segment_bytes;
    w->slots[slot].key_generation = WAL_BLANK;
    wal__slot_free(w, slot);
    return TC_OK;
}
