/* Keep the history that a restore to an earlier time discards, and bring it back
 * (docs/internals/protocols/recover.md#undoing-a-restore).
 *
 * A kept history is named by the time of its latest restore point, in milliseconds, or by the
 * system group's newest write if it has no restore point. Calls block,
 * and can be repeated after a crash. On failure they report the error and return false. No cluster
 * may be writing to the archive while it is changed. */
#ifndef TC_RESTORE_RECOVERY_RESTORE_UNDO_H
#define TC_RESTORE_RECOVERY_RESTORE_UNDO_H

#include "restore/recovery/offline_node.h"

/* Keep the archive's current history. */
bool restore_undo_keep(const struct offline_node *n, uint64_t *ret_id);
/* Keep the current history, and replace it with the history `id`. */
bool restore_undo_apply(const struct offline_node *n, uint64_t id);
/* Fail if restore_undo_apply was interrupted, which leaves parts of two histories. */
bool restore_undo_check_finished(const struct offline_node *n);

#endif
