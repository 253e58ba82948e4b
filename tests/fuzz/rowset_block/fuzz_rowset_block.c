/* Decodes arbitrary bytes as a block of a row set's scratch file, both as the entire block and as
 * the rows of a block with a valid tag. Rows that decode must survive a round trip. */
#include "base/assert.h"
#include "engine/rowset/block.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_round_trip(const struct rowset_row *row) {
    struct tc_buf encoded = {0};
    struct rowset_row again;
    rowset_row_encode(row, &encoded);
    struct tc_slice rest = tc_buf_slice(&encoded);
    TC_ASSERT(rowset_row_next(&rest, &again) && rest.len == 0);
    TC_ASSERT(tc_slice_eq(again.key, row->key) && tc_slice_eq(again.value, row->value));
    TC_ASSERT(again.kind == row->kind && row->key.len > 0);
    tc_buf_deinit(&encoded);
}

static bool decode_block(const struct crypto_scratch *key, uint64_t offset, struct tc_slice block) {
    struct tc_buf copy = {0};
    struct tc_slice rows;
    struct rowset_row row;
    TC_ASSERT(rowset_block_bytes(block) <= ROWSET_BLOCK_BYTES_MAX);
    tc_buf_append_slice(&copy, block);
    const bool intact = rowset_block_decode(key, offset, &copy, &rows);
    while (intact && rowset_row_next(&rows, &row))
        check_round_trip(&row);
    tc_buf_deinit(&copy);
    return intact;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct crypto_scratch key = {0};
    struct tc_buf block = {0};
    if (size == 0 || size > ROWSET_ROW_BYTES_MAX)
        return 0;
    rowset_block_encode(&key, /* offset= */ 1, tc_slice(data, size), &block);
    TC_ASSERT(decode_block(&key, /* offset= */ 1, tc_buf_slice(&block)));
    TC_ASSERT(!decode_block(&key, /* offset= */ 2, tc_buf_slice(&block)));
    TC_ASSERT(!decode_block(&key, /* offset= */ 1, tc_slice(data, size)));
    tc_buf_deinit(&block);
    crypto_scratch_deinit(&key);
    return 0;
}
