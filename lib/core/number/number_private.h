/* The encoding and the unpacked form of a number, shared by parsing, printing and arithmetic. */
#ifndef TC_CORE_NUMBER_PRIVATE_H
#define TC_CORE_NUMBER_PRIVATE_H

#include "core/number/number.h"

enum {
    CLASS_NEGATIVE = 0x00,
    CLASS_ZERO = 0x80,
    CLASS_POSITIVE = 0xff,
    EXPONENT_BIAS = -NUMBER_EXPONENT_MIN,
    PAIR_MAX = 100,
    NEGATIVE_END = 0xff,
};

/* Value = (negative ? -1 : 1) * 0.d1 d2 d3 .. * 10^(exponent + 1), d1 != 0; count 0: zero.
 * Digits are 0..9, without trailing zeros. */
struct number_digits {
    bool negative;
    int exponent; /* of the leading digit */
    unsigned count;
    uint8_t digit[NUMBER_DIGITS_MAX];
};

/* Set *ret_fault unless ret_fault is NULL, and return the matching error code. */
tc_err number__fail(enum number_fault fault, enum number_fault *ret_fault);
/* Decode a checked number. */
void number__unpack(struct tc_slice bytes, struct number_digits *ret_digits);
/* Encode a number. Returns TC_ELIMIT if the exponent is out of range. */
TC_MUST_USE tc_err number__pack(const struct number_digits *d, struct number *ret_number,
                                enum number_fault *ret_fault);

#endif
