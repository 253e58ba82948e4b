/* Which tables are exempt from throttling, and how soon throttling ends. */
#include "core/fair/fair.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void a_table_is_light_beside_a_heavier_one_or_with_little_use(void **state) {
    (void)state;
    assert_true(fair_is_light(299, 600, 1000, 2));
    assert_false(fair_is_light(300, 600, 1000, 2));
    assert_true(fair_is_light(30, 30, 1000, 0));
    assert_false(fair_is_light(40, 40, 1000, 1));
}

static void equal_tables_that_fill_a_node_are_never_light(void **state) {
    (void)state;
    const uint64_t period_ns = 1000000000;
    for (size_t count = 1; count <= 10000; count++)
        assert_false(fair_is_light(period_ns / count, period_ns / count, period_ns, count));
}

static uint32_t relaxed(struct fair f, uint64_t busy_permille) {
    fair_relax(&f, busy_permille);
    return f.share;
}

static void only_an_idle_node_without_a_queue_doubles_its_share(void **state) {
    (void)state;
    assert_int_equal(relaxed((struct fair){.share = 100, .kept = FAIR_ALL}, 249), 200);
    assert_int_equal(relaxed((struct fair){.share = 600, .kept = FAIR_ALL}, 0), FAIR_ALL);
    assert_int_equal(relaxed((struct fair){.share = 100, .kept = FAIR_ALL}, 250), 100);
    assert_int_equal(relaxed((struct fair){.share = 100, .kept = FAIR_KEPT_MIN}, 0), 100);
    assert_int_equal(relaxed((struct fair){.share = 100, .kept = FAIR_ALL, .long_steps = 1}, 0),
                     100);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_table_is_light_beside_a_heavier_one_or_with_little_use),
        cmocka_unit_test(equal_tables_that_fill_a_node_are_never_light),
        cmocka_unit_test(only_an_idle_node_without_a_queue_doubles_its_share),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
