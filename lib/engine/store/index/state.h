/* State that the index submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_INDEX_STATE_H
#define TC_ENGINE_STORE_INDEX_STATE_H

#include "base/list.h"
#include <stddef.h>
#include <stdint.h>

/* See expire.h. */
struct replica_expire {
    uint64_t next_s; /* no expiry row is due before this time; 0: unknown */
    uint64_t retry_ns;
    uint64_t mark_ns; /* global index only: at this time the hybrid time was in second mark_s */
    uint64_t mark_s;
    uint64_t old_s; /* the previous mark_s: tombstones from before this second may be dropped */
};

struct replica_index {
    struct replica_expire expire;
    struct store_outbox
        *outbox; /* NULL unless the replica leads a table with global indexes or TTL */
};

struct store_index {
    struct tc_list outboxes;   /* groups led by this store that have rows to send */
    uint64_t outbox_ns;        /* when they are next served */
    struct tc_list deliveries; /* batches in flight */
    size_t delivery_count;
    uint64_t delivery_bytes;
    uint64_t next_delivery;
};

#endif
