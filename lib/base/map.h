/* tc_map: an open-addressing hash map from byte strings to pointers. The map copies its keys; the
 * caller owns the values. Use tc_map_u64_key for integer keys.
 *
 * Iteration order is deterministic for a given insertion history, because the hash seed is
 * constant. Even so, decisions in pure code must not depend on that order.
 * The map allocates on the heap. A zeroed struct is a valid empty map.
 */
#ifndef TC_BASE_MAP_H
#define TC_BASE_MAP_H

#include "base/slice.h"

struct tc_map_slot;

struct tc_map {
    struct tc_map_slot *slots;
    size_t cap;   /* power of two or 0 */
    size_t count; /* live entries */
    size_t dead;  /* tombstones */
};

void tc_map_deinit(struct tc_map *m);
/* Return the value for `key`, or NULL if there is none. */
void *tc_map_get(const struct tc_map *m, struct tc_slice key);
/* Insert or replace a value, which must not be NULL. Returns the previous value, or NULL. */
void *tc_map_put(struct tc_map *m, struct tc_slice key, void *value);
/* Returns the removed value, or NULL. */
void *tc_map_del(struct tc_map *m, struct tc_slice key);
/* Return the next entry, or false at the end. Start with *at = 0. The caller may delete the entry
 * that was just returned. */
bool tc_map_next(const struct tc_map *m, size_t *at, struct tc_slice *ret_key, void **ret_value);

static inline struct tc_slice tc_map_u64_key(const uint64_t *key) {
    return tc_slice(key, sizeof *key);
}

#endif
