/* Evaluates the filter of a search, on one row or on the columns of a block.
 *
 * A column holds a 64-bit cell for each row, and every test selects a range of cells. The cell of a
 * number preserves the order of doubles. That of a string or binary value is a hash, so the values
 * themselves are compared before a row is returned. Under a negation, a collision of two hashes
 * would hide a row.
 */
#ifndef TC_ENGINE_VECTOR_FILTER_H
#define TC_ENGINE_VECTOR_FILTER_H

#include "engine/vector/row.h"
#include "proto/storage.pb-c.h"

enum {
    VECTOR_BLOCK_ROWS_MAX = 256,
    VECTOR_FILTER_DEPTH_MAX = 64, /* operands that wait for their operator */
};

struct vector_filter {
    struct vector_filter_step *steps;
    size_t count;
    uint32_t tested;      /* a bit for each filter attribute */
    struct tc_buf values; /* the strings and binary values of the tests */
};

/* Return the cell of one of vector_row.filters. */
uint64_t vector_cell(struct item_value value);

/* Compile the filter of an untrusted request. Call vector_filter_deinit even after an error.
 *    Errors   TC_EINVAL  the filter is malformed, or does not fit the index */
TC_MUST_USE tc_err vector_filter_init(struct vector_filter *f, const struct vector_shape *shape,
                                      const Tercet__Pb__VectorSearch *request);
void vector_filter_deinit(struct vector_filter *f);
size_t vector_filter_bytes(const struct vector_filter *f);

bool vector_filter_matches(const struct vector_filter *f, const struct vector_row *row);
/* List the rows in [from, to) whose cells match, and return their number. */
size_t vector_filter_select(const struct vector_filter *f, uint64_t *const *columns, size_t from,
                            size_t to, uint16_t ret_rows[VECTOR_BLOCK_ROWS_MAX]);

#endif
