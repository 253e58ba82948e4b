/* lsm: stores one replica's items as sorted runs above a B-tree (a log-structured merge tree).
 *
 * A small tree is one mutable B-tree file, the *base*. Once runs are allowed and the base is large,
 * the tree becomes *layered* for good: the base is never modified again, and writes go to a sorted
 * table in memory. A checkpoint writes that table as a *run*, an immutable B-tree with a Bloom
 * filter, and then atomically replaces the *head* file, which holds the stamp and names the newest
 * run. A read consults the table, the runs from newest to oldest, and the base. Merges combine runs
 * of similar size, or all runs with the base, which drops overwritten and deleted items. See
 * format.h and docs/internals/formats/lsm.md for the files.
 *
 * A function without a comment has the contract of its namesake in btree.h.
 *
 * Durability: after a crash the files hold the previous checkpoint or the new one. A merge never
 * changes the content. If the head, a run or the base is missing, damaged or from another time,
 * lsm_open fails with TC_ECORRUPT; it does not fall back to an older state.
 *
 * Restarts: a call that fails with TC_EPENDING has changed neither the tree nor the cursor, and can
 * be repeated. The tree remembers long stretches of deleted keys, so even a scan that starts over
 * with a new cursor makes progress. In such a stretch a cursor also yields (btree_pool_yield).
 *
 * Threads: one owner thread calls all functions except lsm_checkpoint_write, lsm_merge_step,
 * lsm_verify_step, the functions that read a snapshot, and those of a load. Each of these objects
 * may be used by one other thread at a time, and merges and checkpoints never wait for each other.
 *
 * Memory: the tables in memory count as dirty bytes of the pool, and filters are cached as pages.
 * A slice returned by lsm_get or a cursor is valid until the next call on any tree of the pool.
 */
#ifndef TC_ENGINE_LSM_LSM_H
#define TC_ENGINE_LSM_LSM_H

#include "engine/btree/btree.h"

struct lsm;
struct lsm_checkpoint;
struct lsm_merge;
struct lsm_snapshot;
struct lsm_verify;
struct lsm_load;

#define LSM_VALUE_BYTES_MAX (BTREE_VALUE_BYTES_MAX - 1)

enum {
    LSM_RUNS_CONGESTED = 24, /* the owner should stop writing until a merge has ended */
    LSM_RUNS_MAX = 31,       /* checkpoints are refused until a merge has ended */
};

/* ---- the tree and its files */

/* Open the tree whose base is at `path`. The names of its other files start with `path` and a dot.
 *   Errors   TC_ENOTFOUND  the base does not exist and opts->create is false
 *            TC_ECORRUPT, TC_EKEY, TC_EIO, TC_EUNAVAILABLE */
TC_MUST_USE tc_err lsm_open(struct tc_fs *fs, const char *path, const struct btree_opts *opts,
                            struct lsm **ret_tree);
/* Like lsm_open for an existing tree, but on any thread, because opts->pool is not used yet. The
 * pool's owner must call lsm_attach, which does no I/O, before any function but lsm_close. The
 * same holds for a tree that lsm_open has created without a pool. */
TC_MUST_USE tc_err lsm_open_detached(struct tc_fs *fs, const char *path,
                                     const struct btree_opts *opts, struct lsm **ret_tree);
void lsm_attach(struct lsm *t, struct btree_pool *pool);
/* As btree_close. No merge may be in progress either. */
void lsm_close(struct lsm *t);
/* As btree_mark_obsolete. Call it before lsm_close and lsm_remove. NULL is a no-op. */
void lsm_mark_obsolete(struct lsm *t);
/* Delete the files of a tree that is not open. A missing tree is not an error. A crash may leave
 * some of the files. */
TC_MUST_USE tc_err lsm_remove(struct tc_fs *fs, const char *path);
/* Delete all files but the base, which must be missing or mutable. This lists the directory, and so
 * finds the files of a damaged tree that lsm_remove and lsm_load_finish would leave. */
TC_MUST_USE tc_err lsm_remove_companions(struct tc_fs *fs, const char *path);
/* Return true if the file whose name is the base's followed by `suffix` is part of the tree. Right
 * after lsm_open, any other such file was left by a crash. Sync the directory before deleting it,
 * because the rename that made it obsolete may not be durable yet. */
bool lsm_owns_file(const struct lsm *t, const char *suffix);
/* Let the tree become layered once its base has `from_bytes`, which must not be 0. The size is
 * checked now and at each checkpoint. A layered tree needs format level 3, and its owner must run
 * merges. */
void lsm_allow_runs(struct lsm *t, uint64_t from_bytes);
void lsm_set_user(struct lsm *t, void *user);
void lsm_unload_if_idle(struct lsm *t);
/* Reload the base and all runs, so that sums, checkpoints, snapshots and merges need no read. */
TC_MUST_USE tc_err lsm_reload(struct lsm *t);

struct btree_stamp lsm_durable_stamp(const struct lsm *t);
/* The item figures describe the current content; the others are sums over the base and the runs. */
struct btree_stats lsm_stats(const struct lsm *t);
uint32_t lsm_run_count(const struct lsm *t);
/* The page number refers to the base or to one of the runs. */
const struct btree_damage *lsm_last_damage(const struct lsm *t);
void lsm_sums(const struct lsm *t, struct btree_sums *ret_sums);

/* ---- items */

TC_MUST_USE tc_err lsm_get(struct lsm *t, struct tc_slice key, struct tc_slice *ret_value);
/* As btree_put, for a value of at most LSM_VALUE_BYTES_MAX. Put and delete read the old item,
 * because the content sums depend on it. */
TC_MUST_USE tc_err lsm_put(struct lsm *t, struct tc_slice key, struct tc_slice value);
TC_MUST_USE tc_err lsm_delete(struct lsm *t, struct tc_slice key);
TC_MUST_USE tc_err lsm_prepare(struct lsm *t, struct tc_slice key, bool deletes);

/* A position in the current content. It remains usable after writes, checkpoints and merges. Only
 * `key` is public. */
struct lsm_cursor {
    struct lsm *tree;
    struct tc_buf key;          /* the current key; valid until the cursor moves */
    struct lsm_source *sources; /* one per layer and table, oldest first */
    uint32_t source_count;
    uint32_t current; /* the source of the current item */
    uint64_t shape;
    uint64_t change;
    bool valid;
    bool forward;
    bool aligned; /* each source is at `key` or at its next key in the direction `forward` */

    /* Shows how far a move got that returned TC_EPENDING. The caller may reset the count. */
    struct tc_buf tombstone; /* the key of the last one skipped */
    uint64_t tombstone_count;
};

void lsm_cursor_init(struct lsm_cursor *c, struct lsm *t);
void lsm_cursor_deinit(struct lsm_cursor *c);
TC_MUST_USE tc_err lsm_cursor_seek(struct lsm_cursor *c, enum btree_seek how, struct tc_slice key);
TC_MUST_USE tc_err lsm_cursor_last(struct lsm_cursor *c);
TC_MUST_USE tc_err lsm_cursor_next(struct lsm_cursor *c);
TC_MUST_USE tc_err lsm_cursor_prev(struct lsm_cursor *c);
TC_MUST_USE tc_err lsm_cursor_value(struct lsm_cursor *c, struct tc_slice *ret_value);

/* ---- checkpoints */

/* As btree_checkpoint_begin. TC_EBUSY also means that the tree has LSM_RUNS_MAX runs. */
TC_MUST_USE tc_err lsm_checkpoint_begin(struct lsm *t, const struct btree_stamp *stamp,
                                        struct lsm_checkpoint **ret_ckpt);
TC_MUST_USE tc_err lsm_checkpoint_write(struct lsm_checkpoint *c);
/* As btree_checkpoint_end. TC_EUNAVAILABLE (no file descriptor) may be retried, like TC_EFULL. */
tc_err lsm_checkpoint_end(struct lsm *t, struct lsm_checkpoint *c, tc_err err);
TC_MUST_USE tc_err lsm_checkpoint(struct lsm *t, const struct btree_stamp *stamp);

/* ---- merges
 *
 *     if (lsm_merge_begin(t, &limits, &m) == TC_OK) {
 *         do
 *             lsm_merge_step(m, pages);
 *         while (lsm_merge_continue(t, m, false));
 *         err = lsm_merge_end(t, m);
 *     }
 *
 * Several merges of one tree may be in progress, so a long one does not let runs pile up. */

struct lsm_merge_limits {
    uint64_t room_bytes; /* disk space for the result; the inputs are deleted only afterwards */
    bool runs_only;      /* do not rewrite the base */
    bool is_loading;     /* much more data will follow, so rewrite the base only to return space */
};

/* Start the merge that is due, if any. It is cheap to call when none is.
 *   Errors   TC_EEND   no merge is due
 *            TC_EFULL  a merge is due, but needs more room
 *            those of lsm_snapshot_pin */
TC_MUST_USE tc_err lsm_merge_begin(struct lsm *t, const struct lsm_merge_limits *limits,
                                   struct lsm_merge **ret_merge);
/* Return the estimated size of the result. */
uint64_t lsm_merge_bytes(const struct lsm_merge *m);
bool lsm_merge_rewrites_base(const struct lsm_merge *m);
/* Do the next part of the disk work, reading about pages_max pages. */
void lsm_merge_step(struct lsm_merge *m, uint32_t pages_max);
/* Take the result of a step, and return true if another step is needed. With `abandon`, the
 * remaining steps only clean up. */
bool lsm_merge_continue(struct lsm *t, struct lsm_merge *m, bool abandon);
/* Free the merge. It may be called between any two steps, and then cleans up on this thread.
 *   Errors   TC_ECLOSED                  the merge was abandoned
 *            TC_EFULL, TC_EUNAVAILABLE   nothing has changed; try again later
 *            TC_ECORRUPT                 an input is unreadable, or does not match the sums
 *            TC_EKEY                     an input does not decrypt
 *            TC_EIO                      a write failed; close the tree */
tc_err lsm_merge_end(struct lsm *t, struct lsm_merge *m);

/* ---- encryption
 *
 * A file is *outdated* if it is plain although the tree has keys, or was created under an older key
 * generation. A rewrite is a merge that copies one such file. A small tree stays a single file,
 * unless it is written during the copy or is never without changes. */

/* Set the keys for new files. A tree that already has a ring must keep it. */
void lsm_set_keys(struct lsm *t, const struct btree_keys *keys);
/* As btree_key_generation, for all files, including replaced ones that a snapshot still reads. */
uint32_t lsm_key_generation(const struct lsm *t);
/* Start to rewrite an outdated file. Runs must be allowed. While a mutable base is copied,
 * lsm_checkpoint_begin returns TC_EBUSY. A process that is killed may leave the copy's rename
 * unsynced, so the next one must sync the directory before it relies on a checkpoint.
 *   Errors   TC_EEND   no file is outdated, or a merge or checkpoint has to end first
 *            TC_EBUSY  a checkpoint is needed, even if nothing has changed
 *            those of lsm_merge_begin */
TC_MUST_USE tc_err lsm_rewrite_begin(struct lsm *t, uint64_t room_bytes,
                                     struct lsm_merge **ret_merge);

/* ---- snapshots and verification; both keep the files of the last durable checkpoint open */

TC_MUST_USE tc_err lsm_snapshot_pin(struct lsm *t, struct lsm_snapshot **ret_snap);
void lsm_snapshot_unpin(struct lsm *t, struct lsm_snapshot *s);
struct btree_stamp lsm_snapshot_stamp(const struct lsm_snapshot *s);
const struct btree_sums *lsm_snapshot_sums(const struct lsm_snapshot *s);
uint64_t lsm_snapshot_item_count(const struct lsm_snapshot *s);
uint64_t lsm_snapshot_page_reads(const struct lsm_snapshot *s);
TC_MUST_USE tc_err lsm_snapshot_seek(struct lsm_snapshot *s, struct tc_slice key);
TC_MUST_USE tc_err lsm_snapshot_next(struct lsm_snapshot *s, struct tc_slice *ret_key,
                                     struct tc_slice *ret_value);
/* Like lsm_snapshot_next, but return TC_EPENDING after reading pages_max pages of deleted items.
 * The next call continues from there. */
TC_MUST_USE tc_err lsm_snapshot_try_next(struct lsm_snapshot *s, uint32_t pages_max,
                                         struct tc_slice *ret_key, struct tc_slice *ret_value);
const struct btree_damage *lsm_snapshot_damage(const struct lsm_snapshot *s);

/* A verification reads the head and every page of the base and the runs. A damaged head is
 * reported as page 0. */
TC_MUST_USE tc_err lsm_verify_begin(struct lsm *t, struct lsm_verify **ret_verify);
TC_MUST_USE tc_err lsm_verify_step(struct lsm_verify *v, uint32_t pages_max,
                                   void (*visit)(void *user, const struct btree_damage *bad),
                                   void *user);
struct btree_verify_result lsm_verify_result(const struct lsm_verify *v);
void lsm_verify_end(struct lsm *t, struct lsm_verify *v);

/* ---- bulk loads; the result is a mutable base, which atomically replaces a tree and its runs */

TC_MUST_USE tc_err lsm_load_begin(struct tc_fs *fs, const char *path, const struct btree_opts *opts,
                                  struct lsm_load **ret_load);
TC_MUST_USE tc_err lsm_load_add(struct lsm_load *l, struct tc_slice key, struct tc_slice value);
void lsm_load_sums(const struct lsm_load *l, struct btree_sums *ret_sums);
TC_MUST_USE tc_err lsm_load_finish(struct lsm_load *l, const struct btree_stamp *stamp);
void lsm_load_abort(struct lsm_load *l);
void lsm_load_discard(struct lsm_load *l, struct btree_pool *pool);

#endif
