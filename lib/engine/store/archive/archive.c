/* When this node offers something to the archiver, group by group, and what answers change. */
#include "engine/store/archive/archive.h"

#include "base/assert.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "engine/store/archive/restore.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/group/group.h"
#include "engine/store/group/log.h"
#include "engine/store/rollback/rollback.h"
#include "engine/store/schedule/schedule.h"
#include "engine/store/store_private.h"

#include <stdio.h>
#include <stdlib.h>

/* A leader's committed entries above the archive's end, as many as an offer holds. */
static bool archive_pack_entries(struct replica *r, struct tc_buf *out);
/* Chain hashes of the range that the archiver wants compared; it is not wanted any more then. */
static bool archive_pack_verify(struct replica *r, struct tc_buf *out);
/* The wish for entries that only the archive has. */
static bool archive_pack_read(struct replica *r, uint64_t now_ns, struct tc_buf *out);
/* The question where the archive ends. */
static bool archive_pack_question(struct replica *r, struct tc_buf *out);

/* The archive's end is not in this log. If that is because members were given up, the next offer
 * begins at the last place that both are known to share, and says so. */
static void archive_forked(struct replica *r, const Tercet__Pb__SegmentReply *reply);
/* Say it in an offer of entries, once. */
static void archive_fork_fill(struct replica *r, Tercet__Pb__SegmentOffer *offer);

enum {
    OFFER_PAUSE_MS = 200, /* between two looks at one group */
    LOST_DOUBLINGS = 6,   /* of that pause while offers fail: 12.8 s */
    ASK_AGAIN_MS = 1000,
    ASK_PAUSE_MS = 5000,  /* between two questions of a follower */
    ASK_GREW_MS = 30000,  /* ... when bundles let the archive grow every few seconds */
    ASK_SPREAD = 64,      /* seconds over which many groups' rare questions are spread */
    ASK_IDLE_MS = 600000, /* ... when the last answer had nothing to compare */
    LEADS_MAX = 64,
    BUNDLES_LEVEL = 2, /* of formats: the archiver may store runs of many groups together */
    SHORT_BYTES_MAX = 64 * 1024,
};

/* ---- what is due */

/* All that is not archived only says who led: that can wait for the next write. After a start it is
 * all that thousands of groups have to say. */
static bool only_leads(const struct replica *r) {
    bool begins = r->archive.archived <= r->desc->base_index; /* the archive must know of it */
    if (begins || r->committed > r->archive.archived + LEADS_MAX)
        return r->committed <= r->archive.archived;
    for (uint64_t at = r->archive.archived + 1; at <= r->committed; at++) {
        const struct paxos_entry *e = paxos_entry_at(r->paxos, at);
        if (e == NULL || e->type != PAXOS_LEAD)
            return false;
    }
    return true;
}

bool store__archive_waits(const struct replica *r) {
    return r->store->options.archive_required && r->status.role == PAXOS_LEADER &&
           (!store__group_leads(r) || !only_leads(r));
}

static bool has_bundles(const struct replica *r) {
    return store__directory_level(r->store) >= BUNDLES_LEVEL;
}

static uint64_t offer_age_ns(const struct replica *r) {
    const struct store_options *o = &r->store->options;
    bool bundles = o->bundle_age_ms > 0 && o->bundle_age_ms < o->segment_age_ms && has_bundles(r);
    return (bundles ? o->bundle_age_ms : o->segment_age_ms) * STORE_MS_NS;
}

static bool is_awaited(const struct replica *r) {
    return r->archive.archived < r->archive.wanted && r->archive.wanted <= r->committed;
}

/* Old enough, many enough, or awaited by a scrub. */
static bool segment_due(struct replica *r, uint64_t now_ns) {
    const struct store_options *o = &r->store->options;
    if (r->archive.archived >= r->archive.wanted && only_leads(r)) {
        r->archive.since_ns = 0;
        return false;
    }
    if (r->archive.since_ns == 0)
        r->archive.since_ns = now_ns;
    if (now_ns >= r->archive.since_ns + offer_age_ns(r) || is_awaited(r))
        return true;
    uint64_t bytes = 0;
    for (uint64_t at = r->archive.archived + 1; at <= r->committed; at++) {
        const struct paxos_entry *e = paxos_entry_at(r->paxos, at);
        bytes += WAL_HEADER_BYTES + (e ? e->body_len : 0);
        if (bytes >= o->segment_offer_bytes)
            return true;
    }
    return false;
}

/* A follower asks what it is to compare: soon after the archive grew, rarely otherwise. */
static bool ask_due(struct replica *r, uint64_t now_ns) {
    uint64_t soon_ms = has_bundles(r) ? ASK_GREW_MS : ASK_PAUSE_MS;
    uint64_t soon_ns = now_ns + soon_ms * STORE_MS_NS;
    if (r->status.archived > r->archive.archived && r->archive.ask_ns > soon_ns)
        r->archive.ask_ns = soon_ns;
    return !r->archive.asked || now_ns >= r->archive.ask_ns;
}

static bool offer(struct replica *r, uint64_t now_ns, struct tc_buf *out) {
    if (r->paxos == NULL || r->archive.offered || now_ns < r->archive.next_ns)
        return false;
    r->archive.next_ns = now_ns + (uint64_t)OFFER_PAUSE_MS * STORE_MS_NS;
    r->archive.is_short = false;
    bool leads = r->status.role == PAXOS_LEADER;
    if (archive_pack_read(r, now_ns, out)) /* the group waits for it, however busy the store is */
        return true;
    if (!store__due_has_time(r->store) && (!leads || only_leads(r)))
        return false;
    if (r->archive.asked && r->archive.verify_first && archive_pack_verify(r, out))
        return true;
    if (r->archive.asked && leads)
        return segment_due(r, now_ns) && archive_pack_entries(r, out);
    if (!ask_due(r, now_ns))
        return false;
    r->archive.ask_ns = now_ns + (uint64_t)ASK_PAUSE_MS * STORE_MS_NS;
    return archive_pack_question(r, out);
}

/* An entry that was committed by late_ns stands for all that wait: once it is archived, the newest
 * one takes its place. So the age is that of an entry which truly waits. */
static void mark_late(struct replica *r, uint64_t now_ns) {
    bool waits = store__group_leads(r) && !only_leads(r);
    if (!waits)
        r->archive.late_ns = 0;
    else if (r->archive.late_ns == 0 || r->archive.archived >= r->archive.late_index) {
        r->archive.late_ns = now_ns;
        r->archive.late_index = r->committed;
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

void store__archive_look(struct replica *r, uint64_t now_ns) {
    mark_late(r, now_ns);
    if (!r->archive.offered && now_ns >= r->archive.next_ns && tc_list_empty(&r->archive.link))
        tc_list_push_back(&r->store->offers, &r->archive.link);
}

tc_err store_segment_next(struct store *s, struct tc_buf *out, uint64_t *ret_group_id) {
    uint64_t now_ns = store__now_ns(s);
    while (!tc_list_empty(&s->offers)) {
        struct replica *r = TC_CONTAINER(s->offers.next, struct replica, archive.link);
        tc_list_remove(&r->archive.link);
        if (!offer(r, now_ns, out))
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
    return reply->archived <= r->committed && store__archive_chain_at(r, reply->archived, &chain) &&
           chain == reply->archived_chain;
}

static void note_problem(struct replica *r, const Tercet__Pb__SegmentReply *reply, bool same) {
    const char *text = reply->problem;
    if (!same && reply->archived < r->status.base.index)
        text = "the archive ends below the log's base";
    else if (!same && text[0] == 0 && reply->archived <= r->committed)
        text = "the archive's chain hash differs from this log's";
    (void)snprintf(r->archive.problem, sizeof r->archive.problem, "%s", text);
}

/* How far the archive has this log by now. */
static void take_end(struct replica *r, uint64_t archived, uint64_t now_ns) {
    if (archived > r->archive.archived) {
        r->archive.since_ns = now_ns;
        r->archive.next_ns = 0; /* there may be more: the next offer need not pause */
        store__due_touch(r, now_ns);
    }
    r->archive.archived = archived;
}

/* What it wants compared; without anything, the next question has time. */
static void take_wish(struct replica *r, const Tercet__Pb__SegmentReply *reply, uint64_t now_ns) {
    if (reply->n_verify > 0) {
        r->archive.verify_first = reply->verify[0]->first;
        r->archive.verify_last = reply->verify[0]->last;
        store__due_touch(r, now_ns);
    } else if (r->status.archived <= reply->archived) {
        r->archive.ask_ns = now_ns + (ASK_IDLE_MS + r->group_id % ASK_SPREAD * 1000) * STORE_MS_NS;
    }
}

/* Report an end that is not in this log with the next question, so that the archiver reloads the
 * group and, if the end stays, becomes not ready. An end above the commit index proves nothing
 * unless this replica still holds the lease. */
static void reject_end(struct replica *r, const Tercet__Pb__SegmentReply *reply) {
    if (r->archive.forks || !store__group_leads(r) ||
        (reply->archived > r->committed && store__group_may_read(r) != TC_OK))
        return;
    r->archive.rejected =
        (struct paxos_mark){.index = reply->archived, .chain = reply->archived_chain};
}

static void take_answer(struct replica *r, const Tercet__Pb__SegmentReply *reply) {
    uint64_t now_ns = store__now_ns(r->store);
    store__rollback_archive_end(r, reply);
    bool same = same_log(r, reply);
    r->archive.asked = same;
    note_problem(r, reply, same);
    if (!same) {
        /* Often only ahead of what this replica knows to be committed: ask again. */
        TC_PROBE("store: the archive's end is not in this log");
        r->archive.next_ns = now_ns + (uint64_t)ASK_AGAIN_MS * STORE_MS_NS;
        archive_forked(r, reply);
        reject_end(r, reply);
        return;
    }
    take_end(r, reply->archived, now_ns);
    take_wish(r, reply, now_ns);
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
        store__restore_answered(r, reply);
    else
        take_answer(r, reply);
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
    r->archive.asked = false;
    if (r->archive.reading)
        store__restore_answered(r, /* reply= */ NULL);
    r->archive.next_ns = store__now_ns(s) + lost_pause_ns(r);
}

/* ---- What stands in an offer to the archiver: whose log it is, and which part of it. */

enum {
    OFFER_ENTRIES_MAX = 8192,
};

static void fill_common(const struct replica *r, Tercet__Pb__SegmentOffer *o) {
    tercet__pb__segment_offer__init(o);
    o->group_id = r->group_id;
    o->table_id = r->desc->partition->table_id;
    o->table = r->desc->table_name;
    o->node = r->store->node;
    o->replica_id = r->replica_id;
    o->cluster_id = store__directory_cluster_id(r->store);
    o->start = r->desc->partition->start;
    o->end = r->desc->partition->end;
    /* Without an archive the applied log counted as archived, and nothing is known of one. Nor is
     * it from where a log begins: of a child that is in its parents' archive. */
    bool known = r->store->options.archive_required && r->status.archived > r->desc->base_index;
    o->known_archived = known ? r->status.archived : 0;
    o->parent_group_id = r->desc->parent_group_id;
    if (o->parent_group_id) {
        o->base_index = r->desc->base_index;
        o->base_chain = r->desc->base_chain;
        o->parent_chain = r->desc->parent_chain;
        o->parent_index = r->desc->parent_index;
        o->right_group_id = r->desc->right_group_id;
        o->right_index = r->desc->right_index;
        o->right_chain = r->desc->right_chain;
    }
}

/* ---- a leader's entries */

struct segment {
    Tercet__Pb__LogEntry *entries;
    Tercet__Pb__LogEntry **pointers;
    struct tc_blob **bodies;
    size_t count;
    uint64_t bytes;
    uint64_t first_ns;
    uint64_t last_ns;
};

static void segment_free(struct segment *g) {
    for (size_t i = 0; i < g->count; i++)
        tc_blob_unref(g->bodies[i]);
    free(g->entries);
    free((void *)g->pointers);
    free((void *)g->bodies);
}

static void note_time(struct segment *g, const struct paxos_entry *e, const struct tc_blob *body) {
    struct entry_write w;
    if (e->type != PAXOS_WRITE || entry_write_decode(tc_blob_slice(body), &w) != TC_OK)
        return;
    if (g->first_ns == 0)
        g->first_ns = w.hlc_ns;
    g->last_ns = w.hlc_ns;
}

static void segment_add(struct segment *g, const struct paxos_entry *e, struct tc_blob *body) {
    Tercet__Pb__LogEntry *to = &g->entries[g->count];
    tercet__pb__log_entry__init(to);
    to->index = e->index;
    to->ballot = e->ballot;
    to->chain = e->chain;
    to->type = e->type;
    to->body_crc = e->body_crc;
    to->body_len = e->body_len;
    to->body = proto_bytes(tc_blob_slice(body));
    g->pointers[g->count] = to;
    g->bodies[g->count] = body;
    g->count++;
    g->bytes += WAL_HEADER_BYTES + body->len;
    note_time(g, e, body);
}

static void segment_read(struct replica *r, struct segment *g) {
    g->entries = calloc(OFFER_ENTRIES_MAX, sizeof *g->entries);
    g->pointers = calloc(OFFER_ENTRIES_MAX, sizeof(Tercet__Pb__LogEntry *));
    g->bodies = calloc(OFFER_ENTRIES_MAX, sizeof(struct tc_blob *));
    TC_ASSERT(g->entries && g->pointers && g->bodies);
    uint64_t limit_bytes = r->store->options.segment_offer_bytes;
    for (uint64_t at = r->archive.archived + 1; at <= r->committed; at++) {
        const struct paxos_entry *e = paxos_entry_at(r->paxos, at);
        struct tc_blob *body = NULL;
        if (e == NULL || g->count == OFFER_ENTRIES_MAX || g->bytes >= limit_bytes ||
            store__log_body(r, e, &body) != TC_OK)
            return;
        segment_add(g, e, body);
    }
}

/* Deliberate fault 55: what was sent counts as archived. */
static void count_unverified(struct replica *r, uint64_t last) {
    struct paxos_event ev = {.type = PAXOS_EV_ARCHIVED, .index = last};
    if (TC_MUTANT("archived-before-verified"))
        (void)store__group_step(r, &ev);
}

static bool archive_pack_entries(struct replica *r, struct tc_buf *out) {
    struct segment g = {0};
    Tercet__Pb__SegmentOffer o;
    uint64_t before = 0;
    if (!store__archive_chain_at(r, r->archive.archived, &before))
        return false;
    segment_read(r, &g);
    bool any = g.count > 0;
    if (any) {
        fill_common(r, &o);
        o.first = g.entries[0].index;
        o.last = g.entries[g.count - 1].index;
        o.chain_before = before;
        o.chain_after = g.entries[g.count - 1].chain;
        o.entries = g.pointers;
        o.n_entries = g.count;
        /* A log that a wrong clock dragged ahead was written by now all the same. */
        uint64_t wall_ns = store__wall_ns(r->store);
        o.first_ms = store__earlier(g.first_ns, wall_ns) / STORE_MS_NS;
        o.last_ms = store__earlier(g.last_ns, wall_ns) / STORE_MS_NS;
        o.format_level = store__directory_level(r->store);
        o.awaited = is_awaited(r);
        r->archive.is_short = has_bundles(r) && g.bytes <= SHORT_BYTES_MAX;
        archive_fork_fill(r, &o);
        proto_append(out, &o.base);
        count_unverified(r, o.last);
    }
    segment_free(&g);
    return any;
}

/* ---- chain hashes, entries that are wanted back, and the question where the archive ends */

bool store__archive_chain_at(const struct replica *r, uint64_t index, uint64_t *ret_chain) {
    const struct paxos_entry *e = paxos_entry_at(r->paxos, index);
    if (e == NULL && index != r->status.base.index)
        return false;
    *ret_chain = e ? e->chain : r->status.base.chain;
    return true;
}

static bool archive_pack_verify(struct replica *r, struct tc_buf *out) {
    Tercet__Pb__SegmentOffer o;
    fill_common(r, &o);
    o.first = r->archive.verify_first;
    o.last = r->archive.verify_last;
    r->archive.verify_first = 0;
    if (o.first == 0 || o.last > r->committed ||
        !store__archive_chain_at(r, o.first - 1, &o.chain_before) ||
        !store__archive_chain_at(r, o.last, &o.chain_after))
        return false;
    proto_append(out, &o.base);
    return true;
}

static bool archive_pack_read(struct replica *r, uint64_t now_ns, struct tc_buf *out) {
    Tercet__Pb__SegmentOffer o;
    fill_common(r, &o);
    if (!store__restore_offer(r, now_ns, &o))
        return false;
    proto_append(out, &o.base);
    return true;
}

static bool archive_pack_question(struct replica *r, struct tc_buf *out) {
    Tercet__Pb__SegmentOffer o;
    fill_common(r, &o);
    o.rejected_index = r->archive.rejected.index;
    o.rejected_chain = r->archive.rejected.chain;
    r->archive.rejected = (struct paxos_mark){0};
    proto_append(out, &o.base);
    return true;
}

/* ---- the archive has gone on with what members that were given up alone had */

/* Only who leads for certain speaks for the group: one that was replaced may lack what is archived.
 * The archiver looks too, for an offer may arrive late. */
static void archive_forked(struct replica *r, const Tercet__Pb__SegmentReply *reply) {
    struct paxos_mark forced = paxos_forced(r->paxos);
    if (forced.index == 0 || forced.index > r->committed || reply->archived < r->status.archived ||
        store__group_may_read(r) != TC_OK)
        return;
    TC_PROBE("store: the archive is of a line that was given up");
    r->archive.archived = r->status.archived;
    r->archive.asked = true;
    r->archive.forks = true;
}

static void archive_fork_fill(struct replica *r, Tercet__Pb__SegmentOffer *offer) {
    if (!r->archive.forks)
        return;
    struct paxos_mark forced = paxos_forced(r->paxos);
    offer->forced_index = forced.index;
    offer->forced_chain = forced.chain;
    r->archive.forks = false;
}
