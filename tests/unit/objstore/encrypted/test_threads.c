/* Threads that share their keys write, read and rotate at the same time, on a real disk. */
#include "world.h"

#include "base/assert.h"
#include "env/posix/posix.h"

#include <ftw.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    THREADS = 3,
    ROUNDS = 3,
};

static void *write_and_rotate(void *o) {
    char key[32];
    for (int i = 0; i < ROUNDS; i++) {
        snprintf(key, sizeof key, "bundles/%d", i);
        TC_ASSERT(put_text(o, key, "the same in every thread") == TC_OK);
        TC_ASSERT(objstore_encryption_rotate(o) == TC_OK);
    }
    return NULL;
}

static int remove_entry(const char *path, const struct stat *s, int type, struct FTW *where) {
    (void)s, (void)type, (void)where;
    return remove(path);
}

static void test_threads(void **state) {
    (void)state;
    char dir[] = "/tmp/tercet-encrypted-XXXXXX";
    struct posix_fs fs;
    struct posix_clock clock;
    struct objstore *stores[THREADS];
    struct objstore_encryption_status status;
    pthread_t threads[THREADS];
    assert_non_null(mkdtemp(dir));
    posix_fs_init(&fs);
    posix_clock_init(&clock);
    struct objstore_keys *keys = objstore_keys_new(NULL, crypto_random_system(), &clock.clock);
    for (size_t i = 0; i < THREADS; i++) {
        OK(objstore_dir_open(&fs.fs, dir, i, &stores[i]));
        stores[i] = objstore_encrypted_new(stores[i], keys);
        OK(objstore_require_encryption(stores[i], OBJSTORE_ENCRYPTION_DEVELOPMENT));
        OK(pthread_create(&threads[i], NULL, write_and_rotate, stores[i]));
    }
    for (size_t i = 0; i < THREADS; i++)
        OK(pthread_join(threads[i], NULL));
    OK(objstore_encryption_status(stores[0], &status));
    assert_int_equal(status.ring.newest, 1 + THREADS * ROUNDS);
    for (size_t i = 0; i < THREADS; i++)
        objstore_free(stores[i]);
    objstore_keys_free(keys);
    OK(nftw(dir, remove_entry, 4, FTW_DEPTH | FTW_PHYS));
}

int thread_tests(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_threads)};
    return cmocka_run_group_tests_name("threads", tests, NULL, NULL);
}
