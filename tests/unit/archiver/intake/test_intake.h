/* Tests of the archiver's intake. */
#ifndef TEST_INTAKE_H
#define TEST_INTAKE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define OK(expr) assert_int_equal((expr), TC_OK)

void test_intake_archives_in_order(void **state);
void test_intake_compares_replicas(void **state);
void test_intake_detects_a_damaged_archive(void **state);
void test_intake_rejects_invalid_offers(void **state);
void test_intake_notes_both_parents(void **state);
void test_intake_reads_entries_back(void **state);
void test_intake_rejects_an_empty_store(void **state);
void test_intake_replaces_a_lost_archive(void **state);
void test_intake_follows_a_fork(void **state);
void test_intake_compares_bundled_runs(void **state);
void test_intake_shares_the_manifest(void **state);
void test_intake_fault_sweep(void **state);
void test_intake_forgets_idle_groups(void **state);
void test_intake_takes_any_number_of_groups(void **state);
void test_intake_reports_violations(void **state);

#endif
