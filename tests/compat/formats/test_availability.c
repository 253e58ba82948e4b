/* The daily totals of availability. */
#include "golden.h"

#include "telemetry/availability/tally/tally.h"

static void test_totals(void **state) {
    struct availability_tally t = {.day = 20000};
    struct tc_buf object = {0};
    (void)state;
    availability_tally_add(&t, "router", TC_SLICE_LIT("things"), 3,
                           (struct availability_count){70, 0});
    availability_tally_add(&t, "router", TC_SLICE_LIT("things"), 287,
                           (struct availability_count){9, 2});
    availability_tally_pack(&t, /* as_totals= */ true, &object);
    golden_same("archive/archive-availability-v1", tc_buf_slice(&object));
    Tercet__Pb__AvailabilityDay *day = availability_unpack(tc_buf_slice(&object), 20000);
    assert_true(day->rows[0]->clean_requests == 70 && day->rows[0]->windows[0]->failed == 2);
    tercet__pb__availability_day__free_unpacked(day, NULL);
    availability_tally_deinit(&t);
    tc_buf_deinit(&object);
}

int availability_formats(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_totals)};
    return cmocka_run_group_tests_name("availability", tests, NULL, NULL);
}
