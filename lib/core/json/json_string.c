/* Reads strings. One scan validates the string and finds its end. Only strings with escapes are
 * copied. */
#include "base/assert.h"
#include "base/utf8.h"
#include "core/json/json_private.h"

typedef int8_t bytes16 __attribute__((vector_size(16)));
typedef uint64_t words2 __attribute__((vector_size(16)));

static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "a word's first byte is its lowest");

/* Return the first quote, backslash, control character or non-ASCII byte, or else `end`. */
static inline const uint8_t *skip_plain(const uint8_t *at, const uint8_t *end) {
    for (; end - at >= 16; at += 16) {
        bytes16 v; /* signed, so non-ASCII bytes are negative */
        memcpy(&v, at, sizeof v);
        const words2 found = (words2)((v < 0x20) | (v == '"') | (v == '\\'));
        if (found[0] != 0)
            return at + __builtin_ctzll(found[0]) / 8;
        if (found[1] != 0)
            return at + 8 + __builtin_ctzll(found[1]) / 8;
    }
    while (at < end && *at >= 0x20 && *at < 0x80 && *at != '"' && *at != '\\')
        at++;
    return at;
}

static int parse_hex4(const uint8_t *at) {
    int v = 0;
    for (int i = 0; i < 4; i++) {
        const int digit = tc_hex_digit(at[i]);
        if (digit < 0)
            return -1;
        v = v * 16 + digit;
    }
    return v;
}

/* Return the code point of the \u escape or surrogate pair whose first 'u' is at `at`, or -1 if it
 * is malformed or an unpaired surrogate. *ret_len is its length after the first backslash. */
static int unicode_escape(const uint8_t *at, const uint8_t *end, size_t *ret_len) {
    if (end - at < 5)
        return -1;
    const int first = parse_hex4(at + 1);
    *ret_len = 5;
    if (first < 0xd800 || first > 0xdfff)
        return first;
    if (first >= 0xdc00 || end - at < 11 || at[5] != '\\' || at[6] != 'u')
        return -1;
    const int second = parse_hex4(at + 7);
    if (second < 0xdc00 || second > 0xdfff)
        return -1;
    *ret_len = 11;
    return 0x10000 + ((first - 0xd800) << 10) + (second - 0xdc00);
}

/* Return the length of the escape at `at`, excluding the backslash, or 0 if it is malformed. */
static size_t escape_len(const uint8_t *at, const uint8_t *end) {
    if (at == end)
        return 0;
    switch (*at) {
    case '"':
    case '\\':
    case '/':
    case 'b':
    case 'f':
    case 'n':
    case 'r':
    case 't':
        return 1;
    case 'u': {
        size_t len = 0;
        return unicode_escape(at, end, &len) < 0 ? 0 : len;
    }
    default:
        return 0;
    }
}

/* Validate the rest of a string from `at`, and point *ret_end at its closing quote. */
static tc_err scan_string(struct json_reader *r, const uint8_t *at, const uint8_t **ret_end,
                          bool *ret_escaped) {
    const uint8_t *const end = r->end;
    bool escaped = false;
    for (;;) {
        if (at < end && *at < 0x80)
            at = skip_plain(at, end);
        if (at == end || *at < 0x20)
            return json__fail(r, TC_EINVAL, at);
        if (*at == '"')
            break;
        size_t len;
        if (*at == '\\') {
            escaped = true;
            len = escape_len(at + 1, end);
            len += len > 0;
        } else
            len = tc_utf8_char(at, end);
        if (len == 0)
            return json__fail(r, TC_EINVAL, at);
        at += len;
    }
    *ret_end = at;
    *ret_escaped = escaped;
    return TC_OK;
}

static uint8_t *put_utf8(uint8_t *to, uint32_t c) {
    if (c < 0x80)
        *to++ = (uint8_t)c;
    else if (c < 0x800) {
        *to++ = (uint8_t)(0xc0 | c >> 6);
        *to++ = (uint8_t)(0x80 | (c & 0x3f));
    } else if (c < 0x10000) {
        *to++ = (uint8_t)(0xe0 | c >> 12);
        *to++ = (uint8_t)(0x80 | (c >> 6 & 0x3f));
        *to++ = (uint8_t)(0x80 | (c & 0x3f));
    } else {
        *to++ = (uint8_t)(0xf0 | c >> 18);
        *to++ = (uint8_t)(0x80 | (c >> 12 & 0x3f));
        *to++ = (uint8_t)(0x80 | (c >> 6 & 0x3f));
        *to++ = (uint8_t)(0x80 | (c & 0x3f));
    }
    return to;
}

static uint8_t simple_escape(uint8_t c) {
    switch (c) {
    case 'b':
        return '\b';
    case 'f':
        return '\f';
    case 'n':
        return '\n';
    case 'r':
        return '\r';
    case 't':
        return '\t';
    default:
        return c; /* ", \ and / are unchanged */
    }
}

/* Unescape validated text and return the end of the output, which is never longer than the input.
 */
static uint8_t *unescape_string(const uint8_t *at, const uint8_t *end, uint8_t *to) {
    while (at < end) {
        const uint8_t *slash = memchr(at, '\\', (size_t)(end - at));
        const size_t run = (size_t)((slash ? slash : end) - at);
        memcpy(to, at, run);
        to += run;
        at += run;
        if (slash == NULL)
            break;
        at++;
        if (*at != 'u') {
            *to++ = simple_escape(*at++);
            continue;
        }
        size_t len = 0;
        const int c = unicode_escape(at, end, &len);
        TC_ASSERT(c >= 0);
        to = put_utf8(to, (uint32_t)c);
        at += len;
    }
    return to;
}

tc_err json__string(struct json_reader *r, struct tc_slice *ret_text) {
    TC_ASSERT(r->at < r->end && *r->at == '"');
    const uint8_t *const start = r->at + 1;
    const uint8_t *quote = skip_plain(start, r->end);
    bool escaped = false;
    if (quote == r->end || *quote != '"')
        TC_TRY(scan_string(r, quote, &quote, &escaped));
    if (escaped) {
        uint8_t *copy = tc_arena_alloc(r->arena, (size_t)(quote - start));
        if (copy == NULL)
            return json__fail(r, TC_ENOMEM, r->at);
        *ret_text = tc_slice(copy, (size_t)(unescape_string(start, quote, copy) - copy));
    } else
        *ret_text = tc_slice(start, (size_t)(quote - start));
    r->at = quote + 1;
    return TC_OK;
}

tc_err json__string_skip(struct json_reader *r) {
    TC_ASSERT(r->at < r->end && *r->at == '"');
    const uint8_t *quote = NULL;
    bool escaped = false;
    TC_TRY(scan_string(r, r->at + 1, &quote, &escaped));
    /* NOLINTNEXTLINE(*NullPointerArithm): scan_string sets quote if it succeeds */
    r->at = quote + 1;
    return TC_OK;
}
