/* Handles a forced recovery (docs/internals/protocols/recover.md), in which an operator removes
 * lost members and the group continues from an index below the archive's end. The archived entries
 * above that index belong to an abandoned timeline. The manifest is rewound to the point where the
 * timelines diverge. The objects remain in the store, but are no longer listed. */
#include "engine/intake/intake_private.h"

#include "core/paxos/paxos.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* Report whether the archive is on an abandoned timeline: one that differs from the offer's and
 * does not pass through the position of the forced recovery. */
static tc_err check_diverged(struct intake *in, const struct intake_group *g,
                             const struct intake_offer *o, bool *ret_diverged) {
    const struct archive_segment *s = &o->segment;
    uint64_t chain = 0, last = archive_manifest_last(&g->manifest, &chain);
    *ret_diverged = false;
    if (s->first > last || o->forced_index < s->first)
        return TC_OK;
    TC_TRY(intake__chain_at(in, g, s->first - 1, &chain));
    if (chain != s->chain_before)
        return TC_OK;
    if (o->forced_index <= last) {
        TC_TRY(intake__chain_at(in, g, o->forced_index, &chain));
        *ret_diverged = chain != o->forced_chain; /* the offer may end before the two differ */
        return TC_OK;
    }
    uint64_t common = last < s->last ? last : s->last;
    TC_TRY(intake__chain_at(in, g, common, &chain));
    *ret_diverged = chain != intake__offered_at(o, common);
    return TC_OK;
}

/* Store the entries of a segment up to `index` as a new segment. Its last_ms is set to first_ms
 * instead of being computed, which is safe because a time that is too early promises less. */
static tc_err truncate_segment(struct intake *in, struct intake_group *g,
                               struct archive_segment_ref *ref, uint64_t index) {
    struct tc_buf object = {0}, scratch = {0};
    struct archive_segment s;
    struct archive_entry e = {0};
    tc_err err = intake__read_segment(in, g, ref, &object, &scratch, &s);
    if (err == TC_OK) {
        struct tc_slice rest = s.entries;
        while (e.index < index && archive_entry_next(&rest, &e)) {
        }
        s.entries.len -= rest.len;
        s.last = index;
        s.chain_after = e.chain;
        s.last_ms = s.first_ms;
        err = intake__put_segment(in, g, &s, ref);
    }
    tc_buf_deinit(&object);
    tc_buf_deinit(&scratch);
    return err == TC_ENOTFOUND ? TC_ECORRUPT : err;
}

/* If the log ends in a cut afterwards, the group needs a new snapshot, as after any gap. */
static void rewind_cuts(struct archive_manifest *m, uint64_t index, uint64_t chain) {
    while (m->cut_count > 0 && m->cuts[m->cut_count - 1].first > index)
        m->cut_count--;
    if (m->cut_count > 0 && m->cuts[m->cut_count - 1].last > index) {
        m->cuts[m->cut_count - 1].last = index;
        m->cuts[m->cut_count - 1].chain_after = chain;
    }
    if (index < m->base_index) { /* the archive began late */
        m->base_index = index;
        m->base_chain = chain;
    }
}

static tc_err rewind_manifest(struct intake *in, struct intake_group *g,
                              const struct archive_segment *next) {
    struct archive_manifest *m = &g->manifest;
    const uint64_t index = next->first - 1;
    rewind_cuts(m, index, next->chain_before);
    while (m->segment_count > 0 && m->segments[m->segment_count - 1].first > index)
        m->segment_count--;
    if (m->segment_count > 0 && m->segments[m->segment_count - 1].last > index)
        TC_TRY(truncate_segment(in, g, &m->segments[m->segment_count - 1], index));
    while (m->snapshot_count > 0 && m->snapshots[m->snapshot_count - 1].index > index)
        m->snapshot_count--;
    return archive_manifest_store(in->store, m);
}

/* Return true if the offer ends in a later generation than the archive. This decides where the
 * chain hashes have been trimmed. */
static bool is_later_generation(const struct archive_manifest *m, const struct intake_offer *o) {
    struct tc_slice rest = o->segment.entries;
    uint64_t ballot = 0;
    for (struct archive_entry e; archive_entry_next(&rest, &e);)
        ballot = e.ballot;
    const uint64_t archived = m->segment_count ? m->segments[m->segment_count - 1].last_ballot : 0;
    return paxos_ballot_generation(ballot) > paxos_ballot_generation(archived);
}

tc_err intake__follow_fork(struct intake *in, struct intake_group *g,
                           const struct intake_offer *o) {
    bool diverged = false;
    if (o->forced_index == 0 || g->manifest.version == 0)
        return TC_OK;
    TC_TRY(intake__compact_tail(in, g)); /* bundles cannot be rewound */
    tc_err err = check_diverged(in, g, o, &diverged);
    if (err == TC_ENOTFOUND)
        diverged = is_later_generation(&g->manifest, o);
    else
        TC_TRY(err);
    if (!diverged)
        return TC_OK;
    memset(g->replicas, 0, sizeof g->replicas);   /* they verified the old timeline */
    archive_tails_forget(in->tails, g->group_id); /* the tail could continue the rewound log */
    err = rewind_manifest(in, g, &o->segment);
    if (err != TC_OK) {
        intake__drop_manifest(g);
        return err == TC_EEXISTS ? TC_ESTALE : err;
    }
    g->known = o->segment.first - 1;
    in->counters.lines_given_up++;
    return TC_OK;
}
