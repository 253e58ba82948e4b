#include "daemon/pool.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void collect(void *served, struct tc_list *entry) {
    tc_list_push_back(served, entry);
}

static void test_queued_entries_are_served_in_order(void **state) {
    (void)state;
    struct daemon_pool p;
    struct tc_list served, entries[3] = {0}, late = {0};
    tc_list_init(&served);
    daemon_pool_init(&p, "test", collect);
    for (size_t i = 0; i < 3; i++)
        assert_true(daemon_pool_submit(&p, &entries[i]));
    daemon_pool_halt(&p);
    assert_false(daemon_pool_submit(&p, &late));
    assert_int_equal(daemon_pool_add_thread(&p, &served), TC_OK);
    daemon_pool_stop(&p);
    assert_false(daemon_pool_submit(&p, &late));
    for (size_t i = 0; i < 3; i++)
        assert_ptr_equal(tc_list_pop_front(&served), &entries[i]);
}

static void count_run(void *runs) {
    ++*(int *)runs;
}

static void test_each_loop_has_its_own_state(void **state) {
    (void)state;
    struct daemon_pool p;
    int runs[2] = {0};
    daemon_pool_init_loop(&p, "test", count_run);
    for (size_t i = 0; i < 2; i++)
        assert_int_equal(daemon_pool_add_thread(&p, &runs[i]), TC_OK);
    daemon_pool_stop(&p);
    assert_true(runs[0] == 1 && runs[1] == 1);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_queued_entries_are_served_in_order),
        cmocka_unit_test(test_each_loop_has_its_own_state),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
