/* Continues a group's archive after entries that it will never get, because a full log has dropped
 * them or the object store has lost them (docs/internals/formats/archive.md#gaps). */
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

static tc_err check_group(struct intake *in, struct intake_group *g, int depth);

/* Another archiver may have the end of the parent's log, so a failure is not cached. */
static tc_err check_parent(struct intake *in, uint64_t group_id, uint64_t end, int depth) {
    struct intake_group *parent = NULL;
    uint64_t chain = 0;
    TC_TRY(intake__load_group(in, group_id, &parent));
    if (intake__archived_end(in, parent, &chain) >= end)
        return depth < ANCESTORS_MAX ? check_group(in, parent, depth + 1) : TC_ENOTFOUND;
    if (parent->pending.last == 0)
        intake__drop_manifest(parent);
    return TC_ENOTFOUND;
}

/* Return TC_ENOTFOUND if the group cannot be rebuilt. */
static tc_err check_group(struct intake *in, struct intake_group *g, int depth) {
    const struct archive_manifest *m = &g->manifest;
    if (archive_manifest_needs_snapshot(m))
        return TC_ENOTFOUND;
    if (!in->expects_gaps || g->has_whole_ancestry || m->parent_group_id == 0 ||
        m->snapshot_count > 0)
        return TC_OK;
    TC_TRY(check_parent(in, m->parent_group_id, m->right_group_id ? m->parent_index : m->base_index,
                        depth));
    if (m->right_group_id != 0)
        TC_TRY(check_parent(in, m->right_group_id, m->right_index, depth));
    g->has_whole_ancestry = true;
    return TC_OK;
}

tc_err intake__needs_snapshot(struct intake *in, struct intake_group *g, bool *ret_needs) {
    tc_err err = check_group(in, g, /* depth= */ 0);
    if (err != TC_OK && g->pending.last == 0) { /* a scrubber may have added one */
        intake__drop_manifest(g);
        TC_TRY(intake__load_group(in, g->group_id, &g));
        err = check_group(in, g, /* depth= */ 0);
    }
    *ret_needs = err == TC_ENOTFOUND || err == TC_ECORRUPT;
    return *ret_needs ? TC_OK : err;
}
