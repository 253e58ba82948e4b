/* lsm: the items of one replica, as the store sees them.
 *
 * A replica's items are held in one B-tree. Each function has the contract of the function of the
 * same name in btree.h.
 */
#ifndef TC_ENGINE_LSM_LSM_H
#define TC_ENGINE_LSM_LSM_H

#include "engine/btree/btree.h"

struct lsm;
struct lsm_checkpoint;
struct lsm_snapshot;
struct lsm_verify;
struct lsm_load;

/* Only `key` is public. */
struct lsm_cursor {
    struct btree_cursor base;
    struct tc_buf key; /* the current key; valid until the cursor moves */
};

TC_MUST_USE tc_err lsm_open(struct tc_fs *fs, const char *path, const struct btree_opts *opts,
                            struct lsm **ret_tree);
void lsm_close(struct lsm *t);
void lsm_set_user(struct lsm *t, void *user);
void lsm_unload_if_idle(struct lsm *t);
TC_MUST_USE tc_err lsm_reload(struct lsm *t);
struct btree_stamp lsm_durable_stamp(const struct lsm *t);
struct btree_stats lsm_stats(const struct lsm *t);
const struct btree_damage *lsm_last_damage(const struct lsm *t);
TC_MUST_USE tc_err lsm_get(struct lsm *t, struct tc_slice key, struct tc_slice *ret_value);
TC_MUST_USE tc_err lsm_put(struct lsm *t, struct tc_slice key, struct tc_slice value);
TC_MUST_USE tc_err lsm_delete(struct lsm *t, struct tc_slice key);
TC_MUST_USE tc_err lsm_prepare(struct lsm *t, struct tc_slice key, bool deletes);
void lsm_cursor_init(struct lsm_cursor *c, struct lsm *t);
void lsm_cursor_deinit(struct lsm_cursor *c);
TC_MUST_USE tc_err lsm_cursor_seek(struct lsm_cursor *c, enum btree_seek how, struct tc_slice key);
TC_MUST_USE tc_err lsm_cursor_last(struct lsm_cursor *c);
TC_MUST_USE tc_err lsm_cursor_next(struct lsm_cursor *c);
TC_MUST_USE tc_err lsm_cursor_prev(struct lsm_cursor *c);
TC_MUST_USE tc_err lsm_cursor_value(struct lsm_cursor *c, struct tc_slice *ret_value);
TC_MUST_USE tc_err lsm_checkpoint_begin(struct lsm *t, const struct btree_stamp *stamp,
                                        struct lsm_checkpoint **ret_ckpt);
TC_MUST_USE tc_err lsm_checkpoint_write(struct lsm_checkpoint *c);
tc_err lsm_checkpoint_end(struct lsm *t, struct lsm_checkpoint *c, tc_err err);
TC_MUST_USE tc_err lsm_checkpoint(struct lsm *t, const struct btree_stamp *stamp);
void lsm_sums(const struct lsm *t, struct btree_sums *ret_sums);
TC_MUST_USE tc_err lsm_bucket_scan(struct lsm *t, uint32_t bucket, struct tc_slice start,
                                   uint32_t items_max,
                                   void (*visit)(void *user, struct tc_slice key,
                                                 const struct btree_item_hash *hash),
                                   void *user, struct tc_buf *ret_next);
TC_MUST_USE tc_err lsm_snapshot_pin(struct lsm *t, struct lsm_snapshot **ret_snap);
void lsm_snapshot_unpin(struct lsm *t, struct lsm_snapshot *s);
struct btree_stamp lsm_snapshot_stamp(const struct lsm_snapshot *s);
const struct btree_sums *lsm_snapshot_sums(const struct lsm_snapshot *s);
uint64_t lsm_snapshot_item_count(const struct lsm_snapshot *s);
TC_MUST_USE tc_err lsm_snapshot_seek(struct lsm_snapshot *s, struct tc_slice key);
TC_MUST_USE tc_err lsm_snapshot_next(struct lsm_snapshot *s, struct tc_slice *ret_key,
                                     struct tc_slice *ret_value);
const struct btree_damage *lsm_snapshot_damage(const struct lsm_snapshot *s);
TC_MUST_USE tc_err lsm_verify_begin(struct lsm *t, struct lsm_verify **ret_verify);
TC_MUST_USE tc_err lsm_verify_step(struct lsm_verify *v, uint32_t pages_max,
                                   void (*visit)(void *user, const struct btree_damage *bad),
                                   void *user);
struct btree_verify_result lsm_verify_result(const struct lsm_verify *v);
void lsm_verify_end(struct lsm *t, struct lsm_verify *v);
TC_MUST_USE tc_err lsm_load_begin(struct tc_fs *fs, const char *path, const struct btree_opts *opts,
                                  struct lsm_load **ret_load);
TC_MUST_USE tc_err lsm_load_add(struct lsm_load *l, struct tc_slice key, struct tc_slice value);
void lsm_load_sums(const struct lsm_load *l, struct btree_sums *ret_sums);
TC_MUST_USE tc_err lsm_load_finish(struct lsm_load *l, const struct btree_stamp *stamp);
void lsm_load_abort(struct lsm_load *l);

#endif
