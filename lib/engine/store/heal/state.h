/* State that the heal submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_HEAL_STATE_H
#define TC_ENGINE_STORE_HEAL_STATE_H

#include <stdint.h>

/* Only a leader uses these fields. */
struct replica_heal {
    struct store_heal *work; /* membership change and second opinions; allocated on first use */
    bool suspecting;         /* a member has recently become unreachable */
    uint32_t live_logs;      /* reachable voters, including the leader */
};

#endif
