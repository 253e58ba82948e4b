/* The scheduled deep run, which scrubs the groups and indexes of this scrubber that are due
 * (lib/scrub/schedule/schedule.h).
 *
 * Threads: the scrub thread only.
 */
#ifndef TC_SERVICES_SCRUBBER_SHELL_DUE_H
#define TC_SERVICES_SCRUBBER_SHELL_DUE_H

#include "scrubber/shell_work.h"

struct scrub_schedule *due_schedule_new(struct work *w);
/* Scrub what is due. Quick runs keep their interval meanwhile, and refresh `nodes`. Routine scrubs
 * get a limited time, so that they do not hold up groups that become due for other reasons. Return
 * false if some were left for the next run. */
bool due_scrub_all(struct work *w, struct scrub_nodes *nodes);
/* Enter the result of a group or, if `which` is not NULL, of that index in the schedule. */
void due_record(struct work *w, const struct scrub_nodes *nodes, const Tercet__Pb__ScrubGroup *g,
                const struct scrub_global_index *which);

#endif
