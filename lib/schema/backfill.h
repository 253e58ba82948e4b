/* The progress of a new global index, according to the leaders of the table's partitions. */
#ifndef TC_SCHEMA_BACKFILL_H
#define TC_SCHEMA_BACKFILL_H

#include "proto/storage.pb-c.h"

struct schema_backfill {
    uint64_t items;
    uint64_t items_done; /* at most `items` */
    uint64_t partitions_done;
};

/* Add one partition to `sum`, which starts zeroed. */
void schema_backfill_add(struct schema_backfill *sum, const Tercet__Pb__ReplicaInfo *leader,
                         uint32_t index_id);

#endif
