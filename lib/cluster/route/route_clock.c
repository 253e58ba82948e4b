/* Tracks the cluster time, which memds receives from the storage nodes and includes in responses.
 */
#include "cluster/route/route_private.h"

enum {
    ASK_EVERY_MS = 1000,
    FRESH_MS = 10000, /* query the time if no response has confirmed it for this long */
};

static int64_t mono_ms(void) {
    return (int64_t)(daemon_now_ns() / 1000000);
}

static void postpone_time_query(struct route *r, uint64_t ms) {
    __atomic_store_n(&r->clock_ask_ns, daemon_now_ns() + ms * 1000000, __ATOMIC_RELAXED);
}

void route__clock_learn(struct route *r, uint64_t sent_ns, uint64_t wall_ms) {
    if (wall_ms == 0)
        return;
    pthread_mutex_lock(&r->lock);
    const bool is_confirmed =
        clocks_follower_hear_response(&r->clock, sent_ns / 1000000, (uint64_t)mono_ms(), wall_ms);
    __atomic_store_n(&r->clock_base_ms, r->clock.offset_ms, __ATOMIC_RELAXED);
    postpone_time_query(r, is_confirmed ? FRESH_MS : ASK_EVERY_MS);
    pthread_mutex_unlock(&r->lock);
}

/* A router that rejects every request because of a clock error sends no lookups, and would never
 * learn the correct time. Send a lookup just for the time. */
static void query_time_if_due(struct route *r) {
    if (daemon_now_ns() < __atomic_load_n(&r->clock_ask_ns, __ATOMIC_RELAXED))
        return;
    postpone_time_query(r, ASK_EVERY_MS);
    pthread_mutex_lock(&r->lock);
    bool open = !r->closing;
    if (open)
        route__lookup_add(r, TC_SLICE_EMPTY, SYSTEM_TABLE_ID, TC_SLICE_EMPTY, false, NULL, NULL);
    pthread_mutex_unlock(&r->lock);
    if (open)
        route__lookup_flush(r);
}

uint64_t route_wall_ms(struct route *r) {
    query_time_if_due(r);
    int64_t base_ms = __atomic_load_n(&r->clock_base_ms, __ATOMIC_RELAXED);
    return base_ms != 0 ? (uint64_t)(base_ms + mono_ms()) : 0;
}
