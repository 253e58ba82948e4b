#include "base/assert.h"
#include "base/encode.h"
#include "core/json/json.h"
#include "core/json/json_private.h"

enum {
    U64_DIGITS_MAX = 20
};

static const char HEX[] = "0123456789abcdef";

/* The letter of a two-character escape, 0 if c has none. */
static uint8_t short_escape(uint8_t c) {
    switch (c) {
    case '"':
    case '\\':
        return c;
    case '\b':
        return 'b';
    case '\f':
        return 'f';
    case '\n':
        return 'n';
    case '\r':
        return 'r';
    case '\t':
        return 't';
    default:
        return 0;
    }
}

static uint8_t *put_escaped(uint8_t *to, uint8_t c) {
    const uint8_t letter = short_escape(c);
    *to++ = '\\';
    if (letter) {
        *to++ = letter;
        return to;
    }
    TC_ASSERT(c < 0x20);
    to[0] = 'u';
    to[1] = to[2] = '0';
    to[3] = (uint8_t)HEX[c >> 4];
    to[4] = (uint8_t)HEX[c & 15];
    return to + 5;
}

static bool is_plain(uint8_t c) {
    return c >= 0x20 && c != '"' && c != '\\';
}

void json_put_string(struct tc_buf *out, struct tc_slice text) {
    enum {
        ESCAPED_BYTES_MAX = 6
    };
    uint8_t *to = tc_buf_reserve(out, text.len + 2);
    *to++ = '"';
    const uint8_t *at = text.data;
    const uint8_t *const end = tc_slice_end(text);
    while (at != end) {
        const uint8_t *run = at;
        while (end - at >= 8 && !json__special8(at))
            at += 8;
        while (at < end && is_plain(*at))
            at++;
        if (at > run)
            memcpy(to, run, (size_t)(at - run));
        to += at - run;
        if (at == end)
            break;
        out->len = (size_t)(to - out->data);
        to = tc_buf_reserve(out, ESCAPED_BYTES_MAX + (size_t)(end - at) + 1);
        to = put_escaped(to, *at++);
    }
    *to++ = '"';
    out->len = (size_t)(to - out->data);
    TC_ASSERT(out->len <= out->cap);
}

void json_put_key(struct tc_buf *out, const char *name) {
    tc_buf_append_u8(out, '"');
    tc_buf_append_str(out, name);
    tc_buf_append(out, "\":", 2);
}

void json_put_u64(struct tc_buf *out, uint64_t v) {
    uint8_t text[U64_DIGITS_MAX];
    size_t at = sizeof text;
    do {
        text[--at] = (uint8_t)('0' + v % 10);
        v /= 10;
    } while (v > 0);
    tc_buf_append(out, text + at, sizeof text - at);
}

void json_put_i64(struct tc_buf *out, int64_t v) {
    if (v < 0)
        tc_buf_append_u8(out, '-');
    json_put_u64(out, v < 0 ? 0 - (uint64_t)v : (uint64_t)v);
}

void json_put_milli(struct tc_buf *out, uint64_t v_milli) {
    json_put_u64(out, v_milli / 1000);
    const unsigned milli = (unsigned)(v_milli % 1000);
    if (milli == 0)
        return;
    uint8_t text[4] = {'.', (uint8_t)('0' + milli / 100), (uint8_t)('0' + milli / 10 % 10),
                       (uint8_t)('0' + milli % 10)};
    size_t len = sizeof text;
    while (text[len - 1] == '0')
        len--;
    tc_buf_append(out, text, len);
}

void json_put_bool(struct tc_buf *out, bool v) {
    tc_buf_append_str(out, v ? "true" : "false");
}

void json_put_base64(struct tc_buf *out, struct tc_slice bytes) {
    const size_t len = tc_base64_len(bytes.len);
    char *to = (char *)tc_buf_extend(out, len + 2);
    to[0] = to[len + 1] = '"';
    tc_base64_encode(bytes, to + 1);
}
