#include "engine/wal/rekey.h"

#include "base/assert.h"
#include "base/probe.h"
#include "engine/wal/private.h"

void wal_use_ring(struct wal *w, const struct crypto_ring *ring) {
    TC_ASSERT(w->opts.ring == NULL || w->opts.ring == ring);
    w->opts.ring = ring;
    w->key_generation = crypto_ring_newest(ring);
    if (w->read_cipher == NULL) {
        w->read_cipher = wal__cipher_new(ring, /* random= */ NULL);
        w->write_cipher = wal__cipher_new(ring, w->opts.random);
    }
    wal__start_encrypting(w);
}

void wal__start_encrypting(struct wal *w) {
    if (w->opts.ring && w->queue.count == 0)
        w->encrypts = true;
}

bool wal__is_outdated(const struct wal *w, const struct wal_slot *s) {
    return s->state != WAL_SLOT_ABSENT && s->key_generation < w->key_generation;
}

/* Such a file may be plain or use any key. */
static bool has_stray_file(const struct wal_slot *s) {
    return s->unlink_failed && s->file == NULL;
}

static void delete_stray_files(struct wal *w) {
    for (uint32_t i = 0; w->prepare_out == NULL && i < w->slot_count; i++)
        if (has_stray_file(&w->slots[i]) && w->slots[i].state == WAL_SLOT_ABSENT)
            wal__slot_discard(w, i);
}

uint32_t wal_outdated_count(const struct wal *w) {
    if (w->opts.ring == NULL)
        return 0;
    uint32_t count = w->prepare_out && w->prepare_out->deletes &&
                     w->prepare_out->key_generation < w->key_generation;
    for (uint32_t i = 0; i < w->slot_count; i++)
        count += wal__is_outdated(w, &w->slots[i]) || has_stray_file(&w->slots[i]);
    return count == 0 && !w->encrypts ? 1 : count; /* the queue is about to make one */
}

static bool is_current_outdated(const struct wal *w) {
    return w->has_current && wal__is_outdated(w, &w->slots[w->order[w->order_count - 1]]);
}

/* Segments leave the log oldest first, so the oldest one also holds back later outdated ones. */
static bool must_empty_oldest(const struct wal *w) {
    for (uint32_t i = 0; w->order_count > 0 && i < w->slot_count; i++)
        if (wal__is_outdated(w, &w->slots[i]) && w->slots[i].seq >= w->slots[w->order[0]].seq)
            return true;
    return false;
}

bool wal_rekey_needs_copy(const struct wal *w) {
    return w->encrypts && !is_current_outdated(w) && must_empty_oldest(w) && !wal_space(w).no_room;
}

uint32_t wal__free_to_retire(const struct wal *w) {
    uint32_t first = WAL_NOWHERE;
    for (uint32_t i = 0; i < w->free_count; i++) {
        const struct wal_slot *s = &w->slots[w->free[i]];
        if (first == WAL_NOWHERE && s->key_generation != WAL_BLANK)
            first = i;
        if (wal__is_outdated(w, s))
            return first;
    }
    return WAL_NOWHERE;
}

/* A free file may be deleted only after a segment header has recorded that it is not needed. If
 * there is no slot for a blank file, that header has to go into an outdated one. */
static bool needs_new_segment(const struct wal *w) {
    const uint32_t at = wal__free_to_retire(w);
    bool needs_header = at != WAL_NOWHERE && w->slots[w->free[at]].seq >= w->recorded_oldest_seq;
    bool has_clean_file =
        wal__free_blank(w) != WAL_NOWHERE || (w->free_count > 0 && at == WAL_NOWHERE);
    if (!has_clean_file)
        return needs_header && w->order_count + w->free_count == w->slot_count;
    return is_current_outdated(w) || (needs_header && !must_empty_oldest(w));
}

void wal_rekey_step(struct wal *w) {
    if (w->failed || !w->encrypts || wal_outdated_count(w) == 0)
        return;
    delete_stray_files(w);
    wal__reuse(w); /* an idle log may have ended its newest segment without freeing it */
    bool is_starting =
        (w->batch_out && w->batch.begins_segment) || (!w->has_current && w->queue.count > 0);
    if (is_starting || !wal__can_spare_slot(w) || !needs_new_segment(w))
        return;
    TC_PROBE("wal starts a segment in order to remove an outdated one");
    w->has_current = false;
    if (w->queue.count == 0)
        wal__append_filler(w);
}
