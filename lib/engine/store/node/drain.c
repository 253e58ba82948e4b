/* Transfers leaderships to other nodes, before a shutdown or because of a bad disk. */
#include "base/assert.h"
#include "base/probe.h"
#include "engine/store/group/group.h"
#include "engine/store/node/node.h"

#define RETURN_WITHIN_NS UINT64_C(1000000000)
#define RETURN_STAY_NS   UINT64_C(500000000)

static uint64_t lease_ns(const struct replica *r) {
    return r->store->options.lease_ms * STORE_MS_NS;
}

/* Stores that shut down together would pass a leadership around as fast as they can elect, and log
 * an entry each time. One that has come straight back therefore stays for a while. That time does
 * not grow with the lease, because the time allowed for a shutdown does not. */
static bool has_just_returned(const struct replica *r) {
    const struct replica_group *g = &r->group;
    return g->term_ended_ns != 0 && g->term_ns < g->term_ended_ns + RETURN_WITHIN_NS &&
           store__now_ns(r->store) < g->term_ns + RETURN_STAY_NS;
}

/* Return true if the replica leads, or has just resigned and not yet heard its successor. The
 * resignation may still be in flight, and the successor may need this replica's promise. */
static bool is_needed_by_group(const struct replica *r) {
    if (r->status.role == PAXOS_LEADER)
        return true;
    return r->status.successor != 0 &&
           store__now_ns(r->store) < r->group.term_ended_ns + lease_ns(r);
}

bool store_drain(struct store *s) {
    bool needed = false;
    for (size_t i = 0; i < s->replica_count; i++) {
        store__group_flush(s->replicas[i]);
        if (!has_just_returned(s->replicas[i]))
            (void)store__group_resign(s->replicas[i], /* leaves= */ false);
        needed = needed || is_needed_by_group(s->replicas[i]);
    }
    return !needed;
}

enum {
    TRANSFER_COUNT_MAX = 256, /* leaderships transferred per tick */
    SAVE_LEASES_MAX = 3,
};

/* A leadership that returns right after a transfer has no better place, so it stays for this
 * long. */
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

void store__drain_if_save_hangs(struct replica *r, uint64_t now_ns) {
    const struct replica_descriptor *d = &r->data.descriptor;
    if (d->state == DESC_REPLACING && now_ns > d->began_ns + SAVE_LEASES_MAX * lease_ns(r))
        (void)transfer_leadership(r, now_ns);
}

/* Thousands of simultaneous elections would do more harm than the disk, so limit the number and
 * start with the active groups. */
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
