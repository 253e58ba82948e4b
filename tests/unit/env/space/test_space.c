/* The size and free space of a file system, from a fake statvfs. */
#include "env/posix/posix.h"

#include <sys/statvfs.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum {
    BLOCK_BYTES = 4096,
};

static struct statvfs reported;

int __wrap_statvfs(const char *path, struct statvfs *ret) {
    (void)path;
    *ret = reported;
    return 0;
}

static void reserved_blocks_are_neither_used_nor_free(void **state) {
    (void)state;
    static const struct {
        uint64_t blocks, unused, available, total;
    } cases[] = {
        {1000, 400, 400, 1000},  {1000, 800, 200, 400}, /* df shows 50 % */
        {1000, 30, 0, 970},                             /* root has used some of the reserve */
        {1000, 100, 200, 1000}, /* inconsistent counts must not wrap around */
        {1000, 5000, 200, 1000},
    };
    struct posix_fs p;
    posix_fs_init(&p);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct tc_fs_space space;
        reported = (struct statvfs){.f_bsize = 1 << 20,
                                    .f_frsize = BLOCK_BYTES,
                                    .f_blocks = cases[i].blocks,
                                    .f_bfree = cases[i].unused,
                                    .f_bavail = cases[i].available};
        assert_int_equal(tc_fs_space(&p.fs, ".", &space), TC_OK);
        assert_int_equal(space.total_bytes, cases[i].total * BLOCK_BYTES);
        assert_int_equal(space.free_bytes, cases[i].available * BLOCK_BYTES);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reserved_blocks_are_neither_used_nor_free),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
