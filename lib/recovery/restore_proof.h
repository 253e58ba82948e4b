/* Verify that the archive has every write up to the restore point, before any table is restored.
 * Calls block. They report what is missing, and return false if the restore must not continue. */
#ifndef TC_RECOVERY_RESTORE_PROOF_H
#define TC_RECOVERY_RESTORE_PROOF_H

#include "recovery/restore_cluster.h"

/* Read the latest restore point into j->groups, and set j->is_estimate. */
bool restore_proof_load(struct cluster_restore *j);
/* Compare the log of each group with its position, and set j->short_groups. The system tables must
 * have been read. A group without a readable manifest is left to its rebuild, which fails. */
bool restore_proof_check(struct cluster_restore *j);

#endif
