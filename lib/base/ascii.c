#include "base/ascii.h"

#define EACH_BYTE(value) (UINT64_C(0x0101010101010101) * (value))

enum {
    WORD_BYTES = sizeof(uint64_t),
};

/* Read eight bytes in lower case. Each sum sets the top bit of the bytes that reach its bound. */
static inline uint64_t lower_word(const uint8_t *bytes) {
    uint64_t word;
    memcpy(&word, bytes, sizeof word);
    const uint64_t low_bits = word & EACH_BYTE(0x7f);
    const uint64_t from_a = low_bits + EACH_BYTE(0x80 - 'A');
    const uint64_t beyond_z = low_bits + EACH_BYTE(0x7f - 'Z');
    const uint64_t is_upper = from_a & ~beyond_z & ~word & EACH_BYTE(0x80);
    return word | is_upper >> 2;
}

bool tc_ascii_bytes_eq(const uint8_t *a, const uint8_t *b, size_t len) {
    if (len < WORD_BYTES) {
        for (size_t i = 0; i < len; i++)
            if (tc_ascii_lower(a[i]) != tc_ascii_lower(b[i]))
                return false;
        return true;
    }
    const size_t last = len - WORD_BYTES; /* this word may overlap the one before it */
    for (size_t at = 0; at < last; at += WORD_BYTES)
        if (lower_word(a + at) != lower_word(b + at))
            return false;
    return lower_word(a + last) == lower_word(b + last);
}
