/* Which parts of a report go into a support bundle. */
#include "cli/support/shareable.h"
#include "proto/bytes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void test_errors_are_withheld_and_addresses_are_kept(void **state) {
    (void)state;
    char why[] = "an error of the object store";
    char metrics[] = "m{address=\"a:1\"} 1\nm{address=\"user:secret@b:1\"} 2\n";
    Tercet__Pb__HealthReply report = TERCET__PB__HEALTH_REPLY__INIT;
    struct status s = {0};
    report.why_not_ready = why;
    report.metrics = metrics;
    status_expect(&s, "canary", "canary-a", "a", "127.0.0.1:1");
    s.daemons[0].report = (Tercet__Pb__HealthReply *)proto_dup(&report.base);
    shareable_filter_status(&s);
    assert_string_equal(s.daemons[0].report->why_not_ready, SHAREABLE_WITHHELD);
    assert_string_equal(s.daemons[0].report->metrics,
                        "m{address=\"a:1\"} 1\nm{address=\"(withheld)\"} 2\n");
    status_deinit(&s);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_errors_are_withheld_and_addresses_are_kept),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
