/* Tests that a directory lock is exclusive and is released when its process exits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "env/posix/posix.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

static void test_one_process_at_a_time(void **state) {
    (void)state;
    char dir[] = "/tmp/tercet-lock-XXXXXX";
    int ready[2];
    assert_non_null(mkdtemp(dir));
    assert_int_equal(pipe(ready), 0);
    pid_t child = fork();
    if (child == 0) {
        long pid;
        uint8_t locked = posix_lock(dir, &pid) == TC_OK;
        if (write(ready[1], &locked, 1) != 1)
            _exit(1);
        pause();
        _exit(0);
    }
    uint8_t locked = 0;
    long pid = 0;
    assert_int_equal(read(ready[0], &locked, 1), 1);
    assert_int_equal(locked, 1);
    assert_int_equal(posix_lock(dir, &pid), TC_EBUSY);
    assert_int_equal(pid, child);
    assert_int_equal(kill(child, SIGKILL), 0);
    assert_int_equal(waitpid(child, NULL, 0), child);
    assert_int_equal(posix_lock(dir, &pid), TC_OK);
    assert_int_equal(pid, 0);
    assert_int_equal(rmdir(dir), 0); /* the lock left the directory empty */
    close(ready[0]);
    close(ready[1]);
}

static void test_missing_directory(void **state) {
    (void)state;
    long pid = 0;
    assert_int_equal(posix_lock("/tmp/tercet-lock-none/none", &pid), TC_ENOTFOUND);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_one_process_at_a_time),
        cmocka_unit_test(test_missing_directory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
