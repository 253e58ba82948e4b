/* Converts numbers to 32-bit floats with integer arithmetic. Vector indexes store the results, so
 * they must never change. */
#include "core/number/number_float.h"

#include "core/number/number_private.h"

enum {
    PAIRS_MAX = 9,     /* 18 digits fit in 64 bits */
    DECIMAL_MIN = -46, /* with a lower exponent, a number rounds to zero */
    DECIMAL_MAX = 38,
    POWER_MIN = DECIMAL_MIN + 1 - 2 * PAIRS_MAX,
    LOG2_OF_TEN_Q16 = 217706,
    BINARY_MIN = -126, /* the exponent of the smallest normal float */
    FRACTION_BITS = 23,
    INFINITY_BITS = 0x7f800000,
};

/* The first 64 bits of each power of ten from POWER_MIN on. */
static const uint64_t powers[DECIMAL_MAX - POWER_MIN] = {
    0xd29fe4b18e88640e, 0x83a3eeeef9153e89, 0xa48ceaaab75a8e2b, 0xcdb02555653131b6,
    0x808e17555f3ebf11, 0xa0b19d2ab70e6ed6, 0xc8de047564d20a8b, 0xfb158592be068d2e,
    0x9ced737bb6c4183d, 0xc428d05aa4751e4c, 0xf53304714d9265df, 0x993fe2c6d07b7fab,
    0xbf8fdb78849a5f96, 0xef73d256a5c0f77c, 0x95a8637627989aad, 0xbb127c53b17ec159,
    0xe9d71b689dde71af, 0x9226712162ab070d, 0xb6b00d69bb55c8d1, 0xe45c10c42a2b3b05,
    0x8eb98a7a9a5b04e3, 0xb267ed1940f1c61c, 0xdf01e85f912e37a3, 0x8b61313bbabce2c6,
    0xae397d8aa96c1b77, 0xd9c7dced53c72255, 0x881cea14545c7575, 0xaa242499697392d2,
    0xd4ad2dbfc3d07787, 0x84ec3c97da624ab4, 0xa6274bbdd0fadd61, 0xcfb11ead453994ba,
    0x81ceb32c4b43fcf4, 0xa2425ff75e14fc31, 0xcad2f7f5359a3b3e, 0xfd87b5f28300ca0d,
    0x9e74d1b791e07e48, 0xc612062576589dda, 0xf79687aed3eec551, 0x9abe14cd44753b52,
    0xc16d9a0095928a27, 0xf1c90080baf72cb1, 0x971da05074da7bee, 0xbce5086492111aea,
    0xec1e4a7db69561a5, 0x9392ee8e921d5d07, 0xb877aa3236a4b449, 0xe69594bec44de15b,
    0x901d7cf73ab0acd9, 0xb424dc35095cd80f, 0xe12e13424bb40e13, 0x8cbccc096f5088cb,
    0xafebff0bcb24aafe, 0xdbe6fecebdedd5be, 0x89705f4136b4a597, 0xabcc77118461cefc,
    0xd6bf94d5e57a42bc, 0x8637bd05af6c69b5, 0xa7c5ac471b478423, 0xd1b71758e219652b,
    0x83126e978d4fdf3b, 0xa3d70a3d70a3d70a, 0xcccccccccccccccc, 0x8000000000000000,
    0xa000000000000000, 0xc800000000000000, 0xfa00000000000000, 0x9c40000000000000,
    0xc350000000000000, 0xf424000000000000, 0x9896800000000000, 0xbebc200000000000,
    0xee6b280000000000, 0x9502f90000000000, 0xba43b74000000000, 0xe8d4a51000000000,
    0x9184e72a00000000, 0xb5e620f480000000, 0xe35fa931a0000000, 0x8e1bc9bf04000000,
    0xb1a2bc2ec5000000, 0xde0b6b3a76400000, 0x8ac7230489e80000, 0xad78ebc5ac620000,
    0xd8d726b7177a8000, 0x878678326eac9000, 0xa968163f0a57b400, 0xd3c21bcecceda100,
    0x84595161401484a0, 0xa56fa5b99019a5c8, 0xcecb8f27f4200f3a, 0x813f3978f8940984,
    0xa18f07d736b90be5, 0xc9f2c9cd04674ede, 0xfc6f7c4045812296, 0x9dc5ada82b70b59d,
    0xc5371912364ce305, 0xf684df56c3e01bc6, 0x9a130b963a6c115c, 0xc097ce7bc90715b3,
    0xf0bdc21abb48db20};

/* Round mantissa * 2^exponent to the nearest float, and a tie to an even one. */
static inline uint32_t round_to_float(uint64_t mantissa, int exponent) {
    const int leading = exponent + 63 - __builtin_clzll(mantissa);
    const int stored = leading > BINARY_MIN ? leading : BINARY_MIN;
    const int dropped = stored - FRACTION_BITS - exponent;
    if (dropped > 63)
        return 0;
    mantissa += (UINT64_C(1) << (dropped - 1)) - 1 + (mantissa >> dropped & 1);
    return ((uint32_t)(stored - BINARY_MIN) << FRACTION_BITS) + (uint32_t)(mantissa >> dropped);
}

/* The class of a nonzero number is the complement of the mask that its other bytes have. */
static uint8_t mask_of(struct tc_slice number) {
    return (uint8_t)~number.data[0];
}

static int exponent_of(struct tc_slice number) {
    return (number.data[1] ^ mask_of(number)) - EXPONENT_BIAS;
}

/* The result is at least INFINITY_BITS if the number is too large. */
static inline uint32_t magnitude_of(struct tc_slice number) {
    __extension__ typedef unsigned __int128 u128;
    const uint8_t mask = mask_of(number);
    const int decimal = exponent_of(number);
    if (decimal < DECIMAL_MIN || decimal > DECIMAL_MAX)
        return decimal < 0 ? 0 : INFINITY_BITS;
    const size_t stored = number.len - 2 - (mask & 1u);
    const size_t pairs = stored < PAIRS_MAX ? stored : PAIRS_MAX;
    uint64_t digits = 0;
    for (size_t i = 0; i < pairs; i++)
        digits = digits * PAIR_MAX + ((number.data[2 + i] ^ mask) - 1u);
    const int power = decimal + 1 - 2 * (int)pairs, shift = __builtin_clzll(digits) - 1;
    const uint64_t product = (uint64_t)((u128)(digits << shift) * powers[power - POWER_MIN] >> 64);
    /* The truncated power can make the product too small by 1, which must not hide a tie. */
    return round_to_float((product + 1) / 2, (power * LOG2_OF_TEN_Q16 >> 16) - shift + 2);
}

bool number_fits_float(struct tc_slice number) {
    return number.data[0] == CLASS_ZERO || exponent_of(number) < DECIMAL_MAX ||
           magnitude_of(number) < INFINITY_BITS;
}

uint32_t number_float_bits(struct tc_slice number) {
    return number.data[0] == CLASS_ZERO ? 0 : magnitude_of(number) | (mask_of(number) & 1u) << 31;
}

void number_append_scientific(struct tc_buf *out, struct tc_slice number) {
    struct number_digits d;
    number__unpack(number, &d);
    tc_buf_printf(out, "%s%d%s", d.negative ? "-" : "", d.count > 0 ? d.digit[0] : 0,
                  d.count > 1 ? "." : "");
    for (unsigned i = 1; i < d.count; i++)
        tc_buf_append_u8(out, (uint8_t)('0' + d.digit[i]));
    tc_buf_printf(out, "E%+d", d.exponent);
}
