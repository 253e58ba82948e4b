#include "base/ascii.h"

enum {
    BLOCK_BYTES = 8, /* the compiler vectorizes blocks of a fixed size */
};

static inline bool differs(const uint8_t *a, const uint8_t *b, size_t len) {
    uint8_t bits = 0;
    for (size_t i = 0; i < len; i++)
        bits |= (uint8_t)(tc_ascii_lower(a[i]) ^ tc_ascii_lower(b[i]));
    return bits != 0;
}

bool tc_ascii_bytes_eq(const uint8_t *a, const uint8_t *b, size_t len) {
    if (len < BLOCK_BYTES)
        return !differs(a, b, len);
    const size_t last = len - BLOCK_BYTES; /* this block may overlap the one before it */
    for (size_t at = 0; at < last; at += BLOCK_BYTES)
        if (differs(a + at, b + at, BLOCK_BYTES))
            return false;
    return !differs(a + last, b + last, BLOCK_BYTES);
}
