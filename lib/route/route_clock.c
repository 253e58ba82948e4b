/* Tracks the cluster time, which memds receives from the storage nodes and includes in responses.
 */
#include "route/route_private.h"

enum {
    ASK_EVERY_MS = 1000,
    FRESH_MS = 10000, /* query the time if no response has carried it for this long */
};

static int64_t mono_ms(void) {
    return (int64_t)(daemon_now_ns() / 1000000);
}

static void postpone_time_query(struct route *r, uint64_t ms) {
    __atomic_store_n(&r->clock_ask_ns, daemon_now_ns() + ms * 1000000, __ATOMIC_RELAXED);
}

void route__clock_learn(struct route *r, uint64_t wall_ms) {
    if (wall_ms == 0 || wall_ms > INT64_MAX)
        return;
    __atomic_store_n(&r->clock_base_ms, (int64_t)wall_ms - mono_ms(), __ATOMIC_RELAXED);
    postpone_time_query(r, FRESH_MS);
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
