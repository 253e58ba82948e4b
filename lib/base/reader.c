#include "base/reader.h"

struct tc_reader tc_reader(struct tc_slice bytes) {
    return (struct tc_reader){.rest = bytes, .failed = false};
}

struct tc_slice tc_reader_bytes(struct tc_reader *r, uint64_t len) {
    if (r->failed || len > r->rest.len) {
        r->failed = true;
        return TC_SLICE_EMPTY;
    }
    struct tc_slice taken = tc_slice(r->rest.data, (size_t)len);
    r->rest = tc_slice_from(r->rest, (size_t)len);
    return taken;
}

static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "integers are copied as they are stored");

static inline uint64_t read_little_endian(struct tc_reader *r, size_t count) {
    struct tc_slice s = tc_reader_bytes(r, count);
    uint64_t v = 0;
    if (s.len == count)
        memcpy(&v, s.data, count);
    return v;
}

uint8_t tc_reader_u8(struct tc_reader *r) {
    return (uint8_t)read_little_endian(r, 1);
}

uint16_t tc_reader_u16(struct tc_reader *r) {
    return (uint16_t)read_little_endian(r, 2);
}

uint32_t tc_reader_u32(struct tc_reader *r) {
    return (uint32_t)read_little_endian(r, 4);
}

uint64_t tc_reader_u64(struct tc_reader *r) {
    return read_little_endian(r, 8);
}

uint64_t tc_reader_u64be(struct tc_reader *r) {
    return __builtin_bswap64(read_little_endian(r, 8));
}

static inline uint64_t read_varint(struct tc_reader *r) {
    uint64_t v = 0;
    for (size_t i = 0; i < r->rest.len && !r->failed; i++) {
        const uint8_t byte = r->rest.data[i];
        if (7 * i == 63 && byte > 1)
            break;
        v |= (uint64_t)(byte & 0x7f) << (7 * i);
        if ((byte & 0x80) == 0) {
            r->rest = tc_slice_from(r->rest, i + 1);
            return v;
        }
    }
    r->failed = true;
    return 0;
}

uint64_t tc_reader_varint(struct tc_reader *r) {
    return read_varint(r);
}

struct tc_slice tc_reader_lenbytes(struct tc_reader *r) {
    uint64_t len = read_varint(r);
    return tc_reader_bytes(r, len);
}
