/* Opens, closes and unloads a tree, and reports its state. */
#include "base/minmax.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "engine/btree/pool.h"
#include "engine/lsm/lsm_private.h"

#include <stdlib.h>

/* ---- layers */

static struct lsm_layer *layer_new(struct btree *tree) {
    struct lsm_layer *l = calloc(1, sizeof *l);
    TC_ASSERT(l != NULL);
    l->tree = tree;
    l->refs = 1;
    return l;
}

struct lsm_layer *lsm__layer_adopt(struct lsm *t, struct btree *tree, const struct lsm_span *span) {
    btree_join_pool(tree, &t->opts);
    struct lsm_layer *l = layer_new(tree);
    l->span = *span;
    return l;
}

void lsm__layer_unref(struct lsm_layer *l) {
    TC_ASSERT(l->refs > 0);
    if (--l->refs > 0)
        return;
    btree_close(l->tree);
    free(l);
}

void lsm__charge(struct lsm *t) {
    size_t frozen_bytes = memtable_bytes(t->frozen);
    btree_charge(lsm__base(t), memtable_bytes(t->active) + frozen_bytes, frozen_bytes);
}

void lsm__note_damage(struct lsm *t, const struct btree_damage *bad) {
    if (bad == NULL)
        return;
    t->damage.page = bad->page;
    t->damage.what = bad->what;
    tc_buf_clear(&t->damage.start);
    tc_buf_append_slice(&t->damage.start, tc_buf_slice(&bad->start));
    tc_buf_clear(&t->damage.end);
    tc_buf_append_slice(&t->damage.end, tc_buf_slice(&bad->end));
}

tc_err lsm__checked(struct lsm *t, const struct lsm_layer *l, tc_err err) {
    if (err == TC_ECORRUPT)
        lsm__note_damage(t, btree_last_damage(l->tree));
    return err;
}

void lsm__keep_head(struct lsm *t, struct tc_buf *head, uint32_t key_generation) {
    struct lsm_head decoded = {0};
    tc_err err = lsm_head_decode(tc_buf_slice(head), &decoded);
    TC_ASSERT(err == TC_OK);
    tc_buf_deinit(&t->head);
    t->head = *head;
    t->head_generation = key_generation;
    t->stamp = decoded.stamp;
    *head = (struct tc_buf){0};
}

/* ---- opening */

static tc_err read_span(struct lsm_layer *l) {
    if (!btree_is_immutable(l->tree))
        return TC_ECORRUPT;
    return lsm_span_decode(btree_durable_stamp(l->tree).blob, &l->span);
}

/* Open the run that ends with checkpoint `last`, and insert it right above the base. */
static tc_err open_run(struct lsm *t, uint64_t last) {
    char path[TC_FS_PATH_MAX];
    struct btree *tree = NULL;
    if (t->layer_count == LSM_LAYERS_MAX)
        return TC_ECORRUPT;
    lsm__layer_path(&t->place, &(struct lsm_span){.first = last, .last = last}, path);
    tc_err err = btree_open(t->place.fs, path, &t->opts, &tree);
    if (err != TC_OK)
        return err == TC_ENOTFOUND ? TC_ECORRUPT : err;
    for (uint32_t i = t->layer_count++; i > 1; i--)
        t->layers[i] = t->layers[i - 1];
    t->layers[1] = layer_new(tree);
    TC_TRY(read_span(t->layers[1]));
    return lsm__is_run(t->layers[1]) ? TC_OK : TC_ECORRUPT;
}

static bool ends_at(const struct lsm_layer *l, uint64_t last, uint64_t digest) {
    return l->span.last == last && (l->span.digest == digest || TC_MUTANT("lsm-accepts-any-run"));
}

/* Follow the chain from the head down to the base. It skips runs that a merge has covered. */
static tc_err open_chain(struct lsm *t, const struct lsm_head *head) {
    const struct lsm_layer *base = t->layers[0];
    uint64_t last = head->last, digest = head->digest;
    while (last > base->span.last) {
        TC_TRY(open_run(t, last));
        if (!ends_at(t->layers[1], last, digest))
            return TC_ECORRUPT;
        last = t->layers[1]->span.first - 1;
        digest = t->layers[1]->span.digest_before;
    }
    return !lsm__is_run(base) && ends_at(base, last, digest) ? TC_OK : TC_ECORRUPT;
}

static tc_err open_layers(struct lsm *t) {
    struct tc_buf bytes = {0};
    struct lsm_head head;
    uint32_t generation = 0;
    TC_TRY(read_span(t->layers[0]));
    tc_err err = lsm__head_read(&t->place, &bytes, &head, &generation);
    if (err == TC_OK)
        lsm__keep_head(t, &bytes, generation);
    tc_buf_deinit(&bytes);
    TC_TRY(err);
    TC_TRY(open_chain(t, &head));
    struct btree_stats newest = btree_stats(lsm__newest(t)->tree);
    t->item_count = newest.item_count;
    t->item_bytes = newest.item_bytes;
    t->layered = true;
    /* A process that was killed may have written this state without syncing it. */
    return lsm__sync_files(&t->place);
}

tc_err lsm_open(struct tc_fs *fs, const char *path, const struct btree_opts *opts,
                struct lsm **ret_tree) {
    TC_TRY(lsm__check_path(path));
    struct lsm *t = calloc(1, sizeof *t);
    TC_ASSERT(t != NULL);
    t->place = (struct lsm_place){.fs = fs, .path = strdup(path), .group_id = opts->group_id};
    TC_ASSERT(t->place.path != NULL);
    t->opts = *opts;
    lsm_set_keys(t, &opts->keys);
    tc_list_init(&t->snapshots);
    t->pool_owned = opts->pool == NULL;
    if (t->pool_owned)
        t->opts.pool = btree_pool_new(&(struct btree_pool_opts){.memory_bytes = opts->cache_bytes});
    struct btree *base = NULL;
    tc_err err = btree_open(fs, path, &t->opts, &base);
    t->opts.create = false;
    if (err == TC_OK)
        t->layers[t->layer_count++] = layer_new(base);
    if (err == TC_OK && btree_is_immutable(base))
        err = open_layers(t);
    if (err != TC_OK) {
        lsm_close(t);
        return err;
    }
    *ret_tree = t;
    return TC_OK;
}

tc_err lsm_open_detached(struct tc_fs *fs, const char *path, const struct btree_opts *opts,
                         struct lsm **ret_tree) {
    struct btree_opts detached = *opts;
    detached.pool = NULL;
    detached.create = false;
    return lsm_open(fs, path, &detached, ret_tree);
}

void lsm_attach(struct lsm *t, struct btree_pool *pool) {
    TC_ASSERT(t->pool_owned);
    for (uint32_t i = 0; i < t->layer_count; i++)
        btree_set_pool(t->layers[i]->tree, pool);
    btree_pool_free(t->opts.pool);
    t->opts.pool = pool;
    t->pool_owned = false;
}

void lsm_close(struct lsm *t) {
    if (t == NULL)
        return;
    TC_ASSERT(!t->checkpointing);
    for (uint32_t i = 0; i < t->layer_count; i++) {
        TC_ASSERT(t->layers[i]->refs == 1);
        btree_charge(t->layers[i]->tree, 0, 0);
        lsm__layer_unref(t->layers[i]);
    }
    if (t->pool_owned)
        btree_pool_free(t->opts.pool);
    memtable_free(t->active);
    lsm_gaps_deinit(&t->gaps);
    tc_buf_deinit(&t->head);
    tc_buf_deinit(&t->damage.start);
    tc_buf_deinit(&t->damage.end);
    free(t->sums);
    free(t->place.path);
    free(t);
}

void lsm__make_layered(struct lsm *t) {
    struct btree_stats base = btree_stats(lsm__base(t));
    TC_ASSERT(!t->layered && t->runs_from_bytes > 0);
    TC_PROBE("lsm: a tree becomes layered");
    t->layered = true;
    t->item_count = base.item_count;
    t->item_bytes = base.item_bytes;
    /* A mutable file is about two thirds full. If it is emptier, a merge returns the space. */
    t->layers[0]->span.bytes = max_u64(base.item_bytes, base.file_bytes / 3 * 2);
    t->shape++;
}

void lsm__layer_if_large(struct lsm *t) {
    if (!t->layered && t->runs_from_bytes > 0 &&
        btree_stats(lsm__base(t)).file_bytes >= t->runs_from_bytes)
        lsm__make_layered(t);
}

void lsm_allow_runs(struct lsm *t, uint64_t from_bytes) {
    TC_ASSERT(from_bytes > 0);
    t->runs_from_bytes = from_bytes;
    lsm__layer_if_large(t);
}

void lsm_set_user(struct lsm *t, void *user) {
    t->opts.user = user;
    for (uint32_t i = 0; i < t->layer_count; i++)
        btree_set_user(t->layers[i]->tree, user);
}

/* ---- unloading */

void lsm_unload_if_idle(struct lsm *t) {
    for (uint32_t i = 0; i < t->layer_count; i++)
        btree_unload_if_idle(t->layers[i]->tree);
    if (!t->touched && t->active == NULL && !t->checkpointing) {
        free(t->sums);
        t->sums = NULL;
        lsm_gaps_deinit(&t->gaps);
    }
    t->touched = false;
}

tc_err lsm__load_sums(struct lsm *t) {
    const struct lsm_layer *newest = lsm__newest(t);
    if (t->sums || !t->layered)
        return TC_OK;
    TC_TRY(lsm__checked(t, newest, btree_reload(newest->tree)));
    t->sums = malloc(sizeof *t->sums);
    TC_ASSERT(t->sums != NULL);
    btree_sums(newest->tree, t->sums);
    return TC_OK;
}

tc_err lsm_reload(struct lsm *t) {
    tc_err result = TC_OK;
    for (uint32_t i = 0; i < t->layer_count && (result == TC_OK || result == TC_EPENDING); i++) {
        tc_err err = lsm__checked(t, t->layers[i], btree_reload(t->layers[i]->tree));
        result = err == TC_OK ? result : err;
    }
    return result == TC_OK ? lsm__load_sums(t) : result;
}

/* ---- queries */

struct btree_stamp lsm_durable_stamp(const struct lsm *t) {
    return t->head.len > 0 ? t->stamp : btree_durable_stamp(lsm__base(t));
}

struct btree_stats lsm_stats(const struct lsm *t) {
    struct btree_stats all = btree_stats(lsm__base(t));
    if (!t->layered)
        return all;
    for (uint32_t i = 1; i < t->layer_count; i++) {
        struct btree_stats run = btree_stats(t->layers[i]->tree);
        all.cached_bytes += run.cached_bytes;
        all.file_bytes += run.file_bytes;
        all.page_reads += run.page_reads;
    }
    all.item_count = t->item_count;
    all.item_bytes = t->item_bytes;
    return all;
}

uint32_t lsm_run_count(const struct lsm *t) {
    return t->layer_count - 1;
}

/* A layer also records damage that fails no call, such as a superblock that it repaired. */
const struct btree_damage *lsm_last_damage(const struct lsm *t) {
    const struct btree_damage *bad = t->damage.what ? &t->damage : NULL;
    for (uint32_t i = 0; bad == NULL && i < t->layer_count; i++)
        bad = btree_last_damage(t->layers[i]->tree);
    return bad;
}

void lsm_sums(const struct lsm *t, struct btree_sums *ret_sums) {
    TC_ASSERT(t->layered == (t->sums != NULL));
    if (t->layered)
        *ret_sums = *t->sums;
    else
        btree_sums(lsm__base(t), ret_sums);
}
