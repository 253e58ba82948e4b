/* The tests in other files that main in test_layout.c runs. */
#ifndef TC_TESTS_CLI_COMMANDS_H
#define TC_TESTS_CLI_COMMANDS_H

/* test_bench.c */
void workloads_have_their_request_mix(void **state);
void titles_are_escaped(void **state);
/* test_command.c */
void options_and_arguments_can_be_mixed(void **state);
void invalid_command_lines_are_rejected(void **state);
void help_has_every_section(void **state);
/* test_upgrade.c */
void a_few_failures_are_tolerated(void **state);
void metrics_are_summed(void **state);
/* test_process.c */
void daemons_share_a_new_session(void **state);
void a_started_daemon_is_found_at_once(void **state);

#endif
