/* State that the cluster submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_CLUSTER_STATE_H
#define TC_ENGINE_STORE_CLUSTER_STATE_H

#include "core/clocks/clocks.h"
#include <stdint.h>

struct store_cluster {
    struct store_addresses *addresses; /* NULL until the store's identity is loaded */
    struct store_directory *directory; /* never NULL */
    bool saving_directory;

    uint32_t clock_id; /* shared by the stores of one process */
    enum clocks_state clock_state;
    bool clock_known;            /* see store__clock_known */
    uint64_t first_clock_ack_ns; /* first heartbeat ack from another process; 0: none yet */
    uint64_t clock_now_ns;       /* time of the latest tick */
    uint64_t clock_tick_ns;      /* time of the next clock check */
    uint64_t clock_report_ns;    /* a wrong clock is logged again at this time */
};

#endif
