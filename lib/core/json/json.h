/* Strict JSON (RFC 8259): a one-pass pull reader, and a writer.
 *
 * The module does no I/O. The reader builds no tree, and allocates from the arena only for strings
 * with escapes. It rejects invalid UTF-8 (including surrogates and overlong forms), unpaired \u
 * surrogates, raw control characters, trailing bytes, comments and excessive nesting. \u0000 is an
 * ordinary character. The reader does not detect duplicate keys; callers see every key.
 *
 * Errors of every reading function:
 *    TC_ETYPE   the value has another JSON type; it is not consumed, and json_peek gives its type
 *    TC_EINVAL  invalid JSON at error_offset
 *    TC_ELIMIT  nested deeper than depth_max
 *    TC_ENOMEM  the arena is full
 * After any of the last three, every later call fails with the same error.
 *
 *    struct json_reader r = json_reader(bytes, &arena, 64);
 *    TC_TRY(json_object_begin(&r));
 *    for (;;) {
 *        TC_TRY(json_object_next(&r, &more, &key));
 *        if (!more) break;
 *        ... read or json_skip exactly one value ...
 *    }
 *    TC_TRY(json_end(&r));
 */
#ifndef TC_CORE_JSON_H
#define TC_CORE_JSON_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"

enum {
    JSON_DEPTH_MAX = 128
};

enum json_type {
    JSON_END, /* end of input, or a byte that cannot start a value */
    JSON_OBJECT,
    JSON_ARRAY,
    JSON_STRING,
    JSON_NUMBER,
    JSON_TRUE,
    JSON_FALSE,
    JSON_NULL,
};

struct json_reader {
    const uint8_t *start;
    const uint8_t *at;
    const uint8_t *end;
    struct tc_arena *arena;
    unsigned depth;
    unsigned depth_max;
    bool fresh; /* a container was just opened, so no comma is allowed yet */
    tc_err err; /* sticky; TC_ETYPE is never stored */
    size_t error_offset;
};

/* depth_max limits the nesting of containers and is at most JSON_DEPTH_MAX. `bytes` must outlive
 * the strings that the reader returns. */
struct json_reader json_reader(struct tc_slice bytes, struct tc_arena *arena, unsigned depth_max);

/* Return the type of the next value without consuming it. */
enum json_type json_peek(struct json_reader *r);
TC_MUST_USE tc_err json_object_begin(struct json_reader *r);
/* Read the next key; the caller must then read its value. At the end of the object, consume the
 * closing brace and set *ret_more to false. */
TC_MUST_USE tc_err json_object_next(struct json_reader *r, bool *ret_more,
                                    struct tc_slice *ret_key);
TC_MUST_USE tc_err json_array_begin(struct json_reader *r);
TC_MUST_USE tc_err json_array_next(struct json_reader *r, bool *ret_more);
/* Read a string as unescaped UTF-8. The result points into the input or the arena. */
TC_MUST_USE tc_err json_string(struct json_reader *r, struct tc_slice *ret_text);
/* Read a number, check its syntax and return its text. */
TC_MUST_USE tc_err json_number(struct json_reader *r, struct tc_slice *ret_text);
/* Read an integer in [min, max]. A number with a fraction or exponent, or out of range, is consumed
 * and fails with TC_ELIMIT. */
TC_MUST_USE tc_err json_integer(struct json_reader *r, int64_t min, int64_t max,
                                int64_t *ret_value);
TC_MUST_USE tc_err json_bool(struct json_reader *r, bool *ret_value);
/* Like json_bool, but also accept a string that spells a boolean, because request templates often
 * quote their values. Any other string is left unread and fails with TC_ETYPE. */
TC_MUST_USE tc_err json_bool_or_string(struct json_reader *r, bool *ret_value);
TC_MUST_USE tc_err json_null(struct json_reader *r);
/* Validate and consume one value of any type. */
TC_MUST_USE tc_err json_skip(struct json_reader *r);
/* Like json_skip, but also return the value's text, without surrounding whitespace, for parsing
 * later. */
TC_MUST_USE tc_err json_raw(struct json_reader *r, struct tc_slice *ret_text);
/* Return TC_EINVAL if anything but whitespace remains. */
TC_MUST_USE tc_err json_end(struct json_reader *r);

/* ---- writing
 *
 * Each json_add function appends one member or element, preceded by a comma if it follows another.
 * The last byte of `out` decides this, so the writer has no state and can continue literal text.
 *
 * `key` is a name chosen by the program and is not escaped. It is NULL for an array element and
 * after json_add_name. Strings are escaped, but bytes above 0x7f are written as they are.
 *
 *    json_begin(out);
 *    json_add_array(out, "zones");
 *    json_add_text(out, NULL, zone);
 *    json_close(out, "]}");
 */

/* Open an object without a comma, whatever `out` already holds. */
static inline void json_begin(struct tc_buf *out) {
    tc_buf_append_u8(out, '{');
}

/* Close one container for each bracket, innermost first. */
static inline void json_close(struct tc_buf *out, const char *brackets) {
    for (; *brackets; brackets++)
        tc_buf_append_u8(out, (uint8_t)*brackets);
}

void json_add_object(struct tc_buf *out, const char *key);
void json_add_array(struct tc_buf *out, const char *key);
void json_add_string(struct tc_buf *out, const char *key, struct tc_slice text);
void json_add_text(struct tc_buf *out, const char *key, const char *text);
void json_add_hex(struct tc_buf *out, const char *key, struct tc_slice bytes);
void json_add_u64(struct tc_buf *out, const char *key, uint64_t v);
void json_add_i64(struct tc_buf *out, const char *key, int64_t v);
void json_add_milli(struct tc_buf *out, const char *key, uint64_t v_milli);
void json_add_bool(struct tc_buf *out, const char *key, bool v);
void json_add_null(struct tc_buf *out, const char *key);
/* Add a value that is already JSON. */
void json_add_raw(struct tc_buf *out, const char *key, struct tc_slice json);
/* Add a string unless it is empty. */
void json_add_nonempty(struct tc_buf *out, const char *key, struct tc_slice text);
/* Begin a member or element. The caller must then append exactly one value. */
void json_add_key(struct tc_buf *out, const char *key);
/* Like json_add_key, but escape the name. Use it for names that come from data. */
void json_add_name(struct tc_buf *out, struct tc_slice name);

/* These append a value alone, without a key or a comma. */
void json_put_string(struct tc_buf *out, struct tc_slice text); /* quoted and escaped */
void json_put_u64(struct tc_buf *out, uint64_t v);
void json_put_i64(struct tc_buf *out, int64_t v);
void json_put_milli(struct tc_buf *out, uint64_t v_milli); /* 1500 -> 1.5 */
void json_put_bool(struct tc_buf *out, bool v);
void json_put_base64(struct tc_buf *out, struct tc_slice bytes); /* quoted */

#endif
