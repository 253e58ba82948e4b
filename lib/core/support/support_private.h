/* The state of core/support, shared by support.c (lifecycle and queries) and beat.c (heartbeats and
 * acknowledgments). */
#ifndef TC_CORE_SUPPORT_PRIVATE_H
#define TC_CORE_SUPPORT_PRIVATE_H

#include "base/arena.h"
#include "base/assert.h"
#include "base/buf.h"
#include "base/map.h"
#include "base/probe.h"
#include "core/support/support.h"

#include <inttypes.h>
#include <string.h>

/* A wake-up, and the send time of the first heartbeat that included it (0 if none has). */
struct listed {
    struct support_wake wake;
    uint64_t sent_ns;
};

struct slot {
    uint8_t store[SUPPORT_UUID_BYTES];
    uint32_t holders;
    uint32_t index;
    /* The lease that this store grants to the peer. */
    uint64_t boot; /* the peer's latest boot; 0 before its first heartbeat */
    uint64_t beat_ns;
    uint64_t heard_ns;
    uint64_t until_ns;
    uint64_t fresh_ns;
    uint64_t fresh_sent_ns; /* sent_ns of the heartbeat that arrived at fresh_ns */
    uint64_t ahead_ns; /* local clock minus the peer's, plus the shortest delay seen; may wrap */
    uint64_t epoch;
    bool silent;
    /* The lease that the peer grants to this store. */
    uint64_t acker_boot;
    uint64_t acker_epoch;
    uint64_t echo_ns;
    uint64_t acked_ns;
    bool deaf; /* the peer has stopped acknowledging */
    uint64_t due_ns;
    uint64_t sent_ns;    /* time of the latest heartbeat sent */
    struct tc_buf wakes; /* struct listed[], oldest first */
};

struct support {
    struct tc_arena self;
    struct support_params p;
    struct tc_buf slots;      /* struct slot[] */
    struct tc_map slot_of;    /* UUID -> uint32_t slot number, allocated in `self` */
    struct tc_buf beat_wakes; /* struct support_wake[] of the last heartbeat returned */
    uint64_t floor_ns;        /* earlier echoes predate a clock jump and are ignored */
    uint64_t shared_ns;       /* the time of the next heartbeats */
    uint32_t shared_count;    /* groups that were scheduled for that time */
    bool changed;
};

struct slot *support__slots(const struct support *s, size_t *ret_count);
struct slot *support__slot(const struct support *s, uint32_t slot);
/* Return the store's slot, creating it if necessary. */
uint32_t support__slot_of(struct support *s, const uint8_t *store);

#endif
