#include "engine/wal/private.h"

#include "base/assert.h"
#include "base/probe.h"
#include "engine/wal/fetch.h"

#include <stdlib.h>

enum {
    STATES_SHARE = 4, /* states are copied early only if they fill at most 1/STATES_SHARE */
};

static uint64_t state_bytes(const struct wal_state_item *state) {
    return WAL_HEADER_BYTES + 2 * WAL_FRAME_ITEM_BYTES + (uint64_t)tc_blob_slice(state->body).len;
}

void wal__released(void *user, struct wal_place place, const struct wal_state_item *state) {
    struct wal *w = user;
    struct wal_slot *s = &w->slots[place.slot];
    TC_ASSERT(s->live_count > 0);
    s->live_count--;
    if (state)
        s->state_bytes -= state_bytes(state);
    else
        s->entry_count--;
    /* The superseding record has been appended, but may not be durable yet. */
    if (s->live_count == 0)
        s->dead_lsn = w->last_lsn;
    TC_ASSERT((s->live_count == s->entry_count) == (s->state_bytes == 0));
}

void wal__occupied(void *user, struct wal_place place, const struct wal_state_item *state) {
    struct wal *w = user;
    TC_ASSERT(place.slot < w->slot_count && w->slots[place.slot].state == WAL_SLOT_LIVE);
    struct wal_slot *s = &w->slots[place.slot];
    s->live_count++;
    if (state)
        s->state_bytes += state_bytes(state);
    else
        s->entry_count++;
}

static bool oldest_is_reusable(const struct wal *w) {
    if (w->order_count == 0 || (w->order_count == 1 && w->has_current))
        return false;
    uint32_t slot = w->order[0];
    const struct wal_slot *s = &w->slots[slot];
    if (w->batch_out && w->batch.slot == slot)
        return false;
    return s->file && s->live_count == 0 && s->dead_lsn <= w->durable_lsn;
}

void wal__reuse(struct wal *w) {
    while (oldest_is_reusable(w)) {
        uint32_t slot = w->order[0];
        TC_ASSERT(w->slots[slot].state == WAL_SLOT_LIVE);
        memmove(w->order, w->order + 1, --w->order_count * sizeof *w->order);
        wal__slot_free(w, slot);
    }
}

struct wal_space wal_space(const struct wal *w) {
    const struct wal_slot *s = w->has_current ? &w->slots[w->order[w->order_count - 1]] : NULL;
    const uint64_t rest_bytes = s ? s->size_bytes - s->append_offset : 0;
    return (struct wal_space){
        .used_bytes = w->order_count * w->opts.segment_bytes,
        .spare_bytes = w->free_count * w->opts.segment_bytes,
        .max_bytes = w->slot_count * w->opts.segment_bytes,
        .free_bytes = rest_bytes + wal__slots_unused(w) * w->opts.segment_bytes,
        .queued_bytes = w->queue.bytes,
        .cached_bytes = w->index.cached_bytes,
        .no_room = wal__slots_unused(w) < WAL_RESERVED_SEGMENTS,
        .pressure = w->order_count >= w->slot_count - w->slot_count / 4,
    };
}

uint32_t wal__slot_to_empty(const struct wal *w) {
    bool only_current = w->order_count == 1 && w->has_current;
    return w->order_count == 0 || only_current ? WAL_NOWHERE : w->order[0];
}

static bool group_has_records_in(const struct wal_group_index *g, uint32_t slot) {
    for (size_t i = 0; i < WAL_STATE_TYPES; i++)
        if (g->states[i].lsn && g->states[i].place.slot == slot)
            return true;
    for (size_t i = 0; i < g->count; i++)
        if (g->items[g->head + i].place.slot == slot)
            return true;
    return false;
}

size_t wal_oldest_groups(const struct wal *w, uint64_t *group_ids, size_t max) {
    uint32_t slot = wal__slot_to_empty(w);
    if (slot == WAL_NOWHERE)
        return 0;
    size_t all = 0;
    uint64_t *every = wal__index_group_ids(&w->index, &all);
    size_t count = 0;
    for (size_t i = 0; i < all && count < max; i++)
        if (group_has_records_in(wal__index_group(&w->index, every[i]), slot))
            group_ids[count++] = every[i];
    free(every);
    return count;
}

bool wal_trim_clears_oldest(const struct wal *w, uint64_t group_id, uint64_t idx) {
    uint32_t slot = wal__slot_to_empty(w);
    struct wal_group_index *g = slot == WAL_NOWHERE ? NULL : wal__index_group(&w->index, group_id);
    if (g == NULL || g->count == 0)
        return false;
    const struct wal_item *first = &g->items[g->head], *kept = wal__index_find(g, idx + 1);
    return first->place.slot == slot && first->entry.idx <= idx &&
           (kept == NULL || kept->place.slot != slot);
}

/* Copies may use the reserved space, but are limited to one batch in case the disk is slow. */
static tc_err append_copy(struct wal *w, const struct wal_record *rec, struct tc_blob *body) {
    uint64_t lsn = 0;
    if (w->queue.bytes >= w->opts.queue_max_bytes)
        return TC_EBUSY;
    return wal_append(w, rec, body, /* urgent= */ true, &lsn);
}

static tc_err copy_states(struct wal *w, struct wal_group_index *g, uint32_t slot) {
    for (size_t i = 0; i < WAL_STATE_TYPES; i++) {
        struct wal_state_item *s = &g->states[i];
        if (s->lsn == 0 || s->place.slot != slot || s->lost)
            continue;
        struct wal_record rec = s->rec;
        struct tc_blob *body = s->body ? tc_blob_ref(s->body) : NULL;
        tc_err err = append_copy(w, &rec, body);
        tc_blob_unref(body);
        TC_TRY(err);
    }
    return TC_OK;
}

static tc_err copy_entry(struct wal *w, uint64_t group_id, const struct wal_entry *e,
                         const struct wal_item *fetched) {
    struct tc_blob *body = fetched && fetched->body ? tc_blob_ref(fetched->body) : NULL;
    if (body == NULL)
        TC_TRY(wal_read(w, group_id, e->idx, &body));
    struct wal_record rec = {
        .group_id = group_id,
        .idx = e->idx,
        .ballot = e->ballot,
        .chain = e->chain,
        .body_crc = e->body_crc,
        .type = e->type,
        .flags = (uint16_t)(e->flags | WAL_IN_PLACE),
    };
    tc_err err = append_copy(w, &rec, body);
    tc_blob_unref(body);
    return err;
}

/* A damaged entry is not copied. It must stay, because only its frame still identifies it. */
static tc_err copy_group(struct wal *w, struct wal_group_index *g, uint32_t slot,
                         const struct wal_fetch *f, uint64_t *left_bytes) {
    tc_err result = copy_states(w, g, slot);
    if (result != TC_OK)
        return result;
    bool has_entries = w->slots[slot].entry_count > 0;
    for (size_t i = 0; has_entries && *left_bytes != 0 && i < g->count; i++) {
        struct wal_item *item = &g->items[g->head + i];
        if (item->place.slot != slot)
            continue;
        struct wal_entry e = item->entry;
        const struct wal_item *fetched = f ? wal__fetched_item(f, item) : NULL;
        if (f && fetched == NULL && wal_read_blocks(w, g->group_id, e.idx))
            break;
        tc_err err = e.faulty ? TC_ECORRUPT : copy_entry(w, g->group_id, &e, fetched);
        if (err == TC_ECORRUPT)
            result = TC_ECORRUPT;
        else if (err != TC_OK)
            return err;
        uint64_t cost = wal__body_cost(e.body_len);
        *left_bytes -= cost < *left_bytes ? cost : *left_bytes;
    }
    return result;
}

tc_err wal_copy_fetched(struct wal *w, const struct wal_fetch *f, uint64_t copy_max_bytes) {
    uint32_t slot = wal__slot_to_empty(w);
    if (slot == WAL_NOWHERE)
        return TC_OK;
    TC_PROBE("wal copies a segment's live records forward");
    size_t count = 0;
    uint64_t *group_ids = wal__index_group_ids(&w->index, &count);
    tc_err result = TC_OK;
    uint64_t left = copy_max_bytes;
    for (size_t i = 0; i < count && left > 0; i++) {
        struct wal_group_index *g = wal__index_group(&w->index, group_ids[i]);
        tc_err err = copy_group(w, g, slot, f, &left);
        if (err != TC_OK)
            result = err;
        if (err != TC_OK && err != TC_ECORRUPT)
            break;
    }
    free(group_ids);
    return result;
}

tc_err wal_copy_forward(struct wal *w, uint64_t copy_max_bytes) {
    return wal_copy_fetched(w, NULL, copy_max_bytes);
}

bool wal_oldest_has_only_states(const struct wal *w) {
    uint32_t slot = wal__slot_to_empty(w);
    if (slot == WAL_NOWHERE)
        return false;
    const struct wal_slot *s = &w->slots[slot];
    return s->live_count > 0 && s->entry_count == 0 &&
           s->state_bytes <= s->size_bytes / STATES_SHARE;
}
