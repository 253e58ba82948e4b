/* Runs the periodic work of the replicas that the scheduler selects (schedule/schedule.h). */
#include "base/assert.h"
#include "engine/store/archive/archive.h"
#include "engine/store/archive/gap.h"
#include "engine/store/group/group.h"
#include "engine/store/group/log.h"
#include "engine/store/group/seal.h"
#include "engine/store/heal/heal.h"
#include "engine/store/lifecycle/lifecycle.h"
#include "engine/store/node/node.h"
#include "engine/store/node/upkeep.h"
#include "engine/store/report/digest.h"
#include "engine/store/reshape/median.h"
#include "engine/store/reshape/presplit.h"
#include "engine/store/reshape/split.h"
#include "engine/store/schedule/election.h"
#include "engine/store/schedule/schedule.h"
#include "engine/store/scrub/scrub.h"
#include "engine/store/snapshot/snapshot.h"
#include "engine/store/txn/close.h"
#include "engine/store/txn/txn.h"

/* Return true if the replica has no work in progress that another tick could advance. */
static bool is_settled(const struct replica *r) {
    bool still = r->state == REPLICA_OK || r->state == REPLICA_LOG || r->state == REPLICA_LOST;
    return still && r->group.log.unit_count == 0 && r->data.applied.index >= r->group.committed &&
           r->group.log.unreadable_index == 0 && !r->group.log.hand_over && r->jobs_out == 0 &&
           r->snapshot.incoming == NULL && r->snapshot.sends == NULL &&
           r->group.log.trim.index == 0 && store__heal_is_idle(r) && r->reshape.presplit == NULL &&
           (r->group.seal == NULL || r->group.seal->done) && !store__txn_has_locks(r) &&
           !store__txn_close_has_work(r) && !store__median_waits(r);
}

static void tick_replica(struct replica *r, uint64_t now_ns) {
    if (r->paxos == NULL)
        return;
    if (r->schedule.deadline_ns <= now_ns && r->schedule.election != ELECTION_WAITING) {
        struct paxos_event ev = {.type = PAXOS_EV_TICK};
        (void)store__group_step(r, &ev);
    }
    store__group_continue(r);
    store__log_repair_unreadable(r);
    if (r->state != REPLICA_OK)
        (void)store__group_resign(r, /* leaves= */ true);
    store__group_hand_over(r, now_ns);
    store__drain_if_save_hangs(r, now_ns);
    store__snapshot_tick(r, now_ns);
    store__presplit_tick(r, now_ns);
    store__median_tick(r);
    store__seal_tick(r, now_ns);
    store__txn_close_tick(r, now_ns);
    store__scrub_mark_recovery(r);
    store__archive_schedule(r, now_ns);
}

static void tick_active(struct store *s, uint64_t now_ns, bool upkeep) {
    struct store_schedule *d = &s->schedule;
    struct tc_list *at = d->active.next;
    d->busy = d->behind = false;
    while (at != &d->active) {
        struct replica *r = TC_CONTAINER(at, struct replica, schedule.active_link);
        tick_replica(r, now_ns);
        if (upkeep)
            store__upkeep_replica(r, now_ns);
        at = r->schedule.active_link.next;
        bool settled = is_settled(r);
        if (settled && now_ns >= r->schedule.active_until_ns) {
            store__digest_note(r, now_ns); /* for active replicas, store__digest does this */
            tc_list_remove(&r->schedule.active_link);
        }
        d->busy = d->busy || !settled;
        d->behind = d->behind || r->data.applied.index < r->group.committed;
    }
}

static uint64_t sweep_round_ms(const struct store *s) {
    bool in_haste = s->schedule.degraded_count > 0 && store__schedule_has_spare_time(s);
    uint64_t least_ms = in_haste ? SCHEDULE_SWEEP_DEGRADED_MS : SCHEDULE_SWEEP_MS;
    uint64_t paced_ms =
        s->replica_count * 1000 / (in_haste ? SCHEDULE_SWEEP_DEGRADED_PER_S : SCHEDULE_SWEEP_PER_S);
    return paced_ms > least_ms ? paced_ms : least_ms;
}

/* Return how many replicas to sweep, in proportion to the time since the last sweep. */
static size_t sweep_count(struct store *s, uint64_t now_ns) {
    struct store_schedule *d = &s->schedule;
    uint64_t round_ms = sweep_round_ms(s);
    uint64_t passed_ns = now_ns - d->sweep_ns;
    uint64_t round_ns = round_ms * STORE_MS_NS;
    uint64_t share =
        passed_ns >= round_ns ? s->replica_count : s->replica_count * passed_ns / round_ns;
    if (share > 0 || passed_ns >= round_ns)
        d->sweep_ns = now_ns;
    return (size_t)share;
}

/* Tick a quiet leader whose quorum has long been unreachable, because it may no longer lead. */
static void tick_isolated_leader(struct replica *r, uint64_t now_ns) {
    struct paxos_event ev = {.type = PAXOS_EV_TICK};
    if (r->paxos && r->status.role == PAXOS_LEADER && r->schedule.deadline_ns == UINT64_MAX &&
        !paxos_rests(r->paxos, now_ns))
        (void)store__group_step(r, &ev);
}

static void sweep_replicas(struct store *s, uint64_t now_ns) {
    struct store_schedule *d = &s->schedule;
    for (size_t n = sweep_count(s, now_ns); n > 0 && s->replica_count > 0; n--) {
        struct replica *r = s->replicas[d->sweep_at++ % s->replica_count];
        tick_isolated_leader(r, now_ns);
        tick_replica(r, now_ns);
        store__upkeep_replica(r, now_ns);
        store__digest_note(r, now_ns);
        store__orphan_sweep(r, now_ns); /* may free the replica */
    }
}

/* A node has become reachable or unreachable, so let each affected group react. */
static void recheck_replicas(struct store *s, uint64_t now_ns) {
    struct store_schedule *d = &s->schedule;
    size_t n = s->replica_count / 8 > SCHEDULE_RECHECK_COUNT_MIN ? s->replica_count / 8
                                                                 : SCHEDULE_RECHECK_COUNT_MIN;
    for (; n > 0 && d->recheck_count > 0 && s->replica_count > 0; n--, d->recheck_count--) {
        struct replica *r = s->replicas[d->recheck_at++ % s->replica_count];
        if (r->paxos == NULL || paxos_rests(r->paxos, now_ns))
            continue;
        struct paxos_event ev = {.type = PAXOS_EV_TICK};
        if (r->status.role != PAXOS_FOLLOWER)
            (void)store__group_step(r, &ev);
        else if (r->schedule.deadline_ns == UINT64_MAX)
            store__election_pause(r, now_ns);
    }
}

void store__tick_replicas(struct store *s, uint64_t now_ns) {
    struct store_schedule *d = &s->schedule;
    store__gap_note_pause(s, d->ticked_ns, now_ns);
    d->ticked_ns = now_ns;
    store__schedule_measure_cpu(s, now_ns);
    recheck_replicas(s, now_ns);
    while (d->count > 0 && d->heap[1]->schedule.deadline_ns <= now_ns) {
        struct replica *r = d->heap[1];
        store__schedule_heap_remove(d, r);
        if (r->status.role == PAXOS_FOLLOWER && r->schedule.election != ELECTION_SEARCHING)
            store__election_wait(r);
        else
            store__schedule_touch(r, now_ns);
    }
    store__election_tick(s, now_ns);
    bool upkeep = now_ns >= d->upkeep_ns;
    if (upkeep)
        d->upkeep_ns = store__upkeep_next_ns(now_ns);
    tick_active(s, now_ns, upkeep);
    sweep_replicas(s, now_ns);
}
