/* The rows of the table of daemons agree with each other. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "daemon/kinds.h"

static void test_lookup(void **state) {
    (void)state;
    for (size_t i = 0; i < DAEMON_KIND_COUNT; i++)
        assert_ptr_equal(daemon_kind_find(daemon_kinds[i].name), &daemon_kinds[i]);
    assert_null(daemon_kind_find(""));
    assert_true(daemon_kind_needs("storage", DAEMON_NEEDS_DISK));
    assert_false(daemon_kind_needs("storage", DAEMON_NEEDS_ARCHIVE));
    assert_false(daemon_kind_needs("storage-a", DAEMON_NEEDS_DISK));
}

static void test_ports_and_ranks_are_distinct(void **state) {
    (void)state;
    for (size_t i = 0; i < DAEMON_KIND_COUNT; i++) {
        assert_in_range(daemon_kinds[i].rpc_port, 1024, daemon_kinds[DAEMON_STORAGE].rpc_port);
        assert_true(daemon_kinds[i].upgrade_rank < DAEMON_KIND_COUNT);
        for (size_t k = 0; k < i; k++) {
            assert_int_not_equal(daemon_kinds[i].rpc_port, daemon_kinds[k].rpc_port);
            assert_int_not_equal(daemon_kinds[i].upgrade_rank, daemon_kinds[k].upgrade_rank);
        }
    }
}

static void test_no_daemon_outlives_its_peers(void **state) {
    (void)state;
    for (size_t i = 0; i < DAEMON_KIND_COUNT; i++)
        for (size_t peer = 0; peer < DAEMON_KIND_COUNT; peer++)
            if (daemon_kinds[i].peers & DAEMON_BIT(peer))
                assert_true(daemon_kinds[i].stop_stage <= daemon_kinds[peer].stop_stage);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lookup),
        cmocka_unit_test(test_ports_and_ranks_are_distinct),
        cmocka_unit_test(test_no_daemon_outlives_its_peers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
