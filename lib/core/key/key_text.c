/* Formats storage keys for display. */
#include "core/key/key.h"

#include "base/encode.h"
#include "base/reader.h"
#include "base/utf8.h"
#include "core/number/number.h"

enum {
    HASH_BYTES = 8,
};

/* The C1 control characters (U+0080 to U+009F) take two bytes in UTF-8. */
static bool is_control(const uint8_t *at, size_t len) {
    return (len == 1 && (*at < ' ' || *at == 0x7f)) || (len == 2 && *at == 0xc2 && at[1] < 0xa0);
}

static void append_text(struct tc_buf *out, struct tc_slice text) {
    const uint8_t *at = text.data, *end = tc_slice_end(text);
    while (at < end) {
        size_t len = tc_utf8_char(at, end);
        if (len == 0 || is_control(at, len)) {
            tc_buf_printf(out, "\\x%02x", *at++);
            continue;
        }
        tc_buf_append(out, at, len);
        at += len;
    }
}

static void append_value(struct tc_buf *out, struct tc_slice value, enum item_type type) {
    if (type == ITEM_N && number_check(value) == TC_OK) {
        number_append_text(out, value);
    } else if (type == ITEM_S) {
        append_text(out, value);
    } else {
        tc_buf_append_str(out, "0x");
        tc_hex_append(out, value);
    }
}

/* Format and consume one value from *rest: a type byte, escaped bytes and the terminator 00 00. */
static void append_typed(struct tc_buf *out, struct tc_slice *rest) {
    struct tc_buf value = {0};
    struct tc_reader r = tc_reader(*rest);
    enum item_type type = (enum item_type)tc_reader_u8(&r);
    while (r.rest.len > 0) {
        uint8_t byte = tc_reader_u8(&r);
        if (byte == 0 && r.rest.len > 0 && tc_reader_u8(&r) == 0)
            break; /* 00 ff is an escaped 00 */
        tc_buf_append_u8(&value, byte);
    }
    append_value(out, tc_buf_slice(&value), type);
    *rest = r.rest;
    tc_buf_deinit(&value);
}

void key_append_text(struct tc_buf *out, struct tc_slice key, enum item_type sort_type) {
    struct tc_slice rest = key.len > HASH_BYTES ? tc_slice_from(key, HASH_BYTES) : TC_SLICE_EMPTY;
    if (rest.len)
        append_typed(out, &rest);
    while (rest.len && sort_type == 0) {
        tc_buf_append_u8(out, '/');
        append_typed(out, &rest);
    }
    if (rest.len) {
        tc_buf_append_u8(out, '/');
        append_value(out, rest, sort_type);
    }
}
