/* bucket_retry: how `tercet import` and `tercet export` wait out a bucket's transient failures. */
#ifndef TC_CLI_TRANSFER_BUCKET_RETRY_H
#define TC_CLI_TRANSFER_BUCKET_RETRY_H

#include "transfer/io/place.h"

/* Retry each failed request for up to two minutes, and report every retry on standard error.
 * Ctrl-C ends the wait. */
void bucket_retry_enable(struct transfer_place *place);

#endif
