/* What the store lists of a group, held against what storage nodes know of it.
 *
 * A store that shows nothing where there is an archive - the wrong bucket, a prefix without its
 * end, a listing that is behind - looks like a new group. Begun over that, a second archive would
 * hide the first one. */
#include "archiver/intake/intake_private.h"

#include <inttypes.h>
#include <stdio.h>

/* The end of what the store lists; of a child without an archive of its own, its parents' end. */
static uint64_t listed(const struct intake *in, const struct intake_group *g,
                       const struct intake_offer *o) {
    uint64_t chain = 0;
    if (g->manifest.version != 0)
        return intake__end(in, g, &chain);
    return o->parent_group_id ? o->base_index : 0;
}

static void explain_distrust(struct intake *in, struct intake_group *g,
                             const struct intake_offer *o) {
    if (listed(in, g, o) >= g->known)
        (void)snprintf(in->why, sizeof in->why,
                       "the store shows no archive at all, but storage nodes know of some: none is "
                       "begun for group %" PRIu64 ": is it the right bucket and prefix?",
                       g->group_id);
    else if (g->manifest.version == 0)
        (void)snprintf(in->why, sizeof in->why,
                       "the store lists no archive of group %" PRIu64
                       ", but storage nodes know one up to index %" PRIu64
                       ": is it the right bucket and prefix, and whole?",
                       g->group_id, g->known);
    else
        (void)snprintf(in->why, sizeof in->why,
                       "the store lists an archive of group %" PRIu64 " up to index %" PRIu64
                       ", but storage nodes know one up to %" PRIu64 ": are objects missing?",
                       g->group_id, listed(in, g, o), g->known);
    (void)snprintf(g->problem, sizeof g->problem, "%s", in->why);
    in->counters.listings_refused++;
    intake__drop(g);
}

/* In another bucket every group looks new. One that is must not begin its archive there, or it
 * would be missed in the right one. */
static bool elsewhere(const struct intake *in, const struct intake_group *g) {
    return g->manifest.version == 0 && in->doubted && !in->shown && !in->begins_anew;
}

tc_err intake__believe(struct intake *in, struct intake_group *g, const struct intake_offer *o) {
    if (o->known_archived > g->known)
        g->known = o->known_archived;
    g->anew |= in->begins_anew && g->manifest.version == 0;
    if (g->anew || (listed(in, g, o) >= g->known && !elsewhere(in, g)))
        return TC_OK;
    /* Another archiver may have gone on, or the listing be whole by now. */
    TC_TRY(intake__reload(in, g));
    if (o->known_archived > g->known) /* the reload may have reset it */
        g->known = o->known_archived;
    if (listed(in, g, o) >= g->known && !elsewhere(in, g))
        return TC_OK;
    in->doubted |= listed(in, g, o) < g->known;
    explain_distrust(in, g, o);
    return TC_EUNAVAILABLE;
}
