/* Reads the stored rows of a vector index. */
#ifndef TC_ENGINE_VECTOR_ROW_H
#define TC_ENGINE_VECTOR_ROW_H

#include "core/index/index_vector.h"

/* An index's definition. It owns its names, because a replica's schema moves when it is reloaded.
 */
struct vector_shape {
    struct tc_slice attribute;
    size_t dimensions;
    enum index_distance distance;
    struct index_attr filters[INDEX_FILTERS_MAX];
    size_t filter_count;
    struct tc_buf names;
};

void vector_shape_init(struct vector_shape *shape, const struct index_schema *s,
                       const struct index_def *def);
void vector_shape_deinit(struct vector_shape *shape);
/* Return true if the bytes are a packed vector of this index. */
bool vector_is_valid(const struct vector_shape *shape, struct tc_slice packed);

/* A view of a row. */
struct vector_row {
    struct tc_slice key;
    struct tc_slice stored;
    struct tc_slice vector;                       /* packed; empty if the row does not exist */
    struct item_value filters[INDEX_FILTERS_MAX]; /* zeroed if the attribute is missing */
};

/* `stored` is a checked item. It is empty or a tombstone if the row does not exist.
 *    Errors   TC_ECORRUPT  the row has no valid vector */
TC_MUST_USE tc_err vector_row_read(const struct vector_shape *shape, struct tc_slice key,
                                   struct tc_slice stored, struct vector_row *ret_row);
/* Append the row as an item, without its version and its vector. */
void vector_row_append_item(const struct vector_shape *shape, const struct vector_row *row,
                            struct tc_buf *out);

#endif
