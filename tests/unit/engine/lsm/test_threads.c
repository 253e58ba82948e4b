/* Tests the threading contract on a real disk: a checkpoint, a merge and a verification run on
 * other threads while the owner reads and writes. ThreadSanitizer detects any data races. */
#include "harness.h"

#include "env/posix/posix.h"

#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

static void *write_checkpoint(void *user) {
    return (void *)(intptr_t)lsm_checkpoint_write(user);
}

static void *step_merge(void *user) {
    if (user)
        lsm_merge_step(user, UINT32_MAX);
    return NULL;
}

static void *verify_all(void *user) {
    while (lsm_verify_step(user, 8, NULL, NULL) == TC_OK)
        ;
    return NULL;
}

/* Returns true if there was a merge. */
static bool one_round(struct rig *r) {
    struct lsm_checkpoint *checkpoint = NULL;
    struct lsm_merge *merge = NULL;
    struct lsm_verify *verify = NULL;
    pthread_t threads[3];
    void *result = NULL;
    OK(lsm_verify_begin(r->tree, &verify));
    OK(lsm_checkpoint_begin(r->tree, &(struct btree_stamp){.index = ++r->index}, &checkpoint));
    bool merges = lsm_merge_begin(r->tree, &RIG_ANY_MERGE, &merge) == TC_OK;
    pthread_create(&threads[0], NULL, write_checkpoint, checkpoint);
    pthread_create(&threads[1], NULL, step_merge, merge);
    pthread_create(&threads[2], NULL, verify_all, verify);
    rig_write(r, 100, 25);
    pthread_join(threads[0], &result);
    OK(lsm_checkpoint_end(r->tree, checkpoint, (tc_err)(intptr_t)result));
    pthread_join(threads[1], NULL);
    if (merges)
        OK(lsm_merge_end(r->tree, merge));
    pthread_join(threads[2], NULL);
    assert_true(lsm_verify_result(verify).bad_count == 0 && lsm_verify_result(verify).sums_equal);
    lsm_verify_end(r->tree, verify);
    rig_assert_equal(r->tree, &r->now);
    return merges;
}

void disk_work_runs_concurrently_with_owner(void **state) {
    (void)state;
    char dir[] = "/tmp/tercet-lsm-XXXXXX", path[64];
    struct posix_fs fs;
    assert_non_null(mkdtemp(dir));
    (void)snprintf(path, sizeof path, "%s/tree", dir);
    posix_fs_init(&fs);
    const struct btree_pool_opts pool = {.memory_bytes = 16 * BTREE_PAGE_BYTES, .files_max = 1};
    struct rig r = {.fs = &fs.fs,
                    .path = path,
                    .pool = btree_pool_new(&pool),
                    .mix = {.key_space = 400, .key_bytes_max = 100, .value_bytes_max = 40000},
                    .rng = tc_prng(11),
                    .runs_from_bytes = 8 * BTREE_PAGE_BYTES};
    OK(rig_open(&r));
    int merges = 0;
    for (int round = 0; round < 10; round++)
        merges += one_round(&r);
    assert_true(merges > 1);
    rig_deinit(&r);
    OK(lsm_remove(&fs.fs, path));
    assert_int_equal(rmdir(dir), 0);
}
