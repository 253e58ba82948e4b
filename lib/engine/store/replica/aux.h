/* Counts the rows of a replica's B-tree that are not client items.
 *
 * These are the auxiliary rows and, in a group of a global index, the tombstones. They are
 * counted as they are applied or loaded. The counts are saved in the checkpoint's stamp, so a
 * restart does not need to scan the B-tree.
 */
#ifndef TC_ENGINE_STORE_REPLICA_AUX_H
#define TC_ENGINE_STORE_REPLICA_AUX_H

#include "engine/store/store_private.h"

/* Update the counts for one added row. Set `global` if the group belongs to a global index. */
void store__aux_add(struct store_aux *a, bool global, struct tc_slice key, struct tc_slice value);
bool store__aux_is_global(const struct replica *r);
/* Return true if a mutation of the key may change the counts. Cheap enough for every mutation. */
static inline bool store__aux_concerns(const struct replica *r, struct tc_slice key) {
    return __builtin_expect((key.len > 8 && key.data[8] >= 0x10) || r->data.schema != NULL, 0);
}
/* Recount the rows of local indexes by scanning the B-tree. This is needed once if an older
 * release wrote the stamp, because such a stamp lacks these counts. After a read error, the
 * counts are too low. */
TC_MUST_USE tc_err store__aux_recount(struct replica *r);
/* Apply a mutation to a B-tree and update the counts. Returns the errors of btree_put and
 * btree_delete, except that deleting a missing key succeeds. */
TC_MUST_USE tc_err store__aux_apply_to(struct lsm *tree, struct store_aux *aux, bool global,
                                       const struct entry_mutation *m);
/* Read the pages that store__aux_apply_to needs; see lsm_prepare. */
TC_MUST_USE tc_err store__aux_prepare(struct lsm *tree, bool global,
                                      const struct entry_mutation *m);
/* Like store__aux_apply_to, for the replica's own B-tree. */
TC_MUST_USE tc_err store__aux_apply(struct replica *r, const struct entry_mutation *m);

#endif
