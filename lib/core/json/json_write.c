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

/* ---- members and elements */

void json_add_key(struct tc_buf *out, const char *key) {
    const uint8_t last = out->len > 0 ? out->data[out->len - 1] : '[';
    if (last != '{' && last != '[' && last != ':' && last != ',')
        tc_buf_append_u8(out, ',');
    if (key == NULL)
        return;
    tc_buf_append_u8(out, '"');
    tc_buf_append_str(out, key);
    tc_buf_append(out, "\":", 2);
}

void json_add_name(struct tc_buf *out, struct tc_slice name) {
    json_add_string(out, NULL, name);
    tc_buf_append_u8(out, ':');
}

void json_add_object(struct tc_buf *out, const char *key) {
    json_add_key(out, key);
    tc_buf_append_u8(out, '{');
}

void json_add_array(struct tc_buf *out, const char *key) {
    json_add_key(out, key);
    tc_buf_append_u8(out, '[');
}

void json_add_string(struct tc_buf *out, const char *key, struct tc_slice text) {
    json_add_key(out, key);
    json_put_string(out, text);
}

void json_add_text(struct tc_buf *out, const char *key, const char *text) {
    json_add_key(out, key);
    json_put_string(out, tc_slice_str(text));
}

void json_add_hex(struct tc_buf *out, const char *key, struct tc_slice bytes) {
    json_add_key(out, key);
    tc_buf_append_u8(out, '"');
    tc_hex_append(out, bytes);
    tc_buf_append_u8(out, '"');
}

void json_add_u64(struct tc_buf *out, const char *key, uint64_t v) {
    json_add_key(out, key);
    json_put_u64(out, v);
}

void json_add_i64(struct tc_buf *out, const char *key, int64_t v) {
    json_add_key(out, key);
    json_put_i64(out, v);
}

void json_add_milli(struct tc_buf *out, const char *key, uint64_t v_milli) {
    json_add_key(out, key);
    json_put_milli(out, v_milli);
}

void json_add_bool(struct tc_buf *out, const char *key, bool v) {
    json_add_key(out, key);
    json_put_bool(out, v);
}

void json_add_null(struct tc_buf *out, const char *key) {
    json_add_key(out, key);
    tc_buf_append_str(out, "null");
}

void json_add_raw(struct tc_buf *out, const char *key, struct tc_slice json) {
    json_add_key(out, key);
    tc_buf_append_slice(out, json);
}

void json_add_nonempty(struct tc_buf *out, const char *key, struct tc_slice text) {
    if (text.len > 0)
        json_add_string(out, key, text);
}
