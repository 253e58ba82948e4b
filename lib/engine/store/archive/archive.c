/* Decides when each group sends an offer to the archiver, and processes the responses. */
#include "engine/store/archive/archive.h"

#include "base/assert.h"
#include "base/backoff.h"
#include "base/minmax.h"
#include "base/probe.h"
#include "core/cluster/format_levels.h"
#include "engine/store/archive/fork_point.h"
#include "engine/store/archive/gap.h"
#include "engine/store/archive/idle.h"
#include "engine/store/archive/offer.h"
#include "engine/store/archive/restore.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/group/group.h"
#include "engine/store/group/log.h"
#include "engine/store/group/replication.h"
#include "engine/store/rollback/hold.h"
#include "engine/store/rollback/rollback.h"
#include "engine/store/schedule/schedule.h"
#include "engine/store/schedule/turns.h"
#include "engine/wal/fetch.h"

#include <stdio.h>

/* If the archive's end is not in this log because of a forced recovery, make the next offer
 * start at an earlier index and flag it as a new timeline. */
static void detect_abandoned_timeline(struct replica *r, const Tercet__Pb__SegmentReply *reply);
enum {
    OFFER_PAUSE_MS = 200,      /* minimum interval between a group's offers */
    LOST_PAUSE_MS_MAX = 12800, /* limit of the backoff while offers fail */
    QUERY_RETRY_MS = 1000,
    QUERY_PAUSE_MS = 5000,    /* interval between a follower's queries */
    QUERY_BUNDLED_MS = 30000, /* the same with bundles, which grow the archive every few seconds */
    QUERY_GAP_MS = 3000,      /* for any replica, while a gap may hold back the restore point */
    QUERY_SPREAD_S = 64,      /* spreads the rare queries of many groups */
    QUERY_IDLE_MS = 600000,   /* the interval when there was nothing to verify */
    LEADS_MAX = 64,
};

/* ---- scheduling offers */

/* Return true if only LEAD entries are unarchived. They can wait for the next write, which saves
 * thousands of offers after a restart. */
static bool only_lead_entries_pending(const struct replica *r) {
    bool begins = r->archive.archived <= r->desc->base_index; /* a new group must be registered */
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

/* Return true if the unarchived entries are old or large enough, or are needed urgently. */
static bool segment_due(struct replica *r, uint64_t now_ns) {
    const struct store_options *o = &r->store->options;
    if (r->archive.gap.is_open)
        return true;
    if (r->archive.archived >= r->archive.urgent_index && only_lead_entries_pending(r)) {
        r->archive.since_ns = 0;
        return false;
    }
    if (r->archive.since_ns == 0)
        r->archive.since_ns = now_ns;
    const bool is_old = now_ns >= r->archive.since_ns + offer_age_ns(r) &&
                        !store__idle_defers(r->store, r->archive.since_ns, now_ns);
    if (is_old || store__offer_is_awaited(r))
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

/* A follower queries for a range to verify soon after the archive has grown, and rarely
 * otherwise. */
static bool query_due(struct replica *r, uint64_t now_ns) {
    uint64_t soon_ms = store__offer_has_bundles(r) ? QUERY_BUNDLED_MS : QUERY_PAUSE_MS;
    const bool suspects_gap = store__gap_is_suspected(r, now_ns);
    uint64_t soon_ns = now_ns + (suspects_gap ? QUERY_GAP_MS : soon_ms) * STORE_MS_NS;
    if ((suspects_gap || r->status.archived > r->archive.archived) && r->archive.query_ns > soon_ns)
        r->archive.query_ns = soon_ns;
    return !r->archive.end_known || now_ns >= r->archive.query_ns;
}

static bool build_next_offer(struct replica *r, uint64_t now_ns, struct store_offer *offer) {
    struct tc_buf *out = &offer->packed;
    if (r->paxos == NULL || r->archive.offered || now_ns < r->archive.next_ns)
        return false;
    r->archive.next_ns = now_ns + (uint64_t)OFFER_PAUSE_MS * STORE_MS_NS;
    r->archive.is_short = r->archive.is_first = false;
    bool leads = r->status.role == PAXOS_LEADER;
    if (store__offer_pack_read(r, now_ns,
                               out)) /* the group is blocked on this, so load does not matter */
        return true;
    if (!store__schedule_has_spare_time(r->store) && (!leads || only_lead_entries_pending(r)) &&
        !store__hold_needs_query(r, now_ns) && !store__gap_is_suspected(r, now_ns))
        return false;
    if (r->archive.end_known && r->archive.verify_first && store__offer_pack_verify(r, out))
        return true;
    if (r->archive.end_known && leads && segment_due(r, now_ns) && store__offer_entries(r, offer))
        return true;
    if (r->archive.end_known && leads && !store__gap_is_suspected(r, now_ns))
        return false;
    if (!query_due(r, now_ns))
        return false;
    r->archive.query_ns = now_ns + (uint64_t)QUERY_PAUSE_MS * STORE_MS_NS;
    store__hold_query_sent(r, now_ns);
    return store__offer_pack_query(r, now_ns, out);
}

/* Track one unarchived entry and when it was committed. Once it is archived, the latest entry
 * takes its place. The reported lag is thus always the age of an entry that is still waiting. */
static void update_archive_lag(struct replica *r, uint64_t now_ns) {
    bool waits = store__group_leads(r) && !only_lead_entries_pending(r) &&
                 !store__idle_defers(r->store, r->archive.since_ns, now_ns);
    if (!waits)
        r->archive.late_ns = 0;
    else if (r->archive.late_ns == 0 || r->archive.archived >= r->archive.late_index) {
        r->archive.late_ns = now_ns;
        r->archive.late_index = r->group.committed;
    }
}

uint64_t store_archive_lag_ns(const struct store *s) {
    uint64_t oldest_ns = UINT64_MAX, now_ns = store__now_ns(s);
    for (size_t i = 0; i < s->replica_count && s->options.archive_required; i++) {
        const struct replica *r = s->replicas[i];
        if (r->archive.late_ns != 0 && r->archive.late_ns < oldest_ns && store__group_leads(r))
            oldest_ns = r->archive.late_ns;
    }
    return oldest_ns < now_ns ? now_ns - oldest_ns : 0;
}

void store__archive_hurry(struct replica *r, uint64_t index) {
    if (index <= r->archive.urgent_index)
        return;
    r->archive.urgent_index = index;
    if (r->archive.end_known) /* otherwise the pause is a backoff */
        r->archive.next_ns = 0;
    store__schedule_touch(r, store__now_ns(r->store));
}

/* Large entries would otherwise push the entries of all other groups out of the log's cache.
 * Streams and other regions may still read an entry after it is archived. */
static void evict_archived(const struct replica *r) {
    const bool has_stream = r->data.schema && r->data.schema->capture_count > 0;
    const bool is_global = r->group.replication.loaded && !store__replication_is_absent(r);
    if (r->store->options.archive_required && !has_stream && !is_global)
        wal_evict_large(r->store->wal, r->group_id,
                        min_u64(r->status.archived, r->data.applied.index));
}

void store__archive_schedule(struct replica *r, uint64_t now_ns) {
    evict_archived(r);
    update_archive_lag(r, now_ns);
    if (!r->archive.offered && now_ns >= r->archive.next_ns && tc_list_empty(&r->archive.link))
        tc_list_push_back(&r->store->archive.offers, &r->archive.link);
}

tc_err store_offer_next(struct store *s, struct store_offer *ret_offer) {
    uint64_t now_ns = store__now_ns(s);
    while (!tc_list_empty(&s->archive.offers)) {
        struct replica *r = TC_CONTAINER(s->archive.offers.next, struct replica, archive.link);
        tc_list_remove(&r->archive.link);
        struct store_offer offer = {.group_id = r->group_id};
        store__work_begin(r);
        const bool is_built = build_next_offer(r, now_ns, &offer);
        store__work_end(r);
        if (!is_built)
            continue;
        r->archive.offered = true;
        *ret_offer = offer;
        return TC_OK;
    }
    return TC_EEND;
}

bool store_segment_is_short(const struct store *s, uint64_t group_id) {
    const struct replica *r = store__find(s, group_id);
    return r != NULL && r->archive.offered && r->archive.is_short;
}

/* An archiver that was given the wrong archive rejects a group that is known to be archived
 * elsewhere. It would accept a group's first entries, though, and would respond to a read that
 * nothing is archived. */
bool store_segment_may_spread(const struct store *s, uint64_t group_id) {
    const struct replica *r = store__find(s, group_id);
    return r != NULL && !r->archive.is_first && !r->archive.reading &&
           store__directory_level(s) >= FORMAT_LEVEL_ARCHIVER_SHARES;
}

/* ---- responses */

/* Return true if the archive's end is an entry of this log. Nothing may be trimmed otherwise. */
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

static void record_archive_end(struct replica *r, uint64_t archived, uint64_t now_ns) {
    if (archived > r->archive.archived) {
        r->archive.since_ns = now_ns;
        r->archive.next_ns = 0; /* more entries may be waiting, so skip the pause */
        store__schedule_touch(r, now_ns);
    }
    r->archive.archived = archived;
}

/* Record the range that the archiver wants to verify. If there is none, postpone the next query. */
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

/* Report an end that is not in this log with the next query, so that the archiver reloads the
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
    if (store__rollback_doubts_end(r, reply)) {
        r->archive.end_known = false;
        return;
    }
    store__rollback_archive_end(r, reply);
    store__hold_archiver_responded(r, now_ns);
    store__gap_note_response(r, reply);
    if (reply->accepts_gap && reply->archived < r->status.base.index) {
        TC_PROBE("store: the archive continues after a gap");
        r->archive.archived = store__gap_end(r);
        r->archive.end_known = true;
        note_problem(r, reply, /* same= */ true);
        return;
    }
    bool same = same_log(r, reply);
    r->archive.end_known = same;
    note_problem(r, reply, same);
    if (!same) {
        /* Often the archive is merely ahead of this replica's commit index, so query again. */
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

/* Back off, because constant retries from thousands of groups would keep the archiver from
 * recovering. */
static uint64_t lost_pause_ns(struct replica *r) {
    return tc_backoff(OFFER_PAUSE_MS, r->archive.lost_count++, LOST_PAUSE_MS_MAX) * STORE_MS_NS;
}

void store_archive_offer_failed(struct store *s, uint64_t group_id) {
    struct replica *r = store__find(s, group_id);
    if (r == NULL)
        return;
    store__hold_offer_failed(r);
    r->archive.offered = false;
    r->archive.end_known = false;
    if (r->archive.reading)
        store__restore_response(r, /* reply= */ NULL);
    r->archive.next_ns = store__now_ns(s) + lost_pause_ns(r);
}

/* ---- abandoned timelines */

/* This requires a lease, because a deposed leader may simply lack archived entries. The archiver
 * checks as well, since an offer may arrive late. */
static void detect_abandoned_timeline(struct replica *r, const Tercet__Pb__SegmentReply *reply) {
    struct paxos_mark forced = paxos_forced(r->paxos);
    if (forced.index == 0 || forced.index > r->group.committed ||
        reply->archived < r->status.archived || store__group_may_read(r) != TC_OK)
        return;
    TC_PROBE("store: the archive is of a line that was given up");
    /* The timelines part at the LEAD entry before the forced configuration, or earlier if the
     * survivor had entries that were never chosen. */
    const uint64_t differing = min_u64(forced.index - 1, reply->archived);
    const uint64_t tried = r->archive.archived;
    r->archive.archived =
        store__next_fork_point(r->status.archived, differing > 0 ? differing - 1 : 0, tried);
    if (r->archive.archived < tried)
        r->archive.next_ns = store__now_ns(r->store) + (uint64_t)OFFER_PAUSE_MS * STORE_MS_NS;
    r->archive.end_known = true;
    r->archive.forks = true;
}
