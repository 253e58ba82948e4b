#include "engine/rowset/block.h"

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

void rowset_block_encode(struct crypto_scratch *key, uint64_t offset, struct tc_slice rows,
                         struct tc_buf *out) {
    tc_buf_append_u32(out, (uint32_t)(CRYPTO_STAMP_BYTES + rows.len));
    crypto_scratch_encrypt(key, offset, rows, out);
}

size_t rowset_block_bytes(struct tc_slice header) {
    struct tc_reader r = tc_reader(header);
    size_t len = tc_reader_u32(&r);
    bool valid =
        len > CRYPTO_STAMP_BYTES && len <= ROWSET_BLOCK_BYTES_MAX - ROWSET_BLOCK_HEADER_BYTES;
    return valid ? ROWSET_BLOCK_HEADER_BYTES + len : 0;
}

bool rowset_block_decode(const struct crypto_scratch *key, uint64_t offset, struct tc_buf *block,
                         struct tc_slice *ret_rows) {
    if (block->len == 0 || rowset_block_bytes(tc_buf_slice(block)) != block->len)
        return false;
    return crypto_scratch_decrypt(key, offset, block->data + ROWSET_BLOCK_HEADER_BYTES,
                                  block->len - ROWSET_BLOCK_HEADER_BYTES, ret_rows);
}
