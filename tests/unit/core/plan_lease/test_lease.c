#include "core/plan/lease.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void lease_is_taken_only_after_it_expires(void **state) {
    (void)state;
    struct plan_lease l = {0};
    const uint64_t s = 1000000000;
    assert_int_equal(plan_lease_step(&l, 0, false, 1 * s), PLAN_LEASE_TAKE);
    assert_int_equal(plan_lease_step(&l, 4, false, 2 * s), PLAN_LEASE_WATCH);
    /* The holder renewed it. */
    assert_int_equal(plan_lease_step(&l, 5, false, 6 * s), PLAN_LEASE_WATCH);
    assert_int_equal(plan_lease_step(&l, 5, false, 11 * s - 1), PLAN_LEASE_WATCH);
    assert_int_equal(plan_lease_step(&l, 5, false, 11 * s), PLAN_LEASE_TAKE);
    assert_int_equal(plan_lease_step(&l, 6, true, 12 * s), PLAN_LEASE_ACT);
    assert_int_equal(plan_lease_step(&l, 6, true, 13 * s), PLAN_LEASE_RENEW);
}

static void lease_is_renewed_only_for_a_standby(void **state) {
    (void)state;
    struct plan_lease holder = {0}, other = {0};
    const uint64_t s = 1000000000;
    assert_int_equal(plan_lease_step_lazily(&holder, 0, false, false, 0), PLAN_LEASE_TAKE);
    for (uint64_t at = 0; at < 20 * s; at += s) {
        assert_int_equal(plan_lease_step_lazily(&holder, 1, true, false, at), PLAN_LEASE_ACT);
        assert_int_equal(plan_lease_step_lazily(&other, 1, false, false, at), PLAN_LEASE_REGISTER);
    }
    assert_int_equal(plan_lease_step_lazily(&holder, 1, true, true, 20 * s), PLAN_LEASE_ACT);
    assert_int_equal(plan_lease_step_lazily(&holder, 1, true, true, 21 * s), PLAN_LEASE_RENEW);
    /* The time before the registration does not count. */
    assert_int_equal(plan_lease_step_lazily(&other, 1, false, true, 20 * s), PLAN_LEASE_WATCH);
    assert_int_equal(plan_lease_step_lazily(&other, 1, false, true, 25 * s), PLAN_LEASE_TAKE);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lease_is_taken_only_after_it_expires),
        cmocka_unit_test(lease_is_renewed_only_for_a_standby),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
