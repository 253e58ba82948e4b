/* Tests checkpoints near the limit on open files. The simulated disk cannot do this, because it
 * needs no descriptor to sync a directory. */
#include "harness.h"

#include "env/posix/posix.h"

#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

enum {
    FILES_MAX = 64,
};

static tc_err checkpoint_with_free_descriptors(struct rig *r, int free_count) {
    struct rlimit before;
    int fds[FILES_MAX], count = 0;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){FILES_MAX, before.rlim_max}), 0);
    while (count < FILES_MAX && (fds[count] = dup(STDERR_FILENO)) >= 0)
        count++;
    for (int i = 0; i < free_count && count > 0; i++)
        close(fds[--count]);
    tc_err err = rig_checkpoint(r);
    while (count > 0)
        close(fds[--count]);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    return err;
}

void lack_of_descriptors_is_not_a_disk_failure(void **state) {
    (void)state;
    char dir[] = "/tmp/tercet-lsm-XXXXXX", path[64];
    struct posix_fs fs;
    assert_non_null(mkdtemp(dir));
    (void)snprintf(path, sizeof path, "%s/tree", dir);
    posix_fs_init(&fs);
    struct rig r = {.fs = &fs.fs,
                    .path = path,
                    .pool = btree_pool_new(&(struct btree_pool_opts){0}),
                    .runs_from_bytes = 1};
    OK(rig_open(&r));
    rig_put_range(&r, 0, 10, 10);
    OK(rig_checkpoint(&r));
    for (int free_count = 0; free_count < 5; free_count++) {
        rig_put_range(&r, 10, 20, 10);
        tc_err err = checkpoint_with_free_descriptors(&r, free_count);
        assert_true(err == TC_OK || (err == TC_EUNAVAILABLE && free_count < 2));
    }
    rig_assert_equal(r.tree, &r.now);
    rig_deinit(&r);
    OK(lsm_remove(&fs.fs, path));
    assert_int_equal(rmdir(dir), 0);
}
