/* Validation of secondary indexes in CreateTable and UpdateTable. The executor checks everything
 * that depends on the table's current state. */
#ifndef TC_ROUTER_API_CHECK_INDEX_H
#define TC_ROUTER_API_CHECK_INDEX_H

#include "router/api/decode/api_decode.h"

/* Both functions report an error to the decoder and return false if a check fails. */
/* Check the keys, projections, names, number and billing of a new table's indexes, and that every
 * defined attribute is used as a key. */
bool api_check_indexes(struct api_decoder *d, const struct api_create_table *in);
/* Check GlobalSecondaryIndexUpdates. At most one index may be created or deleted. */
bool api_check_index_updates(struct api_decoder *d, const struct api_update_table *in);

#endif
