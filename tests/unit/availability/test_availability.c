/* Reports add up to the same daily totals even if they are retried, reordered or interrupted. */
#include "base/prng.h"
#include "env/sim/sim.h"
#include "proto/bytes.h"
#include "telemetry/availability/archive/archive.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define OK(call) assert_int_equal(call, TC_OK)

enum {
    DAY = 20000,
    HOUR = DAY * 24,
    DEADLINE = HOUR + 24 + AVAILABILITY_LATE_HOURS,
};

static struct sim_fs *fs;
static struct objstore *store;

static int setup(void **state) {
    (void)state;
    fs = sim_fs_new(1);
    OK(tc_fs_mkdir(sim_fs_fs(fs), "store"));
    OK(objstore_dir_new(sim_fs_fs(fs), "store", &store));
    return 0;
}

static int teardown(void **state) {
    (void)state;
    objstore_free(store);
    sim_fs_free(fs);
    return 0;
}

/* The report with sequence number n has 100 n requests and n failures in its hour's first window,
 * and n requests in the second. */
static tc_err store_report(uint64_t reporter, uint32_t hour, uint32_t n, uint64_t now_hour) {
    Tercet__Pb__AvailabilityReport r = TERCET__PB__AVAILABILITY_REPORT__INIT;
    struct availability_tally t = {.day = hour / 24};
    struct tc_buf counts = {0};
    uint32_t window = hour % 24 * AVAILABILITY_HOUR_WINDOWS;
    availability_tally_add(&t, "router", TC_SLICE_LIT("things"), window + 1,
                           (struct availability_count){n, 0});
    availability_tally_add(&t, "router", TC_SLICE_LIT("things"), window,
                           (struct availability_count){UINT64_C(100) * n, n});
    availability_tally_pack(&t, /* as_totals= */ false, &counts);
    r.reporter = reporter;
    r.hour = hour;
    r.sequence = n;
    r.counts = proto_bytes(tc_buf_slice(&counts));
    tc_err err = availability_archive_store(store, &r, now_hour);
    availability_tally_deinit(&t);
    tc_buf_deinit(&counts);
    return err;
}

static void expect_totals(uint64_t sum_of_n, uint32_t damaged_reports) {
    struct tc_buf totals = {0};
    uint64_t requests = 0, failed = 0;
    OK(availability_archive_read(store, DAY, &totals));
    Tercet__Pb__AvailabilityDay *day = availability_unpack(tc_buf_slice(&totals), DAY);
    assert_int_equal(day->damaged_reports, damaged_reports);
    assert_int_equal(day->n_rows, 1);
    for (size_t i = 0; i < day->rows[0]->n_windows; i++) {
        requests += day->rows[0]->windows[i]->requests;
        failed += day->rows[0]->windows[i]->failed;
    }
    assert_int_equal(requests, 100 * sum_of_n);
    assert_int_equal(failed, sum_of_n);
    assert_int_equal(day->rows[0]->clean_requests, sum_of_n);
    tercet__pb__availability_day__free_unpacked(day, NULL);
    tc_buf_deinit(&totals);
}

static void count_key(void *user, const char *key, uint64_t size_bytes) {
    (void)key;
    (void)size_bytes;
    ++*(size_t *)user;
}

static size_t count_objects(const char *prefix) {
    size_t count = 0;
    bool more = false;
    OK(objstore_list(store, prefix, NULL, count_key, &count, &more));
    return count;
}

static void the_latest_report_of_each_hour_counts(void **state) {
    (void)state;
    struct tc_prng prng = tc_prng(7);
    uint32_t highest[3][24] = {{0}};
    uint64_t sum = 0;
    for (int i = 0; i < 400; i++) {
        uint64_t reporter = tc_prng_below(&prng, 3);
        uint32_t hour = (uint32_t)tc_prng_below(&prng, 24),
                 n = 1 + (uint32_t)tc_prng_below(&prng, 12);
        OK(store_report(reporter, HOUR + hour, n, HOUR + 24));
        sum += n > highest[reporter][hour] ? n - highest[reporter][hour] : 0;
        highest[reporter][hour] = n > highest[reporter][hour] ? n : highest[reporter][hour];
    }
    expect_totals(sum, 0);
    assert_true(count_objects("availability/") <= 72);
}

static void a_day_is_closed_after_its_deadline(void **state) {
    (void)state;
    OK(store_report(1, HOUR + 23, 5, DEADLINE - 1));
    OK(store_report(1, HOUR + 24, 9, DEADLINE));
    assert_int_equal(store_report(2, HOUR + 23, 1, DEADLINE), TC_ESTALE);
    OK(availability_archive_close_days(store, DEADLINE));
    assert_int_equal(count_objects("availability/days/"), 0);
    OK(availability_archive_close_days(store, DEADLINE + 1));
    assert_int_equal(count_objects("availability/days/"), 1);
    assert_int_equal(count_objects("availability/reports/"), 1);
    expect_totals(5, 0);
}

static void closing_survives_a_crash_at_any_write(void **state) {
    tc_err err = TC_EIO;
    for (uint64_t writes = 0; err != TC_OK; writes++) {
        for (uint32_t hour = 0; hour < 3; hour++)
            OK(store_report(1, HOUR + hour, 2, HOUR + 3));
        sim_fs_crash_after(fs, writes);
        err = availability_archive_close_days(store, DEADLINE + 1);
        sim_fs_crash(fs);
        expect_totals(6, 0);
        OK(availability_archive_close_days(store, DEADLINE + 1));
        expect_totals(6, 0);
        assert_int_equal(count_objects("availability/"), 1);
        teardown(state);
        setup(state);
    }
}

static void a_damaged_report_is_counted_as_such(void **state) {
    (void)state;
    OK(store_report(1, HOUR, 4, HOUR));
    OK(objstore_put(store, "availability/reports/020000/05-0000000000000002-0000000001",
                    TC_SLICE_LIT("junk")));
    expect_totals(4, 1);
    OK(availability_archive_close_days(store, DEADLINE + 1));
    expect_totals(4, 1);
}

static void one_failure_is_never_rounded_away(void **state) {
    (void)state;
    assert_int_equal(availability_failed_ppm((struct availability_count){10000, 1}), 100);
    assert_int_equal(availability_failed_ppm((struct availability_count){9999, 1}), 101);
    assert_int_equal(availability_failed_ppm((struct availability_count){1000000000, 1}), 1);
}

int main(void) {
#define T(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(the_latest_report_of_each_hour_counts), T(a_day_is_closed_after_its_deadline),
        T(closing_survives_a_crash_at_any_write), T(a_damaged_report_is_counted_as_such),
        T(one_failure_is_never_rounded_away),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
