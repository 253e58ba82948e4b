/* Tests with two trackers, for stores 1 and 2, whose messages are delivered explicitly. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/support/support.h"

#include <string.h>

#define MS UINT64_C(1000000)

struct pair {
    struct support *one;
    struct support *two;
    uint32_t two_at_one; /* slots */
    uint32_t one_at_two;
};

static const uint8_t store_one[SUPPORT_UUID_BYTES] = {1};
static const uint8_t store_two[SUPPORT_UUID_BYTES] = {2};

static struct support *make(const uint8_t *store, uint64_t boot) {
    struct support_params p = {
        .boot = boot, .lease_ns = 1000 * MS, .beat_ns = 150 * MS, .suspect_ns = 500 * MS};
    struct support *s = NULL;
    memcpy(p.store, store, sizeof p.store);
    assert_int_equal(support_new(&p, &s), TC_OK);
    return s;
}

static int setup(void **state) {
    static struct pair p;
    p.one = make(store_one, 7);
    p.two = make(store_two, 9);
    p.two_at_one = support_hold(p.one, store_two);
    p.one_at_two = support_hold(p.two, store_one);
    *state = &p;
    return 0;
}

static int teardown(void **state) {
    struct pair *p = *state;
    support_free(p->one);
    support_free(p->two);
    return 0;
}

static struct support_beat next(struct support *s, uint64_t now_ns) {
    struct support_beat b;
    assert_true(support_next_beat(s, now_ns, &b));
    return b;
}

static struct support_ack heard(struct pair *p, uint64_t now_ns, const struct support_beat *b) {
    struct support_ack a;
    assert_int_equal(support_recv_beat(p->two, now_ns, b, &a), TC_OK);
    return a;
}

static void a_heartbeat_grants_a_lease(void **state) {
    struct pair *p = *state;
    struct support_beat b = next(p->one, 200 * MS);
    struct support_ack a = heard(p, 5000 * MS, &b);
    assert_int_equal(support_until_ns(p->two, p->one_at_two, 7), 6000 * MS);
    assert_int_equal(support_until_ns(p->two, p->one_at_two, 6), 0);
    assert_true(support_hears(p->two, p->one_at_two, 7, 5499 * MS));
    assert_false(support_hears(p->two, p->one_at_two, 7, 5500 * MS));
    support_recv_ack(p->one, 210 * MS, &a);
    assert_int_equal(support_echo_ns(p->one, p->two_at_one), 200 * MS);
    assert_int_equal(support_acker_boot(p->one, p->two_at_one), 9);
    assert_true(support_take_changed(p->one));
    assert_false(support_take_changed(p->one));
}

/* A process that was suspended receives queued heartbeats. They must not count as recent. */
static void a_delayed_heartbeat_keeps_its_send_time(void **state) {
    struct pair *p = *state;
    assert_int_equal(support_fresh_sent_ns(p->two, p->one_at_two, 7), 0);
    struct support_beat b = next(p->one, 200 * MS);
    heard(p, 5020 * MS, &b); /* clock offset 4800 ms, delay 20 ms */
    b = next(p->one, 400 * MS);
    heard(p, 5202 * MS, &b); /* delay 2 ms */
    assert_int_equal(support_fresh_sent_ns(p->two, p->one_at_two, 7), 5202 * MS);
    b = next(p->one, 600 * MS);
    heard(p, 9000 * MS, &b);
    assert_int_equal(support_fresh_ns(p->two, p->one_at_two, 7), 9000 * MS);
    assert_int_equal(support_fresh_sent_ns(p->two, p->one_at_two, 7), 5402 * MS);
}

static void an_older_heartbeat_is_dropped(void **state) {
    struct pair *p = *state;
    struct support_ack a;
    struct support_beat first = next(p->one, 200 * MS);
    struct support_beat second = next(p->one, 400 * MS);
    (void)heard(p, 1000 * MS, &second);
    assert_int_equal(support_recv_beat(p->two, 1001 * MS, &first, &a), TC_EINVAL);
    assert_int_equal(support_recv_beat(p->two, 1001 * MS, &second, &a), TC_EINVAL);
    second.to[0] = 3;
    second.sent_ns++;
    assert_int_equal(support_recv_beat(p->two, 1001 * MS, &second, &a), TC_EINVAL);
    assert_int_equal(support_until_ns(p->two, p->one_at_two, 7), 2000 * MS);
}

/* A member that missed a membership change does not know its leader's store yet. If it did not
 * respond, a quiet leader would wait for it forever. */
static void an_unknown_store_is_acknowledged(void **state) {
    struct pair *p = *state;
    struct support_ack a;
    struct support_beat b = next(p->one, 200 * MS);
    b.from[0] ^= 0x55;
    assert_int_equal(support_find(p->two, b.from), 0);
    assert_int_equal(support_recv_beat(p->two, 1000 * MS, &b, &a), TC_OK);
    assert_true(a.to_boot == b.boot && a.echo_ns == b.sent_ns && a.epoch == 1);
    assert_int_not_equal(support_find(p->two, b.from), 0);
    struct support_beat none;
    while (support_next_beat(p->two, 5000 * MS, &none))
        assert_memory_not_equal(none.to, b.from, sizeof b.from); /* no group holds that slot */
}

static void a_new_process_inherits_nothing(void **state) {
    struct pair *p = *state;
    struct support_beat b = next(p->one, 200 * MS);
    (void)heard(p, 1000 * MS, &b);
    b.boot = 8;
    b.sent_ns = 1;
    (void)heard(p, 1100 * MS, &b);
    assert_int_equal(support_until_ns(p->two, p->one_at_two, 7), 0);
    assert_int_equal(support_until_ns(p->two, p->one_at_two, 8), 2100 * MS);
    assert_int_equal(support_fresh_ns(p->two, p->one_at_two, 7), 0);
}

static void a_raised_epoch_voids_what_was_acknowledged(void **state) {
    struct pair *p = *state;
    struct support_beat b = next(p->one, 200 * MS);
    struct support_ack before = heard(p, 1000 * MS, &b);
    support_recv_ack(p->one, 210 * MS, &before);
    support_raise(p->two, p->one_at_two, 1);
    support_raise(p->two, p->one_at_two, 1); /* a second group, at the same epoch */
    assert_int_equal(support_epoch(p->two, p->one_at_two), 2);
    b = next(p->one, 400 * MS);
    struct support_ack after = heard(p, 1200 * MS, &b);
    support_recv_ack(p->one, 410 * MS, &after);
    assert_int_equal(support_acker_epoch(p->one, p->two_at_one), 2);
    support_recv_ack(p->one, 411 * MS, &before); /* late */
    assert_int_equal(support_acker_epoch(p->one, p->two_at_one), 2);
    assert_int_equal(support_echo_ns(p->one, p->two_at_one), 400 * MS);
}

static void a_clock_jump_voids_older_echoes(void **state) {
    struct pair *p = *state;
    struct support_beat b = next(p->one, 200 * MS);
    struct support_ack a = heard(p, 1000 * MS, &b);
    support_void(p->one, 300 * MS);
    support_recv_ack(p->one, 310 * MS, &a);
    assert_int_equal(support_echo_ns(p->one, p->two_at_one), 0);
}

static void wakes_are_listed_until_acknowledged(void **state) {
    struct pair *p = *state;
    struct support_beat first = next(p->one, 200 * MS);
    struct support_ack old = heard(p, 1000 * MS, &first);
    support_wake(p->one, p->two_at_one, (struct support_wake){.group_id = 5, .number = 3});
    struct support_beat b = next(p->one, 400 * MS);
    assert_int_equal(b.wake_count, 1);
    assert_int_equal(b.wakes[0].group_id, 5);
    support_recv_ack(p->one, 410 * MS, &old); /* acknowledges a heartbeat that did not list it */
    b = next(p->one, 500 * MS);
    assert_int_equal(b.wake_count, 1);
    struct support_ack a = heard(p, 1300 * MS, &b);
    support_recv_ack(p->one, 510 * MS, &a);
    b = next(p->one, 700 * MS);
    assert_int_equal(b.wake_count, 0);
}

static void a_partial_heartbeat_is_not_fresh(void **state) {
    struct pair *p = *state;
    for (uint64_t i = 0; i <= SUPPORT_WAKES_MAX; i++)
        support_wake(p->one, p->two_at_one, (struct support_wake){.group_id = i, .number = 1});
    struct support_beat b = next(p->one, 200 * MS);
    assert_true(b.partial);
    assert_int_equal(b.wake_count, SUPPORT_WAKES_MAX);
    struct support_ack a = heard(p, 1000 * MS, &b);
    assert_int_equal(support_fresh_ns(p->two, p->one_at_two, 7), 0);
    support_recv_ack(p->one, 210 * MS, &a);
    b = next(p->one, 400 * MS);
    assert_false(b.partial);
    assert_int_equal(b.wake_count, 1);
    assert_int_equal(b.wakes[0].group_id, SUPPORT_WAKES_MAX);
}

static void an_unreachable_peer_is_reported_once(void **state) {
    struct pair *p = *state;
    struct support_beat b = next(p->one, 200 * MS);
    (void)heard(p, 1000 * MS, &b);
    assert_true(support_take_changed(p->two));
    assert_int_equal(support_deadline_ns(p->two), 0); /* its own heartbeat is due */
    (void)next(p->two, 1000 * MS);
    support_drop(p->two, p->one_at_two);
    assert_int_equal(support_deadline_ns(p->two), 1500 * MS);
    support_tick(p->two, 1500 * MS);
    assert_true(support_take_changed(p->two));
    support_tick(p->two, 1600 * MS);
    assert_false(support_take_changed(p->two));
    assert_int_equal(support_deadline_ns(p->two), UINT64_MAX);
}

static void a_group_joins_the_node_heartbeats_in_two_steps(void **state) {
    struct pair *p = *state;
    for (uint64_t phase_ms = 0; phase_ms < 150; phase_ms++) {
        uint64_t at_ns = (1500 * (phase_ms + 1) + phase_ms) * MS;
        for (int step = 0; step < 2; step++) {
            uint64_t next_ns = support_schedule_group_beat(p->one, at_ns);
            assert_in_range(next_ns - at_ns, 75 * MS, 150 * MS);
            at_ns = next_ns;
        }
        (void)next(p->one, at_ns - MS);
        assert_int_equal(support_deadline_ns(p->one), at_ns);
    }
}

static void further_groups_keep_their_own_times(void **state) {
    struct pair *p = *state;
    for (int i = 0; i < SUPPORT_SHARED_BEATS_MAX; i++)
        assert_int_equal(support_schedule_group_beat(p->one, 160 * MS), 300 * MS);
    assert_int_equal(support_schedule_group_beat(p->one, 170 * MS), 320 * MS);
    assert_int_equal(support_schedule_group_beat(p->one, 320 * MS), 450 * MS);
}

int main(void) {
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(a_heartbeat_grants_a_lease),
        T(an_older_heartbeat_is_dropped),
        T(a_delayed_heartbeat_keeps_its_send_time),
        T(an_unknown_store_is_acknowledged),
        T(a_new_process_inherits_nothing),
        T(a_raised_epoch_voids_what_was_acknowledged),
        T(a_clock_jump_voids_older_echoes),
        T(wakes_are_listed_until_acknowledged),
        T(a_partial_heartbeat_is_not_fresh),
        T(an_unreachable_peer_is_reported_once),
        T(a_group_joins_the_node_heartbeats_in_two_steps),
        T(further_groups_keep_their_own_times),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
