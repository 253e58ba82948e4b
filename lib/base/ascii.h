/* Comparison of names that ignore the case of ASCII letters, whatever the locale is. */
#ifndef TC_BASE_ASCII_H
#define TC_BASE_ASCII_H

#include "base/slice.h"

static inline uint8_t tc_ascii_lower(uint8_t c) {
    return c >= 'A' && c <= 'Z' ? (uint8_t)(c - 'A' + 'a') : c;
}

/* Compare `len` bytes. */
bool tc_ascii_bytes_eq(const uint8_t *a, const uint8_t *b, size_t len);

static inline bool tc_ascii_eq(struct tc_slice a, struct tc_slice b) {
    return a.len == b.len && tc_ascii_bytes_eq(a.data, b.data, a.len);
}

#endif
