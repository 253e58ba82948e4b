#include "daemon/periodic.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sched.h>

enum {
    HOUR_MS = 3600000,
};

static uint64_t count_run(void *user) {
    _Atomic int *runs = user;
    return ++*runs < 3 ? 1 : HOUR_MS;
}

static void test_run_chooses_the_pause(void **state) {
    (void)state;
    _Atomic int runs = 0;
    const struct daemon_periodic_config config = {.run = count_run, .user = (void *)&runs};
    struct daemon_periodic *t = NULL;
    assert_int_equal(daemon_periodic_start(&config, &t), TC_OK);
    while (runs < 3)
        sched_yield();
    daemon_periodic_stop(t);
    assert_int_equal(runs, 3);
}

static void test_stop_ends_the_first_pause(void **state) {
    (void)state;
    _Atomic int runs = 0;
    const struct daemon_periodic_config config = {.run = count_run,
                                                  .user = (void *)&runs,
                                                  .first_pause_ms = HOUR_MS,
                                                  .stop_token = stop_token_new()};
    struct daemon_periodic *t = NULL;
    assert_int_equal(daemon_periodic_start(&config, &t), TC_OK);
    daemon_periodic_stop(t);
    assert_int_equal(runs, 0);
    assert_false(stop_token_sleep(config.stop_token, 0));
    stop_token_unref(config.stop_token);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_run_chooses_the_pause),
        cmocka_unit_test(test_stop_ends_the_first_pause),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
