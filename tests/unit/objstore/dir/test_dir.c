/* Tests of the object store that is backed by a directory. */
#include "check_store.h"

#include "env/posix/posix.h"
#include "env/sim/sim.h"

#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

static void test_dir_store_on_sim(void **state) {
    (void)state;
    struct sim_fs *s = sim_fs_new(1);
    struct objstore *o = NULL;
    OK(tc_fs_mkdir(sim_fs_fs(s), "store"));
    OK(objstore_dir_new(sim_fs_fs(s), "store", &o));
    check_store(o);
    check_long_list(o);
    objstore_free(o);
    sim_fs_free(s);
}

static void test_dir_store_on_disk(void **state) {
    (void)state;
    struct posix_fs p;
    posix_fs_init(&p);
    char dir[] = "./tercet-store-XXXXXX";
    assert_non_null(mkdtemp(dir));
    struct objstore *o = NULL;
    OK(objstore_dir_new(&p.fs, dir, &o));
    check_store(o);
    objstore_free(o);
    char staging[TC_FS_PATH_MAX];
    snprintf(staging, sizeof staging, "%s/~replacing", dir);
    assert_int_equal(rmdir(staging), 0);
    assert_int_equal(rmdir(dir), 0); /* empty directories were removed */
}

/* After a crash, an acknowledged object exists, and any other is either absent or complete. */
static void test_dir_store_crashes(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= 60; seed++) {
        struct sim_fs *s = sim_fs_new(seed);
        struct objstore *o = NULL;
        OK(tc_fs_mkdir(sim_fs_fs(s), "store"));
        OK(objstore_dir_new(sim_fs_fs(s), "store", &o));
        sim_fs_crash_after(s, seed % 23);
        int done = 0;
        char key[32];
        tc_err err = TC_OK;
        for (; done < 5; done++) {
            snprintf(key, sizeof key, "g/%d/a", done);
            err = objstore_put(o, key, TC_SLICE_LIT("some content of an object"));
            if (err != TC_OK)
                break;
        }
        sim_fs_crash(s);
        for (int i = 0; i < 5; i++) {
            struct tc_buf out = {0};
            snprintf(key, sizeof key, "g/%d/a", i);
            tc_err got = objstore_get(o, key, &out);
            assert_true(got == TC_OK || (i >= done && got == TC_ENOTFOUND));
            tc_buf_deinit(&out);
            if (got == TC_ENOTFOUND)
                OK(objstore_put(o, key, TC_SLICE_LIT("again")));
        }
        objstore_free(o);
        sim_fs_free(s);
    }
}

enum {
    RACERS = 4,
    RACES = 50,
};

/* Several processes write the same keys into one directory. Exactly one of them wins each key. */
static int run_racing_writer(const char *dir, int me) {
    struct posix_fs p;
    struct objstore *o = NULL;
    char key[32], content[4096];
    posix_fs_init(&p);
    memset(content, 'a' + me, sizeof content);
    if (objstore_dir_new(&p.fs, dir, &o) != TC_OK)
        return 255;
    int won = 0;
    for (int i = 0; i < RACES; i++) {
        snprintf(key, sizeof key, "g/%d", i);
        tc_err err = objstore_put(o, key, tc_slice(content, sizeof content));
        if (err != TC_OK && err != TC_EEXISTS)
            return 255;
        won += err == TC_OK;
        struct tc_buf stored = {0};
        bool mine = objstore_get(o, key, &stored) == TC_OK &&
                    tc_slice_eq(tc_buf_slice(&stored), tc_slice(content, sizeof content));
        tc_buf_deinit(&stored);
        if (mine != (err == TC_OK))
            return 255;
    }
    objstore_free(o);
    return won;
}

static void test_dir_store_of_many_processes(void **state) {
    (void)state;
    char dir[] = "./tercet-store-XXXXXX", path[128];
    assert_non_null(mkdtemp(dir));
    pid_t pids[RACERS];
    for (int i = 0; i < RACERS; i++)
        if ((pids[i] = fork()) == 0)
            _exit(run_racing_writer(dir, i));
    int won = 0;
    for (int i = 0; i < RACERS; i++) {
        int status = 0;
        assert_int_equal(waitpid(pids[i], &status, 0), pids[i]);
        assert_true(WIFEXITED(status) && WEXITSTATUS(status) <= RACES);
        won += WEXITSTATUS(status);
    }
    assert_int_equal(won, RACES);
    for (int i = 0; i < RACES; i++) {
        snprintf(path, sizeof path, "%s/g/%d", dir, i);
        assert_int_equal(unlink(path), 0);
    }
    snprintf(path, sizeof path, "%s/g", dir);
    assert_int_equal(rmdir(path), 0);
    assert_int_equal(rmdir(dir), 0); /* no temporary file is left */
}

static void count_temporary(void *user, const char *name) {
    *(int *)user += strncmp(name, ".tmp", 4) == 0;
}

static int temporary_files(struct tc_fs *fs) {
    int count = 0;
    OK(tc_fs_list(fs, "store", count_temporary, &count));
    return count;
}

/* Another writer's temporary file is not touched, unless it outlasts many puts. */
static void test_dir_store_removes_abandoned_files(void **state) {
    (void)state;
    static const char *const paths[] = {"store/.tmp", "store/.tmp.0.0"};
    struct sim_fs *s = sim_fs_new(1);
    struct tc_fs *fs = sim_fs_fs(s);
    struct objstore *o = NULL;
    char key[32];
    OK(tc_fs_mkdir(fs, "store"));
    for (size_t i = 0; i < 2; i++) {
        struct tc_file *f = NULL;
        OK(tc_fs_open(fs, paths[i], TC_FS_CREATE, &f));
        tc_file_close(f);
    }
    OK(objstore_dir_new(fs, "store", &o));
    OK(objstore_put(o, "first", TC_SLICE_LIT("content")));
    assert_int_equal(temporary_files(fs), 2);
    for (int i = 0; i < 20; i++) {
        snprintf(key, sizeof key, "g/%d", i);
        OK(objstore_put(o, key, TC_SLICE_LIT("content")));
    }
    assert_int_equal(temporary_files(fs), 0);
    objstore_free(o);
    sim_fs_free(s);
}

static void test_dir_store_detects_corruption(void **state) {
    (void)state;
    struct sim_fs *s = sim_fs_new(1);
    struct objstore *o = NULL;
    OK(tc_fs_mkdir(sim_fs_fs(s), "store"));
    OK(objstore_dir_new(sim_fs_fs(s), "store", &o));
    OK(objstore_put(o, "a", TC_SLICE_LIT("content")));
    for (uint64_t at = 0; at < 7 + 16; at++) {
        struct tc_buf out = {0};
        OK(sim_fs_flip(s, "store/a", at, 3));
        assert_int_equal(objstore_get(o, "a", &out), TC_ECORRUPT);
        assert_int_equal(out.len, 0);
        OK(sim_fs_flip(s, "store/a", at, 3));
        OK(objstore_get(o, "a", &out));
        tc_buf_deinit(&out);
    }
    objstore_free(o);
    sim_fs_free(s);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_dir_store_on_sim),
        cmocka_unit_test(test_dir_store_on_disk),
        cmocka_unit_test(test_dir_store_crashes),
        cmocka_unit_test(test_dir_store_of_many_processes),
        cmocka_unit_test(test_dir_store_removes_abandoned_files),
        cmocka_unit_test(test_dir_store_detects_corruption),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
