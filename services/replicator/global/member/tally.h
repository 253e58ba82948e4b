/* Combines what the other members have published in the current epoch. The function is pure. */
#ifndef TC_REPLICATOR_GLOBAL_MEMBER_TALLY_H
#define TC_REPLICATOR_GLOBAL_MEMBER_TALLY_H

#include "replicator/global/member/view.h"

struct global_tally {
    /* The epoch has other members, and all of them have fenced it. Otherwise the remaining fields
     * are zero. A removed member counts until the next epoch, because its last writes may have
     * reached only some regions. */
    bool complete;
    uint64_t cut_ns;
    uint64_t watermark_ns;  /* the lowest for this region; 0 if one is missing */
    uint64_t report_ns;     /* likewise */
    uint32_t first_serving; /* the lowest number of another serving member; 0: none */
    bool filled;            /* this region's donor has sent all items */
    bool needs_floor;
};

struct global_tally global_tally(const struct global_view *v);

#endif
