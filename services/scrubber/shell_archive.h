/* Decides what scrub runs may change in the archive, and reports what they changed. This module
 * also prevents scrub runs from using another cluster's archive, and drops their cached state after
 * a cluster restore.
 *
 * Threads: the scrub thread only, except for owner_ready.
 */
#ifndef TC_SERVICES_SCRUBBER_SHELL_ARCHIVE_H
#define TC_SERVICES_SCRUBBER_SHELL_ARCHIVE_H

#include "scrubber/shell_work.h"

/* Configure whether the next scrub run may write snapshots and trim, and what it must retain. */
void archive_prepare(struct work *w, const struct work_request *what);
/* Update the metrics and log what a deep scrub of one group changed in the archive. */
void archive_report_changes(struct work *w, const Tercet__Pb__ScrubGroup *g);
/* Delete the restore plans of deleted backups. Once per `idle_interval_ms`, also delete the
 * archives of groups that were deleted, split or merged. Call this after a run over all groups in
 * which every node responded. The function acts only if the last deep scrub found that the system
 * tables match their archived copy. In a scheduled run, only the system group's scrubber acts. */
void archive_sweep(struct work *w, struct scrub_nodes *nodes, const struct work_request *what);

/* Set w->owns_archive at the start of a scrub run. If the archive belongs to another cluster, log
 * and report the problem, and return false. The run must then not use the archive. */
bool owner_check(struct work *w, const struct scrub_nodes *nodes);
/* If the cluster has been restored, forget which archive objects have been verified, because a
 * restore may replace them with different objects at the same log positions. Call this before using
 * a group's archive. */
void owner_follow_restore(struct work *w);
/* Return false if the last check found another cluster's archive. Thread-safe. */
bool owner_ready(const struct scrubber_metrics *metrics, struct tc_buf *ret_why);

#endif
