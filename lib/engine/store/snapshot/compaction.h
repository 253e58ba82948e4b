/* Compactions: the merges of a replica's sorted runs (engine/lsm/lsm.h).
 *
 * A compaction is a series of short jobs, which the shell may run on a thread of their own
 * (store_job_is_compaction). A store has a few compactions at a time, and starts one only if the
 * disk has room for its result. A compaction ends early if its replica is deleted or replaced.
 */
#ifndef TC_ENGINE_STORE_SNAPSHOT_COMPACTION_H
#define TC_ENGINE_STORE_SNAPSHOT_COMPACTION_H

#include "core/entry/entry.h"
#include "engine/store/store_private.h"

/* While large entries with several rows arrive, the base is not rewritten merely for its growth. */
void store__compaction_note_write(struct replica *r, const struct entry_write *w);
/* Allow runs if the cluster's format level does, and start a compaction if one is due. */
void store__compaction_maybe(struct replica *r, uint64_t now_ns);
/* Start a compaction that rewrites one outdated file. Large files are rewritten one at a time, with
 * one step per upkeep.
 *   Errors   TC_ECLOSED  the replica takes no compactions
 *            those of lsm_rewrite_begin */
TC_MUST_USE tc_err store__compaction_rewrite(struct replica *r);

#endif
