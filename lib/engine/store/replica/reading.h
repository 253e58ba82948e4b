/* Lets a replica's own work read its items without waiting for the disk (engine/btree/reads.h).
 *
 * Each attempt at a task runs between store__task_begin and store__task_end. In between, a read
 * that would block returns TC_EPENDING, which is never damage and never means "not found". The task
 * is then suspended: its pages stay pinned for the next attempt, and the hook `task_ready` reports
 * when they have arrived. A task that makes no progress for STORE_TASK_PATIENCE_MS loses its pages.
 *
 * Requests are parked instead (request/park.h). A read outside both blocks, which store_check
 * reports if the store has readers.
 */
#ifndef TC_ENGINE_STORE_REPLICA_READING_H
#define TC_ENGINE_STORE_REPLICA_READING_H

#include "engine/store/store_private.h"

enum {
    STORE_TASK_PATIENCE_MS = 10000,
    STORE_AHEAD_PAGES = 16, /* read ahead by a long scan */
};

/* One attempt. It lives on the caller's stack, and attempts may nest. */
struct store_attempt {
    struct replica *r;
    enum store_task task;
    struct store_suspended *state;
    struct btree_waiter *outer;
};

/* Return true if the reads of the task's last attempt are still under way. */
bool store__task_waits(const struct replica *r, enum store_task task);
struct store_attempt store__task_begin(struct replica *r, enum store_task task);
/* Unpin the pages that the task has read so far, because it has moved on. */
void store__task_progress(const struct store_attempt *a);
/* Return true if a read of this attempt was deferred, so that the task is suspended. */
bool store__task_end(const struct store_attempt *a);
/* Reload a tree that belongs to the replica, before a checkpoint, snapshot or merge begins.
 *   Errors   TC_EPENDING (try again in a later tick), and those of lsm_reload */
TC_MUST_USE tc_err store__tree_load(struct replica *r, struct lsm *tree);

void store__tasks_expire(struct store *s, uint64_t now_ns);
void store__tasks_free(struct replica *r);

#endif
