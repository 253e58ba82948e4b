/* Functions that the files of a cluster restore share. They report their failures. */
#ifndef TC_RESTORE_RECOVERY_RESTORE_PRIVATE_H
#define TC_RESTORE_RECOVERY_RESTORE_PRIVATE_H

#include "restore/recovery/restore_cluster.h"

/* ---- restore_load.c: loading groups into this node */

/* Prepare j->groups for an attempt at j->state.at_ms. */
void restore__begin_attempt(struct cluster_restore *j);
bool restore__read_catalog(struct cluster_restore *j);
/* Load the groups of `part`, or of all parts if it is 0, except those in j->state. A lost group
 * and j->sealed_ms are results, not failures. */
bool restore__load_tables(struct cluster_restore *j, uint64_t part);
bool restore__load_system(struct cluster_restore *j);
/* These two report nothing. ret_object stays empty if no timeline was saved. */
TC_MUST_USE tc_err restore__save_timeline(struct cluster_restore *j, uint64_t group_id,
                                          struct tc_slice object);
TC_MUST_USE tc_err restore__load_timeline(struct cluster_restore *j, uint64_t group_id,
                                          struct tc_buf *ret_object);
/* restore_state_begin and restore_state_save, for this restore. */
bool restore__begin(struct cluster_restore *j, uint64_t at_ms);
bool restore__save(struct cluster_restore *j);

/* ---- restore_parallel.c: the steps of part 1, in their order, and all steps of another part */

/* Report whether the other parts still follow the session of an earlier run. */
bool restore__check_session(struct cluster_restore *j, bool *ret_is_current);
bool restore__open_session(struct cluster_restore *j);
/* Wait for the other parts, and add their groups to j->state. */
bool restore__gather_parts(struct cluster_restore *j);
bool restore__release_parts(struct cluster_restore *j);
bool restore__follow(struct cluster_restore *j);

#endif
