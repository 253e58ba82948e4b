/* Storage keys, which define the order of a table's items, and ranges of such keys.
 *
 *    u64be XXH3-64(partition key value bytes) | escaped partition key | sort key
 *
 * The escaped partition key is its type byte, its bytes with 00 escaped as 00 FF, and the
 * terminator 00 00. The sort key comes last and so needs no escaping: it is the bytes of an S or B,
 * or the canonical encoding of an N. Items with the same partition key are therefore adjacent, in
 * sort key order. Values must have passed key_hash_check or key_range_check.
 *
 * The functions do no I/O; they append their output to the caller's buffers.
 */
#ifndef TC_CORE_KEY_H
#define TC_CORE_KEY_H

#include "base/buf.h"
#include "base/err.h"
#include "core/item/item.h"

enum {
    KEY_HASH_BYTES_MAX = 2048,  /* partition key value */
    KEY_RANGE_BYTES_MAX = 1024, /* sort key value */
    KEY_BYTES_MAX = 8 + 1 + 2 * KEY_HASH_BYTES_MAX + 2 + KEY_RANGE_BYTES_MAX,
    KEY_SEGMENTS_MAX = 1000000,
};

/* Check that the value is a valid partition key or sort key.
 *    Errors  TC_ETYPE   not S, N or B
 *            TC_EINVAL  empty
 *            TC_ELIMIT  too long */
TC_MUST_USE tc_err key_hash_check(struct item_value v);
TC_MUST_USE tc_err key_range_check(struct item_value v);

/* Append the hash and the escaped partition key. This is the common prefix of all items with that
 * partition key. */
void key_append_hash(struct tc_buf *out, struct item_value v);
/* Append the sort key, or a prefix of one for begins_with. */
void key_append_range(struct tc_buf *out, struct item_value v);

/* Append the smallest key that is greater than every key starting with `prefix`. If `prefix` is
 * empty or all 0xff, there is no such key and nothing is appended; an empty end of a range means
 * unbounded. */
void key_append_prefix_end(struct tc_buf *out, struct tc_slice prefix);

/* Append the range [start, end) of one segment of a parallel scan. The hash space is divided into
 * `count` equal segments. The first segment's `start` and the last segment's `end` are empty
 * (unbounded). Requires index < count <= KEY_SEGMENTS_MAX. */
void key_append_segment(uint32_t index, uint32_t count, struct tc_buf *start, struct tc_buf *end);

/* Return TC_ECORRUPT unless `key` is a well-formed storage key. ret_range_at, which may be NULL,
 * receives the offset of the sort key. */
TC_MUST_USE tc_err key_check(struct tc_slice key, size_t *ret_range_at);

/* Append a storage key in readable form: "partition key / sort key". Control characters and invalid
 * UTF-8 are written like \x1f, numbers in decimal, and binary values like 0x0123.
 *    key        any bytes, including a truncated key
 *    sort_type  the sort key's type, which the key does not record; 0 for index rows, in which
 *               every value has a type byte */
void key_append_text(struct tc_buf *out, struct tc_slice key, enum item_type sort_type);

/* Return true if `key` is in [start, end). An empty `end` is unbounded. */
static inline bool key_in_range(struct tc_slice key, struct tc_slice start, struct tc_slice end) {
    return tc_slice_cmp(key, start) >= 0 && (end.len == 0 || tc_slice_cmp(key, end) < 0);
}

#endif
