/* A cursor over item bytes. The helpers here assert on malformed input, so they require checked
 * bytes; item_cursor.h has those for untrusted ones. */
#ifndef TC_CORE_ITEM_PRIVATE_H
#define TC_CORE_ITEM_PRIVATE_H

#include "base/assert.h"
#include "core/item/item.h"
#include "core/item/item_cursor.h"

static inline __attribute__((always_inline)) uint64_t item__varint(struct item_cursor *c) {
    TC_ASSERT(c->at < c->end);
    uint64_t v = *c->at++;
    if (__builtin_expect(v < 0x80, 1))
        return v;
    v &= 0x7f;
    for (unsigned shift = 7; shift < 64; shift += 7) {
        TC_ASSERT(c->at < c->end);
        const uint8_t byte = *c->at++;
        v |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80)
            break;
    }
    return v;
}

static inline struct tc_slice item__bytes(struct item_cursor *c, uint64_t len) {
    TC_ASSERT(len <= item_cursor_left(c));
    const struct tc_slice s = tc_slice(c->at, (size_t)len);
    c->at += len;
    return s;
}

static inline __attribute__((always_inline)) struct tc_slice item__lenbytes(struct item_cursor *c) {
    const uint64_t len = item__varint(c);
    return item__bytes(c, len);
}

#endif
