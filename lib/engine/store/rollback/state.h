/* State that the rollback submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_ROLLBACK_STATE_H
#define TC_ENGINE_STORE_ROLLBACK_STATE_H

#include <stdint.h>

struct replica_rollback {
    uint32_t absent_members; /* one bit per member whose store does not hold the group */
    bool lacks_archived;     /* the replica leads, but its log lacks the archive's last entry */
    bool archiver_responded; /* at least once since the store was opened */
    bool offer_failed;       /* at least once since the store was opened */
    bool doubts_end;         /* the next query must bypass the archiver's cache */
    uint64_t archive_end;    /* the index that was last given to Paxos */
    /* `archive_follows` is true once the archive has accepted an entry beyond `unproven_index`.
     * The archive then holds this replica's side of any divergence. `unproven_index` is where
     * the log ended when the replica started or was unfenced, or 0 if it is not set yet. */
    bool archive_follows;
    uint64_t unproven_index;
};

struct store_hold {
    bool active;  /* no replica may campaign */
    bool queried; /* some replica has sent a query to an archiver */
    uint64_t first_tick_ns;
    uint64_t first_quorum_ns; /* the first held campaign or appended entry; 0: none yet */
    uint64_t check_ns;        /* the hold is not released before */
};

struct store_histories {
    struct store_rollback *own;         /* see rollback.h */
    struct store_peer_histories *peers; /* see peer_history.h */
    struct store_hold hold;             /* see hold.h */
};

#endif
