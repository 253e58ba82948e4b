#include "engine/rowset/block.h"

#include "base/crc32c.h"
#include "base/reader.h"

void rowset_row_encode(const struct rowset_row *row, struct tc_buf *rows) {
    tc_buf_append_varint(rows, row->key.len);
    tc_buf_append_slice(rows, row->key);
    tc_buf_append_u8(rows, (uint8_t)row->kind);
    tc_buf_append_varint(rows, row->value.len);
    tc_buf_append_slice(rows, row->value);
}

bool rowset_row_next(struct tc_slice *rows, struct rowset_row *ret_row) {
    struct tc_reader r = tc_reader(*rows);
    struct tc_slice key = tc_reader_lenbytes(&r);
    uint8_t kind = tc_reader_u8(&r);
    struct tc_slice value = tc_reader_lenbytes(&r);
    if (!tc_reader_ok(&r) || key.len == 0 || kind > ROWSET_HASH)
        return false;
    *rows = r.rest;
    *ret_row = (struct rowset_row){.key = key, .value = value, .kind = (enum rowset_kind)kind};
    return true;
}

/* The offset is included in order to detect a block that was written to the wrong place. */
static uint32_t checksum(uint64_t offset, struct tc_slice rows) {
    return tc_crc32c(tc_crc32c(0, &offset, sizeof offset), rows.data, rows.len);
}

void rowset_block_encode(uint64_t offset, struct tc_slice rows, struct tc_buf *out) {
    tc_buf_append_u32(out, checksum(offset, rows));
    tc_buf_append_u32(out, (uint32_t)rows.len);
    tc_buf_append_slice(out, rows);
}

size_t rowset_block_bytes(struct tc_slice header) {
    struct tc_reader r = tc_reader(header);
    (void)tc_reader_u32(&r);
    size_t len = tc_reader_u32(&r);
    bool valid = len > 0 && len <= ROWSET_BLOCK_BYTES_MAX - ROWSET_BLOCK_HEADER_BYTES;
    return valid ? ROWSET_BLOCK_HEADER_BYTES + len : 0;
}

bool rowset_block_decode(uint64_t offset, struct tc_slice block, struct tc_slice *ret_rows) {
    struct tc_reader r = tc_reader(block);
    if (block.len == 0 || rowset_block_bytes(block) != block.len)
        return false;
    *ret_rows = tc_slice_from(block, ROWSET_BLOCK_HEADER_BYTES);
    return tc_reader_u32(&r) == checksum(offset, *ret_rows);
}
