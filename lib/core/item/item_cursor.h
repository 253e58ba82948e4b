/* Steps through item bytes that have not been checked. The functions are inline, because they run
 * for every name and value of every item that is read. */
#ifndef TC_CORE_ITEM_CURSOR_H
#define TC_CORE_ITEM_CURSOR_H

#include "base/err.h"
#include "base/slice.h"

struct item_cursor {
    const uint8_t *at;
    const uint8_t *end;
};

static inline struct item_cursor item_cursor(struct tc_slice s) {
    return (struct item_cursor){s.data, tc_slice_end(s)};
}

static inline size_t item_cursor_left(const struct item_cursor *c) {
    return (size_t)(c->end - c->at);
}

/* Return TC_ECORRUPT unless a varint of minimal length follows. */
TC_MUST_USE static inline tc_err item_take_varint(struct item_cursor *c, uint64_t *ret_value) {
    if (__builtin_expect(c->at != c->end && *c->at < 0x80, 1)) {
        *ret_value = *c->at++;
        return TC_OK;
    }
    uint64_t v = 0;
    for (unsigned shift = 0; shift < 63 && c->at != c->end; shift += 7) {
        const uint8_t byte = *c->at++;
        v |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80) {
            *ret_value = v;
            return byte == 0 ? TC_ECORRUPT : TC_OK;
        }
    }
    return TC_ECORRUPT;
}

/* Return TC_ECORRUPT unless a length and that many bytes follow. */
TC_MUST_USE static inline __attribute__((always_inline)) tc_err
item_take_lenbytes(struct item_cursor *c, struct tc_slice *ret_bytes) {
    uint64_t len;
    if (item_take_varint(c, &len) != TC_OK || len > item_cursor_left(c))
        return TC_ECORRUPT;
    *ret_bytes = tc_slice(c->at, (size_t)len);
    c->at += len;
    return TC_OK;
}

/* Return true if the name or set element `b` may follow `a`. The first byte usually decides. */
static inline bool item_is_ascending(struct tc_slice a, struct tc_slice b) {
    return (a.len > 0 && b.len > 0 && a.data[0] < b.data[0]) || tc_slice_cmp(a, b) < 0;
}

#endif
