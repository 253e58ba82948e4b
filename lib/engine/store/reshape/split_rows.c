/* Rows with hash zero come first and are assigned by their item's key (core/index); with two
 * parents they are merged in key order. All other rows are copied by key range, and all keys of
 * the left parent precede those of the right one. */
#include "engine/store/reshape/split_rows.h"

#include "base/assert.h"
#include "base/mutant.h"
#include "core/index/index_aux.h"
#include "core/key/key.h"
#include "core/stream/capture.h"
#include "engine/store/replica/aux.h"
#include "engine/store/replica/reading.h"
#include "engine/store/replica/replica.h"
#include "engine/store/runtime/runtime.h"

#include <stdlib.h>

enum {
    SLICE_BYTES = 8 << 20, /* copied by one job */
};

static void finish_copy(struct split_rows *b) {
    struct tc_buf blob = {0};
    struct paxos_mark none = {0};
    struct btree_stamp stamp = {.index = b->base.index, .chain = b->base.chain};
    if (b->base.index > 0) {
        store__replica_blob(&blob, &none, &b->config, &b->aux, b->time_ns);
        stamp.blob = tc_buf_slice(&blob);
    }
    b->err = lsm_load_finish(b->load, &stamp);
    b->load = NULL; /* freed either way */
    if (b->err == TC_OK)
        b->err = lsm_open_detached(b->fs, b->path, &b->opts, &b->tree);
    b->ended = true;
    tc_buf_deinit(&blob);
}

static tc_err advance_source(struct split_source *from) {
    tc_err err = lsm_snapshot_next(from->snap, &from->key, &from->value);
    if (err == TC_EEND)
        from->key = TC_SLICE_EMPTY;
    return err == TC_EEND ? TC_OK : err;
}

static tc_err add_row(struct split_rows *b, struct tc_slice key, struct tc_slice value) {
    store__aux_add(&b->aux, b->global, key, value);
    return lsm_load_add(b->load, key, value);
}

/* ---- rows with hash zero */

static bool at_hash_zero_row(const struct split_source *from) {
    return from->key.len > 0 && tc_slice_cmp(from->key, index_key_after_unhashed()) < 0;
}

/* Return the source with the lowest hash-zero row, or NULL if no such rows remain. */
static struct split_source *lowest_source(struct split_rows *b) {
    struct split_source *found = NULL;
    for (size_t i = 0; i < b->source_count; i++) {
        struct split_source *from = &b->sources[i];
        if (at_hash_zero_row(from) && (found == NULL || tc_slice_cmp(from->key, found->key) < 0))
            found = from;
    }
    return found;
}

/* A parent without a replication row is regional, which the merged row has to reflect. */
static tc_err merge_replication_rows(struct split_rows *b, struct split_source *from, bool both) {
    struct split_source *right = &b->sources[1];
    tc_buf_clear(&b->united);
    global_group_merge_rows(from == right ? TC_SLICE_EMPTY : from->value,
                            from == right || both ? right->value : TC_SLICE_EMPTY, &b->united);
    TC_TRY(add_row(b, from->key, tc_buf_slice(&b->united)));
    return both ? advance_source(right) : TC_OK;
}

/* Copy a row of the group as a whole. Both children of a split inherit it. A merged group gets the
 * captures of either parent, but only the backfill progress that both have made. */
static tc_err load_group_row(struct split_rows *b, struct split_source *from) {
    struct split_source *right = &b->sources[1];
    bool both =
        b->source_count == 2 && from == &b->sources[0] && tc_slice_eq(from->key, right->key);
    tc_err err = TC_OK;
    const bool captures = tc_slice_eq(from->key, capture_row_key());
    if (b->source_count == 1 || (captures && !both))
        return add_row(b, from->key, from->value);
    if (tc_slice_eq(from->key, global_group_key()))
        return merge_replication_rows(b, from, both);
    if (!both)
        return TC_OK; /* one parent has not started the backfill */
    tc_buf_clear(&b->united);
    if (captures)
        capture_row_merge(from->value, right->value, &b->united);
    else
        index_backfill_merge(from->value, right->value, &b->united);
    if (b->united.len > 0)
        err = add_row(b, from->key, tc_buf_slice(&b->united));
    return err == TC_OK ? advance_source(right) : err;
}

static tc_err load_hash_zero_row(struct split_rows *b, struct split_source *from) {
    struct tc_slice home = index_key_owner(from->key);
    tc_err err = TC_OK;
    if (home.len == 0)
        err = load_group_row(b, from);
    else if (store__split_loses(from->key))
        return advance_source(from);
    else if (key_in_range(home, tc_buf_slice(&b->start), tc_buf_slice(&b->end)) ||
             TC_MUTANT("split-copies-hash-zero-rows"))
        err = add_row(b, from->key, from->value);
    return err == TC_OK ? advance_source(from) : err;
}

/* ---- all other rows */

/* Go to where the child's range begins in this source. */
static tc_err seek_range_start(struct split_rows *b, struct split_source *from) {
    struct tc_slice start = tc_buf_slice(&b->start);
    if (tc_slice_cmp(start, index_key_after_unhashed()) < 0)
        start = index_key_after_unhashed();
    TC_TRY(lsm_snapshot_seek(from->snap, start));
    return advance_source(from);
}

/* The current source has no more rows in the child's range. */
static void next_source(struct split_rows *b) {
    if (++b->source_at == b->source_count || TC_MUTANT("merge-left-tree-only"))
        finish_copy(b);
    else
        b->err = seek_range_start(b, &b->sources[b->source_at]);
}

/* Copy or skip one row, and return its size. */
static size_t load_row(struct split_rows *b) {
    struct split_source *from = b->in_hash_zero ? lowest_source(b) : &b->sources[b->source_at];
    if (from == NULL) {
        b->in_hash_zero = false;
        b->err = seek_range_start(b, &b->sources[0]);
        return 0;
    }
    size_t bytes = from->key.len + from->value.len;
    if (b->in_hash_zero) {
        b->err = load_hash_zero_row(b, from);
    } else if (from->key.len > 0 &&
               key_in_range(from->key, tc_buf_slice(&b->start), tc_buf_slice(&b->end))) {
        b->err = add_row(b, from->key, from->value);
        if (b->err == TC_OK)
            b->err = advance_source(from);
    } else {
        next_source(b);
    }
    if (b->err != TC_OK && b->in_hash_zero)
        b->source_at = (size_t)(from - b->sources); /* identifies the damaged parent */
    return bytes;
}

/* ---- one job */

static tc_err begin_copy(struct split_rows *b) {
    TC_TRY(lsm_load_begin(b->fs, b->path, &b->opts, &b->load));
    b->in_hash_zero = true;
    for (size_t i = 0; i < b->source_count; i++) {
        TC_TRY(lsm_snapshot_seek(b->sources[i].snap, TC_SLICE_EMPTY));
        TC_TRY(advance_source(&b->sources[i]));
    }
    return TC_OK;
}

static void copy_run(struct store_job *j) {
    struct split_rows *b = TC_CONTAINER(j, struct split_rows, job);
    if (b->load == NULL)
        b->err = begin_copy(b);
    for (size_t copied = 0; b->err == TC_OK && !b->ended && copied < SLICE_BYTES;)
        copied += load_row(b);
}

/* ---- lifecycle */

static bool add_source(struct split_rows *b, struct replica *parent) {
    struct split_source *to = &b->sources[b->source_count];
    if (store__tree_load(parent, parent->tree) != TC_OK ||
        lsm_snapshot_pin(parent->tree, &to->snap) != TC_OK)
        return false;
    to->parent = parent;
    parent->jobs_out++;
    b->source_count++;
    return true;
}

struct split_rows *store__split_rows_new(struct store *s, const struct split_rows_to *to,
                                         struct replica *left, struct replica *right) {
    struct split_rows *b = calloc(1, sizeof *b);
    TC_ASSERT(b != NULL);
    if (!add_source(b, left) || (right && !add_source(b, right))) {
        store__split_rows_free(b);
        return NULL;
    }
    b->job.run = copy_run;
    b->fs = s->env.fs;
    b->opts = to->opts;
    b->global = to->global;
    if (to->base) {
        b->base = *to->base;
        b->config = *to->config;
        b->time_ns = to->time_ns;
    }
    store__replica_tree_path(s, to->group_id, b->path, sizeof b->path);
    tc_buf_append_slice(&b->start, to->start);
    tc_buf_append_slice(&b->end, to->end);
    return b;
}

struct lsm *store__split_rows_take_tree(struct split_rows *b) {
    struct lsm *tree = b->tree;
    TC_ASSERT(tree != NULL);
    b->tree = NULL;
    lsm_attach(tree, b->opts.pool);
    return tree;
}

void store__split_rows_free(struct split_rows *b) {
    lsm_close(b->tree);
    lsm_load_discard(b->load, b->opts.pool);
    for (size_t i = 0; i < b->source_count; i++) {
        struct replica *parent = b->sources[i].parent;
        lsm_snapshot_unpin(parent->tree, b->sources[i].snap);
        TC_ASSERT(parent->jobs_out > 0);
        parent->jobs_out--;
    }
    tc_buf_deinit(&b->start);
    tc_buf_deinit(&b->end);
    tc_buf_deinit(&b->united);
    free(b);
}
