#include "core/clocks/clocks.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define MS   INT64_C(1000000)
#define S    (1000 * MS)
#define HOUR (3600 * S)
#define YEAR (365 * 24 * HOUR)
#define WALL (INT64_C(1700000000) * S) /* wall time at monotonic time 0 */
#define AT   (100 * S)

/* Record a response at `now` from a peer whose clock is `ahead` of the true time. */
static void hear(struct clocks *c, uint32_t peer, int64_t now, int64_t rtt, int64_t ahead) {
    clocks_hear(c, peer, (uint64_t)(now - rtt), (uint64_t)now,
                (uint64_t)(WALL + now - rtt / 2 + ahead));
}

/* Return the error of the cluster time if the local clock is `ahead` of the true time. */
static int64_t error_at(const struct clocks *c, int64_t now, int64_t ahead) {
    return (int64_t)clocks_wall_ns(c, (uint64_t)now, (uint64_t)(WALL + now + ahead)) - WALL - now;
}

static struct clocks_verdict verdict(const struct clocks *c, int64_t now, int64_t ahead) {
    return clocks_judge(c, (uint64_t)now, (uint64_t)(WALL + now + ahead));
}

static void without_peers_the_local_clock_is_used(void **state) {
    struct clocks c = {0};
    (void)state;
    assert_false(clocks_answered(&c));
    assert_int_equal(error_at(&c, AT, 2 * HOUR), 2 * HOUR);
    clocks_hear(&c, 1, (uint64_t)AT, (uint64_t)AT, 0); /* a peer that reports no time */
    assert_true(clocks_answered(&c));
    assert_int_equal(error_at(&c, AT, -YEAR), -YEAR);
    assert_int_equal(verdict(&c, AT, -YEAR).state, CLOCKS_ALONE);
    clocks_deinit(&c);
}

/* If one of three clocks is wrong by any amount, no node's time moves by more than a round trip. */
static void one_wrong_clock_is_outvoted(void **state) {
    const int64_t offs[] = {2 * HOUR, -2 * HOUR, 10 * YEAR, -10 * YEAR, 3 * S, -3 * S};
    (void)state;
    for (size_t i = 0; i < sizeof offs / sizeof offs[0]; i++) {
        struct clocks c = {0};
        hear(&c, 1, AT, MS, 0);
        hear(&c, 2, AT, MS, 0);
        assert_in_range(error_at(&c, AT, offs[i]) + MS, 0, MS);
        assert_int_equal(verdict(&c, AT, offs[i]).state, CLOCKS_WRONG);
        assert_in_range(verdict(&c, AT, offs[i]).off_ns - offs[i] + MS, 0, 2 * MS);
        hear(&c, 2, AT + MS, MS, offs[i]); /* the peer's clock jumps instead */
        assert_in_range(error_at(&c, AT + MS, 0) + MS, 0, MS);
        assert_int_equal(verdict(&c, AT + MS, 0).state, CLOCKS_AGREED);
        assert_int_equal(verdict(&c, AT + MS, 0).off_ns, 0);
        clocks_deinit(&c);
    }
}

static void of_two_clocks_the_earlier_one_counts(void **state) {
    struct clocks c = {0};
    (void)state;
    hear(&c, 1, AT, MS, 0);
    assert_in_range(error_at(&c, AT, 2 * HOUR) + MS, 0, MS);
    assert_int_equal(verdict(&c, AT, 2 * HOUR).state, CLOCKS_APART);
    assert_int_equal(error_at(&c, AT, -2 * HOUR), -2 * HOUR);
    assert_int_equal(verdict(&c, AT, -2 * HOUR).state, CLOCKS_APART);
    assert_int_equal(verdict(&c, AT, -S).state, CLOCKS_AGREED);
    clocks_deinit(&c);
}

/* Two against two, as with two nodes on one machine: no node can tell which half is right. */
static void two_against_two_are_apart(void **state) {
    (void)state;
    struct clocks c = {0};
    hear(&c, 1, AT, 1, -2 * HOUR);
    hear(&c, 2, AT, 1, 0);
    hear(&c, 3, AT, 1, 0);
    assert_int_equal(verdict(&c, AT, -2 * HOUR).state, CLOCKS_APART);
    assert_int_equal(verdict(&c, AT, 0).state, CLOCKS_AGREED);
    clocks_deinit(&c);
    c = (struct clocks){0};
    hear(&c, 1, AT, 1, -2 * HOUR);
    hear(&c, 2, AT, 1, -2 * HOUR);
    hear(&c, 3, AT, 1, 0);
    assert_int_equal(verdict(&c, AT, 0).state, CLOCKS_APART);
    clocks_deinit(&c);
}

static void of_six_clocks_two_may_be_wrong(void **state) {
    struct clocks c = {0};
    (void)state;
    hear(&c, 1, AT, MS, YEAR);
    for (uint32_t peer = 2; peer <= 5; peer++)
        hear(&c, peer, AT, MS, 0);
    assert_in_range(error_at(&c, AT, YEAR) + MS, 0, MS);
    hear(&c, 1, AT, MS, -YEAR);
    assert_in_range(error_at(&c, AT, -YEAR) + MS, 0, MS);
    clocks_deinit(&c);
}

/* A slow response is imprecise, so the earlier, more precise measurement is kept. */
static void a_slow_response_does_not_replace_a_fast_one(void **state) {
    struct clocks c = {0};
    (void)state;
    hear(&c, 1, AT, MS, 0);
    hear(&c, 2, AT, MS, 0);
    hear(&c, 1, AT + 4 * S, 4 * S, 0);
    hear(&c, 2, AT + 4 * S, 4 * S, 0);
    assert_in_range(error_at(&c, AT + 4 * S, HOUR) + MS, 0, MS);
    hear(&c, 1, AT + 20 * S, 4 * S, 0);
    hear(&c, 2, AT + 20 * S, 4 * S, 0);
    assert_in_range(error_at(&c, AT + 20 * S, HOUR) + 4 * S, 0, 4 * S);
    assert_int_equal(verdict(&c, AT + 20 * S, 3 * S).state, CLOCKS_AGREED);
    clocks_deinit(&c);
}

static void an_unreachable_peer_counts_for_an_hour(void **state) {
    struct clocks c = {0};
    (void)state;
    hear(&c, 1, AT, MS, 0);
    hear(&c, 2, AT, MS, 0);
    hear(&c, 1, AT + HOUR / 2, MS, 0);
    assert_in_range(error_at(&c, AT + HOUR / 2, -YEAR) + MS, 0, MS);
    hear(&c, 1, AT + 2 * HOUR, MS, 0);
    assert_int_equal(error_at(&c, AT + 2 * HOUR, -YEAR), -YEAR);
    assert_int_equal(verdict(&c, AT + 2 * HOUR, -YEAR).state, CLOCKS_APART);
    clocks_deinit(&c);
}

static void impossible_measurements_are_ignored(void **state) {
    struct clocks c = {0};
    (void)state;
    clocks_hear(&c, 1, AT + 1, AT, WALL);
    clocks_hear(&c, 1, AT, AT, UINT64_MAX);
    clocks_hear(&c, 1, AT, UINT64_MAX, WALL);
    assert_false(clocks_answered(&c));
    clocks_deinit(&c);
}

/* A machine with a wrong clock gets a new disk twice, and appears as a new peer each time. */
static void a_replaced_peer_does_not_count_twice(void **state) {
    const int64_t offs[] = {2 * HOUR, -2 * HOUR};
    (void)state;
    for (size_t i = 0; i < sizeof offs / sizeof offs[0]; i++) {
        struct clocks c = {0};
        hear(&c, 1, AT, MS, 0);
        clocks_locate(&c, 1, /* address= */ 100);
        for (uint32_t peer = 2; peer <= 4; peer++) {
            hear(&c, peer, AT + peer * S, MS, offs[i]);
            clocks_locate(&c, peer, /* address= */ 200);
            assert_in_range(error_at(&c, AT + peer * S, 0) + MS, 0, 2 * MS);
            assert_int_equal(verdict(&c, AT + peer * S, 0).state, CLOCKS_AGREED);
        }
        clocks_deinit(&c);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_peers_the_local_clock_is_used),
        cmocka_unit_test(one_wrong_clock_is_outvoted),
        cmocka_unit_test(of_two_clocks_the_earlier_one_counts),
        cmocka_unit_test(two_against_two_are_apart),
        cmocka_unit_test(of_six_clocks_two_may_be_wrong),
        cmocka_unit_test(a_slow_response_does_not_replace_a_fast_one),
        cmocka_unit_test(an_unreachable_peer_counts_for_an_hour),
        cmocka_unit_test(a_replaced_peer_does_not_count_twice),
        cmocka_unit_test(impossible_measurements_are_ignored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
