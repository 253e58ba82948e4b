/* State that the rollback submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_ROLLBACK_STATE_H
#define TC_ENGINE_STORE_ROLLBACK_STATE_H

#include <stdbool.h>
#include <stdint.h>

struct replica_rollback {
    uint32_t absent_members; /* one bit per member whose store does not hold the group */
    bool lacks_archived;     /* the replica leads, but its log lacks the archive's last entry */
    /* The archive has accepted an entry beyond unproven_index, which is the end of the log when the
     * replica started or was unfenced (0: not set yet). The archive then holds this side of any
     * divergence. */
    bool archive_follows;
    uint64_t unproven_index;
};

struct store_histories {
    struct store_rollback *own;         /* see rollback.h */
    struct store_peer_histories *peers; /* see peer_history.h */
};

#endif
