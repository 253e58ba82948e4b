/* Choose the point in time to which a cluster is restored, and check that no running cluster writes
 * to its archive. Calls block. On failure they report the error and return false. */
#ifndef TC_RESTORE_RECOVERY_RESTORE_POINT_H
#define TC_RESTORE_RECOVERY_RESTORE_POINT_H

#include "engine/archive/tails.h"
#include "restore/recovery/offline_node.h"

/* Choose the restore point. until_ms is the requested time, or 0 for the latest recorded restore
 * point. */
bool restore_point_choose(const struct offline_node *n, uint64_t until_ms, uint64_t *ret_ms);
/* Return false if a running cluster writes to the archive, or if the archive is empty or
 * unreadable. If the archive has recent writes, the call watches it to see whether it still
 * changes: for up to 15 s, or 135 s if the cluster was idle. */
bool restore_point_check_archive_idle(const struct offline_node *n);
/* Return the time of a group's newest archived write, or 0 if there is none. */
uint64_t restore_point_newest_write(const struct archive_manifest *m);

#endif
