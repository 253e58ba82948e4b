/* Deferred reads: how the trees of a pool are used without waiting for the disk.
 *
 * The owner thread sets a waiter on the pool, calls the trees, and removes the waiter again. While
 * a waiter is set, a call that needs a page from the disk queues a read and returns TC_EPENDING,
 * leaving the tree and the cursor unchanged. The same holds for reloading an unloaded tree. Once
 * all reads of a waiter have ended, btree_pool_next_ready returns it, and the owner repeats its
 * calls with the same waiter. Without a waiter, or in a pool without readers, calls block.
 *
 * Progress: a page that was read for a waiter is pinned in the cache until the waiter lets it go.
 * Every repetition therefore gets further than the one before, however small the cache is. If a
 * read fails, the repeated call returns its error. If the page is freed or the tree is closed in
 * the meantime, the read just ends.
 *
 * Fairness: each read belongs to the `share` of the waiter that queued it. Shares take turns, and
 * one share occupies at most three quarters of the readers that the others leave.
 *
 * Threads: btree_read_run may run on any thread. All other functions belong to the pool's owner.
 */
#ifndef TC_ENGINE_BTREE_READS_H
#define TC_ENGINE_BTREE_READS_H

#include "base/list.h"

#include <stdint.h>

struct btree_pool;
struct btree_read;

enum {
    BTREE_PREFETCH_MAX = 256, /* a share with this many queued reads gets no prefetches */
};

struct btree_waiter {
    uint64_t share;
    uint32_t ahead; /* a cursor that misses also prefetches this many of the following pages */
    bool urgent;    /* urgent reads have a queue of their own in the share, and every other turn */
    bool prefetch;  /* queue the reads, but neither wait for them nor pin their pages */
    bool missed;    /* set when a call returns TC_EPENDING; only the owner clears it */

    /* Private. */
    uint32_t pending_count;
    struct tc_list waits;
    struct tc_list ready_link;
};

void btree_waiter_init(struct btree_waiter *w);
/* Stop waiting and unpin all pages. The waiter may then be used again or freed. */
void btree_waiter_reset(struct btree_waiter *w);
/* Unpin the pages that have been read, but keep waiting for the others. */
void btree_waiter_unpin(struct btree_waiter *w);
static inline bool btree_waiter_is_waiting(const struct btree_waiter *w) {
    return w->pending_count > 0;
}

/* Set the waiter for the following calls, or NULL for none. Returns the previous one. */
struct btree_waiter *btree_pool_set_waiter(struct btree_pool *p, struct btree_waiter *w);
/* Suspend the pool's waiter as if for a read that has ended already, so that the owner can do other
 * work in the middle of a long call. Returns false if there is no waiter that could be resumed. */
bool btree_pool_yield(struct btree_pool *p);
/* Return a waiter whose reads have all ended, or NULL. */
struct btree_waiter *btree_pool_next_ready(struct btree_pool *p);
bool btree_pool_has_ready(const struct btree_pool *p);
/* Return how many waiters are ready, counting no further than `max`. */
uint32_t btree_pool_ready_count(const struct btree_pool *p, uint32_t max);
/* Evict nothing until the matching release, so that every page that a call finds is still there for
 * later calls (see btree_prepare). Holds nest, and must be short. */
void btree_pool_hold(struct btree_pool *p);
void btree_pool_release(struct btree_pool *p);

/* Return the next read to run, or NULL if none may start now. */
struct btree_read *btree_read_take(struct btree_pool *p);
/* Read and verify the page. This blocks. */
void btree_read_run(struct btree_read *r);
/* Add the page to the cache. Every read that was taken must end here before the pool is freed. */
void btree_read_done(struct btree_read *r);

#endif
