/* DynamoDB numbers: zero, or up to 38 significant decimal digits with a magnitude from 1E-130 to
 * 9.99..E+125.
 *
 * The module does no I/O and allocates nothing. The encoding is canonical (equal numbers have equal
 * bytes), and tc_slice_cmp orders encoded numbers by value. Layout
 * (docs/internals/formats/item.md):
 *
 *    u8  class     0x00 negative, 0x80 zero (nothing follows), 0xff positive
 *    u8  exponent  decimal exponent of the leading digit + 130; complemented when negative
 *    u8* pairs     two significant digits each, d1*10 + d2 + 1, no trailing 00 pair, an odd last
 *                  digit padded with 0; complemented when negative, and then terminated by 0xff
 *
 * Invariant: the first digit is not 0, and the last pair is not 00.
 */
#ifndef TC_CORE_NUMBER_H
#define TC_CORE_NUMBER_H

#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"

enum {
    NUMBER_DIGITS_MAX = 38,
    NUMBER_EXPONENT_MIN = -130,
    NUMBER_EXPONENT_MAX = 125,
    NUMBER_BYTES_MAX = 2 + NUMBER_DIGITS_MAX / 2 + 1,
    NUMBER_TEXT_BYTES_MAX = 3 + 129 + NUMBER_DIGITS_MAX, /* "-0." 129 zeros, 38 digits */
};

struct number {
    uint8_t len;
    uint8_t bytes[NUMBER_BYTES_MAX];
};

/* Why a number was rejected. DynamoDB has a separate message for each reason. */
enum number_fault {
    NUMBER_FAULT_NONE,
    NUMBER_FAULT_SYNTAX,
    NUMBER_FAULT_OVERFLOW,
    NUMBER_FAULT_UNDERFLOW,
    NUMBER_FAULT_DIGITS,
};

static inline struct tc_slice number_slice(const struct number *n) {
    return tc_slice(n->bytes, n->len);
}

/* Parse decimal text of the form [+-] digits [. digits] [eE [+-] digits]. There must be at least
 * one digit before or after the point.
 *    ret_fault  also set on success; may be NULL
 *    Errors     TC_EINVAL  not a number
 *               TC_ELIMIT  more than 38 significant digits, or the magnitude is out of range */
TC_MUST_USE tc_err number_parse(struct tc_slice text, struct number *ret_number,
                                enum number_fault *ret_fault);
void number_from_u64(uint64_t v, struct number *ret_number);
/* Fails with TC_ELIMIT if the number is negative, fractional or above UINT64_MAX. */
TC_MUST_USE tc_err number_to_u64(struct tc_slice number, uint64_t *ret_value);
/* Like number_to_u64, but round a fraction up. */
TC_MUST_USE tc_err number_ceil_u64(struct tc_slice number, uint64_t *ret_value);
/* Append a checked number as decimal text without an exponent, such as "-0.001" or "100000". */
void number_append_text(struct tc_buf *out, struct tc_slice number);
/* Write the same text to `to`, which has room for NUMBER_TEXT_BYTES_MAX, and return its end. */
uint8_t *number_put_text(uint8_t *to, struct tc_slice number);
/* Return TC_ECORRUPT unless the untrusted bytes are exactly one canonical number. */
TC_MUST_USE tc_err number_check(struct tc_slice bytes);

/* Compute a + b or a - b exactly. Both must be checked numbers.
 *    Errors  TC_ELIMIT  the result is out of range or has more than 38 digits. ret_fault (may be
 *                       NULL) says which; the range is checked first. */
TC_MUST_USE tc_err number_add(struct tc_slice a, struct tc_slice b, struct number *ret_sum,
                              enum number_fault *ret_fault);
TC_MUST_USE tc_err number_subtract(struct tc_slice a, struct tc_slice b,
                                   struct number *ret_difference, enum number_fault *ret_fault);

/* Return the size according to DynamoDB's rules: one byte, plus one for every two significant
 * digits before the point, one for every two after it, and one if the number is negative. */
uint64_t number_size_bytes(struct tc_slice number);
/* Return DynamoDB's message for a fault. For NUMBER_FAULT_SYNTAX, the caller appends ": " and the
 * input unless the input is empty. */
const char *number_fault_text(enum number_fault fault);

#endif
