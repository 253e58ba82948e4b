/* Continues a group's archive after entries that it will never get, because a full log has dropped
 * them or the object store has lost them (docs/internals/formats/archive.md#gaps). */
#include "base/minmax.h"
#include "core/paxos/paxos.h"
#include "intake_private.h"

enum {
    ANCESTORS_MAX = 64, /* beyond this depth, a snapshot is requested without a proof of a gap */
};

/* An empty store may be the wrong bucket, so only an operator can allow a gap there. */
bool intake__allows_gap(const struct intake *in, const struct intake_offer *o) {
    return in->begins_anew || (o->allows_gap && in->found_archive);
}

bool intake__accepts_gap(const struct intake *in, const struct intake_group *g,
                         const struct intake_offer *o) {
    return intake__allows_gap(in, o) && intake__listed_end(in, g, o) < o->known_archived;
}

/* No chain hash spans a gap. The generation rejects a disk from before a recovery or restore. */
bool intake__follows_gap(const struct intake *in, const struct intake_group *g,
                         const struct intake_offer *o) {
    struct tc_slice entries = o->segment.entries;
    struct archive_entry first;
    return intake__accepts_gap(in, g, o) && o->segment.first > intake__listed_end(in, g, o) + 1 &&
           archive_entry_next(&entries, &first) &&
           paxos_ballot_generation(first.ballot) >= g->generation;
}

/* A replacement of the archive uses the numbers of lost bundles again. A new timeline makes running
 * daemons drop what they remember of those. */
tc_err intake__announce_replacement(struct intake *in, const struct intake_group *g,
                                    const struct intake_offer *o) {
    bool changed = false; /* this process has cached nothing of the old archive */
    if (!in->begins_anew || in->began_timeline || !intake__accepts_gap(in, g, o))
        return TC_OK;
    TC_TRY(archive_timeline_begin(in->store, /* nonce= */ o->segment.chain_after));
    TC_TRY(archive_timeline_check(in->store, &in->timeline, &changed));
    in->began_timeline = true;
    return TC_OK;
}

/* ---- the time from which a group can be restored
 *
 * These functions raise *from_ms to that time, or return TC_ENOTFOUND if there is none yet. */

static tc_err check_group(struct intake *in, struct intake_group *g, int depth, uint64_t *from_ms);

/* Another archiver may have the end of the parent's log, so a failure is not cached. */
static tc_err check_parent(struct intake *in, uint64_t group_id, uint64_t end, int depth,
                           uint64_t *from_ms) {
    struct intake_group *parent = NULL;
    uint64_t chain = 0;
    TC_TRY(intake__load_group(in, group_id, &parent));
    if (intake__archived_end(in, parent, &chain) >= end)
        return depth < ANCESTORS_MAX ? check_group(in, parent, depth + 1, from_ms) : TC_ENOTFOUND;
    if (parent->pending.last == 0)
        intake__drop_manifest(parent);
    return TC_ENOTFOUND;
}

static tc_err check_snapshots(const struct archive_manifest *m, uint64_t *from_ms) {
    for (size_t i = 0; i < m->snapshot_count; i++)
        if (m->snapshots[i].index >= archive_manifest_last_missing(m)) {
            *from_ms = max_u64(*from_ms, m->snapshots[i].wall_ms);
            return TC_OK;
        }
    return TC_ENOTFOUND;
}

/* A child starts from its parents or, if they cannot be rebuilt, from its first snapshot. */
static tc_err check_start(struct intake *in, const struct archive_manifest *m, int depth,
                          uint64_t *from_ms) {
    tc_err err = check_parent(in, m->parent_group_id,
                              m->right_group_id ? m->parent_index : m->base_index, depth, from_ms);
    if (err == TC_OK && m->right_group_id != 0)
        err = check_parent(in, m->right_group_id, m->right_index, depth, from_ms);
    return err == TC_ENOTFOUND || err == TC_ECORRUPT ? check_snapshots(m, from_ms) : err;
}

static tc_err check_group(struct intake *in, struct intake_group *g, int depth, uint64_t *from_ms) {
    const struct archive_manifest *m = &g->manifest;
    if (archive_manifest_last_missing(m) != 0)
        return check_snapshots(m, from_ms);
    if (!in->expects_gaps || m->parent_group_id == 0)
        return TC_OK;
    if (!g->has_start_ms) {
        g->start_ms = 0;
        TC_TRY(check_start(in, m, depth, &g->start_ms));
        g->has_start_ms = true;
    }
    *from_ms = max_u64(*from_ms, g->start_ms);
    return TC_OK;
}

tc_err intake__describe_gaps(struct intake *in, struct intake_group *g,
                             struct intake_reply *reply) {
    tc_err err = check_group(in, g, /* depth= */ 0, &reply->restorable_from_ms);
    if (err != TC_OK && g->pending.last == 0) { /* a scrubber may have added a snapshot */
        intake__drop_manifest(g);
        TC_TRY(intake__load_group(in, g->group_id, &g));
        err = check_group(in, g, /* depth= */ 0, &reply->restorable_from_ms);
    }
    reply->needs_snapshot = err == TC_ENOTFOUND;
    return reply->needs_snapshot ? TC_OK : err;
}
