/* Immutable B-trees, of which engine/lsm stacks several to hold one replica.
 *
 * An immutable tree is read like any other, but it must not be written or checkpointed. Its
 * superblock has version 2, which needs format level 3. A tree becomes immutable through its last
 * checkpoint, or is loaded as such. A loaded one has a Bloom filter, whose pages are cached,
 * counted and verified like all other pages.
 */
#ifndef TC_ENGINE_BTREE_IMMUTABLE_H
#define TC_ENGINE_BTREE_IMMUTABLE_H

#include "engine/btree/btree.h"

/* What btree_sums and btree_stats report about the content. */
struct btree_totals {
    struct btree_sums sums;
    uint64_t item_count;
    uint64_t item_bytes;
};

bool btree_is_immutable(const struct btree *t);
/* Make this checkpoint the tree's last one. Call it before btree_checkpoint_write, and do not
 * write to the tree any more. */
void btree_checkpoint_make_last(struct btree_checkpoint *c);

/* Like btree_load_begin, for an immutable tree. The temporary file has another name, so both kinds
 * of load can run for the same path. End the load with btree_load_publish or btree_load_abort. */
TC_MUST_USE tc_err btree_load_begin_immutable(struct tc_fs *fs, const char *path,
                                              const struct btree_opts *opts,
                                              struct btree_load **ret_load);
/* The same for a copy of a mutable tree, which is mutable too. */
TC_MUST_USE tc_err btree_load_begin_copy(struct tc_fs *fs, const char *path,
                                         const struct btree_opts *opts,
                                         struct btree_load **ret_load);
/* Like btree_load_finish, and return the new tree, open and in a private pool. The tree reports
 * `totals` instead of those of its own items. A tree that is open at the same path must be pinned
 * by a snapshot from before this call until it is closed, so that it never reopens the path.
 *   Errors   TC_EFULL, TC_EUNAVAILABLE  the path is unchanged
 *            TC_EIO                     the path has the old or the new file */
TC_MUST_USE tc_err btree_load_publish(struct btree_load *l, const struct btree_totals *totals,
                                      const struct btree_stamp *stamp, struct btree **ret_tree);
/* Move a tree that btree_load_publish returned, and that was not used since, into opts->pool,
 * and give it the options' user and limits. Call it on the pool's owner thread. It does no I/O. */
void btree_join_pool(struct btree *t, const struct btree_opts *opts);

/* Make a rename to `path` durable. This needs a file descriptor, so close one just before. Every
 * failure is TC_EIO, because the rename cannot be taken back. */
TC_MUST_USE tc_err btree_sync_rename(struct tc_fs *fs, const char *path);

/* btree_snapshot_next in two steps, so that a large value that is not needed is never read.
 * btree_snapshot_last_value requires that the snapshot's last step returned a key. */
TC_MUST_USE tc_err btree_snapshot_next_key(struct btree_snapshot *s, struct tc_slice *ret_key);
TC_MUST_USE tc_err btree_snapshot_last_value(struct btree_snapshot *s, struct tc_slice *ret_value);

/* Test the tree's filter. Returns TC_ENOTFOUND if the key is certainly absent, and TC_OK if it may
 * be present or there is no filter. About 1 % of absent keys pass. Other errors as btree_get. */
TC_MUST_USE tc_err btree_filter_test(struct btree *t, struct tc_slice key);

/* Count memory that is held outside the tree as the tree's dirty bytes, so that it is part of the
 * pool's budget. `frozen_bytes` is the part that a running checkpoint will release. The amounts
 * replace those of the previous call, and must be 0 when the tree is closed. */
void btree_charge(struct btree *t, size_t bytes, size_t frozen_bytes);

#endif
