/* The encoding of a row set's scratch file, which is a sequence of blocks. The file never outlives
 * its process, so the encoding has no version.
 *
 *   block  u32 bytes of the rest | the rows, encrypted at the block's offset (crypto/scratch.h)
 *   row    lenbytes key | u8 kind | lenbytes value
 *
 * The functions do no I/O. Decoded slices point into the input.
 */
#ifndef TC_ENGINE_ROWSET_BLOCK_H
#define TC_ENGINE_ROWSET_BLOCK_H

#include "base/buf.h"
#include "crypto/scratch.h"
#include "engine/rowset/rowset.h"

enum {
    ROWSET_BLOCK_HEADER_BYTES = 4,
    ROWSET_BLOCK_BYTES = 32 << 10, /* the row that reaches this size is the last of its block */
    ROWSET_BLOCK_BYTES_MAX = 2 * ROWSET_BLOCK_BYTES + ROWSET_ROW_BYTES_MAX,
};

void rowset_row_encode(const struct rowset_row *row, struct tc_buf *rows);
/* Decode the next row and advance `rows`. Return false at the end, or if the row is malformed. */
bool rowset_row_next(struct tc_slice *rows, struct rowset_row *ret_row);

/* Append a block with these encoded rows, which will be stored at `offset`. */
void rowset_block_encode(struct crypto_scratch *key, uint64_t offset, struct tc_slice rows,
                         struct tc_buf *out);
/* Return the size of the block that begins with `header`, or 0 if the header is invalid. */
size_t rowset_block_bytes(struct tc_slice header);
/* Decrypt the block that was read from `offset`, and return false if it is damaged. */
bool rowset_block_decode(const struct crypto_scratch *key, uint64_t offset, struct tc_buf *block,
                         struct tc_slice *ret_rows);

#endif
