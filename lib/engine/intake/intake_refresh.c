/* Keeps the intake's cached manifests and bundle tails from outliving the archive they describe.
 *
 * Conditional writes expose other writers that extend a group's log. They do not expose a writer
 * that rewinds it, because the intake writes nothing while no offer continues its cached end. Two
 * independent checks cover that case: the timeline object, which `tercet restore` replaces, and a
 * reload of the group whenever a replica contradicts the cached end. */
#include "engine/intake/intake_private.h"

#include "base/mutant.h"
#include "core/paxos/ballot.h"

/* What replicas reported about the group describes a timeline that was discarded. */
static void forget_replicas(struct intake_group *g) {
    memset(g->replicas, 0, sizeof g->replicas);
    g->known = 0;
    g->has_start_ms = false;
    g->problem[0] = 0;
}

static void forget_archive(struct intake *in) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&in->groups, &at, &key, &value)) {
        intake__drop_manifest(value);
        archive_manifest_deinit(&((struct intake_group *)value)->dropped);
        intake__drop_pending(in, value);
        forget_replicas(value);
    }
    archive_tails_clear(in->tails);
    in->tails_known = in->found_archive = in->missed_archive = false;
    in->old = (struct intake_old_bundles){0};
    in->owner = (struct intake_owner){0};
    in->format_level = 0;
    in->counters.restores_seen++;
}

tc_err intake__check_timeline(struct intake *in) {
    bool changed = false;
    TC_TRY(archive_timeline_check(in->store, &in->timeline, &changed));
    in->timeline_is_fresh = true;
    if (changed && !TC_MUTANT("archiver-keeps-stale-cache"))
        forget_archive(in);
    return TC_OK;
}

void intake__note_generation(struct intake_group *g) {
    const struct archive_manifest *m = &g->manifest;
    if (m->segment_count == 0 || TC_MUTANT("archiver-keeps-stale-cache"))
        return;
    uint64_t round = paxos_ballot_round(m->segments[m->segment_count - 1].last_ballot);
    uint64_t generation = round >> PAXOS_GENERATION_ROUND_BITS;
    if (generation > g->generation)
        forget_replicas(g);
    g->generation = generation;
}

static bool contradicts_cached_end(const struct intake *in, const struct intake_group *g,
                                   const struct intake_offer *o) {
    const struct archive_segment *s = &o->segment;
    uint64_t chain = 0, last = intake__archived_end(in, g, &chain);
    if (o->rejected_index != 0)
        return true;
    return s->entries.len > 0 && g->manifest.version != 0 &&
           (s->first != last + 1 || s->chain_before != chain);
}

/* A starting node queries all its groups, so reloading each would take too long. The bundles show
 * which groups another archiver has extended, except for a first upload, which is never bundled. */
static tc_err refresh_from_bundles(struct intake *in, struct intake_group *g) {
    if (!in->tails_are_fresh)
        TC_TRY(intake__read_bundles(in));
    if (g->manifest.version == 0)
        intake__drop_manifest(g);
    return intake__load_group(in, g->group_id, &g);
}

tc_err intake__refresh(struct intake *in, struct intake_group *g, const struct intake_offer *o) {
    const bool is_query = o->segment.first == 0;
    if (TC_MUTANT("archiver-keeps-stale-cache"))
        return TC_OK;
    if ((is_query && o->awaited) || contradicts_cached_end(in, g, o)) {
        TC_TRY(intake__check_timeline(in));
        return intake__reload(in, g);
    }
    return is_query && o->guards_election ? refresh_from_bundles(in, g) : TC_OK;
}
