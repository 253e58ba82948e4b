/* The Bloom filter of an immutable tree.
 *
 * The filter is divided by key range, so it is built in constant memory, and only the parts in use
 * are cached. All bits of a key are in one line of 64 bytes, so a test misses the CPU cache once
 * (Putze, Sanders and Singler, "Cache-, Hash- and Space-Efficient Bloom Filters", 2007). The
 * constants are part of the file format. */
#include "base/hash.h"
#include "engine/btree/btree_private.h"
#include "engine/btree/immutable.h"

#define FILTER_SEED 0x7465726365742d66ull
#define PROBE_STEP  0x9e3779b1u

enum {
    BITS_PER_KEY = 10,
    PROBES = 6,
    LINE_BYTES = 64,
    LINE_BITS = 8 * LINE_BYTES,
    PROBE_SHIFT = 23, /* leaves the 9 bits that select a bit of the line */
};

static_assert(4 + BTREE_KEY_BYTES_MAX + BTREE_FILTER_KEYS * BITS_PER_KEY / 8 + LINE_BYTES <=
                  BTREE_CELL_BYTES_MAX(BTREE_TRAILER_BYTES),
              "a filter item stays in its leaf");

uint64_t btree__filter_hash(struct tc_slice key) {
    return tc_hash64(key, FILTER_SEED);
}

static size_t line_offset(uint64_t hash, size_t filter_bytes) {
    return (size_t)(((hash >> 32) * (filter_bytes / LINE_BYTES)) >> 32) * LINE_BYTES;
}

static uint32_t next_bit(uint32_t *state) {
    *state *= PROBE_STEP;
    return *state >> PROBE_SHIFT;
}

void btree__filter_build(const uint64_t *hashes, size_t count, struct tc_buf *out) {
    TC_ASSERT(count > 0 && count <= BTREE_FILTER_KEYS);
    size_t bytes = (count * BITS_PER_KEY + LINE_BITS - 1) / LINE_BITS * LINE_BYTES;
    tc_buf_clear(out);
    memset(tc_buf_extend(out, bytes), 0, bytes);
    for (size_t i = 0; i < count; i++) {
        uint8_t *line = out->data + line_offset(hashes[i], bytes);
        uint32_t state = (uint32_t)hashes[i];
        for (int k = 0; k < PROBES; k++) {
            uint32_t bit = next_bit(&state);
            line[bit / 8] |= (uint8_t)(1u << bit % 8);
        }
    }
}

bool btree__filter_test(struct tc_slice filter, uint64_t hash) {
    if (filter.len < LINE_BYTES)
        return true;
    const uint8_t *line = filter.data + line_offset(hash, filter.len);
    uint32_t state = (uint32_t)hash;
    for (int k = 0; k < PROBES; k++) {
        uint32_t bit = next_bit(&state);
        if ((line[bit / 8] >> bit % 8 & 1) == 0)
            return false;
    }
    return true;
}

static tc_err test_leaf(const struct btree_page *leaf, struct tc_slice key) {
    bool exact = false;
    uint32_t after = btree_page_find(leaf, key, &exact);
    after += exact;
    if (after == 0)
        return TC_ENOTFOUND; /* the key precedes the tree's first key */
    if (btree_page_value_in_run(leaf, after - 1))
        return TC_OK;
    struct tc_slice filter =
        tc_slice(btree_page_rest(leaf, after - 1), btree_page_value_len(leaf, after - 1));
    return btree__filter_test(filter, btree__filter_hash(key)) ? TC_OK : TC_ENOTFOUND;
}

tc_err btree_filter_test(struct btree *t, struct tc_slice key) {
    if (!t->immutable)
        return TC_OK;
    TC_TRY(btree__begin_operation(t));
    const struct btree_super *super = &t->durable->super;
    uint32_t page = super->filter_root, crc = super->filter_crc;
    for (uint32_t level = super->filter_levels; level-- > 0;) {
        struct btree_frame *f = NULL;
        const char *what = NULL;
        tc_err err = btree__load(t, page, crc, level, &f, &what);
        if (err == TC_ECORRUPT)
            btree__record_damage(t, page, what);
        TC_TRY(err);
        const struct btree_page *p = btree__page(f);
        if (level == 0)
            return test_leaf(p, key);
        uint32_t child = btree_page_find_child(p, key);
        page = btree_page_child(p, child);
        crc = btree_page_child_crc(p, child);
    }
    return TC_OK;
}
