/* Sends one unary call to many nodes concurrently. The call blocks. */
#ifndef TC_CLUSTER_CATALOG_FAN_H
#define TC_CLUSTER_CATALOG_FAN_H

#include "base/buf.h"
#include "rpc/unary.h"

struct catalog_fan {
    struct rpc *rpc;
    const char *method;
    struct tc_slice request;
    uint32_t deadline_ms; /* of each call */
    size_t window;        /* calls in flight at most; 0 means half of RPC_UNARY_CALLS_MAX */
    const struct tc_slice *requests; /* if not NULL, one for each address, instead of `request` */
};

struct catalog_response {
    tc_err err;
    struct tc_buf payload; /* the caller frees it */
};

/* Call each of `addrs` that is not NULL, and store its response in the same element of
 * `ret_responses`. The payload is appended, so zero the elements before their first use. */
void catalog_fan(const struct catalog_fan *fan, const char *const *addrs, size_t count,
                 struct catalog_response *ret_responses);

#endif
