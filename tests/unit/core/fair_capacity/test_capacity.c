/* The capacity estimate, and the loads from which none may be derived. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/fair/capacity.h"

/* Serve these units per second for one window, and return the estimate. */
static uint64_t serve(struct fair_capacity *c, uint64_t reads, uint64_t writes, uint64_t percent) {
    for (int ms = 0; ms < FAIR_CAPACITY_WINDOW_MS; ms += 100) {
        fair_capacity_charge(c, reads * 100, /* write= */ false);
        fair_capacity_charge(c, writes * 100, /* write= */ true);
        fair_capacity_step(c, percent * 1000000, 100);
    }
    return fair_capacity_units(c);
}

static void a_store_that_requests_never_kept_busy_has_no_estimate(void **state) {
    (void)state;
    struct fair_capacity c = {0};
    assert_int_equal(serve(&c, 0, 0, 0), 0);
    assert_int_equal(serve(&c, 5, 5, 100), 0); /* canaries beside background work */
    assert_int_equal(serve(&c, 5000, 0, 20), 0);
    assert_int_equal(serve(&c, 5000, 0, 0), 0);
}

static void a_store_on_a_saturated_machine_has_an_estimate(void **state) {
    (void)state;
    struct fair_capacity c = {0};
    assert_int_equal(serve(&c, 0, 12000, 30), 120000);
}

static void time_spent_waiting_for_a_cpu_is_not_spare(void **state) {
    (void)state;
    const uint64_t percent_ns = FAIR_CAPACITY_WINDOW_MS * UINT64_C(10000);
    struct fair_capacity c = {.starved_ns = 90 * percent_ns};
    assert_int_equal(serve(&c, 12000, 0, 30), 12000); /* never less than what it has served */
    c.starved_ns += 50 * percent_ns;
    assert_int_equal(serve(&c, 12000, 0, 30), 15000);
}

static void the_best_window_counts_until_it_expires(void **state) {
    (void)state;
    struct fair_capacity c = {0};
    assert_int_equal(serve(&c, 10000, 10000, 80), 50000);
    assert_int_equal(serve(&c, 4000, 0, 100), 50000);
    assert_int_equal(serve(&c, 6000, 0, 10), 60000);
    fair_capacity_step(&c, 0, FAIR_CAPACITY_PERIOD_MS);
    assert_int_equal(serve(&c, 20000, 0, 120), 60000);
    fair_capacity_step(&c, 0, FAIR_CAPACITY_PERIOD_MS);
    assert_int_equal(fair_capacity_units(&c), 20000);
    fair_capacity_step(&c, 0, FAIR_CAPACITY_PERIOD_MS);
    assert_int_equal(fair_capacity_units(&c), 0);
}

static void the_largest_zone_is_left_out(void **state) {
    (void)state;
    struct fair_capacity_store stores[6] = {0};
    for (size_t i = 0; i < 6; i++)
        stores[i].zone = tc_slice(&"babcba"[i], 1);
    assert_int_equal(fair_capacity_zone_down(stores, 0), 0);
    assert_int_equal(fair_capacity_zone_down(stores, 6), 0);
    stores[0].units = 4000;
    stores[3].units = 50000;
    assert_int_equal(fair_capacity_zone_down(stores, 6), 150000);
    stores[0].in_leader_zone = stores[1].in_leader_zone =
        true; /* zone a, now that they are sorted */
    assert_int_equal(fair_capacity_zone_down(stores, 6), 100000);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_store_that_requests_never_kept_busy_has_no_estimate),
        cmocka_unit_test(a_store_on_a_saturated_machine_has_an_estimate),
        cmocka_unit_test(time_spent_waiting_for_a_cpu_is_not_spare),
        cmocka_unit_test(the_best_window_counts_until_it_expires),
        cmocka_unit_test(the_largest_zone_is_left_out),
    };
    return cmocka_run_group_tests_name("fair capacity", tests, NULL, NULL);
}
