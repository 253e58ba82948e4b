#include "engine/lsm/lsm.h"

static tc_err moved(struct lsm_cursor *c, tc_err err) {
    c->key = c->base.key;
    return err;
}

tc_err lsm_open(struct tc_fs *fs, const char *path, const struct btree_opts *opts,
                struct lsm **ret_tree) {
    return btree_open(fs, path, opts, (struct btree **)ret_tree);
}

void lsm_close(struct lsm *t) {
    btree_close((struct btree *)t);
}

void lsm_set_user(struct lsm *t, void *user) {
    btree_set_user((struct btree *)t, user);
}

void lsm_unload_if_idle(struct lsm *t) {
    btree_unload_if_idle((struct btree *)t);
}

tc_err lsm_reload(struct lsm *t) {
    return btree_reload((struct btree *)t);
}

struct btree_stamp lsm_durable_stamp(const struct lsm *t) {
    return btree_durable_stamp((const struct btree *)t);
}

struct btree_stats lsm_stats(const struct lsm *t) {
    return btree_stats((const struct btree *)t);
}

const struct btree_damage *lsm_last_damage(const struct lsm *t) {
    return btree_last_damage((const struct btree *)t);
}

tc_err lsm_get(struct lsm *t, struct tc_slice key, struct tc_slice *ret_value) {
    return btree_get((struct btree *)t, key, ret_value);
}

tc_err lsm_put(struct lsm *t, struct tc_slice key, struct tc_slice value) {
    return btree_put((struct btree *)t, key, value);
}

tc_err lsm_delete(struct lsm *t, struct tc_slice key) {
    return btree_delete((struct btree *)t, key);
}

tc_err lsm_prepare(struct lsm *t, struct tc_slice key, bool deletes) {
    return btree_prepare((struct btree *)t, key, deletes);
}

void lsm_cursor_init(struct lsm_cursor *c, struct lsm *t) {
    btree_cursor_init(&c->base, (struct btree *)t);
    c->key = c->base.key;
}

void lsm_cursor_deinit(struct lsm_cursor *c) {
    btree_cursor_deinit(&c->base);
}

tc_err lsm_cursor_seek(struct lsm_cursor *c, enum btree_seek how, struct tc_slice key) {
    return moved(c, btree_cursor_seek(&c->base, how, key));
}

tc_err lsm_cursor_last(struct lsm_cursor *c) {
    return moved(c, btree_cursor_last(&c->base));
}

tc_err lsm_cursor_next(struct lsm_cursor *c) {
    return moved(c, btree_cursor_next(&c->base));
}

tc_err lsm_cursor_prev(struct lsm_cursor *c) {
    return moved(c, btree_cursor_prev(&c->base));
}

tc_err lsm_cursor_value(struct lsm_cursor *c, struct tc_slice *ret_value) {
    return btree_cursor_value(&c->base, ret_value);
}

tc_err lsm_checkpoint_begin(struct lsm *t, const struct btree_stamp *stamp,
                            struct lsm_checkpoint **ret_ckpt) {
    return btree_checkpoint_begin((struct btree *)t, stamp, (struct btree_checkpoint **)ret_ckpt);
}

tc_err lsm_checkpoint_write(struct lsm_checkpoint *c) {
    return btree_checkpoint_write((struct btree_checkpoint *)c);
}

tc_err lsm_checkpoint_end(struct lsm *t, struct lsm_checkpoint *c, tc_err err) {
    return btree_checkpoint_end((struct btree *)t, (struct btree_checkpoint *)c, err);
}

tc_err lsm_checkpoint(struct lsm *t, const struct btree_stamp *stamp) {
    return btree_checkpoint((struct btree *)t, stamp);
}

void lsm_sums(const struct lsm *t, struct btree_sums *ret_sums) {
    btree_sums((const struct btree *)t, ret_sums);
}

tc_err lsm_bucket_scan(struct lsm *t, uint32_t bucket, struct tc_slice start, uint32_t items_max,
                       void (*visit)(void *user, struct tc_slice key,
                                     const struct btree_item_hash *hash),
                       void *user, struct tc_buf *ret_next) {
    return btree_bucket_scan((struct btree *)t, bucket, start, items_max, visit, user, ret_next);
}

tc_err lsm_snapshot_pin(struct lsm *t, struct lsm_snapshot **ret_snap) {
    return btree_snapshot_pin((struct btree *)t, (struct btree_snapshot **)ret_snap);
}

void lsm_snapshot_unpin(struct lsm *t, struct lsm_snapshot *s) {
    btree_snapshot_unpin((struct btree *)t, (struct btree_snapshot *)s);
}

struct btree_stamp lsm_snapshot_stamp(const struct lsm_snapshot *s) {
    return btree_snapshot_stamp((const struct btree_snapshot *)s);
}

const struct btree_sums *lsm_snapshot_sums(const struct lsm_snapshot *s) {
    return btree_snapshot_sums((const struct btree_snapshot *)s);
}

uint64_t lsm_snapshot_item_count(const struct lsm_snapshot *s) {
    return btree_snapshot_item_count((const struct btree_snapshot *)s);
}

tc_err lsm_snapshot_seek(struct lsm_snapshot *s, struct tc_slice key) {
    return btree_snapshot_seek((struct btree_snapshot *)s, key);
}

tc_err lsm_snapshot_next(struct lsm_snapshot *s, struct tc_slice *ret_key,
                         struct tc_slice *ret_value) {
    return btree_snapshot_next((struct btree_snapshot *)s, ret_key, ret_value);
}

const struct btree_damage *lsm_snapshot_damage(const struct lsm_snapshot *s) {
    return btree_snapshot_damage((const struct btree_snapshot *)s);
}

tc_err lsm_verify_begin(struct lsm *t, struct lsm_verify **ret_verify) {
    return btree_verify_begin((struct btree *)t, (struct btree_verify **)ret_verify);
}

tc_err lsm_verify_step(struct lsm_verify *v, uint32_t pages_max,
                       void (*visit)(void *user, const struct btree_damage *bad), void *user) {
    return btree_verify_step((struct btree_verify *)v, pages_max, visit, user);
}

struct btree_verify_result lsm_verify_result(const struct lsm_verify *v) {
    return btree_verify_result((const struct btree_verify *)v);
}

void lsm_verify_end(struct lsm *t, struct lsm_verify *v) {
    btree_verify_end((struct btree *)t, (struct btree_verify *)v);
}

tc_err lsm_load_begin(struct tc_fs *fs, const char *path, const struct btree_opts *opts,
                      struct lsm_load **ret_load) {
    return btree_load_begin(fs, path, opts, (struct btree_load **)ret_load);
}

tc_err lsm_load_add(struct lsm_load *l, struct tc_slice key, struct tc_slice value) {
    return btree_load_add((struct btree_load *)l, key, value);
}

void lsm_load_sums(const struct lsm_load *l, struct btree_sums *ret_sums) {
    btree_load_sums((const struct btree_load *)l, ret_sums);
}

tc_err lsm_load_finish(struct lsm_load *l, const struct btree_stamp *stamp) {
    return btree_load_finish((struct btree_load *)l, stamp);
}

void lsm_load_abort(struct lsm_load *l) {
    btree_load_abort((struct btree_load *)l);
}
