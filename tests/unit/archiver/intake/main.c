#include "test_intake.h"

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_intake_archives_in_order),
        cmocka_unit_test(test_intake_compares_replicas),
        cmocka_unit_test(test_intake_blames_the_archive),
        cmocka_unit_test(test_intake_refuses),
        cmocka_unit_test(test_intake_notes_both_parents),
        cmocka_unit_test(test_intake_gives_back),
        cmocka_unit_test(test_intake_doubts_an_empty_store),
        cmocka_unit_test(test_intake_begins_anew),
        cmocka_unit_test(test_intake_follows_a_fork),
        cmocka_unit_test(test_intake_compares_bundled_runs),
        cmocka_unit_test(test_intake_shares_the_manifest),
        cmocka_unit_test(test_intake_fault_sweep),
        cmocka_unit_test(test_intake_reports_violations),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
