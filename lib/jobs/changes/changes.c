#include "jobs/changes/changes_private.h"

#include "crypto/ring.h"
#include "env/fs.h"

#include <stdio.h>

enum {
    DIRTY_BYTES = 64 << 20,
    CANCEL_CHECK_ITEMS = 1000, /* items between two calls of config.may_continue */
};

#define MARK        'm'
#define OLD         'o'
#define ALTERNATIVE 'a'

/* ---- the scratch tree */

static struct tc_slice scratch_key(struct changes *c, char kind, struct tc_slice key) {
    tc_buf_clear(&c->key);
    tc_buf_append_u8(&c->key, (uint8_t)kind);
    tc_buf_append_slice(&c->key, key);
    return tc_buf_slice(&c->key);
}

static tc_err put_scratch(struct changes *c, char kind, struct tc_slice key,
                          struct tc_slice value) {
    const struct tc_slice own = scratch_key(c, kind, key);
    tc_err err = btree_put(c->tree, own, value);
    if (err != TC_EBUSY)
        return err;
    TC_TRY(btree_checkpoint(c->tree, &(struct btree_stamp){.index = 1}));
    return btree_put(c->tree, own, value);
}

static tc_err find_mark(struct changes *c, struct tc_slice key, struct changes_mark *ret) {
    struct tc_slice value;
    TC_TRY(btree_get(c->tree, scratch_key(c, MARK, key), &value));
    if (value.len != sizeof *ret)
        return TC_ECORRUPT;
    memcpy(ret, value.data, sizeof *ret);
    return TC_OK;
}

uint64_t changes__hash(struct tc_slice key, struct tc_slice item) {
    return btree_item_hash(key, item).lo;
}

tc_err changes__mark(struct changes *c, struct tc_slice key, const struct changes_mark *mark) {
    struct changes_mark m = {0};
    tc_err err = find_mark(c, key, &m);
    if (err != TC_OK && err != TC_ENOTFOUND)
        return err;
    if (mark->written_us) {
        m.written_us = mark->written_us;
        m.hash = mark->hash;
    }
    if (mark->locked_us)
        m.locked_us = mark->locked_us;
    return put_scratch(c, MARK, key, tc_slice(&m, sizeof m));
}

static tc_err open_tree(struct changes *c) {
    const struct scrub_env *env = c->config.env;
    c->ring = crypto_ring_new(CRYPTO_RING_SCRATCH, crypto_random_system());
    const struct btree_opts opts = {.group_id = 1,
                                    .dirty_bytes_max = DIRTY_BYTES,
                                    .keys = {.ring = c->ring, .random = crypto_random_system()},
                                    .scratch = true,
                                    .create = true};
    char path[TC_FS_PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/changes", env->dir);
    tc_err err = tc_fs_unlink(env->fs, path);
    if (err != TC_OK && err != TC_ENOTFOUND)
        return err;
    return btree_open(env->fs, path, &opts, &c->tree);
}

static void close_tree(struct changes *c) {
    char path[TC_FS_PATH_MAX];
    const bool has_file = c->tree != NULL;
    btree_close(c->tree);
    crypto_ring_free(c->ring);
    if (!has_file)
        return;
    (void)snprintf(path, sizeof path, "%s/changes", c->config.env->dir);
    /* On failure, the next export replaces the file. */
    TC_IGNORE(tc_fs_unlink(c->config.env->fs, path));
}

/* ---- comparing the two points in time */

struct walk {
    struct changes *c;
    uint64_t count;
};

static tc_err may_continue(struct walk *w) {
    const struct changes_config *config = &w->c->config;
    return ++w->count % CANCEL_CHECK_ITEMS || config->may_continue(config->user) ? TC_OK
                                                                                 : TC_ECLOSED;
}

/* The transaction may have been decided in the period even if its item has not been written yet. */
static tc_err mark_locked(void *user, struct tc_slice key) {
    const struct walk *w = user;
    return changes__mark(w->c, key, &(struct changes_mark){0});
}

static tc_err keep_old(void *user, struct tc_slice key, struct tc_slice item) {
    struct walk *w = user;
    struct changes_mark m;
    TC_TRY(may_continue(w));
    tc_err err = find_mark(w->c, key, &m);
    if (err == TC_OK)
        err = put_scratch(w->c, OLD, key, item);
    return err == TC_ENOTFOUND ? TC_OK : err;
}

/* The export that this one continues may have either version of such an item. */
static tc_err keep_alternative(void *user, struct tc_slice key, struct tc_slice item) {
    const struct walk *w = user;
    struct tc_buf value = {0};
    tc_buf_append_u8(&value, 0); /* so that the value of an absent item is not empty */
    tc_buf_append_slice(&value, item);
    tc_err err = put_scratch(w->c, ALTERNATIVE, key, tc_buf_slice(&value));
    tc_buf_deinit(&value);
    return err;
}

/* Return the time of the change. Use the log's time if the log wrote this version of the item, or
 * else the time of the transaction's lock. A lock from before the period was decided during it, so
 * use the start of the period. */
static uint64_t change_time_us(const struct changes *c, const struct changes_mark *m,
                               struct tc_slice key, struct tc_slice item) {
    if (m->written_us && m->hash == changes__hash(key, item))
        return m->written_us;
    if (m->locked_us)
        return m->locked_us;
    return m->written_us ? m->written_us : (c->config.from_ms + 1) * 1000;
}

/* List an item that is equal at both times if the export that this one continues may differ. */
static tc_err report_if_ambiguous(struct changes *c, struct tc_slice key, struct change *change) {
    struct tc_slice other;
    tc_err err = btree_get(c->tree, scratch_key(c, ALTERNATIVE, key), &other);
    if (err != TC_OK)
        return err == TC_ENOTFOUND ? TC_OK : err;
    if (other.len == 0)
        return TC_ECORRUPT;
    other = tc_slice(other.data + 1, other.len - 1);
    change->old = change->item; /* the same bytes; the tree's copy is no longer valid */
    change->keyed = change->item.len > 0 ? change->item : other;
    return tc_slice_eq(other, change->item) ? TC_OK : c->config.visit(c->config.user, change);
}

static tc_err report_change(struct changes *c, const struct changes_mark *m, struct tc_slice key,
                            struct tc_slice item) {
    struct change change = {.item = item, .written_us = change_time_us(c, m, key, item)};
    tc_err err = btree_get(c->tree, scratch_key(c, OLD, key), &change.old);
    if (err != TC_OK && err != TC_ENOTFOUND)
        return err;
    if (err == TC_ENOTFOUND)
        change.old = TC_SLICE_EMPTY;
    change.keyed = item.len > 0 ? item : change.old;
    if (!tc_slice_eq(change.old, item))
        return c->config.visit(c->config.user, &change);
    return m->written_us ? report_if_ambiguous(c, key, &change) : TC_OK;
}

static tc_err report_new_item(void *user, struct tc_slice key, struct tc_slice item) {
    struct walk *w = user;
    struct changes_mark m;
    TC_TRY(may_continue(w));
    tc_err err = find_mark(w->c, key, &m);
    if (err == TC_OK)
        err = report_change(w->c, &m, key, item);
    if (err == TC_OK)
        /* The marks that remain belong to deleted items. */
        err = btree_delete(w->c->tree, scratch_key(w->c, MARK, key));
    return err == TC_ENOTFOUND ? TC_OK : err;
}

static tc_err report_deleted_items(struct changes *c) {
    struct walk w = {.c = c};
    struct btree_cursor at;
    struct changes_mark m;
    struct tc_buf key = {0};
    btree_cursor_init(&at, c->tree);
    tc_err err = btree_cursor_seek(&at, BTREE_GE, TC_SLICE_LIT("m"));
    while (err == TC_OK && at.key.data[0] == MARK) {
        tc_buf_clear(&key);
        tc_buf_append_slice(&key, tc_slice_from(tc_buf_slice(&at.key), 1));
        err = may_continue(&w);
        if (err == TC_OK)
            err = find_mark(c, tc_buf_slice(&key), &m);
        if (err == TC_OK)
            err = report_change(c, &m, tc_buf_slice(&key), TC_SLICE_EMPTY);
        if (err == TC_OK)
            err = btree_cursor_next(&at);
    }
    btree_cursor_deinit(&at);
    tc_buf_deinit(&key);
    return err == TC_EEND ? TC_OK : err;
}

/* ---- the whole comparison */

/* Read the log first, so that only old items that may have changed need to be stored. */
static tc_err read_before(struct changes *c) {
    const struct changes_config *config = &c->config;
    struct restore_history *history = NULL;
    struct walk w = {.c = c};
    TC_TRY(restore_history_open(config->env, config->nodes, config->from_ms, &history, c->why));
    const Tercet__Pb__TableDescriptor *d = restore_history_table(history, config->table_id);
    tc_err err = d ? changes__read_log(c, d) : TC_OK;
    restore_history_watch_locks(history, mark_locked, &w);
    restore_history_watch_alternatives(history, keep_alternative, &w);
    if (err == TC_OK)
        err = restore_history_items(history, config->table_id, keep_old, &w, c->why);
    restore_history_close(history);
    return err;
}

tc_err changes_between(const struct changes_config *config, struct tc_buf *ret_why) {
    struct changes c = {.config = *config, .why = ret_why};
    struct walk w = {.c = &c};
    struct restore_history *history = NULL;
    /* Open the later point first, because the archive may not have reached it yet. */
    TC_TRY(restore_history_open(config->env, config->nodes, config->to_ms, &history, ret_why));
    restore_history_require_complete(history, config->requested_ms);
    tc_err err = open_tree(&c);
    if (err == TC_OK)
        err = read_before(&c);
    if (err == TC_OK)
        err = restore_history_items(history, config->table_id, report_new_item, &w, ret_why);
    if (err == TC_OK)
        err = report_deleted_items(&c);
    restore_history_close(history);
    close_tree(&c);
    tc_buf_deinit(&c.key);
    return err;
}
