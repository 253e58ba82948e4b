/* State that the snapshot submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_SNAPSHOT_STATE_H
#define TC_ENGINE_STORE_SNAPSHOT_STATE_H

#include <stdint.h>

struct replica_snapshot {
    struct snapshot_send *sends;        /* linked list, one per receiving replica */
    struct snapshot_incoming *incoming; /* NULL unless a snapshot is being received */
    uint64_t request_ns;                /* when a damaged replica next requests a snapshot */
    uint64_t compaction_ns;             /* earliest retry of a compaction that lacked room */
};

struct store_compactions {
    uint32_t running;
    uint32_t base_rewrites;
    uint64_t reserved_bytes; /* disk space that their results will take */
};

struct store_snapshot {
    uint64_t small_checkpoint_ns; /* earliest time for a checkpoint of few entries */
    struct store_compactions compactions;
};

#endif
