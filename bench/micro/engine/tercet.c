/* Tercet's engine as a store drives it: four replicas in one pool, and a checkpoint of the fullest
 * one whenever a quarter of the memory is dirty. */
#include "engine.h"

#include "base/assert.h"
#include "engine/btree/pool.h"
#include "engine/lsm/lsm.h"
#include "env/posix/posix.h"

#include <stdio.h>

#define MUST(call)                                                                                 \
    do {                                                                                           \
        tc_err must_err = (call);                                                                  \
        TC_ASSERT(must_err == TC_OK);                                                              \
    } while (0)

enum {
    TREES = 4,
    RUNS_FROM_SHARE = 64, /* of the memory, as 4 MiB is of 256 MiB */
};

static struct posix_fs fs;
static struct btree_pool *pool;
static struct lsm *trees[TREES];
static uint64_t background;

static void open_btree(const char *dir, size_t memory_bytes) {
    posix_fs_init(&fs);
    pool = btree_pool_new(&(struct btree_pool_opts){.memory_bytes = memory_bytes});
    for (uint64_t i = 0; i < TREES; i++) {
        char path[TC_FS_PATH_MAX];
        (void)snprintf(path, sizeof path, "%s/tree-%d", dir, (int)i);
        const struct btree_opts opts = {.group_id = i + 1, .pool = pool, .create = true};
        MUST(lsm_open(&fs.fs, path, &opts, &trees[i]));
        lsm_set_user(trees[i], trees[i]);
    }
}

static void open_runs(const char *dir, size_t memory_bytes) {
    open_btree(dir, memory_bytes);
    for (size_t i = 0; i < TREES; i++)
        lsm_allow_runs(trees[i], memory_bytes / RUNS_FROM_SHARE);
}

static void checkpoint_and_merge(struct lsm *t) {
    const struct lsm_merge_limits limits = {.room_bytes = UINT64_MAX};
    struct lsm_checkpoint *c = NULL;
    MUST(lsm_checkpoint_begin(t, &(struct btree_stamp){.index = 1}, &c));
    background -= engine_clock_ns(CLOCK_THREAD_CPUTIME_ID);
    tc_err err = lsm_checkpoint_write(c);
    background += engine_clock_ns(CLOCK_THREAD_CPUTIME_ID);
    MUST(lsm_checkpoint_end(t, c, err));
    for (struct lsm_merge *m = NULL; lsm_merge_begin(t, &limits, &m) == TC_OK;) {
        do {
            background -= engine_clock_ns(CLOCK_THREAD_CPUTIME_ID);
            lsm_merge_step(m, 256);
            background += engine_clock_ns(CLOCK_THREAD_CPUTIME_ID);
        } while (lsm_merge_continue(t, m, /* abandon= */ false));
        MUST(lsm_merge_end(t, m));
    }
}

static struct lsm *tree_of(struct tc_slice key) {
    return trees[key.data[0] * TREES / 256];
}

static void write_item(struct tc_slice key, struct tc_slice value) {
    MUST(value.len > 0 ? lsm_put(tree_of(key), key, value) : lsm_delete(tree_of(key), key));
    struct btree_pool_stats stats = btree_pool_stats(pool);
    uint64_t bytes = 0;
    if (stats.dirty_bytes > stats.memory_bytes / 4)
        checkpoint_and_merge(btree_pool_next_checkpoint(pool, &bytes));
}

static bool has_item(struct tc_slice key) {
    struct tc_slice value;
    return lsm_get(tree_of(key), key, &value) == TC_OK;
}

static void settle(void) {
    for (size_t i = 0; i < TREES; i++)
        checkpoint_and_merge(trees[i]);
}

static uint64_t background_ns(void) {
    return background;
}

const struct engine ENGINE_RUNS = {"runs", open_runs, write_item, has_item, settle, background_ns};
const struct engine ENGINE_BTREE = {"btree",  open_btree, write_item,
                                    has_item, settle,     background_ns};
