#include "tests.h"

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_options_defaults),
        cmocka_unit_test(test_options_order),
        cmocka_unit_test(test_options_refusals),
        cmocka_unit_test(test_options_texts),
        cmocka_unit_test(test_options_alias_sets_its_target),
        cmocka_unit_test(test_options_alias_is_listed_as_deprecated),
        cmocka_unit_test(test_config_spellings),
        cmocka_unit_test(test_config_of_all_daemons),
        cmocka_unit_test(test_config_misplaced_option),
        cmocka_unit_test(test_config_refusals),
        cmocka_unit_test(test_cgroup_limits),
        cmocka_unit_test(test_metrics_text),
        cmocka_unit_test(test_metrics_buckets),
        cmocka_unit_test(test_metrics_bound),
        cmocka_unit_test(test_metrics_of_dropped_tables_make_room),
        cmocka_unit_test(test_metrics_gauges_of_dropped_tables_go),
        cmocka_unit_test(test_log_lines),
        cmocka_unit_test(test_log_texts),
        cmocka_unit_test(test_log_limits),
        cmocka_unit_test(test_mailbox_bound),
        cmocka_unit_test(test_mailbox_eventfd),
        cmocka_unit_test(test_worker_order),
        cmocka_unit_test(test_worker_aside),
        cmocka_unit_test(test_worker_timer),
        cmocka_unit_test(test_reload),
        cmocka_unit_test(test_check_machine),
        cmocka_unit_test(test_listen),
        cmocka_unit_test(test_admin),
        cmocka_unit_test(test_life),
        cmocka_unit_test(test_notify),
        cmocka_unit_test(test_turns),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
