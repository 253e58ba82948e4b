#include "engine/store/replica/dedup.h"

#include "base/assert.h"

#include <stdlib.h>

enum {
    CAP_MIN = 8,
    CELLS_PER_SLOT = 2,
};

struct dedup_slot {
    uint8_t id[ENTRY_REQUEST_ID_BYTES];
    uint64_t index;
    uint64_t added_ns;
    uint64_t group_id; /* the group whose log has the entry; 0: this group */
};

struct dedup_cell {
    uint32_t hash;
    uint32_t at; /* position in the ring plus 1; 0: free */
};

/* ---- the hash table */

static uint32_t hash_of(const uint8_t *id) {
    uint64_t halves[2];
    memcpy(halves, id, sizeof halves);
    uint64_t mixed = (halves[0] ^ halves[1] * 0x9e3779b97f4a7c15u) * 0xff51afd7ed558ccdu;
    return (uint32_t)(mixed >> 32);
}

static uint32_t cell_mask(const struct store_dedup *d) {
    return d->cap * CELLS_PER_SLOT - 1;
}

/* Return the cell of this id, or the free cell where it would be inserted. */
static struct dedup_cell *find_cell(const struct store_dedup *d, const uint8_t *id, uint32_t hash) {
    for (uint32_t i = hash & cell_mask(d);; i = (i + 1) & cell_mask(d)) {
        struct dedup_cell *c = &d->cells[i];
        if (c->at == 0 ||
            (c->hash == hash && memcmp(d->ring[c->at - 1].id, id, ENTRY_REQUEST_ID_BYTES) == 0))
            return c;
    }
}

/* Free a cell, and shift back the following cells that it had displaced. */
static void free_cell(const struct store_dedup *d, struct dedup_cell *c) {
    uint32_t mask = cell_mask(d), hole = (uint32_t)(c - d->cells);
    for (uint32_t i = (hole + 1) & mask; d->cells[i].at != 0; i = (i + 1) & mask) {
        uint32_t away = (i - d->cells[i].hash) & mask;
        if (away < ((i - hole) & mask))
            continue;
        d->cells[hole] = d->cells[i];
        hole = i;
    }
    d->cells[hole].at = 0;
}

/* ---- the ring */

static struct dedup_slot *slot_at(const struct store_dedup *d, uint32_t i) {
    return &d->ring[(d->first + i) & (d->cap - 1)];
}

void store_dedup_deinit(struct store_dedup *d) {
    free(d->ring);
    free(d->cells);
    *d = (struct store_dedup){0};
}

static void push_slot(struct store_dedup *d, const struct dedup_slot *slot);

static void resize_ring(struct store_dedup *d, uint32_t cap) {
    struct store_dedup to = {.cap = cap};
    to.ring = malloc(cap * sizeof *to.ring);
    to.cells = calloc((size_t)cap * CELLS_PER_SLOT, sizeof *to.cells);
    TC_ASSERT(to.ring != NULL && to.cells != NULL);
    for (uint32_t i = 0; i < d->count; i++)
        push_slot(&to, slot_at(d, i));
    store_dedup_deinit(d);
    *d = to;
}

/* Append a slot and point its id's cell at it. */
static void push_slot(struct store_dedup *d, const struct dedup_slot *slot) {
    if (d->count == d->cap)
        resize_ring(d, d->cap ? d->cap * 2 : CAP_MIN);
    struct dedup_slot *to = slot_at(d, d->count++);
    *to = *slot;
    uint32_t hash = hash_of(slot->id);
    *find_cell(d, slot->id, hash) = (struct dedup_cell){hash, (uint32_t)(to - d->ring) + 1};
}

static void drop_oldest(struct store_dedup *d) {
    TC_ASSERT(d->count > 0);
    const struct dedup_slot *slot = slot_at(d, 0);
    struct dedup_cell *c = find_cell(d, slot->id, hash_of(slot->id));
    if (c->at == d->first + 1) /* otherwise a newer entry with the same id owns the cell */
        free_cell(d, c);
    d->first = (d->first + 1) & (d->cap - 1);
    d->count--;
    if (d->count == 0)
        store_dedup_deinit(d);
    else if (d->cap > CAP_MIN && d->count < d->cap / 8)
        resize_ring(d, d->cap / 2);
}

/* ---- the interface */

void store_dedup_add(struct store_dedup *d, const uint8_t id[ENTRY_REQUEST_ID_BYTES],
                     uint64_t index, uint64_t now_ns) {
    if (d->count > 0 && index <= slot_at(d, d->count - 1)->index)
        return;
    struct dedup_slot slot = {.index = index, .added_ns = now_ns};
    memcpy(slot.id, id, sizeof slot.id);
    push_slot(d, &slot);
}

void store_dedup_copy(const struct store_dedup *from, uint64_t limit, uint64_t group_id,
                      struct store_dedup *to) {
    for (uint32_t i = 0; i < from->count && slot_at(from, i)->index <= limit; i++) {
        struct dedup_slot slot = *slot_at(from, i);
        slot.group_id = slot.group_id ? slot.group_id : group_id;
        push_slot(to, &slot);
    }
}

void store_dedup_unite_take(struct store_dedup *a, struct store_dedup *b) {
    struct store_dedup both = {0};
    uint32_t left = 0, right = 0;
    while (left < a->count || right < b->count) {
        bool from_left = right == b->count ||
                         (left < a->count && slot_at(a, left)->index <= slot_at(b, right)->index);
        push_slot(&both, from_left ? slot_at(a, left++) : slot_at(b, right++));
    }
    store_dedup_deinit(a);
    store_dedup_deinit(b);
    *a = both;
}

void store_dedup_prepend_take(struct store_dedup *d, struct store_dedup *older) {
    if (older->count == 0)
        return;
    TC_ASSERT(d->count == 0 || slot_at(older, older->count - 1)->index < slot_at(d, 0)->index);
    for (uint32_t i = 0; i < d->count; i++)
        push_slot(older, slot_at(d, i));
    store_dedup_deinit(d);
    *d = *older;
    *older = (struct store_dedup){0};
}

uint64_t store_dedup_find(const struct store_dedup *d, const uint8_t id[ENTRY_REQUEST_ID_BYTES],
                          uint64_t *ret_group_id) {
    uint32_t at = d->count > 0 ? find_cell(d, id, hash_of(id))->at : 0;
    *ret_group_id = at ? d->ring[at - 1].group_id : 0;
    return at ? d->ring[at - 1].index : 0;
}

bool store_dedup_full(const struct store_dedup *d) {
    return d->count >= STORE_DEDUP_COUNT_MAX;
}

void store_dedup_expire(struct store_dedup *d, uint64_t now_ns) {
    while (d->count > 0 && now_ns > slot_at(d, 0)->added_ns + STORE_DEDUP_KEEP_NS)
        drop_oldest(d);
}

uint64_t store_dedup_oldest_index(const struct store_dedup *d) {
    return d->count > 0 ? slot_at(d, 0)->index : UINT64_MAX;
}
