/* Converts the item encoding to DynamoDB JSON, and validates untrusted items in the same pass.
 *
 * This is the inner loop of every read. The write position `to` is therefore passed by value, and
 * out->len is brought up to date only when needed. Each function returns the new position, or NULL
 * if the item is invalid. */
#include "base/assert.h"
#include "base/buf_exact.h"
#include "base/utf8.h"
#include "core/item/item_cursor.h"
#include "core/json/json_item.h"
#include "core/number/number.h"

#define INLINE static inline __attribute__((always_inline))

enum {
    BLOCK_BYTES = 16,
    /* The most that an element adds to its encoded size, apart from escapes, base64 and nested
     * elements: a number, punctuation, and the excess of a block. */
    SLACK_BYTES = NUMBER_TEXT_BYTES_MAX + 32 + BLOCK_BYTES,
};

typedef int8_t block __attribute__((vector_size(BLOCK_BYTES)));

struct writer {
    struct tc_buf *out;
    const uint8_t *out_end; /* of the buffer's capacity */
    const uint8_t *in_end;
    bool is_untrusted;
};

/* ---- output */

static struct tc_buf *flush(const struct writer *w, const uint8_t *to) {
    w->out->len = (size_t)(to - w->out->data);
    TC_ASSERT(w->out->len <= w->out->cap);
    return w->out;
}

/* Continue at the end of the buffer, with room for one element of the input from `at`. */
static uint8_t *resume(struct writer *w, const uint8_t *at) {
    uint8_t *to = tc_buf_reserve(w->out, (size_t)(w->in_end - at) + SLACK_BYTES);
    w->out_end = w->out->data + w->out->cap;
    return to;
}

INLINE uint8_t *make_room(struct writer *w, uint8_t *to, const struct item_cursor *c) {
    if (__builtin_expect(w->out_end - to >= c->end - c->at + SLACK_BYTES, 1))
        return to;
    (void)flush(w, to);
    return resume(w, c->at);
}

INLINE uint8_t *put_text(uint8_t *to, const char *literal) {
    const struct tc_slice text = tc_slice_str(literal);
    memcpy(to, text.data, text.len);
    return to + text.len;
}

/* ---- scalars */

/* Copy a block, and mark the bytes that need an escape or, being negative, are not ASCII. */
INLINE block copy_block(uint8_t *to, const uint8_t *from) {
    block b;
    memcpy(&b, from, sizeof b);
    memcpy(to, &b, sizeof b);
    return (block)((b < ' ') | (b == '"') | (b == '\\'));
}

/* Copy the text, and return true if it is ASCII that needs no escapes. Up to a block beyond the
 * text is read and written. */
INLINE bool copy_plain(uint8_t *to, struct tc_slice text) {
    static const uint64_t window[] = {UINT64_MAX, UINT64_MAX, 0, 0};
    block marks = {0}, in_text;
    size_t at = 0;
    for (; text.len - at > BLOCK_BYTES; at += BLOCK_BYTES)
        marks |= copy_block(to + at, text.data + at);
    memcpy(&in_text, (const uint8_t *)window + BLOCK_BYTES - (text.len - at), sizeof in_text);
    marks |= copy_block(to + at, text.data + at) & in_text;
    uint64_t halves[2];
    memcpy(halves, &marks, sizeof halves);
    return (halves[0] | halves[1]) == 0;
}

static uint8_t *put_any_string(struct writer *w, const uint8_t *to, struct tc_slice text) {
    if (w->is_untrusted && !tc_utf8_valid(text))
        return NULL;
    json_put_string(flush(w, to), text);
    return resume(w, tc_slice_end(text));
}

INLINE uint8_t *put_string(struct writer *w, uint8_t *to, struct tc_slice text) {
    const bool has_block_after = w->in_end - (text.data + text.len) >= BLOCK_BYTES;
    if (__builtin_expect(!has_block_after || !copy_plain(to + 1, text), 0))
        return put_any_string(w, to, text);
    to[0] = to[text.len + 1] = '"';
    return to + text.len + 2;
}

INLINE uint8_t *put_number(uint8_t *to, struct tc_slice number) {
    if (number_check(number) != TC_OK)
        return NULL;
    return put_text(number_put_text(put_text(to, "\""), number), "\"");
}

static uint8_t *put_binary(struct writer *w, const uint8_t *to, struct tc_slice bytes) {
    json_put_base64(flush(w, to), bytes);
    return resume(w, tc_slice_end(bytes));
}

/* ---- values
 *
 * Every element is written with a comma after it, and the closing bracket replaces the last one. */

static uint8_t *put_map(struct writer *w, uint8_t *to, struct tc_slice body, unsigned level);
static uint8_t *put_list(struct writer *w, uint8_t *to, struct tc_slice body, unsigned level);

INLINE uint8_t *close_container(struct writer *w, uint8_t *to, const struct item_cursor *c,
                                uint64_t count, const char *bracket) {
    return c->at == c->end ? put_text(make_room(w, to - (count > 0), c), bracket) : NULL;
}

static uint8_t *put_set(struct writer *w, uint8_t *to, struct tc_slice body, enum item_type of) {
    struct item_cursor c = item_cursor(body);
    struct tc_slice before = TC_SLICE_EMPTY, element;
    uint64_t count;
    if (item_take_varint(&c, &count) != TC_OK || (count == 0 && w->is_untrusted))
        return NULL;
    *to++ = '[';
    for (uint64_t i = 0; i < count; i++, before = element) {
        to = make_room(w, to, &c);
        if (item_take_lenbytes(&c, &element) != TC_OK ||
            (i > 0 && !item_is_ascending(before, element) && w->is_untrusted))
            return NULL;
        if (of == ITEM_S)
            to = put_string(w, to, element);
        else
            to = of == ITEM_N ? put_number(to, element) : put_binary(w, to, element);
        if (to == NULL)
            return NULL;
        *to++ = ',';
    }
    return close_container(w, to, &c, count, "]");
}

/* Write a value without its closing brace. Strings and numbers avoid the jump table. */
INLINE uint8_t *put_value(struct writer *w, uint8_t *to, unsigned type, struct tc_slice body,
                          unsigned level) {
    if (__builtin_expect(type == ITEM_S, 1))
        return put_string(w, put_text(to, "{\"S\":"), body);
    if (__builtin_expect(type == ITEM_N, 1))
        return put_number(put_text(to, "{\"N\":"), body);
    switch (type) {
    case ITEM_B:
        return put_binary(w, put_text(to, "{\"B\":"), body);
    case ITEM_BOOL:
        return body.data[0] ? put_text(to, "{\"BOOL\":true") : put_text(to, "{\"BOOL\":false");
    case ITEM_NULL:
        return put_text(to, "{\"NULL\":true");
    case ITEM_M:
        return put_map(w, put_text(to, "{\"M\":"), body, level + 1);
    case ITEM_L:
        return put_list(w, put_text(to, "{\"L\":"), body, level + 1);
    case ITEM_SS:
        return put_set(w, put_text(to, "{\"SS\":"), body, ITEM_S);
    case ITEM_NS:
        return put_set(w, put_text(to, "{\"NS\":"), body, ITEM_N);
    case ITEM_BS:
        return put_set(w, put_text(to, "{\"BS\":"), body, ITEM_B);
    default:
        return NULL;
    }
}

INLINE uint8_t *put_element(struct writer *w, uint8_t *to, struct item_cursor *c, unsigned level) {
    if (c->at == c->end)
        return NULL;
    const uint8_t type = *c->at++;
    struct tc_slice body = tc_slice(c->at, 0);
    if (type != ITEM_BOOL && type != ITEM_NULL) {
        if (item_take_lenbytes(c, &body) != TC_OK)
            return NULL;
    } else if (type == ITEM_BOOL) {
        if (c->at == c->end || *c->at > 1)
            return NULL;
        body = tc_slice(c->at++, 1);
    }
    to = put_value(w, to, type, body, level);
    return to ? put_text(to, "},") : NULL;
}

/* Read the number of elements of a map or list. They are at nesting level `level`. */
INLINE bool take_count(const struct writer *w, struct item_cursor *c, unsigned level,
                       uint64_t *ret_count) {
    return item_take_varint(c, ret_count) == TC_OK &&
           (level <= ITEM_DEPTH_MAX || *ret_count == 0 || !w->is_untrusted);
}

static uint8_t *put_map(struct writer *w, uint8_t *to, struct tc_slice body, unsigned level) {
    struct item_cursor c = item_cursor(body);
    struct tc_slice before = TC_SLICE_EMPTY, name;
    uint64_t count;
    if (!take_count(w, &c, level, &count))
        return NULL;
    *to++ = '{';
    for (uint64_t i = 0; i < count; i++, before = name) {
        to = make_room(w, to, &c);
        if (item_take_lenbytes(&c, &name) != TC_OK)
            return NULL;
        if ((name.len > ITEM_NAME_BYTES_MAX || (i > 0 && !item_is_ascending(before, name))) &&
            w->is_untrusted)
            return NULL;
        to = put_string(w, to, name);
        if (to != NULL)
            to = put_element(w, put_text(to, ":"), &c, level);
        if (to == NULL)
            return NULL;
    }
    return close_container(w, to, &c, count, "}");
}

static uint8_t *put_list(struct writer *w, uint8_t *to, struct tc_slice body, unsigned level) {
    struct item_cursor c = item_cursor(body);
    uint64_t count;
    if (!take_count(w, &c, level, &count))
        return NULL;
    *to++ = '[';
    for (uint64_t i = 0; i < count; i++) {
        to = put_element(w, make_room(w, to, &c), &c, level);
        if (to == NULL)
            return NULL;
    }
    return close_container(w, to, &c, count, "]");
}

/* ---- items */

static bool write_item(struct tc_buf *out, struct tc_slice item, bool is_untrusted) {
    struct writer w = {.out = out, .in_end = tc_slice_end(item), .is_untrusted = is_untrusted};
    const uint8_t *to = put_map(&w, resume(&w, item.data), item, /* level= */ 1);
    if (to != NULL)
        (void)flush(&w, to);
    return to != NULL;
}

void json_item_write_value(struct tc_buf *out, struct item_value v) {
    const struct tc_slice body = v.body.data ? v.body : TC_SLICE_LIT("");
    struct writer w = {.out = out, .in_end = tc_slice_end(body)};
    uint8_t *to = put_value(&w, resume(&w, body.data), v.type, body, /* level= */ 1);
    TC_ASSERT(to != NULL);
    (void)flush(&w, put_text(to, "}"));
}

void json_item_write(struct tc_buf *out, struct tc_slice item) {
    const bool is_valid = write_item(out, item, /* is_untrusted= */ false);
    TC_ASSERT(is_valid);
}

void json_add_item(struct tc_buf *out, const char *key, struct tc_slice item) {
    json_add_key(out, key);
    json_item_write(out, item);
}

tc_err json_add_untrusted_item(struct tc_buf *out, const char *key, struct tc_slice item) {
    const size_t start = out->len;
    if (item.len == 0 || item.len > ITEM_ENCODED_BYTES_MAX)
        return TC_ECORRUPT;
    json_add_key(out, key);
    if (write_item(out, item, /* is_untrusted= */ true))
        return TC_OK;
    out->len = start;
    return TC_ECORRUPT;
}

/* tc_buf_reserve would round the estimate up, to as much as four times the final size. */
void json_item_reserve(struct tc_buf *out, size_t encoded_bytes) {
    const size_t extra = 2 * encoded_bytes;
    if (extra > out->cap)
        tc_buf_reserve_exact(out, extra + SLACK_BYTES);
}
