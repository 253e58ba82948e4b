/* Tells apart the timelines of a group's log. A recovery or a restore abandons the end of the log,
 * so one index may name different entries before and after it, even within one scrub run. */
#ifndef TC_SCRUB_RUN_TIMELINE_H
#define TC_SCRUB_RUN_TIMELINE_H

#include "scrub/run/run_private.h"

/* Read the chain hash of an archived entry.
 *   Errors   TC_ENOTFOUND (it is not archived), TC_ECORRUPT; those of objstore_get */
TC_MUST_USE tc_err scrub__archived_chain_at(struct objstore *store,
                                            const struct archive_manifest *m, uint64_t index,
                                            uint64_t *ret_chain);
/* Return true if the copies that the run has read have different logs at the scrub marker. */
bool scrub__logs_differ(const struct scrub_run *p);
/* Return true if the group was recovered after the reference's last entry was logged. This queries
 * the nodes again. */
bool scrub__reference_precedes_recovery(const struct scrub_run *p, const struct scrub_nodes *known);

#endif
