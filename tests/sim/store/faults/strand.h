/* Strands a group: its last storage replica lags behind what its log replica has trimmed, so it
 * must fetch the missing entries from the archive. */
#ifndef TC_SIM_STORE_STRAND_H
#define TC_SIM_STORE_STRAND_H

#include "engine/store/store.h"

struct world;

struct world_strand {
    uint32_t stage; /* 0: not started */
    uint32_t group;
    uint32_t dead;      /* node that stays down */
    uint32_t behind;    /* node that receives no entries */
    uint64_t until_ns;  /* deadline of the current stage */
    bool trees_blocked; /* B-tree transfers are blocked */
};

void world_strand_next(struct world *w);
/* End the staged fault: unblock all messages and restart the dead node. */
void world_strand_end(struct world *w);
/* Return true if the staged fault drops this message. */
bool world_strand_stops(const struct world *w, const struct store_effect *e, uint32_t to);

#endif
