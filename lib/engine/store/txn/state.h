/* State that the txn submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_TXN_STATE_H
#define TC_ENGINE_STORE_TXN_STATE_H

#include "base/list.h"
#include <stddef.h>
#include <stdint.h>

struct replica_txn {
    struct store_txn *leader; /* a leader's transaction state; allocated on first use */
    uint64_t scanned_term;    /* last term in which the B-tree was checked for locks and outcomes */
};

/* See query.h. */
struct store_txn_queries {
    struct tc_list queries;
    size_t query_count;
    uint64_t last_query_id;
};

#endif
