/* State that the serve submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_SERVE_STATE_H
#define TC_ENGINE_STORE_SERVE_STATE_H

#include "base/buf.h"

struct replica_serve {
    uint64_t fill_ticket;       /* latest ticket issued for a bulk load (fill.c); 0: none */
    uint64_t fill_ballot;       /* the term in which that ticket is valid */
    struct vector_cache *codes; /* NULL until the first vector search */
};

struct store_serve {
    struct tc_buf body;                   /* scratch space for encoding a write */
    const struct txn_query *retried_read; /* the deferred read that is running again, or NULL */
    uint64_t fill_ns; /* when an overloaded node accepts the next bulk load batch */
    struct vector_pool *codes;
    size_t search_bytes; /* held by paused vector searches */
};

#endif
