/* store__ahead: both halves of a partition, made before its SPLIT is proposed.
 *
 * Copying a partition takes as long as it is large, and nobody is to wait for that. So each replica
 * copies its newest checkpoint into two B-trees while it goes on serving, repeats there what has
 * changed since, and from then on every change. When the SPLIT is applied the halves lack a last
 * checkpoint, and become the children's B-trees.
 *
 * The leader begins, asks the others for the same, and proposes when enough have it. A replica that
 * has not copies its checkpoint after the SPLIT (split_rows.h): its children join later.
 * The files have the children's names and a stamp of index 0: no child's own B-tree has that, so a
 * start throws away what was not finished.
 */
#ifndef TC_ENGINE_STORE_RESHAPE_PRESPLIT_H
#define TC_ENGINE_STORE_RESHAPE_PRESPLIT_H

#include "engine/store/runtime/call.h"
#include "engine/store/store_private.h"

/* Make the halves here, and keep them while this is asked again now and then.
 *   Errors   TC_EBUSY  not ready yet */
TC_MUST_USE tc_err store__presplit_prepare(struct replica *r, struct tc_slice key,
                                           const uint64_t group_ids[2]);
/* The same, and at the other members too: TC_OK: the SPLIT may be proposed. */
TC_MUST_USE tc_err store__presplit_prepare_all(struct replica *r, struct tc_slice key,
                                               const uint64_t group_ids[2]);
void store__presplit_call_done(struct replica *r, const struct store_call *c, tc_err err);
/* A mutation was applied to the partition; r->ahead is not NULL. */
void store__presplit_applied(struct replica *r, const struct entry_mutation *m);
/* The SPLIT is applied: let the child have its half as soon as it is complete. False: there is none
 * for it. */
bool store__presplit_give(struct replica *r, struct replica *child);
void store__presplit_tick(struct replica *r, uint64_t now_ns);
/* It has halves with little to write: a SPLIT now stops it for a moment. */
bool store__presplit_is_ready(const struct replica *r);
/* The partition's B-tree is another one, or goes. */
void store__presplit_drop(struct replica *r);

#endif
