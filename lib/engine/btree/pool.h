/* btree_pool: a page cache and a set of open files shared by many trees.
 *
 * One memory budget covers all trees in the pool. Dirty pages count against it in full. Clean
 * pages get the remainder, but at least a quarter of the budget. The least recently used clean
 * page of any tree is evicted first. At the limit on open files, the least recently used file is
 * closed. Files with a checkpoint, snapshot or verification in progress stay open, even beyond
 * the limit.
 *
 * To limit dirty pages, the owner checkpoints the tree that btree_pool_next_checkpoint returns.
 *
 * Threads: a pool and all its trees have one owner thread; see btree.h for the exceptions. Each
 * access takes constant time.
 */
#ifndef TC_ENGINE_BTREE_POOL_H
#define TC_ENGINE_BTREE_POOL_H

#include <stddef.h>
#include <stdint.h>

struct btree_pool;
struct tc_file;

/* The last close of a deleted file frees its blocks, which can take seconds. A closer takes over
 * such files, in order to close them on another thread once the owner's current work has ended. */
struct btree_closer {
    void (*close_take)(void *user, struct tc_file *file); /* NULL: the owner closes all files */
    void *user;
};
/* Close a file that is about to be deleted, through the pool's closer if it has one. */
void btree_pool_close_take(struct btree_pool *p, struct tc_file *file);

struct btree_pool_opts {
    size_t memory_bytes; /* page memory for all trees; 0: 64 MiB */
    uint32_t files_max;  /* maximum number of open files; 0: 1024 */
    uint32_t readers;    /* deferred reads that may run at once (reads.h); 0: all reads block */
    struct btree_closer closer;
};

struct btree_pool_stats {
    uint64_t memory_bytes; /* the budget */
    uint64_t clean_bytes;
    uint64_t dirty_bytes;  /* memory that only checkpoints can release */
    uint64_t frozen_bytes; /* the part of dirty_bytes that running checkpoints will release */
    uint32_t open_files;
    uint32_t queued_reads;
    uint32_t running_reads;
    uint64_t pinned_bytes;   /* pages that are kept for waiters, even beyond the budget */
    uint64_t deferred_reads; /* reads ever queued */
    uint64_t blocking_reads; /* page reads and reloads that the owner thread ever made itself */
};

struct btree_pool *btree_pool_new(const struct btree_pool_opts *opts);
/* Free the pool after all its trees have been closed. NULL is a no-op. */
void btree_pool_free(struct btree_pool *p);
struct btree_pool_stats btree_pool_stats(const struct btree_pool *p);
/* Choose the next tree to checkpoint and return its btree_opts.user, or NULL if there is none.
 * Dirty trees are queued in the order in which they became dirty. Among the first few in the queue,
 * this picks the tree with the most dirty bytes that has no checkpoint in progress, and moves it to
 * the back of the queue. */
void *btree_pool_next_checkpoint(struct btree_pool *p, uint64_t *ret_dirty_bytes);

#endif
