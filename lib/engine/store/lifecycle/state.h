/* State that the lifecycle submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_LIFECYCLE_STATE_H
#define TC_ENGINE_STORE_LIFECYCLE_STATE_H

#include <stdint.h>

/* See orphan.c. */
struct replica_lifecycle {
    uint64_t lookup_ns; /* when a replica without a leader next looks up its group's members */
    uint64_t lookups;   /* lookups so far; selects the next node to query */
};

struct store_lifecycle {
    uint64_t lookup_ns; /* earliest time for the next lookup by any replica */
};

#endif
