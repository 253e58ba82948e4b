/* Decodes arbitrary bytes as a block of a row set's scratch file, both as the entire block and as
 * the rows of a block with a valid checksum. Rows that decode must survive a round trip. */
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

static bool decode_block(uint64_t offset, struct tc_slice block) {
    struct tc_slice rows;
    struct rowset_row row;
    TC_ASSERT(rowset_block_bytes(block) <= ROWSET_BLOCK_BYTES_MAX);
    if (!rowset_block_decode(offset, block, &rows))
        return false;
    while (rowset_row_next(&rows, &row))
        check_round_trip(&row);
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct tc_buf block = {0};
    (void)decode_block(/* offset= */ 0, tc_slice(data, size));
    if (size == 0 || size > ROWSET_ROW_BYTES_MAX)
        return 0;
    rowset_block_encode(/* offset= */ 1, tc_slice(data, size), &block);
    TC_ASSERT(decode_block(/* offset= */ 1, tc_buf_slice(&block)));
    TC_ASSERT(!decode_block(/* offset= */ 2, tc_buf_slice(&block)));
    tc_buf_deinit(&block);
    return 0;
}
