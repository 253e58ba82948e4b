/* Stores and loads the restore plans of backups as objects in the archive.
 *
 * A plan lists everything that the restore of one backup reads (proto/restore_plan.proto). The
 * restore reads nothing else, and garbage collection keeps every object that a stored plan lists. A
 * plan's object key is:
 *
 *   backups/<backup id>-<CRC32C of the packed plan>
 *
 * Two workers may store different plans for one backup. The backup's record refers to the valid
 * one.
 *
 * Calls block, and only one thread may use each object store.
 */
#ifndef TC_RESTORE_PLAN_H
#define TC_RESTORE_PLAN_H

#include "objstore/objstore.h"
#include "proto/restore_plan.pb-c.h"

#define RESTORE_PLAN_PREFIX "backups/"

/* Errors: TC_EINVAL (backup_id), TC_ELIMIT, those of objstore_put */
TC_MUST_USE tc_err restore_plan_store(struct objstore *store, struct tc_slice backup_id,
                                      const Tercet__Pb__RestorePlan *plan,
                                      char ret_key[OBJSTORE_KEY_BYTES_MAX + 1]);
/* Errors: TC_ECORRUPT (damaged or missing), those of objstore_get */
TC_MUST_USE tc_err restore_plan_load(struct objstore *store, const char *key,
                                     Tercet__Pb__RestorePlan **ret_plan);
/* Errors: TC_ECORRUPT */
TC_MUST_USE tc_err restore_plan_decode(struct tc_slice object, Tercet__Pb__RestorePlan **ret_plan);
/* NULL is a no-op. */
void restore_plan_free(Tercet__Pb__RestorePlan *plan);

#endif
