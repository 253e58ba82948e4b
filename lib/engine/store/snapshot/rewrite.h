/* Rewrites the tree files that are plain or use an old key generation (engine/lsm/lsm.h).
 *
 * A few replicas at a time take turns, whether they are busy or idle. They keep serving and voting,
 * because a rewrite is a compaction. No progress is stored: each file records its own generation.
 * Damaged replicas and the parents of a split or merge are skipped, and count as outdated until
 * their files are replaced or deleted.
 */
#ifndef TC_ENGINE_STORE_SNAPSHOT_REWRITE_H
#define TC_ENGINE_STORE_SNAPSHOT_REWRITE_H

#include "engine/store/store_private.h"

struct store_rewrite_progress {
    uint32_t oldest_generation; /* no tree needs an older key; 0: a file may be plain */
    uint64_t replicas;          /* that have outdated files */
};

/* Return the key generation of new files, or 0 if the store does not encrypt. */
uint32_t store__rewrite_generation(const struct store *s);
/* Call this before r->tree is closed while its files remain. */
void store__rewrite_note_close(struct replica *r);
/* Visit all replicas, without I/O. */
struct store_rewrite_progress store__rewrite_progress(const struct store *s);
/* Continue the rewriting. `builds_trees` returns whether a higher layer has tree files for the
 * replica that are not part of r->tree. */
void store__rewrite_tick(struct store *s, uint64_t now_ns,
                         bool (*builds_trees)(const struct replica *r));
/* Return true if a replica is waiting for the next tick. */
bool store__rewrite_is_active(const struct store *s);

#endif
