/* The timing of the streams between stores. A store may have a stream to every other store, so the
 * pings and timeouts follow the lease, as the heartbeats do. */
#ifndef TC_SERVICES_STORAGE_PINGS_H
#define TC_SERVICES_STORAGE_PINGS_H

#include "base/minmax.h"
#include "options.h"

enum {
    PINGS_MS_MIN = 1000,
    /* The number of intervals without a message after which each end closes the stream. */
    PINGS_CLIENT_TIMEOUT = 3,
    PINGS_SERVER_TIMEOUT = 7, /* a healthy background stream (rpc/peer.h) can be silent for 5 s */
};

static inline uint32_t pings_interval_ms(const struct storage_options *o) {
    return (uint32_t)max_u64(o->lease_ms, PINGS_MS_MIN);
}

#endif
