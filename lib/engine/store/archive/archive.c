/* When this node offers something to the archiver, group by group, and what answers change. */
#include "engine/store/archive/archive.h"

#include "base/assert.h"
#include "base/probe.h"
#include "engine/store/archive/offer.h"
#include "engine/store/archive/restore.h"
#include "engine/store/group/group.h"
#include "engine/store/group/log.h"
#include "engine/store/rollback/rollback.h"
#include "engine/store/schedule/schedule.h"

#include <stdio.h>

/* The archive's end is not in this log. If that is because members were given up, the next offer
 * begins at the last place that both are known to share, and says so. */
static void detect_abandoned_timeline(struct replica *r, const Tercet__Pb__SegmentReply *reply);
enum {
    OFFER_PAUSE_MS = 200, /* between two looks at one group */
    LOST_DOUBLINGS = 6,   /* of that pause while offers fail: 12.8 s */
    QUERY_RETRY_MS = 1000,
    QUERY_PAUSE_MS = 5000,    /* between two questions of a follower */
    QUERY_BUNDLED_MS = 30000, /* ... when bundles let the archive grow every few seconds */
    QUERY_SPREAD_S = 64,      /* seconds over which many groups' rare questions are spread */
    QUERY_IDLE_MS = 600000,   /* ... when the last answer had nothing to compare */
    LEADS_MAX = 64,
};

/* ---- what is due */

/* All that is not archived only says who led: that can wait for the next write. After a start it is
 * all that thousands of groups have to say. */
static bool only_lead_entries_pending(const struct replica *r) {
    bool begins = r->archive.archived <= r->desc->base_index; /* the archive must know of it */
    if (begins || r->group.committed > r->archive.archived + LEADS_MAX)
        return r->group.committed <= r->archive.archived;
    for (uint64_t at = r->archive.archived + 1; at <= r->group.committed; at++) {
        const struct paxos_entry *e = paxos_entry_at(r->paxos, at);
        if (e == NULL || e->type != PAXOS_LEAD)
            return false;
    }
    return true;
}

bool store__archive_waits(const struct replica *r) {
    return r->store->options.archive_required && r->status.role == PAXOS_LEADER &&
           (!store__group_leads(r) || !only_lead_entries_pending(r));
}

static uint64_t offer_age_ns(const struct replica *r) {
    const struct store_options *o = &r->store->options;
    bool bundles =
        o->bundle_age_ms > 0 && o->bundle_age_ms < o->segment_age_ms && store__offer_has_bundles(r);
    return (bundles ? o->bundle_age_ms : o->segment_age_ms) * STORE_MS_NS;
}

/* Old enough, many enough, or awaited by a scrub. */
static bool segment_due(struct replica *r, uint64_t now_ns) {
    const struct store_options *o = &r->store->options;
    if (r->archive.archived >= r->archive.urgent_index && only_lead_entries_pending(r)) {
        r->archive.since_ns = 0;
        return false;
    }
    if (r->archive.since_ns == 0)
        r->archive.since_ns = now_ns;
    if (now_ns >= r->archive.since_ns + offer_age_ns(r) || store__offer_is_awaited(r))
        return true;
    uint64_t bytes = 0;
    for (uint64_t at = r->archive.archived + 1; at <= r->group.committed; at++) {
        const struct paxos_entry *e = paxos_entry_at(r->paxos, at);
        bytes += WAL_HEADER_BYTES + (e ? e->body_len : 0);
        if (bytes >= o->segment_offer_bytes)
            return true;
    }
    return false;
}

/* A follower asks what it is to compare: soon after the archive grew, rarely otherwise. */
static bool query_due(struct replica *r, uint64_t now_ns) {
    uint64_t soon_ms = store__offer_has_bundles(r) ? QUERY_BUNDLED_MS : QUERY_PAUSE_MS;
    uint64_t soon_ns = now_ns + soon_ms * STORE_MS_NS;
    if (r->status.archived > r->archive.archived && r->archive.query_ns > soon_ns)
        r->archive.query_ns = soon_ns;
    return !r->archive.end_known || now_ns >= r->archive.query_ns;
}

static bool build_next_offer(struct replica *r, uint64_t now_ns, struct tc_buf *out) {
    if (r->paxos == NULL || r->archive.offered || now_ns < r->archive.next_ns)
        return false;
    r->archive.next_ns = now_ns + (uint64_t)OFFER_PAUSE_MS * STORE_MS_NS;
    r->archive.is_short = false;
    bool leads = r->status.role == PAXOS_LEADER;
    if (store__offer_pack_read(r, now_ns,
                               out)) /* the group waits for it, however busy the store is */
        return true;
    if (!store__schedule_has_spare_time(r->store) && (!leads || only_lead_entries_pending(r)))
        return false;
    if (r->archive.end_known && r->archive.verify_first && store__offer_pack_verify(r, out))
        return true;
    if (r->archive.end_known && leads)
        return segment_due(r, now_ns) && store__offer_pack_entries(r, out);
    if (!query_due(r, now_ns))
        return false;
    r->archive.query_ns = now_ns + (uint64_t)QUERY_PAUSE_MS * STORE_MS_NS;
    return store__offer_pack_query(r, out);
}

/* An entry that was committed by late_ns stands for all that wait: once it is archived, the newest
 * one takes its place. So the age is that of an entry which truly waits. */
static void update_archive_lag(struct replica *r, uint64_t now_ns) {
    bool waits = store__group_leads(r) && !only_lead_entries_pending(r);
    if (!waits)
        r->archive.late_ns = 0;
    else if (r->archive.late_ns == 0 || r->archive.archived >= r->archive.late_index) {
        r->archive.late_ns = now_ns;
        r->archive.late_index = r->group.committed;
    }
}

uint64_t store_archive_late_ns(const struct store *s) {
    uint64_t oldest_ns = UINT64_MAX, now_ns = store__now_ns(s);
    for (size_t i = 0; i < s->replica_count && s->options.archive_required; i++) {
        const struct replica *r = s->replicas[i];
        if (r->archive.late_ns != 0 && r->archive.late_ns < oldest_ns && store__group_leads(r))
            oldest_ns = r->archive.late_ns;
    }
    return oldest_ns < now_ns ? now_ns - oldest_ns : 0;
}

void store__archive_schedule(struct replica *r, uint64_t now_ns) {
    update_archive_lag(r, now_ns);
    if (!r->archive.offered && now_ns >= r->archive.next_ns && tc_list_empty(&r->archive.link))
        tc_list_push_back(&r->store->archive.offers, &r->archive.link);
}

tc_err store_segment_next(struct store *s, struct tc_buf *out, uint64_t *ret_group_id) {
    uint64_t now_ns = store__now_ns(s);
    while (!tc_list_empty(&s->archive.offers)) {
        struct replica *r = TC_CONTAINER(s->archive.offers.next, struct replica, archive.link);
        tc_list_remove(&r->archive.link);
        if (!build_next_offer(r, now_ns, out))
            continue;
        r->archive.offered = true;
        *ret_group_id = r->group_id;
        return TC_OK;
    }
    return TC_EEND;
}

bool store_segment_is_short(const struct store *s, uint64_t group_id) {
    const struct replica *r = store__find(s, group_id);
    return r != NULL && r->archive.offered && r->archive.is_short;
}

/* ---- answers */

/* The archive must continue this very log before anything may be trimmed because of it. */
static bool same_log(const struct replica *r, const Tercet__Pb__SegmentReply *reply) {
    uint64_t chain = 0;
    if (reply->archived == 0 && r->desc->parent_group_id == 0)
        return true;
    return reply->archived <= r->group.committed &&
           store__log_chain_at(r, reply->archived, &chain) && chain == reply->archived_chain;
}

static void note_problem(struct replica *r, const Tercet__Pb__SegmentReply *reply, bool same) {
    const char *text = reply->problem;
    if (!same && reply->archived < r->status.base.index)
        text = "the archive ends below the log's base";
    else if (!same && text[0] == 0 && reply->archived <= r->group.committed)
        text = "the archive's chain hash differs from this log's";
    (void)snprintf(r->archive.problem, sizeof r->archive.problem, "%s", text);
}

/* How far the archive has this log by now. */
static void record_archive_end(struct replica *r, uint64_t archived, uint64_t now_ns) {
    if (archived > r->archive.archived) {
        r->archive.since_ns = now_ns;
        r->archive.next_ns = 0; /* there may be more: the next offer need not pause */
        store__schedule_touch(r, now_ns);
    }
    r->archive.archived = archived;
}

/* What it wants compared; without anything, the next question has time. */
static void record_verify_request(struct replica *r, const Tercet__Pb__SegmentReply *reply,
                                  uint64_t now_ns) {
    if (reply->n_verify > 0) {
        r->archive.verify_first = reply->verify[0]->first;
        r->archive.verify_last = reply->verify[0]->last;
        store__schedule_touch(r, now_ns);
    } else if (r->status.archived <= reply->archived) {
        r->archive.query_ns =
            now_ns + (QUERY_IDLE_MS + r->group_id % QUERY_SPREAD_S * 1000) * STORE_MS_NS;
    }
}

/* Report an end that is not in this log with the next question, so that the archiver reloads the
 * group and, if the end stays, becomes not ready. An end above the commit index proves nothing
 * unless this replica still holds the lease. */
static void reject_end(struct replica *r, const Tercet__Pb__SegmentReply *reply) {
    if (r->archive.forks || !store__group_leads(r) ||
        (reply->archived > r->group.committed && store__group_may_read(r) != TC_OK))
        return;
    r->archive.rejected =
        (struct paxos_mark){.index = reply->archived, .chain = reply->archived_chain};
}

static void process_response(struct replica *r, const Tercet__Pb__SegmentReply *reply) {
    uint64_t now_ns = store__now_ns(r->store);
    store__rollback_archive_end(r, reply);
    bool same = same_log(r, reply);
    r->archive.end_known = same;
    note_problem(r, reply, same);
    if (!same) {
        /* Often only ahead of what this replica knows to be committed: ask again. */
        TC_PROBE("store: the archive's end is not in this log");
        r->archive.next_ns = now_ns + (uint64_t)QUERY_RETRY_MS * STORE_MS_NS;
        detect_abandoned_timeline(r, reply);
        reject_end(r, reply);
        return;
    }
    record_archive_end(r, reply->archived, now_ns);
    record_verify_request(r, reply, now_ns);
    if (reply->archived > r->status.archived) {
        struct paxos_event ev = {.type = PAXOS_EV_ARCHIVED, .index = reply->archived};
        (void)store__group_step(r, &ev);
    }
}

void store_archived(struct store *s, uint64_t group_id, const Tercet__Pb__SegmentReply *reply) {
    struct replica *r = store__find(s, group_id);
    if (r == NULL || r->paxos == NULL)
        return;
    r->archive.offered = false;
    r->archive.lost_count = 0;
    if (r->archive.reading)
        store__restore_response(r, reply);
    else
        process_response(r, reply);
}

/* Thousands of groups that offer the same again and again would keep an archiver from its feet. */
static uint64_t lost_pause_ns(struct replica *r) {
    uint32_t doublings = r->archive.lost_count;
    r->archive.lost_count += doublings < LOST_DOUBLINGS;
    return ((uint64_t)OFFER_PAUSE_MS << doublings) * STORE_MS_NS;
}

void store_archive_lost(struct store *s, uint64_t group_id) {
    struct replica *r = store__find(s, group_id);
    if (r == NULL)
        return;
    r->archive.offered = false;
    r->archive.end_known = false;
    if (r->archive.reading)
        store__restore_response(r, /* reply= */ NULL);
    r->archive.next_ns = store__now_ns(s) + lost_pause_ns(r);
}

/* ---- the archive has gone on with what members that were given up alone had */

/* Only who leads for certain speaks for the group: one that was replaced may lack what is archived.
 * The archiver looks too, for an offer may arrive late. */
static void detect_abandoned_timeline(struct replica *r, const Tercet__Pb__SegmentReply *reply) {
    struct paxos_mark forced = paxos_forced(r->paxos);
    if (forced.index == 0 || forced.index > r->group.committed ||
        reply->archived < r->status.archived || store__group_may_read(r) != TC_OK)
        return;
    TC_PROBE("store: the archive is of a line that was given up");
    r->archive.archived = r->status.archived;
    r->archive.end_known = true;
    r->archive.forks = true;
}
