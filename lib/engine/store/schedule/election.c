#include "engine/store/schedule/election.h"

#include "base/assert.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "core/support/support.h"
#include "engine/store/schedule/schedule.h"

void store__election_init(struct store *s) {
    tc_list_init(&s->schedule.elections.waiting);
    tc_list_init(&s->schedule.elections.searching);
    s->schedule.elections.slots = ELECTION_SLOTS_INITIAL;
}

/* ---- one replica */

static void enqueue_replica(struct replica *r, bool first) {
    struct store_elections *e = &r->store->schedule.elections;
    r->schedule.election = ELECTION_WAITING;
    r->schedule.election_urgent = first;
    if (first)
        tc_list_push_front(&e->waiting, &r->schedule.election_link);
    else
        tc_list_push_back(&e->waiting, &r->schedule.election_link);
}

void store__election_wait(struct replica *r) {
    store__election_leave(r);
    enqueue_replica(r, /* first= */ false);
}

void store__election_pause(struct replica *r, uint64_t now_ns) {
    if (r->schedule.election != ELECTION_NONE)
        return;
    uint64_t lease_ns = r->store->options.lease_ms * STORE_MS_NS;
    uint64_t spread = (r->group_id + r->replica_id) * 0x9e3779b97f4a7c15u %
                      (lease_ns / 4); /* avoids simultaneous campaigns */
    r->schedule.election = ELECTION_PAUSED;
    r->schedule.election_ns = now_ns + lease_ns + spread;
    r->schedule.deadline_ns = 0; /* replaced by election_ns below */
    store__schedule_set(r);
}

void store__election_leave(struct replica *r) {
    if (r->schedule.election == ELECTION_SEARCHING)
        r->store->schedule.elections.searching_count--;
    r->schedule.election = ELECTION_NONE;
    tc_list_remove(&r->schedule.election_link);
}

void store__election_prioritize(struct replica *r) {
    bool behind = r->schedule.election == ELECTION_WAITING && !r->schedule.election_urgent;
    if (r->schedule.election != ELECTION_PAUSED && !behind)
        return;
    TC_PROBE("store: a group that is asked for looks for its leader first");
    if (r->schedule.heap_at)
        store__schedule_heap_remove(&r->store->schedule, r);
    store__election_leave(r);
    enqueue_replica(r, /* first= */ true);
}

/* ---- slots */

static uint64_t search_timeout_ns(const struct store *s) {
    return 3 * s->options.lease_ms * STORE_MS_NS / 2;
}

/* Return true if the replica leads, knows the leader, or is no longer a member. */
static bool search_is_over(const struct replica *r, uint64_t now_ns) {
    if (r->status.role == PAXOS_FOLLOWER)
        return r->status.leader != 0 && r->schedule.deadline_ns > now_ns;
    return r->status.role == PAXOS_EXCLUDED || r->status.serving;
}

static void end_searches(struct store *s, uint64_t now_ns) {
    struct store_elections *e = &s->schedule.elections;
    struct tc_list *at = e->searching.next;
    while (at != &e->searching) {
        struct replica *r = TC_CONTAINER(at, struct replica, schedule.election_link);
        at = at->next;
        bool late = now_ns >= r->schedule.election_ns + search_timeout_ns(s);
        if (search_is_over(r, now_ns)) {
            store__election_leave(r);
            r->schedule.election_lost = false;
            e->slots += e->slots < ELECTION_SLOTS_MAX;
        } else if (late) {
            store__election_leave(r);
            r->schedule.election_lost = true;
            if (e->slowed_ns + search_timeout_ns(s) > now_ns)
                continue;
            TC_PROBE("store: elections take long, fewer go on at a time");
            e->slowed_ns = now_ns;
            e->slots = e->slots / 2 > ELECTION_SLOTS_MIN ? e->slots / 2 : ELECTION_SLOTS_MIN;
        }
    }
}

/* Return false only for a store whose heartbeats were received and have stopped. */
static bool may_respond(const struct store *s, const uint8_t *store, uint64_t now_ns) {
    uint32_t slot = support_find(s->support, store);
    uint64_t boot = slot ? support_boot(s->support, slot) : 0;
    return boot == 0 || support_hears(s->support, slot, boot, now_ns);
}

/* Return true if a quorum may be reachable. Otherwise a search would only block a slot. */
static bool may_succeed(const struct replica *r, uint64_t now_ns) {
    const struct quorum_config *c = paxos_config(r->paxos);
    uint32_t replica_ids[QUORUM_VOTERS_MAX];
    size_t count = 0;
    for (size_t set = 0; set < 2; set++)
        for (uint32_t i = 0; i < c->sets[set].count && count < QUORUM_VOTERS_MAX; i++) {
            const struct quorum_member *m = &c->sets[set].members[i];
            if (m->replica_id == r->replica_id || may_respond(r->store, m->store, now_ns))
                replica_ids[count++] = m->replica_id;
        }
    return quorum_has(c, replica_ids, count);
}

/* Give the replica a slot if it still needs one. */
static void begin_search(struct replica *r, uint64_t now_ns) {
    struct store_elections *e = &r->store->schedule.elections;
    store__election_leave(r);
    if (paxos_rests(r->paxos, now_ns)) {
        TC_PROBE("store: a group's leader was heard again before its turn came");
        r->schedule.deadline_ns = UINT64_MAX;
        return;
    }
    if (!may_succeed(r, now_ns)) {
        r->schedule.deadline_ns = now_ns + (uint64_t)ELECTION_AGAIN_MS * STORE_MS_NS;
        store__schedule_set(r);
        return;
    }
    r->schedule.election = ELECTION_SEARCHING;
    r->schedule.election_ns = r->schedule.deadline_ns = now_ns;
    tc_list_push_back(&e->searching, &r->schedule.election_link);
    e->searching_count++;
    store__schedule_touch(r, now_ns);
}

void store__election_tick(struct store *s, uint64_t now_ns) {
    struct store_elections *e = &s->schedule.elections;
    end_searches(s, now_ns);
    size_t slots = store__schedule_has_spare_time(s) ? e->slots : ELECTION_SLOTS_MIN;
    size_t turns = ELECTION_SLOTS_MAX;
    if (TC_MUTANT("leader-search-unpaced"))
        slots = turns = s->replica_count;
    for (size_t n = 0; n < turns && !tc_list_empty(&e->waiting); n++) {
        struct replica *r = TC_CONTAINER(e->waiting.next, struct replica, schedule.election_link);
        if (e->searching_count >= slots + (r->schedule.election_urgent ? ELECTION_SLOTS_URGENT : 0))
            return;
        begin_search(r, now_ns);
    }
}
