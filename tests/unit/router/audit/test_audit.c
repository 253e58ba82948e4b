/* The audit log under floods, stalled readers and hostile values. */
#include "router/audit/audit_private.h"
#include "router/metrics.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

enum {
    FLOOD = 10 * AUDIT_QUEUE_RECORDS_MAX,
    CHANGES = 500,
};

static char directory[32], path[64];
static struct daemon_metrics *registry;
static struct router_metrics metrics;

static int set_up(void **state) {
    (void)state;
    (void)snprintf(directory, sizeof directory, "/tmp/tercet-audit-XXXXXX");
    assert_non_null(mkdtemp(directory));
    (void)snprintf(path, sizeof path, "%s/log", directory);
    registry = daemon_metrics_new();
    daemon_metrics_add(registry, router_metrics_table(), &metrics);
    return 0;
}

static int tear_down(void **state) {
    (void)state;
    daemon_metrics_free(registry);
    return unlink(path) | rmdir(directory);
}

static struct audit *flood_then_change(uint64_t rate) {
    const struct audit_config config = {path,
                                        "node",
                                        rate,
                                        NULL,
                                        metrics.audit_records_total,
                                        metrics.audit_lost_total,
                                        metrics.audit_failed_total};
    struct audit *a = NULL;
    assert_int_equal(audit_new(&config, &a), TC_OK);
    for (size_t i = 0; i < FLOOD + CHANGES; i++)
        audit_write(a, &(struct audit_record){.kind = i < FLOOD ? AUDIT_DENIAL : AUDIT_CHANGE});
    return a;
}

static uint64_t lost(const char *kind) {
    return daemon_metric_value(daemon_metric_with(metrics.audit_lost_total, kind, NULL));
}

/* Read until every record has appeared or has been reported as lost. */
static void expect_complete(FILE *log) {
    uint64_t changes = 0, denials = 0, reported = 0;
    char line[256];
    while (changes + denials + reported < FLOOD + CHANGES && fgets(line, sizeof line, log)) {
        changes += strstr(line, "\"audit\":\"change\"") != NULL;
        denials += strstr(line, "\"audit\":\"denial\"") != NULL;
        if (strstr(line, "\"audit\":\"loss\""))
            reported += strtoull(strrchr(line, ':') + 1, NULL, 10);
    }
    assert_int_equal(changes, CHANGES);
    assert_int_equal(denials + reported, FLOOD);
    assert_int_equal(lost("denial"), reported);
    assert_int_equal(lost("change"), 0);
    assert_int_equal(fclose(log), 0);
}

static void the_rate_limit_spares_changes(void **state) {
    (void)state;
    audit_free(flood_then_change(1));
    expect_complete(fopen(path, "r"));
    assert_in_range(FLOOD - lost("denial"), AUDIT_WINDOW_S, 2 * AUDIT_WINDOW_S);
}

static FILE *open_pipe(void) {
    assert_int_equal(mkfifo(path, 0600), 0);
    return fopen(path, "r+"); /* does not wait for a writer */
}

static void a_full_queue_spares_changes(void **state) {
    (void)state;
    FILE *log = open_pipe();
    struct audit *a = flood_then_change(FLOOD);
    assert_true(lost("denial") > 0);
    expect_complete(log);
    audit_free(a);
}

static void a_stalled_reader_does_not_prevent_shutdown(void **state) {
    (void)state;
    FILE *log = open_pipe();
    audit_free(flood_then_change(FLOOD));
    assert_int_equal(lost("change"), CHANGES);
    assert_int_equal(fclose(log), 0);
}

static void values_stay_text(void **state) {
    const struct audit_record r = {.kind = AUDIT_DENIAL,
                                   .resource = TC_SLICE_LIT("\"}\n\x1b\xc2\x9b\xff\xc3\xa9\xc3")};
    struct tc_buf line = {0};
    (void)state;
    audit__format(&line, "n", 1500, &r);
    tc_buf_append_u8(&line, 0);
    assert_string_equal((const char *)line.data,
                        "{\"audit\":\"denial\",\"ts\":\"1970-01-01T00:00:01.500Z\",\"node\":\"n\","
                        "\"resource\":\"\\\"}?????\xc3\xa9?\",\"tls\":false}\n");
    tc_buf_deinit(&line);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_rate_limit_spares_changes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_full_queue_spares_changes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_stalled_reader_does_not_prevent_shutdown, set_up,
                                        tear_down),
        cmocka_unit_test(values_stay_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
