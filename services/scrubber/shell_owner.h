/* Prevents scrub runs from using another cluster's archive, and drops their cached state when the
 * cluster is restored.
 *
 * Threads: the scrub thread only, except for owner_ready.
 */
#ifndef TC_SERVICES_SCRUBBER_SHELL_OWNER_H
#define TC_SERVICES_SCRUBBER_SHELL_OWNER_H

#include "scrubber/shell_work.h"

/* Set w->owns_archive at the start of a scrub run. If the archive belongs to another cluster, log
 * and report that and return false; the run must then not use the archive. */
bool owner_check(struct work *w, const struct pass_nodes *nodes);
/* Forget the verified objects if the cluster has been restored, because a restore may replace them
 * with others at the same log positions. Call this before using a group's archive. */
void owner_follow_restore(struct work *w);
/* Return false if the last check found another cluster's archive. Thread-safe. */
bool owner_ready(const struct scrubber_metrics *metrics, struct tc_buf *ret_why);

#endif
