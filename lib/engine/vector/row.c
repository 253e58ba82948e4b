#include "engine/vector/row.h"

#include "base/bytes.h"

enum {
    FLOAT_EXPONENT_BITS = 0x7f800000, /* all set in an infinity or a NaN */
};

static struct tc_slice copy_name(struct tc_buf *names, struct tc_slice name) {
    return tc_slice(memcpy(tc_buf_extend(names, name.len), name.data, name.len), name.len);
}

void vector_shape_init(struct vector_shape *shape, const struct index_schema *s,
                       const struct index_def *def) {
    const struct index_vector *v = &def->vector;
    *shape = (struct vector_shape){
        .dimensions = v->dimensions, .distance = v->distance, .filter_count = v->filter_count};
    (void)tc_buf_reserve(&shape->names, (1 + v->filter_count) * INDEX_NAME_BYTES_MAX);
    shape->attribute = copy_name(&shape->names, v->attribute);
    for (size_t i = 0; i < v->filter_count; i++) {
        const struct index_attr *attr = &s->filters[v->filter_at + i];
        shape->filters[i] = (struct index_attr){copy_name(&shape->names, attr->name), attr->type};
    }
}

void vector_shape_deinit(struct vector_shape *shape) {
    tc_buf_deinit(&shape->names);
}

bool vector_is_valid(const struct vector_shape *shape, struct tc_slice packed) {
    uint32_t bits, invalid = 0;
    if (packed.len != shape->dimensions * sizeof bits)
        return false;
    for (size_t i = 0; i < shape->dimensions; i++) {
        /* NOLINTNEXTLINE(*NonNullParamChecker): the length was checked */
        memcpy(&bits, packed.data + i * sizeof bits, sizeof bits);
        invalid |= (bits & FLOAT_EXPONENT_BITS) == FLOAT_EXPONENT_BITS;
    }
    return invalid == 0;
}

tc_err vector_row_read(const struct vector_shape *shape, struct tc_slice key,
                       struct tc_slice stored, struct vector_row *ret_row) {
    struct tc_slice name;
    struct item_value v;
    *ret_row = (struct vector_row){.key = key, .stored = stored};
    if (stored.len == 0 || index_version_is_tombstone(stored))
        return TC_OK;
    for (struct item_iter it = item_iter(stored); item_next(&it, &name, &v);) {
        if (v.type == ITEM_B && tc_slice_eq(name, shape->attribute))
            ret_row->vector = v.body;
        for (size_t i = 0; i < shape->filter_count; i++)
            if (v.type == shape->filters[i].type && tc_slice_eq(name, shape->filters[i].name))
                ret_row->filters[i] = v;
    }
    return vector_is_valid(shape, ret_row->vector) ? TC_OK : TC_ECORRUPT;
}

void vector_row_append_item(const struct vector_shape *shape, const struct vector_row *row,
                            struct tc_buf *out) {
    struct tc_slice name;
    struct item_value v;
    struct item_iter it = item_iter(row->stored);
    tc_buf_append_varint(out, it.left - 1 - item_get(row->stored, TC_SLICE_EMPTY, &v));
    while (item_next(&it, &name, &v)) {
        if (name.len == 0 || tc_slice_eq(name, shape->attribute))
            continue;
        tc_buf_append_lenbytes(out, name);
        item_put_value(out, v);
    }
}
