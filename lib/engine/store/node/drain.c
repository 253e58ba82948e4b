/* The node is to stop: its leaderships go to others first. */
#include "base/assert.h"
#include "base/probe.h"
#include "engine/store/group/group.h"
#include "engine/store/node/node.h"

/* It leads, or has handed over a moment ago and hears nobody yet who took over: the resignation may
 * still be on its way, and this replica's promise may be what the successor needs. */
static bool is_needed_by_group(const struct replica *r) {
    uint64_t lease_ns = r->store->options.lease_ms * STORE_MS_NS;
    if (r->status.role == PAXOS_LEADER)
        return true;
    return r->status.successor != 0 && store__now_ns(r->store) < r->group.term_ended_ns + lease_ns;
}

bool store_drain(struct store *s) {
    bool needed = false;
    for (size_t i = 0; i < s->replica_count; i++) {
        store__group_flush(s->replicas[i]);
        (void)store__group_resign(s->replicas[i], /* leaves= */ false);
        needed = needed || is_needed_by_group(s->replicas[i]);
    }
    return !needed;
}

enum {
    TRANSFER_COUNT_MAX = 256, /* leaderships transferred per tick */
};

/* A leadership that comes back at once had no better place: it stays this long. */
#define TRANSFER_PAUSE_NS UINT64_C(60000000000)

static bool transfer_leadership(struct replica *r, uint64_t now_ns) {
    if (r->paxos == NULL || r->status.role != PAXOS_LEADER || now_ns < r->drain.disk_stay_ns)
        return false;
    store__group_flush(r);
    if (!store__group_resign(r, /* leaves= */ false))
        return false;
    TC_PROBE("store: a leadership is given away because of the disk");
    r->drain.disk_stay_ns = now_ns + TRANSFER_PAUSE_NS;
    r->store->counters.disk_leaders_given++;
    return true;
}

/* Thousands of elections at once would do more harm than the disk: busy groups go first. */
void store__drain_bad_disk(struct store *s, uint64_t now_ns) {
    size_t given = 0;
    struct tc_list *at = s->schedule.active.next;
    while (at != &s->schedule.active && given < TRANSFER_COUNT_MAX) {
        struct replica *r = TC_CONTAINER(at, struct replica, schedule.active_link);
        at = at->next;
        given += transfer_leadership(r, now_ns);
    }
    for (size_t i = 0; i < s->replica_count && given < TRANSFER_COUNT_MAX; i++)
        given += transfer_leadership(s->replicas[i], now_ns);
}
