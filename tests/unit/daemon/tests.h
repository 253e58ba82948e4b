/* The unit tests of lib/daemon, with one file per component. */
#ifndef TC_TESTS_DAEMON_TESTS_H
#define TC_TESTS_DAEMON_TESTS_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

void test_options_defaults(void **state);
void test_options_precedence(void **state);
void test_options_rejects_invalid_values(void **state);
void test_options_help_and_list(void **state);
void test_options_alias_sets_its_target(void **state);
void test_options_alias_is_listed_as_deprecated(void **state);
void test_config_syntax_variants(void **state);
void test_config_shared_by_daemons(void **state);
void test_config_extra_nodes(void **state);
void test_config_misplaced_option(void **state);
void test_config_rejects_invalid_files(void **state);
void test_cgroup_limits(void **state);
void test_metrics_text(void **state);
void test_metrics_buckets(void **state);
void test_metrics_series_limit(void **state);
void test_metrics_idle_series_are_evicted(void **state);
void test_metrics_gauges_of_dropped_tables_are_removed(void **state);
void test_log_lines(void **state);
void test_log_texts(void **state);
void test_log_limits(void **state);
void test_mailbox_bound(void **state);
void test_mailbox_eventfd(void **state);
void test_worker_order(void **state);
void test_worker_helper_takes_over(void **state);
void test_worker_timer(void **state);
void test_reload(void **state);
void test_check_machine(void **state);
void test_listen(void **state);
void test_admin(void **state);
void test_daemon_life_cycle(void **state);
void test_notify(void **state);
void test_scheduling_backs_off_under_contention(void **state);

#endif
