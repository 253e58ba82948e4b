#include "base/prng.h"
#include "core/clocks/clocks.h"
#include "core/clocks/follower.h"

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

/* ---- the follower, whose times are in milliseconds */

static int64_t follower_error(const struct clocks_follower *f, int64_t now) {
    return (int64_t)clocks_follower_wall_ms(f, (uint64_t)now) - WALL / MS - now;
}

/* Deliver a push that is `behind` the true time, and return the follower's error afterwards. */
static int64_t push(struct clocks_follower *f, int64_t now, int64_t behind) {
    clocks_follower_hear_push(f, (uint64_t)now, (uint64_t)(WALL / MS + now - behind));
    return follower_error(f, now);
}

static bool respond(struct clocks_follower *f, int64_t now, int64_t rtt, int64_t behind) {
    return clocks_follower_hear_response(f, (uint64_t)(now - rtt), (uint64_t)now,
                                         (uint64_t)(WALL / MS + now - behind));
}

static void delayed_pushes_never_set_a_follower_back(void **state) {
    struct tc_prng p = tc_prng(1);
    struct clocks_follower f = {0};
    (void)state;
    int64_t error = push(&f, 0, 500);
    for (int64_t i = 1; i < 10000; i++) { /* one push per second; every fifth is prompt */
        const uint64_t limit = i % 5 == 0 ? CLOCKS_FOLLOWER_AGREE_MS : CLOCKS_FOLLOWER_JUMP_MS;
        const int64_t delay = (int64_t)(tc_prng_u64(&p) % limit), before = error;
        error = push(&f, i * 1000, delay);
        assert_true(error >= before && error >= -delay && error <= 0);
    }
}

static void delayed_responses_never_set_a_follower_back(void **state) {
    struct tc_prng p = tc_prng(1);
    struct clocks_follower f = {0};
    (void)state;
    int64_t before = INT64_MIN;
    for (int64_t now = 100000; now < 10000000; now += 1000) {
        const int64_t rtt = (int64_t)(tc_prng_u64(&p) % 500);
        const int64_t delay = (int64_t)(tc_prng_u64(&p) % (uint64_t)(rtt + 1));
        assert_int_equal(respond(&f, now, rtt, delay), rtt <= CLOCKS_FOLLOWER_AGREE_MS);
        const int64_t error = follower_error(&f, now);
        assert_true(error >= before && error >= -delay && error <= 0);
        before = error;
    }
}

static void a_follower_goes_back_with_the_cluster_time(void **state) {
    const int64_t wait = CLOCKS_FOLLOWER_WAIT_MS, jump = CLOCKS_FOLLOWER_JUMP_MS;
    struct clocks_follower f = {0};
    (void)state;
    assert_int_equal(push(&f, 0, 0), 0);
    assert_int_equal(push(&f, wait, 900), 0);
    assert_int_equal(push(&f, 9 * wait, 700), 0); /* two pushes are too few */
    assert_int_equal(push(&f, 9 * wait, 800), -700);
    for (int i = 0; i < 10; i++)
        assert_int_equal(push(&f, 10 * wait + i, 900), -700); /* a burst is too short */
    assert_int_equal(push(&f, 11 * wait, 900), -900);
    assert_int_equal(push(&f, 11 * wait, 901 + jump), -901 - jump);
    assert_int_equal(push(&f, 11 * wait, 0), 0);

    for (int i = 0; i < 10; i++) { /* two of three sources lag */
        assert_true(respond(&f, 12 * wait, 2, 2 + CLOCKS_FOLLOWER_AGREE_MS));
        assert_false(respond(&f, 12 * wait, 2, 300));
        assert_false(respond(&f, 12 * wait, 2, 400));
        assert_int_equal(follower_error(&f, 12 * wait), 0);
    }
    assert_false(respond(&f, 12 * wait, 2, 500));
    assert_int_equal(follower_error(&f, 12 * wait), -300);
}

static void a_follower_ignores_impossible_times(void **state) {
    struct clocks_follower f = {0};
    (void)state;
    clocks_follower_hear_push(&f, 1, 0);
    clocks_follower_hear_push(&f, 1, INT64_MAX);
    assert_false(clocks_follower_hear_response(&f, 1, 1, 0));
    assert_false(clocks_follower_hear_response(&f, 1, 1, UINT64_MAX));
    assert_int_equal(clocks_follower_wall_ms(&f, 1), 0);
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
        cmocka_unit_test(delayed_pushes_never_set_a_follower_back),
        cmocka_unit_test(delayed_responses_never_set_a_follower_back),
        cmocka_unit_test(a_follower_goes_back_with_the_cluster_time),
        cmocka_unit_test(a_follower_ignores_impossible_times),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
