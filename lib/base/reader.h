/* tc_reader: a bounds-checked cursor over untrusted bytes.
 *
 * A read past the end puts the reader in a failed state, and all later reads return zero or an
 * empty slice. A decoder can therefore read a complete structure and call tc_reader_ok once at the
 * end. Integers are little-endian, unless the function name ends in "be".
 */
#ifndef TC_BASE_READER_H
#define TC_BASE_READER_H

#include "base/slice.h"

struct tc_reader {
    struct tc_slice rest;
    bool failed;
};

struct tc_reader tc_reader(struct tc_slice bytes);
uint8_t tc_reader_u8(struct tc_reader *r);
uint16_t tc_reader_u16(struct tc_reader *r);
uint32_t tc_reader_u32(struct tc_reader *r);
uint64_t tc_reader_u64(struct tc_reader *r);
uint64_t tc_reader_u64be(struct tc_reader *r);
/* Read a LEB128 number. The reader fails if it is truncated or exceeds 64 bits. */
uint64_t tc_reader_varint(struct tc_reader *r);
/* Read len bytes. The result points into the source. */
struct tc_slice tc_reader_bytes(struct tc_reader *r, uint64_t len);
/* Read a varint length followed by that many bytes. */
struct tc_slice tc_reader_lenbytes(struct tc_reader *r);

static inline bool tc_reader_ok(const struct tc_reader *r) {
    return !r->failed;
}

static inline bool tc_reader_at_end(const struct tc_reader *r) {
    return !r->failed && r->rest.len == 0;
}

#endif
