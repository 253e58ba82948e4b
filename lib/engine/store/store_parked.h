/* Requests that wait inside the store (request/park.h), as the shell sees them. Call
 * from the owner thread only. */
#ifndef TC_ENGINE_STORE_STORE_PARKED_H
#define TC_ENGINE_STORE_STORE_PARKED_H

#include "engine/store/store.h"

struct store_parked_token {
    uint64_t token;
    bool is_queued; /* it has not started */
};

/* Get the tokens of up to count_max parked requests, the oldest first, and return their number. */
size_t store_parked_tokens(const struct store *s, struct store_parked_token *ret_tokens,
                           size_t count_max);

#endif
