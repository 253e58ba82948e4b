#include "engine/store/group/staleness.h"

#include "base/minmax.h"
#include "base/mutant.h"

#define FRESH_NS 1000000000u /* maximum staleness of eventually consistent reads */

void store__staleness_note(struct replica *r) {
    /* A new child of a split has applied ballot 0, which is also the ballot of "no leader". */
    bool has_leader = r->status.ballot != 0 || TC_MUTANT("leaderless-child-serves-reads");
    if (r->group.staleness.lag_index == 0 || r->data.applied.index < r->group.staleness.lag_index ||
        !has_leader || r->data.applied.ballot != r->status.ballot)
        return;
    r->group.staleness.fresh_index = r->data.applied.index;
    r->group.staleness.fresh_ns = r->group.staleness.lag_ns;
    r->group.staleness.lag_index = 0;
}

void store__staleness_heard(struct replica *r, uint64_t commit) {
    if (r->group.staleness.lag_index != 0)
        return;
    r->group.staleness.lag_index = commit;
    r->group.staleness.lag_ns = store__now_ns(r->store);
    store__staleness_note(r);
}

/* No other leader can have committed anything while this one's lease was valid. Its role alone
 * proves nothing: a leader that is cut off keeps it for several leases if its group is quiet. */
static bool held_lease_since(const struct replica *r, uint64_t since_ns) {
    return r->status.serving &&
           (paxos_knows_leader(r->paxos, since_ns) || TC_MUTANT("expired-leader-serves-reads"));
}

/* Return when a follower's data was last known to be up to date, or 0. */
static uint64_t follower_fresh_ns(const struct replica *r) {
    const uint64_t applied = r->data.applied.index;
    const bool holds =
        applied >= r->group.staleness.fresh_index || TC_MUTANT("old-snapshot-serves-reads");
    return max_u64(holds ? r->group.staleness.fresh_ns : 0,
                   applied >= r->status.commit ? paxos_fresh_ns(r->paxos) : 0);
}

bool store__staleness_allows_reads(const struct replica *r) {
    if (r->state != REPLICA_OK || r->fence != FENCE_NONE ||
        !quorum_may_serve(paxos_config(r->paxos), r->replica_id))
        return false;
    uint64_t now_ns = store__now_ns(r->store);
    return now_ns < follower_fresh_ns(r) + FRESH_NS || held_lease_since(r, now_ns - FRESH_NS + 1);
}
