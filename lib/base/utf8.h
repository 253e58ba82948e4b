/* Strict UTF-8 (RFC 3629): no surrogates, no overlong forms, nothing above U+10FFFF. */
#ifndef TC_BASE_UTF8_H
#define TC_BASE_UTF8_H

#include "base/slice.h"

/* Return the length (1 to 4) of the character at `at`, or 0 if it is malformed. Requires at <
 * end. */
size_t tc_utf8_char(const uint8_t *at, const uint8_t *end);
bool tc_utf8_valid(struct tc_slice text);

/* Return true if the eight bytes at `at` are all ASCII. */
static inline bool tc_utf8_ascii8(const uint8_t *at) {
    uint64_t word;
    memcpy(&word, at, sizeof word);
    return (word & 0x8080808080808080u) == 0;
}

#endif
