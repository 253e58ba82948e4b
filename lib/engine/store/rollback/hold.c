#include "engine/store/rollback/hold.h"

#include "core/paxos/archive_end.h"
#include "engine/store/schedule/election.h"

enum {
    STARTING_LEASES = 2,
    CHECK_EVERY_MS = 50,
};

static uint64_t lease_ns(const struct store *s) {
    return s->options.lease_ms * STORE_MS_NS;
}

static bool is_starting(const struct store *s, uint64_t now_ns) {
    const uint64_t quorum_ns = s->rollback.hold.first_quorum_ns;
    return quorum_ns == 0 || now_ns < quorum_ns + STARTING_LEASES * lease_ns(s);
}

/* ---- the reasons for a hold */

static bool takes_part(const struct replica *r) {
    return r->paxos != NULL && r->fence == FENCE_NONE;
}

static bool starts_without_leader(const struct replica *r, uint64_t now_ns) {
    return is_starting(r->store, now_ns) && takes_part(r) && !paxos_knows_leader(r->paxos, now_ns);
}

bool store__hold_needs_query(const struct replica *r, uint64_t now_ns) {
    return !r->rollback.archiver_responded && r->store->options.archive_required &&
           r->status.last.index > 0 && starts_without_leader(r, now_ns);
}

/* The daemon takes no queries while it is not connected to an archiver. It gets half a lease to
 * connect, which normally passes while the replicas may not promise anyway. */
static bool awaits_archiver(const struct replica *r, uint64_t now_ns) {
    const struct store_hold *h = &r->store->rollback.hold;
    const bool reachable = h->queried || now_ns < h->first_tick_ns + lease_ns(r->store) / 2;
    return reachable && !r->rollback.offer_failed && store__hold_needs_query(r, now_ns);
}

/* Only a pre-vote shows whether the rest of the quorum lacks the archive's end too. */
static bool awaits_prevote(const struct replica *r, uint64_t now_ns) {
    return paxos_lags_archive(r->paxos) && paxos_held_since_ns(r->paxos) == 0 &&
           starts_without_leader(r, now_ns);
}

static bool needs_hold(const struct replica *r, uint64_t now_ns) {
    return takes_part(r) && ((paxos_lags_archive(r->paxos) && paxos_awaits_voter(r->paxos)) ||
                             awaits_prevote(r, now_ns) || awaits_archiver(r, now_ns));
}

/* ---- events */

/* Held replicas keep their election slots, so the pre-vote that they wait for must skip the queue.
 * Taking one replica at a time leaves the urgent slots to groups with waiting requests. */
static void hurry_one_prevote(struct store *s, uint64_t now_ns) {
    for (size_t i = 0; i < s->replica_count; i++) {
        struct replica *r = s->replicas[i];
        if (r->schedule.election == ELECTION_WAITING && takes_part(r) &&
            awaits_prevote(r, now_ns)) {
            store__election_prioritize(r);
            return;
        }
    }
}

void store__hold_tick(struct store *s, uint64_t now_ns) {
    struct store_hold *h = &s->rollback.hold;
    if (h->first_tick_ns == 0) {
        h->first_tick_ns = now_ns;
        h->active = true;
    }
    if (h->first_quorum_ns == 0 && s->group.appended)
        h->first_quorum_ns = now_ns;
    if (!h->active || now_ns < h->check_ns)
        return;
    h->check_ns = now_ns + (uint64_t)CHECK_EVERY_MS * STORE_MS_NS;
    h->active = false;
    for (size_t i = 0; i < s->replica_count && !h->active; i++)
        h->active = needs_hold(s->replicas[i], now_ns);
    if (h->active && h->first_quorum_ns != 0 && is_starting(s, now_ns))
        hurry_one_prevote(s, now_ns);
}

void store__hold_before_step(struct replica *r) {
    struct store_hold *h = &r->store->rollback.hold;
    if (h->first_quorum_ns == 0)
        h->first_quorum_ns = paxos_held_since_ns(r->paxos);
    h->active = h->active || paxos_awaits_voter(r->paxos);
    paxos_hold_campaigns(r->paxos, h->active);
}

void store__hold_query_sent(struct replica *r, uint64_t now_ns) {
    struct store_hold *h = &r->store->rollback.hold;
    h->queried = true;
    h->active = h->active || needs_hold(r, now_ns);
}

void store__hold_offer_failed(struct replica *r) {
    r->rollback.offer_failed = true;
}

void store__hold_archiver_responded(struct replica *r, uint64_t now_ns) {
    struct store_hold *h = &r->store->rollback.hold;
    r->rollback.archiver_responded = true;
    h->active = h->active || needs_hold(r, now_ns);
}
