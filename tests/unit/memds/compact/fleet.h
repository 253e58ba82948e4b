/* Generates the partitions of a large cluster and pushes them to a routing map, as its storage
 * nodes would. The records depend only on the struct. bench/micro/memds uses this too. */
#ifndef TC_TESTS_MEMDS_FLEET_H
#define TC_TESTS_MEMDS_FLEET_H

#include "memds/map/map.h"

enum {
    FLEET_NOW_MS = 1000000,
    FLEET_KEY_BYTES_MAX = 64,
};

struct fleet {
    uint64_t stores; /* at least 3 */
    uint64_t tables;
    uint64_t partitions_per_table;
    size_t key_bytes; /* of a boundary between partitions, at least 8 */
    uint64_t epoch;   /* above 1, replicas have been replaced and nodes have changed addresses */
    bool indexed;     /* partitions have a schema */
};

/* Push the partitions with these numbers, which count from 0 over all tables. */
void fleet_push(const struct fleet *f, uint64_t first, uint64_t count, struct map *m);
/* Push the removal of a partition. Earlier releases do not send its key. */
void fleet_remove(const struct fleet *f, uint64_t number, bool with_key, struct map *m);

#endif
