#include "tests.h"

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_options_defaults),
        cmocka_unit_test(test_options_precedence),
        cmocka_unit_test(test_options_rejects_invalid_values),
        cmocka_unit_test(test_options_help_and_list),
        cmocka_unit_test(test_options_alias_sets_its_target),
        cmocka_unit_test(test_options_alias_is_listed_as_deprecated),
        cmocka_unit_test(test_config_syntax_variants),
        cmocka_unit_test(test_config_shared_by_daemons),
        cmocka_unit_test(test_config_extra_nodes),
        cmocka_unit_test(test_config_misplaced_option),
        cmocka_unit_test(test_config_rejects_invalid_files),
        cmocka_unit_test(test_cgroup_limits),
        cmocka_unit_test(test_metrics_text),
        cmocka_unit_test(test_metrics_buckets),
        cmocka_unit_test(test_metrics_series_limit),
        cmocka_unit_test(test_metrics_idle_series_are_evicted),
        cmocka_unit_test(test_metrics_gauges_of_dropped_tables_are_removed),
        cmocka_unit_test(test_log_lines),
        cmocka_unit_test(test_log_texts),
        cmocka_unit_test(test_log_limits),
        cmocka_unit_test(test_mailbox_bound),
        cmocka_unit_test(test_mailbox_eventfd),
        cmocka_unit_test(test_worker_order),
        cmocka_unit_test(test_worker_helper_takes_over),
        cmocka_unit_test(test_worker_timer),
        cmocka_unit_test(test_reload),
        cmocka_unit_test(test_check_machine),
        cmocka_unit_test(test_listen),
        cmocka_unit_test(test_admin),
        cmocka_unit_test(test_daemon_life_cycle),
        cmocka_unit_test(test_notify),
        cmocka_unit_test(test_scheduling_backs_off_under_contention),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
