/* State that the global submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_GLOBAL_STATE_H
#define TC_ENGINE_STORE_GLOBAL_STATE_H

#include "base/list.h"
#include "core/global/group.h"

#include <stdint.h>

enum sweep_stage {
    SWEEP_DONE,
    SWEEP_ITEMS,
    SWEEP_VERSIONS,
};

/* See sweep.h. */
struct replica_sweep {
    enum sweep_stage stage;
    enum global_phase phase; /* these three are from the replication row when the sweep began */
    uint64_t epoch;
    uint64_t floor_ns;
    struct tc_buf after;     /* the stage continues after this key */
    uint64_t proposed_index; /* of the sweep's latest entry */
    uint64_t written;        /* version rows that were applied since the last step */
};

struct replica_global {
    struct replica_sweep sweep;
};

/* See tail.h. */
struct replica_tails {
    /* No applied entry after this one concerns a tail. 0: there was no tail in this term. */
    uint64_t news_index;
    struct tc_list waiting;
    size_t waiting_count;
};

struct store_tails {
    struct tc_list waiting; /* by deadline */
    struct tc_list woken;
};

#endif
