/* When a starting router becomes ready. The test replaces the clock, the worker's thread and what
 * the router knows about the cluster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "router/shell_serving.h"

#define MS_NS   UINT64_C(1000000)
#define WALL_MS UINT64_C(1700000000000)
#define NO_TIME "the storage nodes have not reported the cluster's time yet"

static struct world {
    struct serving serving;
    struct daemon_worker_config worker;
    uint64_t now_ns;
    uint64_t due_ns; /* of the worker's timer */
    bool storage_responds;
    uint64_t wall_ms;
} world;

uint64_t __wrap_daemon_now_ns(void) {
    return world.now_ns;
}

tc_err __wrap_daemon_worker_start(const struct daemon_worker_config *config,
                                  struct daemon_worker **ret_worker) {
    world.worker = *config;
    *ret_worker = NULL;
    return TC_OK;
}

bool __wrap_route_ready(struct route *r) {
    (void)r;
    return world.storage_responds;
}

uint64_t __wrap_route_served_ns(const struct route *r) {
    (void)r;
    return world.storage_responds ? world.now_ns : 0;
}

uint64_t __wrap_route_wall_ms(struct route *r) {
    (void)r;
    return world.wall_ms;
}

static int start_router(void **state) {
    (void)state;
    world = (struct world){.now_ns = MS_NS, .storage_responds = true};
    assert_int_equal(serving_start(&world.serving, (struct route *)&world), TC_OK);
    return 0;
}

static int stop_router(void **state) {
    (void)state;
    serving_stop(&world.serving);
    return 0;
}

static void advance_ms(uint64_t ms) {
    for (; ms > 0; ms--, world.now_ns += MS_NS)
        if (world.now_ns >= world.due_ns)
            world.due_ns = world.worker.run(world.worker.user, NULL, 0, world.now_ns);
}

static void expect_ready(void) {
    struct tc_buf why = {0};
    assert_true(serving_now(&world.serving, &why));
    assert_int_equal(why.len, 0);
}

static void expect_not_ready(const char *reason) {
    struct tc_buf why = {0};
    assert_false(serving_now(&world.serving, &why));
    tc_buf_append_u8(&why, 0);
    assert_string_equal((const char *)why.data, reason);
    tc_buf_deinit(&why);
}

static void a_router_is_ready_as_soon_as_it_knows_the_time(void **state) {
    (void)state;
    expect_not_ready(NO_TIME);
    advance_ms(SERVING_TIME_WAIT_MS / 2 + 1);
    expect_not_ready(NO_TIME);
    world.wall_ms = WALL_MS;
    advance_ms(SERVING_STARTUP_POLL_MS);
    expect_ready();
}

static void the_wait_is_limited_and_starts_with_the_first_response(void **state) {
    (void)state;
    world.storage_responds = false;
    advance_ms(SERVING_TIME_WAIT_MS + SERVING_WINDOW_MS);
    expect_not_ready("no metadata node knows the system group yet");
    world.storage_responds = true;
    advance_ms(SERVING_TIME_WAIT_MS);
    expect_not_ready(NO_TIME);
    advance_ms(SERVING_STARTUP_POLL_MS);
    expect_ready();
}

static void a_ready_router_does_not_wait_again(void **state) {
    (void)state;
    world.wall_ms = WALL_MS;
    advance_ms(1);
    expect_ready();
    world.wall_ms = 0;
    advance_ms(SERVING_TIME_WAIT_MS / 2);
    expect_ready();
}

#define ROUTER_TEST(test) cmocka_unit_test_setup_teardown(test, start_router, stop_router)

int main(void) {
    const struct CMUnitTest tests[] = {
        ROUTER_TEST(a_router_is_ready_as_soon_as_it_knows_the_time),
        ROUTER_TEST(the_wait_is_limited_and_starts_with_the_first_response),
        ROUTER_TEST(a_ready_router_does_not_wait_again),
    };
    return cmocka_run_group_tests_name("router_serving", tests, NULL, NULL);
}
