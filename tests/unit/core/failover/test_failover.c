#include "core/failover/failover.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define SECOND_NS UINT64_C(1000000000)
#define RETRY_NS  (FAILOVER_RETRY_MS * UINT64_C(1000000))

enum {
    KEYS = 3000,
};

static const struct failover_servers three = {.count = 3, .ids = {11, 22, 33}};

static uint64_t choose(struct failover *f, const struct failover_servers *servers, uint64_t key,
                       uint64_t now_ns) {
    return servers->ids[failover_choose(f, servers, key, now_ns)];
}

static void a_request_can_ask_for_the_first_server(void **state) {
    (void)state;
    struct failover f = {0};
    const struct failover_servers reversed = {.count = 3, .ids = {33, 22, 11}};
    assert_int_equal(choose(&f, &three, FAILOVER_KEY_FIRST, SECOND_NS), 11);
    assert_int_equal(choose(&f, &reversed, FAILOVER_KEY_FIRST, SECOND_NS), 33);
}

static void a_failed_server_is_retried_with_one_request(void **state) {
    (void)state;
    struct failover f = {0};
    failover_failed(&f, 11, SECOND_NS);
    assert_int_equal(choose(&f, &three, FAILOVER_KEY_FIRST, SECOND_NS + RETRY_NS), 22);
    uint64_t later_ns = 2 * SECOND_NS + RETRY_NS;
    assert_int_equal(choose(&f, &three, FAILOVER_KEY_FIRST, later_ns), 11);
    assert_int_equal(choose(&f, &three, FAILOVER_KEY_FIRST, later_ns), 22);
    failover_succeeded(&f, 11);
    assert_int_equal(choose(&f, &three, FAILOVER_KEY_FIRST, later_ns), 11);
}

static void servers_take_turns_when_all_have_failed(void **state) {
    (void)state;
    struct failover f = {0};
    for (size_t i = 0; i < three.count; i++)
        failover_failed(&f, three.ids[i], SECOND_NS + i);
    for (uint64_t i = 0; i < 9; i++)
        assert_int_equal(choose(&f, &three, 7, 2 * SECOND_NS + i), three.ids[i % 3]);
}

static void keys_are_shared_evenly_in_any_order(void **state) {
    (void)state;
    const struct failover_servers reversed = {.count = 3, .ids = {33, 22, 11}};
    struct failover f = {0};
    size_t counts[3] = {0};
    for (uint64_t key = 1; key <= KEYS; key++) {
        size_t at = failover_choose(&f, &three, key, SECOND_NS);
        assert_int_equal(choose(&f, &reversed, key, SECOND_NS), three.ids[at]);
        counts[at]++;
    }
    for (size_t i = 0; i < 3; i++)
        assert_in_range(counts[i], KEYS * 3 / 10, KEYS * 4 / 10);
}

static void a_server_that_fails_or_leaves_moves_only_its_keys(void **state) {
    (void)state;
    const struct failover_servers fewer = {.count = 2, .ids = {11, 33}};
    struct failover healthy = {0}, degraded = {0};
    failover_failed(&degraded, 22, SECOND_NS);
    for (uint64_t key = 1; key <= KEYS; key++) {
        uint64_t before = choose(&healthy, &three, key, SECOND_NS);
        uint64_t after = choose(&healthy, &fewer, key, SECOND_NS);
        assert_true(before == 22 || after == before);
        assert_int_equal(choose(&degraded, &three, key, SECOND_NS), after);
    }
}

static void removed_servers_do_not_crowd_out_a_new_failure(void **state) {
    (void)state;
    struct failover f = {0};
    for (uint64_t id = 100; id < 100 + 3 * FAILOVER_SERVERS_MAX; id++)
        failover_failed(&f, id, SECOND_NS + id);
    failover_failed(&f, 11, 2 * SECOND_NS);
    failover_failed(&f, 22, 3 * SECOND_NS);
    assert_int_equal(choose(&f, &three, FAILOVER_KEY_FIRST, 4 * SECOND_NS), 33);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_request_can_ask_for_the_first_server),
        cmocka_unit_test(a_failed_server_is_retried_with_one_request),
        cmocka_unit_test(servers_take_turns_when_all_have_failed),
        cmocka_unit_test(keys_are_shared_evenly_in_any_order),
        cmocka_unit_test(a_server_that_fails_or_leaves_moves_only_its_keys),
        cmocka_unit_test(removed_servers_do_not_crowd_out_a_new_failure),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
