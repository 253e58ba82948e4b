/* Builds both halves of a partition before its SPLIT is proposed.
 *
 * Copying a partition takes time in proportion to its size, and requests should not wait for
 * that. Each replica therefore copies its latest checkpoint into two B-trees while it keeps
 * serving. It then replays the changes made since, and mirrors every further change. When the
 * SPLIT is applied, each half gets a final checkpoint and becomes the B-tree of a child.
 *
 * The leader starts building its halves, tells the other members to build theirs, and proposes
 * the SPLIT when enough members are ready. A replica without halves copies its checkpoint after the
 * SPLIT (split_rows.h), so its children are ready later than those on other stores. The files of
 * the halves are named after the children, but their stamp has index 0. The stamp of a finished
 * child never has index 0, so the store can recognize and discard unfinished halves after a
 * restart.
 */
#ifndef TC_ENGINE_STORE_RESHAPE_PRESPLIT_H
#define TC_ENGINE_STORE_RESHAPE_PRESPLIT_H

#include "engine/store/runtime/call.h"
#include "engine/store/store_private.h"

/* Start or continue building the halves. The caller must repeat the call periodically, or the
 * halves are dropped.
 *   Errors   TC_EBUSY  not ready yet */
TC_MUST_USE tc_err store__presplit_prepare(struct replica *r, struct tc_slice key,
                                           const uint64_t group_ids[2]);
/* Like store__presplit_prepare, on all members. TC_OK means that the SPLIT may be proposed. */
TC_MUST_USE tc_err store__presplit_prepare_all(struct replica *r, struct tc_slice key,
                                               const uint64_t group_ids[2]);
void store__presplit_call_done(struct replica *r, const struct store_call *c, tc_err err);
/* Read the pages that mirroring the mutation will need. Returns TC_OK or TC_EPENDING. */
TC_MUST_USE tc_err store__presplit_coming(struct replica *r, const struct entry_mutation *m);
/* Mirror a mutation that was applied to the parent. r->reshape.presplit must not be NULL. */
void store__presplit_applied(struct replica *r, const struct entry_mutation *m);
/* Call this when the SPLIT is applied. The child takes over its half as its B-tree as soon as the
 * half is complete. Returns false if there is no half for the child. */
bool store__presplit_give(struct replica *r, struct replica *child);
void store__presplit_tick(struct replica *r, uint64_t now_ns);
/* Return true if both halves are up to date and have few dirty pages, so that a SPLIT pauses the
 * group only briefly. */
bool store__presplit_is_ready(const struct replica *r);
/* Discard the halves, for example because the parent's B-tree is replaced or deleted. */
void store__presplit_drop(struct replica *r);
/* Discard the halves of any split that is preparing this group. Call this before a replica of the
 * group is deleted or is created in another way, because it has the same files as the half.
 *   Errors   TC_EBUSY  a job still uses the files; they are deleted when it ends */
TC_MUST_USE tc_err store__presplit_release(struct store *s, uint64_t group_id);

#endif
