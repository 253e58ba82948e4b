/* Validation of secondary indexes in CreateTable and UpdateTable. The executor checks everything
 * that depends on the table's current state. */
#ifndef TC_ROUTER_API_CHECK_INDEX_H
#define TC_ROUTER_API_CHECK_INDEX_H

#include "router/api/decode/api_decode.h"

/* The executor reports these errors too. All but the first follow INVALID_VALUES. */
#define API_ONE_INDEX_CHANGE_TEXT                                                                  \
    "Subscriber limit exceeded: Only 1 online index can be created or deleted simultaneously per " \
    "table"
#define API_VECTOR_BILLING_TEXT "Vector indexes are only supported for PAY_PER_REQUEST tables"
#define API_VECTOR_COUNT_TEXT   "VectorIndex count exceeds the per-table limit of 5"
#define API_VECTOR_DIMENSIONS_FORMAT                                                               \
    "Conflicting attribute definition for '%s'. All VectorIndexes on the same vector attribute "   \
    "must use the same dimensions."
#define API_VECTOR_DEFINED_FORMAT                                                                  \
    "Conflicting attribute definition for '%s'. An attribute cannot be defined in "                \
    "AttributeDefinitions when used as a VectorAttribute."

/* Return the number of indexes of any kind that the request creates or deletes. */
size_t api_index_change_count(const struct api_update_table *in);

/* Both functions report an error to the decoder and return false if a check fails. */
/* Check the keys, projections, names, number and billing of a new table's indexes, and that every
 * defined attribute is used as a key. */
bool api_check_indexes(struct api_decoder *d, const struct api_create_table *in);
/* Check GlobalSecondaryIndexUpdates and VectorIndexUpdates. At most one index may be created or
 * deleted. */
bool api_check_index_updates(struct api_decoder *d, const struct api_update_table *in);

#endif
