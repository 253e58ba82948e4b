/* Monitors the store's disk and acts on the decisions of core/disk.
 *
 * A failed write or sync is recorded in two marker files (file.h). One is `suspect-<store UUID>`
 * in options.suspect_dir, which should be on another disk. The other is `suspect` in the data
 * directory, in case `suspect_dir` is not set or its disk is lost first. Writing either file may
 * fail. At the next start the store reads both files, and an error that appears in both counts
 * once.
 */
#ifndef TC_ENGINE_STORE_RUNTIME_DISK_H
#define TC_ENGINE_STORE_RUNTIME_DISK_H

#include "engine/store/store_private.h"

/* Load the marker files. A damaged marker counts as one error at the current time, because a
 * marker is only written after an error. */
void store__disk_open(struct store *s);
/* Start measuring the duration of a log write. At most one log write is in flight. */
void store__disk_write_began(struct store *s);
void store__disk_write_ended(struct store *s);
/* Record a failed write or sync, so that the store knows about it after a restart. Further
 * failures before the process exits count as part of the same failure. */
void store__disk_failed(struct store *s, const char *what);
/* Return true if a log write has been in flight for longer than one lease period, not counting
 * delays that the disk did not cause, such as waiting for a CPU. */
bool store__disk_hangs(const struct store *s, uint64_t now_ns);
/* Return TC_EFULL if the disk's state does not allow new replicas. */
TC_MUST_USE tc_err store__disk_admit_replica(struct store *s);
/* Return TC_EFULL if the write can increase the store's size and the disk is too full for that. */
TC_MUST_USE tc_err store__disk_admit_write(struct store *s, bool deletes);
/* Check free space and latency, about once per second. Returns true if the check found that this
 * store should transfer its leaderships. */
TC_MUST_USE bool store__disk_tick(struct store *s, uint64_t now_ns);

#endif
