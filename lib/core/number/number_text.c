/* Parses and formats decimal text. */
#include "base/assert.h"
#include "core/number/number_private.h"

/* Exponents are clamped to this value while parsing. It is far above any valid exponent, and adding
 * the position of the point cannot overflow, because inputs are shorter than 2^30 bytes. */
enum {
    EXPONENT_CLAMP = 1 << 30
};

struct cursor {
    const uint8_t *at;
    const uint8_t *end;
};

static bool accept_char(struct cursor *c, uint8_t a, uint8_t b) {
    if (c->at == c->end || (*c->at != a && *c->at != b))
        return false;
    c->at++;
    return true;
}

static bool at_digit(const struct cursor *c) {
    return c->at < c->end && *c->at >= '0' && *c->at <= '9';
}

/* A parsed mantissa: its significant digits and the position of the point. */
struct mantissa {
    struct number_digits digits;
    uint64_t seen_count;    /* all digits, including leading zeros */
    uint64_t significant;   /* digits from the first nonzero one */
    uint64_t kept;          /* the same without trailing zeros; may exceed what is stored */
    uint64_t before_point;  /* significant digits before the point */
    uint64_t zeros_leading; /* zeros between the point and the first non-zero digit */
};

static inline void add_digit(struct mantissa *m, uint8_t digit, bool after_point) {
    m->seen_count++;
    if (digit == 0 && m->significant == 0) {
        m->zeros_leading += after_point;
        return;
    }
    if (m->significant < NUMBER_DIGITS_MAX)
        m->digits.digit[m->significant] = digit;
    m->significant++;
    m->before_point += !after_point;
    if (digit != 0)
        m->kept = m->significant;
}

static void read_mantissa(struct cursor *c, struct mantissa *m) {
    for (; at_digit(c); c->at++)
        add_digit(m, (uint8_t)(*c->at - '0'), /* after_point= */ false);
    if (!accept_char(c, '.', '.'))
        return;
    for (; at_digit(c); c->at++)
        add_digit(m, (uint8_t)(*c->at - '0'), /* after_point= */ true);
}

/* Returns false if the 'e' is not followed by digits. */
static bool read_exponent(struct cursor *c, int64_t *ret_exponent) {
    if (!accept_char(c, 'e', 'E'))
        return true;
    const bool negative = accept_char(c, '-', '-');
    if (!negative)
        (void)accept_char(c, '+', '+');
    if (!at_digit(c))
        return false;
    int64_t v = 0;
    for (; at_digit(c); c->at++) {
        if (v < EXPONENT_CLAMP)
            v = v * 10 + (*c->at - '0');
    }
    *ret_exponent = negative ? -v : v;
    return true;
}

/* Like DynamoDB, report a magnitude error before a precision error, and check the exponent of
 * a zero too. */
static tc_err finish_number(struct mantissa *m, int64_t exponent, struct number *ret_number,
                            enum number_fault *ret_fault) {
    if (m->kept > 0)
        exponent +=
            m->before_point > 0 ? (int64_t)m->before_point - 1 : -(int64_t)m->zeros_leading - 1;
    if (exponent > NUMBER_EXPONENT_MAX)
        return number__fail(NUMBER_FAULT_OVERFLOW, ret_fault);
    if (exponent < NUMBER_EXPONENT_MIN)
        return number__fail(NUMBER_FAULT_UNDERFLOW, ret_fault);
    if (m->kept > NUMBER_DIGITS_MAX)
        return number__fail(NUMBER_FAULT_DIGITS, ret_fault);
    m->digits.exponent = m->kept > 0 ? (int)exponent : 0;
    m->digits.count = (unsigned)m->kept;
    return number__pack(&m->digits, ret_number, ret_fault);
}

tc_err number_parse(struct tc_slice text, struct number *ret_number, enum number_fault *ret_fault) {
    if (ret_fault)
        *ret_fault = NUMBER_FAULT_NONE;
    if (text.len == 0 || text.len >= EXPONENT_CLAMP)
        return number__fail(NUMBER_FAULT_SYNTAX, ret_fault);
    struct cursor c = {text.data, tc_slice_end(text)};
    struct mantissa m;
    memset(&m, 0, sizeof m);
    m.digits.negative = accept_char(&c, '-', '-');
    if (!m.digits.negative)
        (void)accept_char(&c, '+', '+');
    read_mantissa(&c, &m);
    int64_t exponent = 0;
    if (m.seen_count == 0 || !read_exponent(&c, &exponent) || c.at != c.end)
        return number__fail(NUMBER_FAULT_SYNTAX, ret_fault);
    return finish_number(&m, exponent, ret_number, ret_fault);
}

static uint8_t *put_zeros(uint8_t *at, int count) {
    for (int i = 0; i < count; i++)
        *at++ = '0';
    return at;
}

#define DECADE(d) d "0" d "1" d "2" d "3" d "4" d "5" d "6" d "7" d "8" d "9"
static const char PAIRS[] = DECADE("0") DECADE("1") DECADE("2") DECADE("3") DECADE("4") DECADE("5")
    DECADE("6") DECADE("7") DECADE("8") DECADE("9");

uint8_t *number_put_text(uint8_t *to, struct tc_slice number) {
    TC_ASSERT(number.len > 0);
    if (number.data[0] == CLASS_ZERO)
        return put_zeros(to, 1);
    const bool negative = number.data[0] == CLASS_NEGATIVE;
    const uint8_t flip = negative ? 0xff : 0x00;
    const size_t end = number.len - negative;
    TC_ASSERT(end > 2 && end <= 2 + NUMBER_DIGITS_MAX / 2);
    int whole = (number.data[1] ^ flip) - EXPONENT_BIAS + 1; /* digits left before the point */
    if (negative)
        *to++ = '-';
    if (whole <= 0) {
        *to++ = '0';
        *to++ = '.';
        to = put_zeros(to, -whole);
        whole = -1;
    }
    /* To avoid branches, a point is written before every digit, and kept only where it belongs. */
    for (size_t i = 2; i < end; i++, whole -= 2) {
        const size_t pair = (number.data[i] ^ flip) - 1u;
        TC_ASSERT(pair < PAIR_MAX);
        *to = '.';
        to += whole == 0;
        *to++ = (uint8_t)PAIRS[2 * pair];
        *to = '.';
        to += whole == 1;
        *to++ = (uint8_t)PAIRS[2 * pair + 1];
    }
    if (whole > 0)
        return put_zeros(to, whole);
    to -= (whole < 0) & (to[-1] == '0'); /* the padding of an odd last digit */
    return to - (to[-1] == '.');
}

void number_append_text(struct tc_buf *out, struct tc_slice number) {
    uint8_t *const start = tc_buf_reserve(out, NUMBER_TEXT_BYTES_MAX);
    out->len += (size_t)(number_put_text(start, number) - start);
}
