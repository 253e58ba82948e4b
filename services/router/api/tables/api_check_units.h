/* Validation of billing modes and provisioned throughput. A failed check reports its error to the
 * decoder and returns false. */
#ifndef TC_ROUTER_API_CHECK_UNITS_H
#define TC_ROUTER_API_CHECK_UNITS_H

#include "router/api/decode/api_decode.h"

/* The prefix of DynamoDB's messages about invalid values. */
#define INVALID_VALUES "One or more parameter values were invalid: "

/* Reject throughput values that are far above any account limit. DynamoDB reports this error before
 * other errors. `throughput` is NULL if absent. `index` is NULL for a table's throughput. */
bool api_check_units(struct api_decoder *d, const struct api_throughput *throughput,
                     const struct tc_slice *index);
bool api_check_billing(struct api_decoder *d, unsigned mode,
                       const struct api_throughput *throughput, bool creating);
bool api_check_index_billing(struct api_decoder *d, const struct api_index *x, unsigned mode);

#endif
