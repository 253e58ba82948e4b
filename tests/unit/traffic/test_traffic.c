#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "proto/arena.h"
#include "telemetry/traffic/history.h"

#include <math.h>
#include <stdio.h>

static const uint64_t START_S = 1800000000; /* a multiple of every step */
static struct tc_arena arena;
static struct traffic *history;

static int setup(void **state) {
    (void)state;
    history = traffic_new(0);
    return 0;
}

static int teardown(void **state) {
    (void)state;
    traffic_free(history);
    tc_arena_deinit(&arena);
    return 0;
}

static void record(const char *table, uint64_t after_s, uint64_t took_us) {
    const struct traffic_event event = {
        .table = tc_slice_str(table), .counts = {[TRAFFIC_REQUESTS] = 1}, .took_us = took_us};
    traffic_record(history, &event, START_S + after_s);
}

static Tercet__Pb__TrafficReply *fetch(const char *table, const char *index, uint32_t minutes,
                                       uint64_t after_s) {
    Tercet__Pb__TrafficRequest request = TERCET__PB__TRAFFIC_REQUEST__INIT;
    request.table = proto_arena_text(&arena, tc_slice_str(table));
    request.index = proto_arena_text(&arena, tc_slice_str(index));
    request.minutes = minutes;
    return traffic_read(history, &request, (START_S + after_s) * 1000, after_s * 1000, &arena);
}

static uint64_t sum(const Tercet__Pb__TrafficReply *reply, enum traffic_counter counter) {
    uint64_t total = 0;
    for (size_t i = 0; i < reply->n_steps; i++)
        total += reply->steps[i]->counts[counter];
    return total;
}

static void periods_keep_their_steps_and_forget_older_ones(void **state) {
    (void)state;
    const uint64_t day_s = 86400;
    for (uint64_t s = 0; s <= day_s; s++)
        record("music", s, 100);
    for (size_t i = 0; i < TRAFFIC_PERIODS; i++) {
        const uint32_t minutes = traffic_periods[i].minutes;
        const Tercet__Pb__TrafficReply *reply = fetch("music", "", minutes, day_s);
        assert_int_equal(sum(reply, TRAFFIC_REQUESTS), minutes * 60 + 1);
        assert_int_equal(reply->steps[0]->counts[TRAFFIC_REQUESTS], traffic_periods[i].step_s);
        assert_int_equal(reply->n_windows, minutes / 5 + 1);
    }
    assert_int_equal(fetch("music", "", 360, 2 * day_s)->n_steps, 0);
    assert_null(fetch("music", "", 7, day_s));
}

static void the_total_counts_a_batch_once_and_includes_indexes(void **state) {
    (void)state;
    const struct traffic_event second_table = {
        .table = TC_SLICE_LIT("books"), .counts = {[TRAFFIC_REQUESTS] = 1}, .is_repeat = true};
    const struct traffic_event index = {.table = TC_SLICE_LIT("books"),
                                        .index = TC_SLICE_LIT("by-year"),
                                        .counts = {[TRAFFIC_WRITE_MU] = 2000}};
    record("music", 0, 100);
    traffic_record(history, &second_table, START_S);
    traffic_record(history, &index, START_S);
    assert_int_equal(sum(fetch("", "", 15, 1), TRAFFIC_REQUESTS), 1);
    assert_int_equal(sum(fetch("books", "", 15, 1), TRAFFIC_REQUESTS), 1);
    assert_int_equal(sum(fetch("", "", 15, 1), TRAFFIC_WRITE_MU), 2000);
    assert_int_equal(sum(fetch("books", "", 15, 1), TRAFFIC_WRITE_MU), 0);
    assert_int_equal(sum(fetch("books", "by-year", 15, 1), TRAFFIC_WRITE_MU), 2000);
}

static void a_full_history_admits_watched_tables_and_reports_the_gap(void **state) {
    (void)state;
    for (unsigned i = 0; i < 10000; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "t%u", i);
        record(name, 10, 100);
    }
    assert_int_equal(sum(fetch("", "", 15, 20), TRAFFIC_REQUESTS), 10000);
    assert_int_equal(fetch("t0", "", 15, 20)->known_for_ms, 20000);
    assert_int_equal(fetch("t9999", "", 15, 20)->known_for_ms, 10000);
    record("t9999", 21, 100);
    assert_int_equal(sum(fetch("t9999", "", 15, 22), TRAFFIC_REQUESTS), 1);
    assert_int_equal(sum(fetch("t0", "", 15, 22), TRAFFIC_REQUESTS), 1);
    assert_int_equal(sum(fetch("t1", "", 15, 22), TRAFFIC_REQUESTS), 0); /* it was replaced */

    record("late", 10 + TRAFFIC_IDLE_S, 100);
    assert_int_equal(sum(fetch("late", "", 15, 11 + TRAFFIC_IDLE_S), TRAFFIC_REQUESTS), 1);
}

static void merged_quantiles_weigh_routers_by_their_requests(void **state) {
    (void)state;
    static struct traffic_ring ring = {.step_s = 10};
    const struct traffic_span span = traffic_ring_span(&ring, START_S, 15);
    for (unsigned i = 0; i < 980; i++)
        record("fast", 0, 1000);
    for (unsigned i = 0; i < 20; i++)
        record("slow", 3600, 500000); /* as if by a router whose clock is an hour ahead */
    const Tercet__Pb__TrafficReply *fast = fetch("fast", "", 15, 0),
                                   *slow = fetch("slow", "", 15, 3600);
    assert_true(isnan(traffic_step_latency_us(traffic_ring_at(&ring, START_S), 0.5)));
    traffic_ring_merge(&ring, span, -1, fast->steps, fast->n_steps);
    traffic_ring_merge(&ring, span, 3601, slow->steps, slow->n_steps);
    const struct traffic_step *step = traffic_ring_at(&ring, START_S);
    assert_int_equal(step->counts[TRAFFIC_REQUESTS], 1000);
    const double p50_us = traffic_step_latency_us(step, 0.5),
                 p99_us = traffic_step_latency_us(step, 0.99);
    assert_true(p50_us > 750 && p50_us < 1250);
    assert_true(p99_us > 375000 && p99_us < 625000);
    traffic_ring_deinit(&ring);
}

static void merge_ignores_what_it_does_not_know(void **state) {
    (void)state;
    static struct traffic_ring ring = {.step_s = 10};
    const struct traffic_span span = traffic_ring_span(&ring, START_S, 15);
    uint64_t counts[1000] = {7};
    uint32_t latencies[1000] = {[999] = 7};
    Tercet__Pb__TrafficStep step = {.start_s = START_S,
                                    .counts = counts,
                                    .n_counts = 1000,
                                    .latencies = latencies,
                                    .n_latencies = 1000};
    Tercet__Pb__TrafficStep same_slot = {.start_s = START_S + UINT64_C(10) * TRAFFIC_RING_STEPS};
    traffic_ring_merge(&ring, span, 0, (Tercet__Pb__TrafficStep *[]){&step, &same_slot}, 2);
    assert_int_equal(traffic_ring_at(&ring, START_S)->counts[TRAFFIC_REQUESTS], 7);
    traffic_ring_deinit(&ring);
}

static void reasons_have_the_names_of_dynamodb(void **state) {
    (void)state;
    assert_string_equal(traffic_reason_name(traffic_reason(TRAFFIC_LIMIT_KEY_RANGE, false, true)),
                        "TableWriteKeyRangeThroughputExceeded");
    assert_string_equal(traffic_reason_name(traffic_reason(TRAFFIC_LIMIT_ON_DEMAND, true, false)),
                        "IndexReadMaxOnDemandThroughputExceeded");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(periods_keep_their_steps_and_forget_older_ones, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(the_total_counts_a_batch_once_and_includes_indexes, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_full_history_admits_watched_tables_and_reports_the_gap,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(merged_quantiles_weigh_routers_by_their_requests, setup,
                                        teardown),
        cmocka_unit_test(merge_ignores_what_it_does_not_know),
        cmocka_unit_test(reasons_have_the_names_of_dynamodb),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
