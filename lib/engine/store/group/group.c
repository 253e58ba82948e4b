#include "engine/store/group/group.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "base/probe.h"
#include "core/support/support.h"
#include "engine/store/group/apply.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/group/log.h"
#include "engine/store/group/members.h"
#include "engine/store/group/send.h"
#include "engine/store/group/staleness.h"
#include "engine/store/replica/overlay.h"
#include "engine/store/replica/replica.h"
#include "engine/store/schedule/schedule.h"
#include "engine/store/schedule/turns.h"

#include <stdlib.h>

enum {
    SETTLE_ROUNDS_MAX = 2,
    MESSAGE_BYTES_MAX = 1 << 20, /* entry bodies per ACCEPT; a larger entry is sent alone */
    /* Paxos keeps no applied bodies. Slow followers are served from the log's cache, which has
     * one budget for all groups. The value is not 0 because that selects the default. */
    TAIL_BYTES_MAX = 1,
};

#define HAND_OVER_PAUSE_NS 5000000000u /* prevents ping-pong if all replicas are damaged */

struct paxos_options store__group_timers(const struct store *s) {
    uint64_t lease_ns = s->options.lease_ms * STORE_MS_NS;
    uint64_t batch_bytes = s->runtime.queue_max_bytes < MESSAGE_BYTES_MAX
                               ? s->runtime.queue_max_bytes
                               : MESSAGE_BYTES_MAX;
    return (struct paxos_options){.lease_ns = lease_ns,
                                  .beat_ns = lease_ns / 4,
                                  .suspect_ns = lease_ns / 2,
                                  .stall_ns = 3 * lease_ns, /* runtime/disk.h reacts sooner */
                                  .batch_bytes_max = (uint32_t)batch_bytes,
                                  .tail_bytes_max = TAIL_BYTES_MAX};
}

/* ---- one step and its effects */

/* Handle the start or end of this replica's term. */
static void handle_role_change(struct replica *r) {
    bool leads = r->status.role == PAXOS_LEADER;
    uint64_t term = leads ? r->status.ballot : 0;
    if (term != r->group.term_ballot) {
        r->store->hooks->term_changing(r);
        if (r->group.term_ballot != 0)
            r->group.term_ended_ns = store__now_ns(r->store);
        r->group.term_ballot = term;
        r->group.term_ns = store__now_ns(r->store);
        r->group.blocked = false;
        r->group.announced = false;
    }
    if (!r->group.announced && r->status.serving) {
        r->group.announced = true;
        store__group_announce(r);
    }
}

/* Count an election the first time that the replica uses a new ballot of its own. */
static void note_campaign(struct replica *r) {
    bool own = r->status.role == PAXOS_CANDIDATE || r->status.role == PAXOS_LEADER;
    if (!own || r->status.ballot <= r->group.campaign_ballot)
        return;
    r->group.campaign_ballot = r->status.ballot;
    if (r->status.by_choice)
        r->store->counters.elections_by_choice++;
    else
        r->store->counters.elections++;
}

/* Return true for a step that changed nothing but timers, such as a heartbeat or a lease check. */
static bool is_routine_step(const struct replica *r, const struct paxos_event *ev,
                            const struct paxos_out *out) {
    return (ev->type == PAXOS_EV_RECEIVE || ev->type == PAXOS_EV_READ) && out->seq == 0 &&
           out->apply_index <= r->group.committed && out->snapshot_count == 0 &&
           out->restore_index == 0 && !out->role_changed && !out->base_changed && !out->stuck;
}

static tc_err step_paxos(struct replica *r, struct paxos_event *ev, struct paxos_out *out) {
    ev->now_ns = store__now_ns(r->store);
    r->store->hooks->before_step(r);
    tc_err err = paxos_step(r->paxos, ev, out);
    TC_DASSERT(paxos_check(r->paxos));
    r->status = paxos_status(r->paxos);
    r->schedule.deadline_ns = out->deadline_ns;
    store__schedule_set(r);
    if (is_routine_step(r, ev, out))
        store__schedule_keep_active(r, ev->now_ns);
    else
        store__schedule_touch(r, ev->now_ns);
    if (out->apply_index > r->group.committed)
        r->group.committed = out->apply_index;
    store__members_logged(r, out->appends, out->append_count);
    store__members_logged(r, out->repairs, out->repair_count);
    if (out->append_count > 0 && r->fence == FENCE_NONE)
        r->store->group.appended = true;
    store__log_unit(r, out);
    store__send_messages(r, out);
    if (out->snapshot_count > 0 || out->restore_index != 0)
        r->store->hooks->log_gap_found(r, out);
    if (out->base_changed && !r->group.log.restarting)
        store__log_base(r);
    if (out->role_changed)
        note_campaign(r);
    if (out->role_changed || r->group.term_ballot != 0)
        handle_role_change(r);
    return err;
}

static void report_index(struct replica *r, enum paxos_event_type type, uint64_t index) {
    struct paxos_event ev = {.type = type, .index = index};
    struct paxos_out out;
    (void)step_paxos(r, &ev, &out);
}

/* Apply committed entries and report them to Paxos. The next tick continues with any that
 * remain. */
static void apply_and_report(struct replica *r) {
    store__learner_follow(r);
    if (r->status.tree_astray)
        store__replica_damaged(
            r, "the B-tree has entries that a forced recovery of the group discarded");
    for (int round = 0; round < SETTLE_ROUNDS_MAX; round++) {
        store__apply_load_request_ids(r);
        store__apply(r);
        uint64_t known =
            r->data.applied.index < r->group.committed ? r->data.applied.index : r->group.committed;
        if (r->state != REPLICA_OK || known <= r->group.reported)
            break;
        r->group.reported = known;
        report_index(r, PAXOS_EV_APPLIED, known);
    }
    store__apply_prefetch(r);
    if (r->data.applied.index < r->group.committed)
        r->store->schedule.behind = true;
    if (r->group.blocked && r->data.applied.index >= r->status.last.index)
        r->group.blocked = false;
    store__staleness_note(r);
    r->store->hooks->apply_finished(r);
    if (r->state != REPLICA_OK && r->status.role == PAXOS_LEADER)
        (void)store__group_resign(r, /* leaves= */ true);
}

tc_err store__group_step(struct replica *r, struct paxos_event *ev) {
    struct paxos_out out;
    store__work_begin(r);
    store__group_flush(r);
    tc_err err = step_paxos(r, ev, &out);
    apply_and_report(r);
    store__work_end(r);
    return err;
}

void store__group_continue(struct replica *r) {
    bool applies = r->state == REPLICA_OK && !r->data.stalled;
    bool lacks_ids = r->group.ids_loaded < min_u64(r->data.applied.index, r->group.committed);
    if (lacks_ids ||
        ((applies || r->status.log_only) && r->data.applied.index < r->group.committed)) {
        store__work_begin(r);
        apply_and_report(r);
        store__work_end(r);
    }
}

void store__group_durable(struct replica *r) {
    uint64_t seq = store__log_durable_seq(r);
    if (seq == 0)
        return;
    struct paxos_event ev = {.type = PAXOS_EV_DURABLE, .seq = seq};
    (void)store__group_step(r, &ev);
}

/* ---- proposals */

/* Paxos rejected proposals that already had indexes. The overlay may now refer to entries that
 * will never exist, so no write is evaluated until all pending entries are applied. */
static void handle_rejected_proposals(struct replica *r) {
    TC_PROBE("store: proposals refused after they had an index");
    uint64_t first = r->status.last.index + 1;
    r->store->hooks->proposals_rejected(r, first);
    store_overlay_clear(&r->data.overlay);
    r->group.blocked = true;
}

void store__group_drop_proposals(struct replica *r) {
    struct store_proposals *q = r->group.proposals;
    if (q == NULL)
        return;
    tc_list_remove(&r->group.flush_link);
    for (size_t i = 0; i < q->count; i++)
        tc_blob_unref(q->items[i].body);
    TC_ASSERT(r->store->runtime.proposed_bytes >= q->bytes);
    r->store->runtime.proposed_bytes -= q->bytes;
    q->count = 0;
    q->bytes = 0;
}

void store__group_flush(struct replica *r) {
    struct store_proposals *q = r->group.proposals;
    if (q == NULL || q->count == 0)
        return;
    struct paxos_event ev = {.type = PAXOS_EV_PROPOSE, .propose = {q->items, q->count}};
    struct paxos_out out;
    uint64_t first = r->status.last.index + 1;
    store__work_begin(r);
    tc_err err = step_paxos(r, &ev, &out);
    TC_ASSERT(TC_IMPLIES(err == TC_OK, out.first_index == first));
    store__group_drop_proposals(r);
    if (err != TC_OK)
        handle_rejected_proposals(r);
    apply_and_report(r);
    store__work_end(r);
}

static bool pipeline_full(const struct replica *r) {
    uint64_t queued = r->group.proposals ? r->group.proposals->count : 0;
    return r->status.last.index + queued - r->data.applied.index >= STORE_PIPELINE_COUNT_MAX ||
           r->status.last.index - r->status.base.index + queued >=
               PAXOS_LOG_COUNT_MAX - PAXOS_PROPOSALS_MAX;
}

uint64_t store__group_next_index(const struct replica *r) {
    return r->status.last.index + 1 + (r->group.proposals ? r->group.proposals->count : 0);
}

tc_err store__group_propose(struct replica *r, enum paxos_entry_type type, struct tc_blob *body,
                            uint32_t body_crc, uint64_t *ret_index) {
    if (!store__group_leads(r))
        return TC_ENOTLEADER;
    if (r->status.seal_index)
        return TC_EMOVED;
    if (body->len > PAXOS_BODY_BYTES_MAX)
        return TC_ELIMIT; /* checked here, or Paxos would reject the whole batch */
    if (r->group.blocked || pipeline_full(r) || !store__hybrid_time_allows(r, (uint16_t)type))
        return TC_EBUSY;
    if (r->group.proposals && r->group.proposals->count == PAXOS_PROPOSALS_MAX) {
        const uint64_t index = store__group_next_index(r); /* the body was evaluated for it */
        store__group_flush(r);
        if (!store__group_leads(r) || r->group.blocked || store__group_next_index(r) != index)
            return TC_EBUSY;
    }
    if (r->group.proposals == NULL)
        r->group.proposals = calloc(1, sizeof *r->group.proposals);
    struct store_proposals *q = r->group.proposals;
    TC_ASSERT(q != NULL);
    if (q->count == 0)
        tc_list_push_back(&r->store->group.flush_waiting, &r->group.flush_link);
    *ret_index = store__group_next_index(r);
    q->items[q->count++] =
        (struct paxos_proposal){.type = type, .body = tc_blob_ref(body), .body_crc = body_crc};
    q->bytes += WAL_HEADER_BYTES + body->len;
    r->store->runtime.proposed_bytes += WAL_HEADER_BYTES + body->len;
    return TC_OK;
}

/* ---- leadership */

bool store__group_leads(const struct replica *r) {
    return r->state == REPLICA_OK && r->status.serving && r->fence == FENCE_NONE;
}

tc_err store__group_may_read(struct replica *r) {
    if (!store__group_leads(r))
        return TC_ENOTLEADER;
    store__check_clocks(r->store);
    struct paxos_event ev = {.type = PAXOS_EV_READ};
    struct paxos_out out;
    TC_TRY(step_paxos(r, &ev, &out));
    return out.read_err;
}

void store__group_hand_over(struct replica *r, uint64_t now_ns) {
    if (!r->group.log.hand_over || now_ns < r->group.log.hand_over_ns)
        return;
    TC_PROBE("store: a leader that cannot read its log hands over");
    r->group.log.hand_over = false;
    r->group.log.hand_over_ns = now_ns + HAND_OVER_PAUSE_NS;
    (void)store__group_resign(r, /* leaves= */ false);
}

bool store__group_resign(struct replica *r, bool leaves) {
    struct paxos_event ev = {.type = PAXOS_EV_RESIGN, .resign.leaves = leaves};
    struct paxos_out out;
    return r->paxos && r->status.role == PAXOS_LEADER && step_paxos(r, &ev, &out) == TC_OK;
}

/* ---- all groups of the store */

void store__flush(struct store *s) {
    while (!tc_list_empty(&s->group.flush_waiting))
        store__group_flush(
            TC_CONTAINER(s->group.flush_waiting.next, struct replica, group.flush_link));
}

void store__check_clocks(struct store *s) {
    uint64_t mono_ns = store__now_ns(s), wall_ns = store__own_wall_ns(s);
    uint64_t mono_moved_ns = mono_ns - s->group.clock_mono_ns,
             wall_moved_ns = wall_ns - s->group.clock_wall_ns;
    uint64_t apart_ns = wall_moved_ns > mono_moved_ns ? wall_moved_ns - mono_moved_ns
                                                      : mono_moved_ns - wall_moved_ns;
    bool first = s->group.clock_mono_ns == 0;
    s->group.clock_mono_ns = mono_ns;
    s->group.clock_wall_ns = wall_ns;
    if (first || apart_ns < s->options.lease_ms * STORE_MS_NS / 4)
        return;
    TC_PROBE("store: the clocks moved apart");
    support_void(s->support, mono_ns);
    for (size_t i = 0; i < s->replica_count; i++) {
        struct paxos_event ev = {.type = PAXOS_EV_CLOCK_JUMP};
        if (s->replicas[i]->paxos)
            (void)store__group_step(s->replicas[i], &ev);
    }
}
