/* Compares what the object store lists for a group with what storage nodes know is archived.
 *
 * If the bucket or prefix is wrong, or a listing is stale, an existing group looks like a new one.
 * A second archive that was started in that state would hide the first. */
#include "engine/intake/intake_private.h"

#include <inttypes.h>
#include <stdio.h>

uint64_t intake__listed_end(const struct intake *in, const struct intake_group *g,
                            const struct intake_offer *o) {
    uint64_t chain = 0;
    if (g->manifest.version != 0)
        return intake__archived_end(in, g, &chain);
    return o->parent_group_id ? o->base_index : 0;
}

static void report_short_listing(struct intake *in, struct intake_group *g,
                                 const struct intake_offer *o) {
    if (intake__listed_end(in, g, o) >= g->known)
        (void)snprintf(in->why, sizeof in->why,
                       "the object store is empty, but storage nodes know of archived entries, so "
                       "no archive is started for group %" PRIu64
                       ": check the bucket and prefix in --archive",
                       g->group_id);
    else if (g->manifest.version == 0)
        (void)snprintf(
            in->why, sizeof in->why,
            "the object store lists no archive of group %" PRIu64
            ", but storage nodes know that it was archived up to index %" PRIu64
            ": check the bucket and prefix in --archive, and that no objects are missing",
            g->group_id, g->known);
    else
        (void)snprintf(in->why, sizeof in->why,
                       "the object store lists an archive of group %" PRIu64 " up to index %" PRIu64
                       ", but storage nodes know that it was archived up to index %" PRIu64
                       ": check for missing objects",
                       g->group_id, intake__listed_end(in, g, o), g->known);
    (void)snprintf(g->problem, sizeof g->problem, "%s", in->why);
    in->counters.listings_refused++;
    intake__drop_manifest(g);
}

/* In the wrong bucket every group looks new. A group that really is new must not start its archive
 * there, because its entries would then be missing from the right bucket. */
static bool may_be_wrong_bucket(const struct intake *in, const struct intake_group *g) {
    return g->manifest.version == 0 && in->missed_archive && !in->found_archive && !in->begins_anew;
}

tc_err intake__check_listing(struct intake *in, struct intake_group *g,
                             const struct intake_offer *o) {
    if (o->known_archived > g->known)
        g->known = o->known_archived;
    if (intake__listed_end(in, g, o) >= g->known && !may_be_wrong_bucket(in, g))
        return TC_OK;
    /* Another archiver may have extended the log, or the listing may have caught up. */
    TC_TRY(intake__reload(in, g));
    if (o->known_archived > g->known) /* the reload may have reset it */
        g->known = o->known_archived;
    if (intake__listed_end(in, g, o) >= g->known && !may_be_wrong_bucket(in, g))
        return TC_OK;
    if (intake__allows_gap(in, o)) {
        g->known = intake__listed_end(in, g, o); /* the leader may still have the entries */
        return TC_OK;
    }
    in->missed_archive |= intake__listed_end(in, g, o) < g->known;
    report_short_listing(in, g, o);
    return TC_EUNAVAILABLE;
}
