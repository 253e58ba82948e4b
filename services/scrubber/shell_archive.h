/* Decides what scrub runs may change in the archive, and reports what they changed.
 *
 * Threads: the scrub thread only.
 */
#ifndef TC_SERVICES_SCRUBBER_SHELL_ARCHIVE_H
#define TC_SERVICES_SCRUBBER_SHELL_ARCHIVE_H

#include "scrubber/shell_work.h"

/* Before a scrub run, configure whether it may write snapshots and trim, and what it must retain.
 */
void archive_prepare(struct work *w, const struct work_request *what);
/* Update the metrics and log what a deep scrub of one group changed in the archive. */
void archive_report_changes(struct work *w, const Tercet__Pb__ScrubGroup *g);
/* Delete the restore plans of deleted backups and, once per idle_interval_ms, the archive of ended
 * groups. Call this after a run over all groups in which every node responded. It does nothing
 * unless the last deep scrub found the system tables equal to their archive. */
void archive_sweep(struct work *w, const struct pass_nodes *nodes);

#endif
