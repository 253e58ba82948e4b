/* The request of SearchVectors, and the numbers in its response. */
#ifndef TC_ROUTER_API_SEARCH_H
#define TC_ROUTER_API_SEARCH_H

#include "router/api/api_types.h"

struct api_search {
    /* The parameters that Query has too. This comes first, so that the input is valid as either. */
    struct api_read_page page;
    struct tc_slice condition_expression;
    struct api_integer top_k;
    struct api_slices elements;
    struct tc_slice vector; /* the elements, packed by validation (core/index/index_vector.h) */
};

/* Add "Score", limited to the range of a 32-bit float. It must not be NaN. */
void api_write_score(struct tc_buf *out, double score);
/* Append a packed vector as an encoded list. Each number is the shortest that converts to its
 * float.
 *    Errors  TC_ECORRUPT  an element is not finite; nothing is appended */
TC_MUST_USE tc_err api_vector_unpack(struct tc_slice packed, struct tc_buf *out);

#endif
