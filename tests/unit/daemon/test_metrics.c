#include "tests.h"

#include "base/prng.h"
#include "daemon/metrics/metrics_private.h"

#include <stdio.h>

#define TEST_METRICS(X)                                                                            \
    X(COUNTER, requests_total, "", "", "requests seen")                                            \
    X(COUNTER, errors_total, "", "table,op", "requests refused")                                   \
    X(GAUGE, lag_seconds, "seconds", "", "how far behind")                                         \
    X(GAUGE, depth, "", "", "entries waiting")                                                     \
    X(GAUGE, items, "", "table", "items of a table")                                               \
    X(COUNTER, read_units_total, "units", "table", "capacity consumed")                            \
    X(HISTOGRAM, latency_seconds, "seconds", "op", "time to answer")

DAEMON_METRICS(test_metrics, "test", TEST_METRICS)

static int64_t read_depth(void *user) {
    return *(int64_t *)user;
}

static void contains(const struct tc_buf *text, const char *line) {
    if (strstr((const char *)text->data, line) == NULL)
        fail_msg("no line '%s' in:\n%s", line, (const char *)text->data);
}

void test_metrics_text(void **state) {
    (void)state;
    struct daemon_metrics *m = daemon_metrics_new();
    struct test_metrics t;
    int64_t depth = -7;
    daemon_metrics_add(m, test_metrics_table(), &t);
    daemon_metric_add(t.requests_total, 3);
    daemon_metric_add(daemon_metric_with(t.errors_total, "a\"b\n", "Put"), 2);
    daemon_metric_add(daemon_metric_with(t.errors_total, "a\"b\n", "Put"), 1);
    daemon_metric_set(t.lag_seconds, -1500000000);
    daemon_metric_set_read(t.depth, read_depth, &depth);
    struct daemon_metric *h = daemon_metric_with(t.latency_seconds, "Get", NULL);
    daemon_metric_observe(h, 1000);
    daemon_metric_observe(h, 5000);
    daemon_metric_observe(h, UINT64_C(100) * 1000000000);
    daemon_metric_add_in(t.read_units_total, "t", NULL, 500);
    daemon_metric_add_in(t.read_units_total, "t", NULL, 2001);
    struct tc_buf text = {0};
    daemon_metrics_text(m, &text);
    daemon_metrics_list(m, &text);
    tc_buf_append_u8(&text, 0);
    contains(&text, "# TYPE tercet_test_requests_total counter\ntercet_test_requests_total 3\n");
    contains(&text, "tercet_test_errors_total{table=\"a\\\"b\\n\",op=\"Put\"} 3\n");
    contains(&text, "tercet_test_lag_seconds -1.500000000\n");
    contains(&text, "tercet_test_depth -7\n");
    contains(&text, "tercet_test_latency_seconds_bucket{op=\"Get\",le=\"0.000001024\"} 1\n");
    contains(&text, "tercet_test_latency_seconds_bucket{op=\"Get\",le=\"0.000016384\"} 2\n");
    contains(&text, "tercet_test_latency_seconds_bucket{op=\"Get\",le=\"+Inf\"} 3\n");
    contains(&text, "tercet_test_latency_seconds_sum{op=\"Get\"} 100.000006000\n");
    contains(&text, "tercet_test_latency_seconds_count{op=\"Get\"} 3\n");
    contains(&text, "tercet_test_read_units_total{table=\"t\"} 2.501\n");
    contains(&text, "tercet_test_errors_total\tcounter\t\ttable,op\trequests refused\n");
    tc_buf_deinit(&text);
    daemon_metrics_free(m);
}

void test_metrics_buckets(void **state) {
    (void)state;
    struct tc_prng prng = tc_prng(3);
    for (size_t b = 0; b + 1 < DAEMON_HISTOGRAM_BUCKETS; b++) {
        assert_int_equal(tc_histogram_bucket(tc_histogram_end(b), DAEMON_HISTOGRAM_BUCKETS), b + 1);
        assert_int_equal(tc_histogram_bucket(tc_histogram_end(b) - 1, DAEMON_HISTOGRAM_BUCKETS), b);
    }
    assert_int_equal(tc_histogram_bucket(UINT64_MAX, DAEMON_HISTOGRAM_BUCKETS),
                     DAEMON_HISTOGRAM_BUCKETS - 1);
    struct daemon_metrics *m = daemon_metrics_new();
    struct test_metrics t;
    daemon_metrics_add(m, test_metrics_table(), &t);
    struct daemon_metric *h = daemon_metric_with(t.latency_seconds, "Get", NULL);
    assert_int_equal(daemon_metric_quantile(h, 500), 0);
    for (int i = 0; i < 1000; i++)
        daemon_metric_observe(h, tc_prng_between(&prng, 1000, 2000));
    uint64_t median = daemon_metric_quantile(h, 500), p99 = daemon_metric_quantile(h, 990);
    assert_true(median >= 1400 && median < 1800); /* a bucket is at most a quarter wide */
    assert_true(p99 >= 1980 && p99 < 2500);
    daemon_metrics_free(m);
}

void test_metrics_series_limit(void **state) {
    (void)state;
    struct daemon_metrics *m = daemon_metrics_new();
    struct test_metrics t;
    daemon_metrics_add(m, test_metrics_table(), &t);
    for (int i = 0; i < DAEMON_SERIES_MAX * 2; i++) {
        char table[32];
        snprintf(table, sizeof table, "t%d", i);
        daemon_metric_add(daemon_metric_with(t.errors_total, table, "Put"), 1);
    }
    struct daemon_metric *other = daemon_metric_with(t.errors_total, "new", "Get");
    assert_string_equal(other->labels[0], "other");
    assert_int_equal(daemon_metric_value(other), DAEMON_SERIES_MAX + 1);
    daemon_metrics_free(m);
}

static void export_often(struct daemon_metrics *m, int times) {
    struct tc_buf text = {0};
    for (int i = 0; i < times; i++) {
        tc_buf_clear(&text);
        daemon_metrics_text(m, &text);
    }
    tc_buf_deinit(&text);
}

void test_metrics_idle_series_are_evicted(void **state) {
    (void)state;
    struct daemon_metrics *m = daemon_metrics_new();
    struct test_metrics t;
    char table[32];
    daemon_metrics_add(m, test_metrics_table(), &t);
    struct daemon_metric *held = daemon_metric_with(t.errors_total, "held", "Put");
    for (int i = 0; i < DAEMON_SERIES_MAX * 2; i++) {
        snprintf(table, sizeof table, "t%d", i);
        daemon_metric_add_in(t.errors_total, table, "Put", 1);
    }
    export_often(m, DAEMON_SERIES_IDLE_EXPORTS);
    daemon_metric_add_in(t.errors_total, "t7", "Put", 1);
    export_often(m, 1);
    /* All series except held, other and t7 are evicted. */
    for (int i = 0; i < DAEMON_SERIES_MAX - 4; i++) {
        snprintf(table, sizeof table, "new%d", i);
        daemon_metric_add_in(t.errors_total, table, "Put", 3);
        assert_int_equal(daemon_metric_value(daemon_metric_with(t.errors_total, table, "Put")), 3);
    }
    assert_int_equal(daemon_metric_value(daemon_metric_with(t.errors_total, "t7", "Put")), 2);
    assert_ptr_equal(daemon_metric_with(t.errors_total, "held", "Put"), held);
    daemon_metrics_free(m);
}

void test_metrics_gauges_of_dropped_tables_are_removed(void **state) {
    (void)state;
    struct daemon_metrics *m = daemon_metrics_new();
    struct test_metrics t;
    struct tc_buf text = {0};
    daemon_metrics_add(m, test_metrics_table(), &t);
    daemon_metric_set_in(t.items, "gone", NULL, 7);
    daemon_metric_set_in(t.items, "stays", NULL, 8);
    daemon_metric_sweep(t.items);
    daemon_metric_set_in(t.items, "stays", NULL, 9);
    daemon_metric_sweep(t.items);
    daemon_metrics_text(m, &text);
    tc_buf_append_u8(&text, 0);
    contains(&text, "tercet_test_items{table=\"stays\"} 9\n");
    assert_null(strstr((const char *)text.data, "gone"));
    tc_buf_deinit(&text);
    daemon_metrics_free(m);
}
