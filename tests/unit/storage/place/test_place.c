/* The identity of a store's disk. The linker redirects ioctl, because quotas need privileges. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "place.h"

#include <linux/fs.h>

static int project; /* negative: the file system has no projects */

int fake_ioctl(int fd, unsigned long request, struct fsxattr *attr) __asm__("__wrap_ioctl");
int fake_ioctl(int fd, unsigned long request, struct fsxattr *attr) {
    assert_true(fd >= 0 && request == FS_IOC_FSGETXATTR);
    attr->fsx_projid = (uint32_t)project;
    return project < 0 ? -1 : 0;
}

static uint64_t disk_id(int in_project) {
    struct place p = {.dir = "."};
    project = in_project;
    return place_disk_id(&p);
}

static void each_quota_project_is_a_disk(void **state) {
    (void)state;
    assert_int_equal(disk_id(-1), disk_id(0));
    assert_int_not_equal(disk_id(7), disk_id(8));
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_quota_project_is_a_disk)};
    return cmocka_run_group_tests_name("storage place", tests, NULL, NULL);
}
