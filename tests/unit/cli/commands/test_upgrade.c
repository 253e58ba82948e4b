#include "cli/upgrade/upgrade.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "test_commands.h"

static const struct upgrade_figures usual = {
    .requests = 1000, .probes = 60, .responses = 60, .latency_s = 0.12};

/* Return the reason for a rollback, or NULL. */
static const char *verdict(struct upgrade_figures now) {
    static char why[UPGRADE_REASON_BYTES];
    return upgrade_worse(&usual, &now, why) ? why : NULL;
}

void a_few_failures_are_tolerated(void **state) {
    (void)state;
    struct upgrade_figures now = usual;
    assert_null(verdict(now));
    now.failed = 4, now.probes_failed = 2;
    assert_null(verdict(now));
    now.failed = 30;
    assert_string_equal(verdict(now), "30 of 1000 requests fail with a 5xx status");
    now = usual;
    now.probes_failed = 20;
    assert_string_equal(verdict(now), "20 of 60 requests of the canaries fail");
    now = usual;
    now.contradictions = 1;
    assert_string_equal(verdict(now), "1 reads contradict acknowledged writes");
    now = usual;
    now.latency_s = 0.6; /* 10 ms is acceptable */
    assert_null(verdict(now));
    now.latency_s = 6;
    assert_string_equal(verdict(now), "a response takes 100 ms, compared with 2 ms before");
    now = usual;
    now.responses = 3; /* the other probes are still waiting */
    assert_string_equal(verdict(now), "the canaries got 3 responses, compared with 60 before");
    char why[UPGRADE_REASON_BYTES];
    const struct upgrade_figures few = {.probes = 8, .responses = 8}, none = {0};
    assert_true(upgrade_worse(&few, &none, why)); /* a restarted canary is still waiting */
    assert_false(upgrade_worse(&none, &none, why));

    now.probes_failed = now.probes_lost = 20; /* the routers may have new addresses */
    assert_true(upgrade_has_only_lost_probes(&usual, now));
    now.failed = 30;
    assert_false(upgrade_has_only_lost_probes(&usual, now));
    now.failed = 0, now.probes_failed = 40;
    assert_false(upgrade_has_only_lost_probes(&usual, now));
    assert_false(upgrade_has_only_lost_probes(&usual, usual));
}

void metrics_are_summed(void **state) {
    (void)state;
    struct upgrade_figures f = {0};
    upgrade_figures_add(&f, "# HELP tercet_canary_requests_total requests sent\n"
                            "tercet_canary_requests_total{router=\"a\",outcome=\"ok\"} 7\n"
                            "tercet_canary_requests_total{router=\"a\",outcome=\"timeout\"} 2\n"
                            "tercet_canary_request_seconds_sum{router=\"a\",op=\"put\"} 0.5\n"
                            "tercet_canary_request_seconds_count{router=\"a\",op=\"put\"} 7");
    upgrade_figures_add(&f, "tercet_router_failed_total 3\ntercet_router_failed_total_x 9\n");
    assert_true(f.probes == 9 && f.probes_failed == 2 && f.responses == 7 && f.latency_s == 0.5);
    assert_true(f.failed == 3 && f.probes_lost == 2);

    struct upgrade_figures anew = {.probes = 4}, since = upgrade_figures_since(&f, &anew);
    assert_true(since.probes == 4); /* it was restarted */
}
