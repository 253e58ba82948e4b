/* Operations on one slotted page in memory: searching, modifying, splitting and validating it.
 *
 * These are pure functions on a 16 KiB buffer with 8-byte alignment. They do no I/O or allocation.
 * Except for btree_page_check, they require a page that has passed that check.
 */
#ifndef TC_ENGINE_BTREE_PAGE_H
#define TC_ENGINE_BTREE_PAGE_H

#include "engine/btree/format.h"

/* A cell to be written: a fixed-size part, the key, and `rest` (the value or run reference in a
 * leaf). The slices are borrowed. */
struct btree_cell {
    uint8_t fixed[8];
    uint32_t fixed_len; /* 4 in a leaf, 8 in an inner page */
    struct tc_slice key;
    struct tc_slice rest;
};

static inline struct btree_page *btree_page_of(uint8_t *data) {
    return (struct btree_page *)(void *)data;
}

static inline const struct btree_slot *btree_page_slots(const struct btree_page *p) {
    return (const struct btree_slot *)(const void *)(p + 1);
}

static inline uint32_t btree_page_fixed_len(const struct btree_page *p) {
    return p->type == BTREE_LEAF ? 4 : 8;
}

static inline struct tc_slice btree_page_key(const struct btree_page *p, uint32_t i) {
    const struct btree_slot *s = &btree_page_slots(p)[i];
    return tc_slice((const uint8_t *)p + s->at + btree_page_fixed_len(p), s->key_len);
}

static inline uint32_t btree_page_u32(const uint8_t *at) {
    uint32_t v;
    memcpy(&v, at, sizeof v);
    return v;
}

static inline uint32_t btree_page_child(const struct btree_page *p, uint32_t i) {
    return btree_page_u32((const uint8_t *)p + btree_page_slots(p)[i].at);
}

static inline uint32_t btree_page_child_crc(const struct btree_page *p, uint32_t i) {
    return btree_page_u32((const uint8_t *)p + btree_page_slots(p)[i].at + 4);
}

/* For cell `i` of a leaf, return the length of the value, or whether the value is stored outside
 * the leaf in a run of pages (format.h). */
static inline uint32_t btree_page_value_len(const struct btree_page *p, uint32_t i) {
    return btree_page_u32((const uint8_t *)p + btree_page_slots(p)[i].at) & ~BTREE_VALUE_IN_RUN;
}

static inline bool btree_page_value_in_run(const struct btree_page *p, uint32_t i) {
    uint32_t v = btree_page_u32((const uint8_t *)p + btree_page_slots(p)[i].at);
    return (v & BTREE_VALUE_IN_RUN) != 0;
}

/* For cell `i` of a leaf, return the bytes after the key, which are either the value or a run
 * reference. */
static inline const uint8_t *btree_page_rest(const struct btree_page *p, uint32_t i) {
    const struct btree_slot *s = &btree_page_slots(p)[i];
    return (const uint8_t *)p + s->at + 4 + s->key_len;
}

/* Return the offset at which the cells end. */
static inline uint32_t btree_page_end(const struct btree_page *p) {
    return BTREE_PAGE_BYTES - p->trailer;
}

static inline uint32_t btree_page_room(const struct btree_page *p) {
    return BTREE_ROOM_BYTES(p->trailer);
}

/* Return the number of bytes that the slots and cells occupy. */
static inline uint32_t btree_page_used(const struct btree_page *p) {
    return BTREE_SLOT_BYTES * p->count + btree_page_end(p) - p->heap - p->hole;
}

static inline uint32_t btree_cell_bytes(const struct btree_cell *c) {
    return c->fixed_len + (uint32_t)c->key.len + (uint32_t)c->rest.len;
}

struct btree_cell btree_cell_inner(uint32_t child, uint32_t crc, struct tc_slice key);
struct btree_cell btree_cell_leaf(uint32_t value_len, struct tc_slice key, struct tc_slice rest);
/* Return cell `i`. Its slices point into `p`. */
struct btree_cell btree_page_cell(const struct btree_page *p, uint32_t i);
uint32_t btree_page_cell_bytes(const struct btree_page *p, uint32_t i);
struct btree_run_ref btree_page_ref(const struct btree_page *p, uint32_t i);

void btree_page_init(struct btree_page *p, enum btree_page_type type, uint8_t level,
                     uint16_t trailer);
/* Return the index of the first cell whose key is >= `key`, and set *ret_exact if the two keys
 * are equal. In an inner page, cell 0 sorts before every key, so the result is at least 1 unless
 * the page is empty. */
uint32_t btree_page_find(const struct btree_page *p, struct tc_slice key, bool *ret_exact);
/* In an inner page, return the index of the child that covers `key`. */
uint32_t btree_page_find_child(const struct btree_page *p, struct tc_slice key);
/* Insert `c` before cell `i`. Returns false, leaving `p` unchanged, if the cell does not fit.
 * `c` must not point into `p`. */
bool btree_page_add(struct btree_page *p, uint32_t i, const struct btree_cell *c);
void btree_page_remove(struct btree_page *p, uint32_t i);
/* Overwrite leaf cell `i` with `c` if both have the same length; otherwise return false. */
bool btree_page_overwrite(struct btree_page *p, uint32_t i, const struct btree_cell *c);
void btree_page_set_child(struct btree_page *p, uint32_t i, uint32_t child, uint32_t crc);
void btree_page_set_ref_crc(struct btree_page *p, uint32_t i, uint32_t crc);
/* Append cells [from, to) of `src` to `dst`. They must fit and sort after the existing cells. */
void btree_page_append(struct btree_page *dst, const struct btree_page *src, uint32_t from,
                       uint32_t to);
/* Keep only cells [0, count). */
void btree_page_truncate(struct btree_page *p, uint32_t count);
/* Recompute the page's `skip` and the `head` of each slot (format.h) after cells were appended. */
void btree_page_rehead(struct btree_page *p);
/* Choose the split point for inserting `c` before cell `i` of a full page. Returns how many
 * cells go in the left page, with `c` counted as one of the cells. The number is chosen so that
 * both halves fit and are as equal in size as possible. */
uint32_t btree_page_cut(const struct btree_page *p, uint32_t i, const struct btree_cell *c);
/* Validate the structure of an untrusted page: magic, type, cell bounds and sizes, key order and
 * slot heads. Returns NULL if it is valid, or a static description of the problem. The caller
 * must check `crc`, `group_id` and the page number. */
const char *btree_page_check(const struct btree_page *p);

#endif
