/* Validates untrusted bytes. Only the canonical form is accepted: minimal varints, sorted and
 * unique names and set elements, canonical numbers and exact lengths. */
#include "base/utf8.h"
#include "core/item/item_private.h"
#include "core/number/number.h"

static tc_err check_value(struct item_cursor *c, unsigned level);

/* Most names and strings are ASCII. The last word overlaps the one before it. */
static inline bool is_ascii(struct tc_slice text) {
    if (text.len < 8) {
        uint8_t bits = 0;
        for (size_t i = 0; i < text.len; i++)
            bits |= text.data[i];
        return bits < 0x80;
    }
    for (size_t i = 0; i < text.len - 8; i += 8)
        if (!tc_utf8_ascii8(text.data + i))
            return false;
    return tc_utf8_ascii8(text.data + text.len - 8);
}

static tc_err take_string(struct item_cursor *c, struct tc_slice *ret_text) {
    struct tc_slice text;
    TC_TRY(item_take_lenbytes(c, &text));
    if (!is_ascii(text) && !tc_utf8_valid(text))
        return TC_ECORRUPT;
    *ret_text = text;
    return TC_OK;
}

static tc_err take_number(struct item_cursor *c, struct tc_slice *ret_number) {
    struct tc_slice bytes;
    TC_TRY(item_take_lenbytes(c, &bytes));
    TC_TRY(number_check(bytes));
    *ret_number = bytes;
    return TC_OK;
}

static tc_err take_content(struct item_cursor *c, enum item_type scalar, struct tc_slice *ret) {
    if (scalar == ITEM_S)
        return take_string(c, ret);
    if (scalar == ITEM_N)
        return take_number(c, ret);
    TC_ASSERT(scalar == ITEM_B);
    return item_take_lenbytes(c, ret);
}

/* Check a count and that many attributes, which must end exactly at the cursor's end. */
static tc_err check_attributes(struct item_cursor *c, unsigned level) {
    uint64_t count;
    TC_TRY(item_take_varint(c, &count));
    struct tc_slice before = TC_SLICE_EMPTY;
    for (uint64_t i = 0; i < count; i++) {
        struct tc_slice name;
        TC_TRY(take_string(c, &name));
        if (name.len > ITEM_NAME_BYTES_MAX || (i > 0 && !item_is_ascending(before, name)))
            return TC_ECORRUPT;
        TC_TRY(check_value(c, level));
        before = name;
    }
    return c->at == c->end ? TC_OK : TC_ECORRUPT;
}

static tc_err check_list(struct item_cursor *c, unsigned level) {
    uint64_t count;
    TC_TRY(item_take_varint(c, &count));
    for (uint64_t i = 0; i < count; i++)
        TC_TRY(check_value(c, level));
    return c->at == c->end ? TC_OK : TC_ECORRUPT;
}

static tc_err check_set(struct item_cursor *c, enum item_type scalar) {
    uint64_t count;
    TC_TRY(item_take_varint(c, &count));
    if (count == 0)
        return TC_ECORRUPT;
    struct tc_slice before = TC_SLICE_EMPTY;
    for (uint64_t i = 0; i < count; i++) {
        struct tc_slice element;
        TC_TRY(take_content(c, scalar, &element));
        if (i > 0 && !item_is_ascending(before, element))
            return TC_ECORRUPT;
        before = element;
    }
    return c->at == c->end ? TC_OK : TC_ECORRUPT;
}

static tc_err check_container(struct item_cursor *c, enum item_type type, unsigned level) {
    struct tc_slice body;
    TC_TRY(item_take_lenbytes(c, &body));
    struct item_cursor inner = item_cursor(body);
    if (type == ITEM_M)
        return check_attributes(&inner, level + 1);
    if (type == ITEM_L)
        return check_list(&inner, level + 1);
    if (type == ITEM_SS)
        return check_set(&inner, ITEM_S);
    return check_set(&inner, type == ITEM_NS ? ITEM_N : ITEM_B);
}

static tc_err check_value(struct item_cursor *c, unsigned level) {
    if (level > ITEM_DEPTH_MAX)
        return TC_ELIMIT;
    if (c->at == c->end)
        return TC_ECORRUPT;
    const uint8_t type = *c->at++;
    struct tc_slice content;
    switch (type) {
    case ITEM_NULL:
        return TC_OK;
    case ITEM_BOOL:
        return c->at < c->end && *c->at++ <= 1 ? TC_OK : TC_ECORRUPT;
    case ITEM_S:
    case ITEM_N:
    case ITEM_B:
        return take_content(c, (enum item_type)type, &content);
    case ITEM_M:
    case ITEM_L:
    case ITEM_SS:
    case ITEM_NS:
    case ITEM_BS:
        return check_container(c, (enum item_type)type, level);
    default:
        return TC_ECORRUPT;
    }
}

tc_err item_check(struct tc_slice item) {
    if (item.len > ITEM_ENCODED_BYTES_MAX)
        return TC_ELIMIT;
    if (item.len == 0)
        return TC_ECORRUPT;
    struct item_cursor c = item_cursor(item);
    return check_attributes(&c, /* level= */ 1);
}

tc_err item_value_check(struct tc_slice encoded_value) {
    if (encoded_value.len > ITEM_ENCODED_BYTES_MAX)
        return TC_ELIMIT;
    if (encoded_value.len == 0)
        return TC_ECORRUPT;
    struct item_cursor c = item_cursor(encoded_value);
    TC_TRY(check_value(&c, /* level= */ 1));
    return c.at == c.end ? TC_OK : TC_ECORRUPT;
}
