/* Writes the files of new layers, and the base of a bulk load. */
#include "base/mutant.h"
#include "engine/lsm/lsm_private.h"

#include <stdio.h>
#include <stdlib.h>

/* ---- layers */

tc_err lsm__writer_begin(struct lsm_writer *w, const struct lsm_place *p,
                         const struct lsm_span *span, const struct btree_stamp *stamp) {
    const struct btree_opts opts = {.group_id = p->group_id, .keys = lsm__keys(p)};
    char path[TC_FS_PATH_MAX];
    *w = (struct lsm_writer){.span = *span, .stamp = stamp};
    w->span.bytes = 0;
    lsm__layer_path(p, span, path);
    return stamp ? btree_load_begin_copy(p->fs, path, &opts, &w->load)
                 : btree_load_begin_immutable(p->fs, path, &opts, &w->load);
}

tc_err lsm__writer_add(struct lsm_writer *w, struct tc_slice key, const struct lsm_entry *e) {
    if (e->deleted && (!e->shadows || w->span.first == 0 || TC_MUTANT("lsm-drops-tombstones")))
        return TC_OK;
    w->span.bytes += key.len + e->value.len;
    if (w->span.first == 0)
        return btree_load_add(w->load, key, e->value);
    tc_buf_clear(&w->stored);
    lsm_entry_encode(e, &w->stored);
    return btree_load_add(w->load, key, tc_buf_slice(&w->stored));
}

tc_err lsm__writer_publish(struct lsm_writer *w, const struct btree_totals *totals,
                           struct btree **ret_tree) {
    struct btree_load *load = w->load;
    w->load = NULL;
    tc_buf_clear(&w->stored);
    lsm_span_encode(&w->span, &w->stored);
    const struct btree_stamp stamp = {.blob = tc_buf_slice(&w->stored)};
    return btree_load_publish(load, totals, w->stamp ? w->stamp : &stamp, ret_tree);
}

void lsm__writer_deinit(struct lsm_writer *w) {
    btree_load_abort(w->load);
    w->load = NULL;
    tc_buf_deinit(&w->stored);
}

/* ---- bulk loads */

struct lsm_load {
    struct btree_load *base;
    struct tc_fs *fs;
    char path[TC_FS_PATH_MAX];
};

tc_err lsm_load_begin(struct tc_fs *fs, const char *path, const struct btree_opts *opts,
                      struct lsm_load **ret_load) {
    struct btree_load *base = NULL;
    TC_TRY(lsm__check_path(path));
    TC_TRY(btree_load_begin(fs, path, opts, &base));
    struct lsm_load *l = calloc(1, sizeof *l);
    TC_ASSERT(l != NULL);
    l->base = base;
    l->fs = fs;
    (void)snprintf(l->path, sizeof l->path, "%s", path);
    *ret_load = l;
    return TC_OK;
}

tc_err lsm_load_add(struct lsm_load *l, struct tc_slice key, struct tc_slice value) {
    return value.len > LSM_VALUE_BYTES_MAX ? TC_ELIMIT : btree_load_add(l->base, key, value);
}

void lsm_load_sums(const struct lsm_load *l, struct btree_sums *ret_sums) {
    btree_load_sums(l->base, ret_sums);
}

tc_err lsm_load_finish(struct lsm_load *l, const struct btree_stamp *stamp) {
    tc_err err = btree_load_finish(l->base, stamp);
    if (err == TC_OK)
        TC_IGNORE(lsm__remove_runs(l->fs, l->path)); /* a mutable base ignores leftover runs */
    free(l);
    return err;
}

void lsm_load_abort(struct lsm_load *l) {
    if (l == NULL)
        return;
    btree_load_abort(l->base);
    free(l);
}

void lsm_load_discard(struct lsm_load *l, struct btree_pool *pool) {
    if (l == NULL)
        return;
    btree_load_discard(l->base, pool);
    free(l);
}
