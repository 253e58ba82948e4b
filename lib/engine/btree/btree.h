/* btree: stores one replica's items in a checksummed copy-on-write B-tree, one file per tree.
 *
 * Put and delete only change pages in memory; the write-ahead log makes them durable. A checkpoint
 * freezes the current version, writes and syncs its pages, and then writes and syncs the
 * superblock. After a crash the file holds either the previous checkpoint or the new one, never a
 * mixture. See format.h and docs/internals/formats/btree.md for the file format.
 *
 * Threads: a tree has one owner thread, which calls all functions except those listed below. The
 * listed functions may run on another thread, one at a time per object, while the owner reads
 * and writes:
 *   - btree_checkpoint_write, between btree_checkpoint_begin and btree_checkpoint_end
 *   - btree_snapshot_seek, _next, _stamp, _sums and _damage
 *   - btree_verify_step
 *
 * Memory: clean pages are cached within the budget of the tree's pool (pool.h). Dirty pages stay in
 * memory until a checkpoint. A slice returned by btree_get or a cursor is valid until the next call
 * on any tree of the same pool. An idle tree can be unloaded (btree_unload_if_idle). It then uses a
 * few hundred bytes and no file descriptor, and rereads its superblock and page map on the next
 * use.
 *
 * Waiting: calls block while they read from the disk, unless the pool has a waiter (reads.h). Every
 * call that may read a page or reload the tree can then return TC_EPENDING.
 *
 * Corruption: each page stores its checksum, page number, group and generation. The parent page
 * stores the checksum too, in order to detect lost and misdirected writes. Every page is
 * verified when it is read from disk. A bad page is never served: the call returns TC_ECORRUPT,
 * and btree_last_damage describes the page. Keys on other pages remain readable.
 *
 * Encryption: a file that is created with a key ring is encrypted, and a file never changes its
 * form. Checksums cover the encrypted bytes. Any call that reads from the disk returns TC_EKEY for
 * an intact page that does not decrypt, and does not record that as damage.
 *
 * Invariants: a page is not reused while it belongs to the last durable checkpoint, a checkpoint in
 * progress or a pinned snapshot. The content sums, item count and item bytes always describe the
 * current version.
 */
#ifndef TC_ENGINE_BTREE_BTREE_H
#define TC_ENGINE_BTREE_BTREE_H

#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"

struct crypto_random;
struct crypto_ring;
struct tc_fs;
struct btree;
struct btree_checkpoint;
struct btree_snapshot;
struct btree_verify;
struct btree_load;
struct btree_pool;

#define BTREE_PAGE_BYTES      16384u
#define BTREE_KEY_BYTES_MAX   5200u    /* fits a storage key with a fully escaped partition key */
#define BTREE_VALUE_BYTES_MAX 2097152u /* 2 MiB */
#define BTREE_BLOB_BYTES_MAX  8192u
#define BTREE_PAGE_COUNT_MAX  16777216u /* 256 GiB */
#define BTREE_SNAPSHOT_MAX    16u
#define BTREE_BUCKET_COUNT    256u

/* Both members must outlive the tree. They are used on every thread that reads or writes it. */
struct btree_keys {
    const struct crypto_ring *ring; /* NULL: new files are plain, and encrypted ones do not open */
    struct crypto_random *random;
};

struct btree_opts {
    uint64_t group_id;       /* group the file belongs to; checked against every page */
    struct btree_pool *pool; /* must outlive the tree; NULL: use a private pool of cache_bytes */
    void *user;              /* returned by btree_pool_next_checkpoint */
    size_t cache_bytes;      /* cache size if there is no pool; 0: 64 MiB */
    size_t dirty_bytes_max;  /* put returns TC_EBUSY at this limit; 0: 1 GiB */
    uint64_t file_bytes_max; /* put returns TC_EFULL at this limit; 0: BTREE_PAGE_COUNT_MAX pages */
    struct btree_keys keys;
    bool scratch; /* temporary file: checkpoints only free memory and need not be durable */
    bool create;  /* create an empty, durable tree if the file does not exist */
};

/* Metadata stored with a checkpoint. It consists of the log position that the checkpoint
 * reflects and of opaque data from the caller, such as the group's configuration. */
struct btree_stamp {
    uint64_t index;
    uint64_t ballot;
    uint64_t chain;
    struct tc_slice blob; /* at most BTREE_BLOB_BYTES_MAX; when read, points into the tree */
};

/* Content sums: an order-independent checksum of all items. Each key hashes to a bucket b, and
 * each item has a hash with two 64-bit halves. sum[2b] adds up one half and sum[2b + 1] the
 * other, mod 2^64, over the items in bucket b. Trees with the same items have the same sums. */
struct btree_sums {
    uint64_t sum[2 * BTREE_BUCKET_COUNT];
};

struct btree_item_hash {
    uint64_t lo;
    uint64_t hi;
    uint32_t bucket;
};

struct btree_stats {
    uint64_t item_count;
    uint64_t item_bytes;   /* key and value bytes */
    uint64_t dirty_bytes;  /* memory that only a checkpoint can release */
    uint64_t cached_bytes; /* all page memory */
    uint64_t file_bytes;
    uint64_t free_bytes; /* reusable space within the file */
    uint64_t page_reads; /* pages read from disk by the owner */
    uint32_t depth;      /* levels; 0: empty */
};

/* Describes a page that failed verification. For a large value, `page` is the first of the
 * consecutive pages that hold the value. The affected keys are [start, end), where an empty
 * `end` means no upper bound. */
struct btree_damage {
    uint64_t page;
    const char *what; /* static text */
    struct tc_buf start;
    struct tc_buf end;
};

/* Open a tree by reading its newest valid superblock. No tree pages are read. A tree in a shared
 * pool stays unloaded until its first use; otherwise the page map is read immediately.
 *
 * A damaged superblock copy is repaired from the other copy. A damaged page map only prevents
 * the reuse of free pages. Both kinds of damage are reported by btree_last_damage. If both
 * copies of the newest superblock are damaged, the previous checkpoint is opened instead. A
 * caller that trims its log must therefore check that the log still reaches back to
 * btree_durable_stamp.
 *   opts     copied
 *   Errors   TC_ENOTFOUND  the file does not exist and opts->create is false
 *            TC_ECORRUPT   there is no valid superblock for this group
 *            TC_EKEY       an intact superblock does not decrypt; the file is unchanged
 *            TC_EIO        the disk failed
 */
TC_MUST_USE tc_err btree_open(struct tc_fs *fs, const char *path, const struct btree_opts *opts,
                              struct btree **ret_tree);
/* Close the tree, discarding changes since the last checkpoint. No checkpoint, snapshot,
 * verification or cursor may be in use, but deferred reads may be. NULL is a no-op. */
void btree_close(struct btree *t);
/* Move a tree that was opened in a shared pool, and not used since, to another. This does no I/O.
 */
void btree_set_pool(struct btree *t, struct btree_pool *pool);
/* Leave the closing of the tree's file to the pool's closer (pool.h). Call this before the file is
 * deleted, or while a snapshot keeps it open. */
void btree_mark_obsolete(struct btree *t);
/* Replace the `user` pointer that was given in btree_opts. */
void btree_set_user(struct btree *t, void *user);
/* Unload the tree if it has not been read or written since the previous call. Unloading drops
 * the tree's clean pages. If all changes are checkpointed, it also closes the file and frees all
 * but a few hundred bytes. The tree is reloaded on demand. Call this periodically if there are
 * many trees and few are busy. No cursor may be in use. */
void btree_unload_if_idle(struct btree *t);
/* Reload an unloaded tree. Only btree_sums requires this; other functions reload automatically.
 *   Errors   TC_ECORRUPT      the file is missing or was changed while the tree was unloaded
 *            TC_EUNAVAILABLE  no more files can be opened at the moment
 *            TC_EIO
 */
TC_MUST_USE tc_err btree_reload(struct btree *t);

/* Return the stamp of the last durable checkpoint; a new tree has index 0. The blob is valid until
 * the next btree_checkpoint_end. */
struct btree_stamp btree_durable_stamp(const struct btree *t);
struct btree_stats btree_stats(const struct btree *t);
/* Return the oldest key generation that any page of the file may use, or 0 for a plain file. */
uint32_t btree_key_generation(const struct btree *t);
/* Return true if the tree has changed since its last durable checkpoint began. */
bool btree_has_changes(const struct btree *t);
/* Return the last damaged page found by the owner thread, or NULL. Valid until the next call. */
const struct btree_damage *btree_last_damage(const struct btree *t);

/* Get, put, delete and the cursor functions can also fail with TC_ECORRUPT or TC_EIO. The tree is
 * then unchanged. */

/* Look up a key. Returns TC_ENOTFOUND if it is absent. */
TC_MUST_USE tc_err btree_get(struct btree *t, struct tc_slice key, struct tc_slice *ret_value);
/* Insert or replace an item. `key` and `value` must not point into the tree.
 *   Errors   TC_EINVAL  the key is empty
 *            TC_ELIMIT  the key or value is too long
 *            TC_EBUSY   dirty_bytes_max was reached; write a checkpoint first
 *            TC_EFULL   file_bytes_max was reached
 */
TC_MUST_USE tc_err btree_put(struct btree *t, struct tc_slice key, struct tc_slice value);
/* Delete an item, or return TC_ENOTFOUND. dirty_bytes_max and file_bytes_max do not apply. */
TC_MUST_USE tc_err btree_delete(struct btree *t, struct tc_slice key);
/* Read the pages that a put or, with `deletes`, a delete of the key needs. To make several writes
 * without a read between them, hold the pool (btree_pool_hold), prepare them all, and then write.
 */
TC_MUST_USE tc_err btree_prepare(struct btree *t, struct tc_slice key, bool deletes);

enum btree_seek {
    BTREE_GE, /* first key >= the given one */
    BTREE_GT,
    BTREE_LE, /* last key <= the given one */
    BTREE_LT,
};

/* A position in the current version of the tree. A cursor remains usable after writes:
 * btree_cursor_next and btree_cursor_prev continue from the current key, even if that key was
 * deleted. Only `key` and `value_len` are public. */
struct btree_cursor {
    struct btree *tree;
    struct tc_buf key;  /* the current key; valid until the cursor moves */
    uint32_t value_len; /* the length that its value had when the cursor moved there */
    uint64_t change;
    uint32_t page;
    uint32_t at;
    bool valid;
    bool backward; /* the direction of the last seek, for reading ahead */
};

void btree_cursor_init(struct btree_cursor *c, struct btree *t);
void btree_cursor_deinit(struct btree_cursor *c);
/* Position the cursor, or return TC_EEND if no key matches. BTREE_GE with an empty key finds the
 * first item. */
TC_MUST_USE tc_err btree_cursor_seek(struct btree_cursor *c, enum btree_seek how,
                                     struct tc_slice key);
TC_MUST_USE tc_err btree_cursor_last(struct btree_cursor *c);
/* Move the cursor by one item. At either end of the tree, the call returns TC_EEND and the
 * cursor loses its position. */
TC_MUST_USE tc_err btree_cursor_next(struct btree_cursor *c);
TC_MUST_USE tc_err btree_cursor_prev(struct btree_cursor *c);
/* Return the current item's value, or TC_ENOTFOUND if the item has been deleted. */
TC_MUST_USE tc_err btree_cursor_value(struct btree_cursor *c, struct tc_slice *ret_value);

/* Start a checkpoint by freezing the current version. This copies the sums and the page map.
 *
 *   stamp    copied
 *   Errors   TC_EBUSY         another checkpoint is in progress
 *            TC_ELIMIT        the stamp's blob is too long
 *            TC_ECORRUPT      as btree_reload, or an I/O error occurred while reloading the tree
 *            TC_EUNAVAILABLE  as btree_reload
 *            TC_EIO           an earlier checkpoint failed permanently; reopen the file
 */
TC_MUST_USE tc_err btree_checkpoint_begin(struct btree *t, const struct btree_stamp *stamp,
                                          struct btree_checkpoint **ret_ckpt);
/* Write and sync the checkpoint. Always pass the result to btree_checkpoint_end. */
TC_MUST_USE tc_err btree_checkpoint_write(struct btree_checkpoint *c);
/* Finish a checkpoint and free `c`. On success, the written version becomes the durable one, and
 * pages that only older versions used are released.
 *
 * On failure, the previous checkpoint remains the durable one. After TC_EFULL the caller may try
 * again. After any other error the tree rejects further checkpoints, because a failed write or
 * sync must never be retried. Returns `err`, or TC_EIO if truncating the file failed.
 */
tc_err btree_checkpoint_end(struct btree *t, struct btree_checkpoint *c, tc_err err);
/* Run a complete checkpoint (begin, write and end) on the calling thread. */
TC_MUST_USE tc_err btree_checkpoint(struct btree *t, const struct btree_stamp *stamp);

/* Return the content sums of the current version. The tree must be loaded (see btree_reload). */
void btree_sums(const struct btree *t, struct btree_sums *ret_sums);
/* Hash one item. This is a pure function, so content sums can also be computed without a tree. */
struct btree_item_hash btree_item_hash(struct tc_slice key, struct tc_slice value);
void btree_sums_add(struct btree_sums *s, const struct btree_item_hash *h);
void btree_sums_remove(struct btree_sums *s, const struct btree_item_hash *h);
/* Visit the items of one bucket, starting at key `start` and scanning at most items_max items.
 * Returns TC_EEND when done, or TC_OK if the caller should continue with ret_next as `start`. */
TC_MUST_USE tc_err btree_bucket_scan(struct btree *t, uint32_t bucket, struct tc_slice start,
                                     uint32_t items_max,
                                     void (*visit)(void *user, struct tc_slice key,
                                                   const struct btree_item_hash *hash),
                                     void *user, struct tc_buf *ret_next);

/* Pin the last durable checkpoint as a consistent snapshot, which is read directly from disk. To
 * include recent writes, call btree_checkpoint first. Returns TC_EBUSY if BTREE_SNAPSHOT_MAX
 * snapshots are already pinned. */
TC_MUST_USE tc_err btree_snapshot_pin(struct btree *t, struct btree_snapshot **ret_snap);
void btree_snapshot_unpin(struct btree *t, struct btree_snapshot *s);
/* Return the stamp, content sums or item count of a snapshot. The blob points into the snapshot. */
struct btree_stamp btree_snapshot_stamp(const struct btree_snapshot *s);
const struct btree_sums *btree_snapshot_sums(const struct btree_snapshot *s);
uint64_t btree_snapshot_item_count(const struct btree_snapshot *s);
/* Return the number of pages that the snapshot has read. */
uint64_t btree_snapshot_page_reads(const struct btree_snapshot *s);
/* Position the snapshot before the first key >= `key`; a new snapshot starts before its first
 * item. btree_snapshot_next then returns the items in order, and TC_EEND after the last one. The
 * slices are valid until the next call on the snapshot. */
TC_MUST_USE tc_err btree_snapshot_seek(struct btree_snapshot *s, struct tc_slice key);
TC_MUST_USE tc_err btree_snapshot_next(struct btree_snapshot *s, struct tc_slice *ret_key,
                                       struct tc_slice *ret_value);
const struct btree_damage *btree_snapshot_damage(const struct btree_snapshot *s);

/* The result of a verification, which reads every live page of the last durable checkpoint from
 * disk and checks it. */
struct btree_verify_result {
    uint64_t page_count;
    uint64_t bad_count;
    bool sums_equal; /* the pages match the stored content sums; valid if bad_count is 0 */
};
TC_MUST_USE tc_err btree_verify_begin(struct btree *t, struct btree_verify **ret_verify);
/* Verify up to pages_max more pages; a large value is always read in full. `visit` is called for
 * each bad page, and its argument is valid only during that call. Returns TC_OK if pages remain,
 * TC_EEND when done, or TC_EIO if a read failed, in which case the step may be retried. */
TC_MUST_USE tc_err btree_verify_step(struct btree_verify *v, uint32_t pages_max,
                                     void (*visit)(void *user, const struct btree_damage *bad),
                                     void *user);
/* Leave out the pages that hold the items, because the caller has read them through a snapshot.
 * Call it before the first step. `sums_equal` is then meaningless. */
void btree_verify_skip_items(struct btree_verify *v);
struct btree_verify_result btree_verify_result(const struct btree_verify *v);
void btree_verify_end(struct btree *t, struct btree_verify *v);

/* Bulk load: build a tree from strictly ascending keys in a temporary file next to `path`.
 * btree_load_add returns TC_EINVAL for a key that is out of order. btree_load_finish syncs the
 * file and atomically renames it to `path`; close any tree that is open at `path` first. Both
 * btree_load_finish and btree_load_abort free the load. A load uses no pool, and may run on any
 * thread. After a write has failed, it can only be aborted. */
TC_MUST_USE tc_err btree_load_begin(struct tc_fs *fs, const char *path,
                                    const struct btree_opts *opts, struct btree_load **ret_load);
TC_MUST_USE tc_err btree_load_add(struct btree_load *l, struct tc_slice key, struct tc_slice value);
/* Return the content sums of the items added so far. The caller can compare them with the
 * sender's sums before finishing the load. */
void btree_load_sums(const struct btree_load *l, struct btree_sums *ret_sums);
TC_MUST_USE tc_err btree_load_finish(struct btree_load *l, const struct btree_stamp *stamp);
void btree_load_abort(struct btree_load *l);
/* Like btree_load_abort, on the owner thread of `pool`, whose closer gets the file. */
void btree_load_discard(struct btree_load *l, struct btree_pool *pool);

#endif
