#include "schema/backfill.h"

#include "base/minmax.h"

void schema_backfill_add(struct schema_backfill *sum, const Tercet__Pb__ReplicaInfo *leader,
                         uint32_t index_id) {
    sum->items += leader->item_count;
    for (size_t i = 0; i < leader->n_backfills; i++) {
        const Tercet__Pb__BackfillInfo *b = leader->backfills[i];
        if (b->id != index_id)
            continue;
        sum->items_done += b->done ? leader->item_count : min_u64(b->items, leader->item_count);
        sum->partitions_done += b->done != 0;
        return;
    }
}
