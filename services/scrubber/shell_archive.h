/* shell_archive: what passes may change in the archive, and what they did.
 *
 * Threads: the scrub thread's.
 */
#ifndef TC_SERVICES_SCRUBBER_SHELL_ARCHIVE_H
#define TC_SERVICES_SCRUBBER_SHELL_ARCHIVE_H

#include "scrubber/shell_work.h"

/* Before a pass: whether it may write, and whom it asks what must stay. */
void archive_prepare(struct work *w, const struct work_what *what);
/* A group was scrubbed in full. */
void archive_note(struct work *w, const Tercet__Pb__ScrubGroup *g);
/* After a pass over all groups, in which every node answered: delete the plans of deleted backups,
 * and once in an idle_interval_ms what ended groups left. Only if the system tables are those that
 * the archive holds. */
void archive_sweep(struct work *w, const struct pass_nodes *nodes);

#endif
