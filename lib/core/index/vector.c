#include "core/index/index_vector.h"

#include "base/assert.h"
#include "core/index/index_private.h"
#include "core/item/item_cursor.h"
#include "core/number/number_float.h"

static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__,
              "a packed vector is an array of this machine's floats");

/* Take the next element of a list if it is a number. This is much faster than item_next. */
static inline bool take_number(struct item_cursor *c, struct tc_slice *ret_number) {
    return c->at != c->end && *c->at++ == ITEM_N && item_take_lenbytes(c, ret_number) == TC_OK;
}

static bool fail(enum index_fault_kind kind, struct item_value value, struct index_fault *ret) {
    ret->kind = kind;
    ret->value = value;
    return false;
}

bool index_vector_check(struct item_value list, uint32_t dimensions,
                        struct index_fault *ret_fault) {
    if (list.type != ITEM_L)
        return fail(INDEX_FAULT_VECTOR_TYPE, list, ret_fault);
    const struct item_iter elements = item_value_iter(list);
    if (elements.left != dimensions)
        return fail(INDEX_FAULT_VECTOR_SIZE, list, ret_fault);
    struct item_cursor c = item_cursor(elements.rest);
    struct tc_slice number;
    for (uint32_t i = 0; i < dimensions; i++) {
        const struct tc_slice rest = tc_slice(c.at, item_cursor_left(&c));
        if (take_number(&c, &number) && number_fits_float(number))
            continue;
        ret_fault->position = i;
        return fail(INDEX_FAULT_VECTOR_ELEMENT, item_value_at(rest), ret_fault);
    }
    return true;
}

void index_vector_pack(struct item_value list, struct tc_buf *out) {
    const struct item_iter elements = item_value_iter(list);
    struct item_cursor c = item_cursor(elements.rest);
    struct tc_slice number;
    uint8_t *to = tc_buf_extend(out, elements.left * INDEX_VECTOR_ELEMENT_BYTES);
    for (size_t i = 0; i < elements.left; i++) {
        const bool is_number = take_number(&c, &number);
        TC_ASSERT(is_number);
        const uint32_t element = number_float_bits(number);
        memcpy(to + i * sizeof element, &element, sizeof element);
    }
}

static struct tc_slice elements_of(const struct index_def *def, struct tc_slice item) {
    struct item_value list;
    const bool has_vector = item_get(item, def->vector.attribute, &list);
    TC_ASSERT(has_vector);
    return item_value_iter(list).rest;
}

bool index__same_vector(const struct index_def *def, struct tc_slice item, struct tc_slice other) {
    const struct tc_slice ours = elements_of(def, item), theirs = elements_of(def, other);
    struct item_cursor a = item_cursor(ours), b = item_cursor(theirs);
    struct tc_slice x, y;
    if (tc_slice_eq(ours, theirs))
        return true;
    while (take_number(&a, &x) && take_number(&b, &y))
        if (!tc_slice_eq(x, y) && number_float_bits(x) != number_float_bits(y))
            return false;
    return true;
}
