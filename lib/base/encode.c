#include "base/encode.h"

static const char HEX[] = "0123456789abcdef";
static const char BASE64[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

void tc_hex_encode(struct tc_slice bytes, char *to) {
    for (size_t i = 0; i < bytes.len; i++) {
        to[2 * i] = HEX[bytes.data[i] >> 4];
        to[2 * i + 1] = HEX[bytes.data[i] & 15];
    }
}

void tc_hex_append(struct tc_buf *out, struct tc_slice bytes) {
    tc_hex_encode(bytes, (char *)tc_buf_reserve(out, 2 * bytes.len + 1));
    out->len += 2 * bytes.len;
    out->data[out->len] = 0;
}

bool tc_hex_decode(struct tc_slice text, uint8_t *to) {
    for (size_t i = 0; i < text.len / 2; i++) {
        const int high = tc_hex_digit(text.data[2 * i]), low = tc_hex_digit(text.data[2 * i + 1]);
        if (high < 0 || low < 0)
            return false;
        to[i] = (uint8_t)(high << 4 | low);
    }
    return text.len % 2 == 0;
}

static inline void encode_group(uint32_t a, uint32_t b, uint32_t c, char *to) {
    const uint32_t v = a << 16 | b << 8 | c;
    to[0] = BASE64[v >> 18];
    to[1] = BASE64[v >> 12 & 63];
    to[2] = BASE64[v >> 6 & 63];
    to[3] = BASE64[v & 63];
}

void tc_base64_encode(struct tc_slice bytes, char *to) {
    size_t i = 0;
    for (; i + 3 <= bytes.len; i += 3, to += 4)
        encode_group(bytes.data[i], bytes.data[i + 1], bytes.data[i + 2], to);
    const size_t left = bytes.len - i;
    if (left > 0) {
        encode_group(bytes.data[i], left == 2 ? bytes.data[i + 1] : 0, 0, to);
        to[left + 1] = to[3] = '=';
    }
}

void tc_base64_append(struct tc_buf *out, struct tc_slice bytes) {
    tc_base64_encode(bytes, (char *)tc_buf_extend(out, tc_base64_len(bytes.len)));
}

static int digit_value(uint8_t c, bool is_url) {
    if (c >= 'A' && c <= 'Z')
        return c - 'A';
    if (c >= 'a' && c <= 'z')
        return c - 'a' + 26;
    if (c >= '0' && c <= '9')
        return c - '0' + 52;
    if (c == (is_url ? '-' : '+'))
        return 62;
    return c == (is_url ? '_' : '/') ? 63 : -1;
}

static inline enum tc_base64_fault decode_digits(struct tc_slice digits, bool is_url, uint8_t *to,
                                                 size_t *ret_len, size_t *ret_bad_at) {
    size_t len = 0;
    uint32_t bits = 0;
    for (size_t i = 0; i < digits.len; i++) {
        const int v = digit_value(digits.data[i], is_url);
        if (v < 0) {
            *ret_bad_at = i;
            return TC_BASE64_CHARACTER;
        }
        bits = bits << 6 | (uint32_t)v;
        if (i % 4 != 0)
            to[len++] = (uint8_t)(bits >> (6 - 2 * (i % 4)));
    }
    const uint32_t unused = digits.len % 4 == 2 ? 15 : digits.len % 4 == 3 ? 3 : 0;
    if ((bits & unused) != 0)
        return TC_BASE64_LAST;
    *ret_len = len;
    return TC_BASE64_OK;
}

enum tc_base64_fault tc_base64_parse(struct tc_slice text, uint8_t *to, size_t *ret_len,
                                     size_t *ret_bad_at) {
    if (text.len % 4 != 0)
        return TC_BASE64_LENGTH;
    if (text.len > 0 && text.data[text.len - 1] == '=')
        text.len -= text.data[text.len - 2] == '=' ? 2 : 1;
    return decode_digits(text, /* is_url= */ false, to, ret_len, ret_bad_at);
}

bool tc_base64_decode(struct tc_slice text, uint8_t *to, size_t *ret_len) {
    size_t bad_at;
    return tc_base64_parse(text, to, ret_len, &bad_at) == TC_BASE64_OK;
}

bool tc_base64url_decode(struct tc_slice text, uint8_t *to, size_t *ret_len) {
    size_t bad_at;
    return text.len % 4 != 1 &&
           decode_digits(text, /* is_url= */ true, to, ret_len, &bad_at) == TC_BASE64_OK;
}
