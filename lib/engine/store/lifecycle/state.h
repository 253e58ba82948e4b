/* State that the lifecycle submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_LIFECYCLE_STATE_H
#define TC_ENGINE_STORE_LIFECYCLE_STATE_H

#include "base/buf.h"

#include <stdint.h>

struct replica_lifecycle {
    struct tc_buf early_messages; /* PaxosMessages received during the creation, each as lenbytes */

    /* See orphan.c. */
    uint64_t lookup_ns; /* when a replica without a leader next looks up its group's members */
    uint64_t lookups;   /* lookups so far; selects the next node to query */
    bool orphaned;      /* the replica has found that it is no longer a member */
};

struct store_lifecycle {
    uint64_t lookup_ns; /* earliest time for the next lookup by any replica */
};

#endif
