/* Decides whether an offer shows that its group's log is not being archived, and says why. */
#include "engine/intake/intake_private.h"

#include <inttypes.h>
#include <stdio.h>

uint64_t intake__offered_at(const struct intake_offer *o, uint64_t index) {
    struct tc_slice rest = o->segment.entries;
    struct archive_entry e = {0};
    while (e.index < index && archive_entry_next(&rest, &e)) {
    }
    return e.index == index ? e.chain : 0;
}

/* An offer that overlaps the archive's end is harmless: its leader continues from the reply. */
static bool is_discarded(const struct intake_offer *o, const struct intake_reply *reply,
                         bool differs) {
    const struct archive_segment *s = &o->segment;
    if (s->entries.len == 0 || reply->waits)
        return false;
    if (reply->archived > s->last)
        return differs;
    return reply->archived < s->first ||
           intake__offered_at(o, reply->archived) != reply->archived_chain;
}

void intake__note_rejection(const struct intake_group *g, const struct intake_offer *o,
                            bool differs, struct intake_reply *reply) {
    if (is_discarded(o, reply, differs))
        (void)snprintf(reply->rejection, sizeof reply->rejection,
                       "entries %" PRIu64 " to %" PRIu64 " of group %" PRIu64
                       " were rejected; its archive ends at index %" PRIu64 ": %s",
                       o->segment.first, o->segment.last, g->group_id, reply->archived,
                       g->problem[0] ? g->problem : "the entries do not continue the archived log");
    else if (o->rejected_index != 0 && o->rejected_index == reply->archived &&
             o->rejected_chain == reply->archived_chain)
        (void)snprintf(reply->rejection, sizeof reply->rejection,
                       "the archive of group %" PRIu64 " ends with an entry (index %" PRIu64
                       ") that is not in the log of its leader %.*s: check that the archive "
                       "belongs to this cluster and that no node runs on an old disk",
                       g->group_id, reply->archived, TC_SLICE_ARGS(o->node));
}
