#include "core/reshape/shards.h"

static bool is_inside(struct tc_slice key, struct tc_slice start, struct tc_slice end) {
    return tc_slice_cmp(key, start) > 0 && (end.len == 0 || tc_slice_cmp(key, end) < 0);
}

size_t reshape_shards_in(struct reshape_shards shards, struct tc_slice start, struct tc_slice end) {
    size_t count = 1;
    for (size_t i = 0; i < shards.count; i++)
        count += is_inside(shards.starts[i], start, end);
    return count;
}

/* Return the eight bytes at `offset` as a big-endian number, padded with zeros. */
static uint64_t number_at(struct tc_slice key, size_t offset) {
    uint64_t n = 0;
    for (size_t i = offset; i < offset + 8; i++)
        n = n << 8 | (i < key.len ? key.data[i] : 0u);
    return n;
}

/* The common prefix is skipped, because all three keys may be in one item collection. */
static bool is_nearer_below(struct tc_slice below, struct tc_slice key, struct tc_slice above) {
    size_t at = 0;
    while (at < below.len && at < above.len && below.data[at] == above.data[at])
        at++;
    return number_at(key, at) - number_at(below, at) <= number_at(above, at) - number_at(key, at);
}

struct tc_slice reshape_shards_nearest(struct reshape_shards shards, struct tc_slice start,
                                       struct tc_slice end, struct tc_slice key) {
    struct tc_slice below = TC_SLICE_EMPTY, above = TC_SLICE_EMPTY;
    for (size_t i = 0; i < shards.count; i++) {
        const struct tc_slice boundary = shards.starts[i];
        if (!is_inside(boundary, start, end))
            continue;
        if (tc_slice_eq(boundary, key))
            return key;
        if (is_inside(boundary, below, key))
            below = boundary;
        else if (is_inside(boundary, key, above))
            above = boundary;
    }
    if (above.len == 0)
        return below.len > 0 ? below : key;
    return below.len > 0 && is_nearer_below(below, key, above) ? below : above;
}
