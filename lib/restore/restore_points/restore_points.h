/* The latest restore point: the time up to which the archive has every write of every group.
 *
 * The archived logs alone do not show this time. A log that ends early may belong to an idle group,
 * or may be missing its last seconds. The scrubber (shell_recorder.h) therefore stores the time
 * every few seconds as the object "moments/<ms, 20 digits>". `tercet restore` restores a cluster to
 * the newest of these. From format level 4 on, the object names the log position that each group
 * must reach, so that a reader can verify the claim.
 *
 * Each storage node reports up to what time its own logs are archived. An acknowledged write is in
 * the logs of at least two zones, so the restore point can be computed even while one zone is
 * unreachable. However, a group with a single member is not covered while that member's node is
 * unreachable.
 *
 * Calls block, and only one thread may use each object store. The caller owns all memory.
 */
#ifndef TC_RESTORE_RESTORE_POINTS_RESTORE_POINTS_H
#define TC_RESTORE_RESTORE_POINTS_RESTORE_POINTS_H

#include "base/err.h"
#include "engine/archive/positions.h"

#include <stddef.h>
#include <stdint.h>

#define RESTORE_POINTS_PREFIX "moments/"

enum {
    RESTORE_POINTS_ZONE_BYTES = 33,
    RESTORE_POINTS_KEY_BYTES = 40,
};

struct objstore;

struct restore_points_node {
    char zone[RESTORE_POINTS_ZONE_BYTES]; /* "": not known, because the node has never responded */
    uint64_t archived_ms;                 /* 0: the node is unreachable or does not know */
    uint64_t idle_ms;                     /* how long the node has had only routine writes */
    uint64_t restorable_from_ms; /* an earlier time may lie in a gap of one of its groups */
};

/* Return the latest time up to which the nodes' reports prove the archive complete, or 0 if they
 * prove no such time. The result is ARCHIVE_HELD_MS if that time may lie in a gap. */
uint64_t restore_points_compute(const struct restore_points_node *nodes, size_t count);

/* Return true if any scrubber may find the cluster idle, even one that reaches more nodes. */
bool restore_points_may_be_idle(const struct restore_points_node *nodes, size_t count);
/* Return true if all nodes are idle, and the restore point stored_ms is recent and has all their
 * writes but routine ones (engine/store/archive/idle.h). */
bool restore_points_is_idle(const struct restore_points_node *nodes, size_t count,
                            uint64_t stored_ms, uint64_t now_ms);

/* The two newest stored restore points, oldest first. If the struct is zeroed, restore_points_put
 * first loads the newest one from the archive. */
struct restore_points_stored {
    uint64_t ms[2];
};
/* Store a restore point, and delete all older ones except the previous one. `positions` must be
 * empty below FORMAT_LEVEL_ARCHIVE_POSITIONS.
 *
 * Errors  those of objstore; the call may be retried
 */
TC_MUST_USE tc_err restore_points_put(struct objstore *store, uint64_t ms,
                                      const struct archive_positions *positions,
                                      struct restore_points_stored *kept);
/* Get the newest stored restore point.
 *
 * Errors  TC_ENOTFOUND; those of objstore_list
 */
TC_MUST_USE tc_err restore_points_newest(struct objstore *store, uint64_t *ret_ms);
/* Also get its positions, which are empty if it was stored without any. The caller frees them.
 *
 * Errors  TC_ENOTFOUND; TC_ECORRUPT, after setting *ret_ms; those of objstore
 */
TC_MUST_USE tc_err restore_points_load(struct objstore *store, uint64_t *ret_ms,
                                       struct archive_positions *ret_positions);
/* Format the key of a restore point, and append its content. */
void restore_points_encode(uint64_t ms, const struct archive_positions *positions,
                           char ret_key[RESTORE_POINTS_KEY_BYTES], struct tc_buf *out);
/* Make `ms` the latest restore point by deleting all later ones. Call this when a restore rewinds
 * the archive to `ms`.
 * Errors  those of objstore */
TC_MUST_USE tc_err restore_points_rewind(struct objstore *store, uint64_t ms);
/* Likewise, and set is_partial in the positions of the restore point, which must have some.
 * Errors  those of restore_points_load; the call may be retried */
TC_MUST_USE tc_err restore_points_rewind_partial(struct objstore *store, uint64_t ms);
/* Verify the object of a restore point.
 *   Errors   TC_ECORRUPT */
TC_MUST_USE tc_err restore_points_verify(struct tc_slice object);

#endif
