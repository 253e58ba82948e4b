/* Runs a sync round between two routing maps, with packed messages and as many requests in flight
 * as memds allows. bench/micro/memds uses this too. */
#ifndef TC_TESTS_MEMDS_SYNC_H
#define TC_TESTS_MEMDS_SYNC_H

#include "memds/map/map.h"

struct sync_cost {
    uint64_t requests;
    uint64_t round_trips; /* sets of concurrent requests */
    uint64_t bytes;       /* of the responses */
    uint64_t changed;     /* records */
    bool complete;
};

struct sync_cost sync_from(struct map *to, struct map *from);

#endif
