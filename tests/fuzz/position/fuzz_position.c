/* A position that decodes has every key attribute, and the storage key of those attributes decodes
 * to them again.
 *
 *    input   u8 shape | u8 types | storage key
 */
#include "base/assert.h"
#include "core/index/index.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum {
    HAS_RANGE = 1, /* bits of the shape; the upper four give a global index's attribute counts */
    IS_INDEX = 2,
    IS_GLOBAL = 4,
    SHARES_KEY = 8,
    SHORT_BYTES = 900, /* a shorter key exceeds no limit, and is not hashed */
};

static struct index_attr attr_of(size_t i, uint8_t types) {
    static const enum item_type by_bits[] = {ITEM_S, ITEM_N, ITEM_B, ITEM_B};
    return (struct index_attr){tc_slice(&"abcdefghij"[i], 1), by_bits[types >> (i % 4 * 2) & 3]};
}

static struct index_def def_of(uint8_t shape, uint8_t types) {
    if (!(shape & IS_GLOBAL))
        return (struct index_def){.id = 1,
                                  .hash = {attr_of(0, types)},
                                  .hash_count = 1,
                                  .range = {attr_of(2, types)},
                                  .range_count = 1};
    struct index_def def = {.id = 1, .global = true, .hash_count = 1u + (shape >> 4 & 3u)};
    size_t next = shape & SHARES_KEY ? 1 : 2;
    def.range_count = (1u << (shape >> 6)) / 2; /* 0, 1, 2 or 4 */
    for (size_t i = 0; i < def.hash_count; i++)
        def.hash[i] = attr_of(next++, types);
    for (size_t i = 0; i < def.range_count; i++)
        def.range[i] = attr_of(next++, types);
    return def;
}

static void check_round_trip(const struct index_schema *s, const struct index_def *def,
                             struct tc_slice key) {
    struct tc_buf base = {0}, row = {0}, again = {0};
    bool encoded = index_base_key(s, key, &base) &&
                   (def == NULL || index_row_key(s, def, key, tc_buf_slice(&base), &row));
    if (key.len < SHORT_BYTES) {
        TC_ASSERT(encoded);
        TC_ASSERT(index_position_decode(s, def, tc_buf_slice(def ? &row : &base), &again) == TC_OK);
        TC_ASSERT(tc_slice_eq(tc_buf_slice(&again), key));
    }
    tc_buf_deinit(&base);
    tc_buf_deinit(&row);
    tc_buf_deinit(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    if (size < 2)
        return 0;
    const uint8_t shape = data[0], types = data[1];
    const struct index_schema s = {
        .hash = attr_of(0, types), .range = attr_of(1, types), .has_range = shape & HAS_RANGE};
    const struct index_def index = def_of(shape, types), *def = shape & IS_INDEX ? &index : NULL;
    struct tc_buf key = {0};
    if (index_position_decode(&s, def, tc_slice(data + 2, size - 2), &key) == TC_OK)
        check_round_trip(&s, def, tc_buf_slice(&key));
    tc_buf_deinit(&key);
    return 0;
}
