/* Tests of cli that main in test_layout.c runs too. */
#ifndef TC_TESTS_CTL_H
#define TC_TESTS_CTL_H

/* test_bench.c */
void workloads_ask_as_they_say(void **state);
void titles_are_text(void **state);
/* test_upgrade.c */
void failures_are_told_from_chance(void **state);
void metrics_are_summed(void **state);
/* test_process.c */
void a_session_is_shared_and_apart(void **state);
void a_session_weighs_what_it_replaces(void **state);

#endif
