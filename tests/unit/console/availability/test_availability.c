/* The availability that the console shows, for given reports of a canary. */
#include "console/views/availability.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>

#define DIRECT(router, outcome, count)                                                             \
    "tercet_canary_requests_total{router=\"" router "\",outcome=\"" outcome "\"} " #count "\n"
#define BALANCED(outcome, count)                                                                   \
    "tercet_canary_balancer_requests_total{address=\"lb\",outcome=\"" outcome "\"} " #count "\n"

enum {
    UNKNOWN = -1,
};

static long percent(enum status_effect effect, char *metrics) {
    Tercet__Pb__HealthReply report = TERCET__PB__HEALTH_REPLY__INIT;
    report.counters_recent = (char[]){DIRECT("a", "ok", 100)};
    report.metrics = metrics;
    struct status_daemon canaries[] = {{.role = "canary", .report = &report}, {.role = "canary"}};
    const struct status s = {.daemons = canaries, .daemon_count = 2, .diagnosis.effect = effect};
    const double share = availability_of_clients(&s);
    return isnan(share) ? UNKNOWN : lround(share * 100);
}

static void successful_probes_do_not_hide_an_outage(void **state) {
    char metrics[] = DIRECT("a", "ok", 110);
    (void)state;
    assert_int_equal(percent(STATUS_SERVED, metrics), 100);
    assert_int_equal(percent(STATUS_OUTAGE, metrics), 0);
    assert_int_equal(percent(STATUS_PARTIAL, metrics), UNKNOWN);
    assert_int_equal(percent(STATUS_UNKNOWN, metrics), UNKNOWN);
}

static void only_recent_probes_on_the_path_of_clients_count(void **state) {
    char idle[] = DIRECT("a", "ok", 100);
    char direct[] = DIRECT("a", "ok", 109) DIRECT("a", "timeout", 1) DIRECT("a2", "timeout", 10);
    char balanced[] = DIRECT("a", "ok", 110) BALANCED("ok", 5) BALANCED("http", 5);
    (void)state;
    assert_int_equal(percent(STATUS_SERVED, idle), UNKNOWN);
    assert_int_equal(percent(STATUS_SERVED, direct), 90);
    assert_int_equal(percent(STATUS_PARTIAL, balanced), 50);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(successful_probes_do_not_hide_an_outage),
        cmocka_unit_test(only_recent_probes_on_the_path_of_clients_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
