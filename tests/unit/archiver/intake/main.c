#include "test_intake.h"

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_intake_archives_in_order),
        cmocka_unit_test(test_intake_compares_replicas),
        cmocka_unit_test(test_intake_detects_a_damaged_archive),
        cmocka_unit_test(test_intake_rejects_invalid_offers),
        cmocka_unit_test(test_intake_notes_both_parents),
        cmocka_unit_test(test_intake_reads_entries_back),
        cmocka_unit_test(test_intake_rejects_an_empty_store),
        cmocka_unit_test(test_intake_replaces_a_lost_archive),
        cmocka_unit_test(test_intake_follows_a_fork),
        cmocka_unit_test(test_intake_compares_bundled_runs),
        cmocka_unit_test(test_intake_shares_the_manifest),
        cmocka_unit_test(test_intake_fault_sweep),
        cmocka_unit_test(test_intake_forgets_idle_groups),
        cmocka_unit_test(test_intake_takes_any_number_of_groups),
        cmocka_unit_test(test_intake_reports_violations),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
