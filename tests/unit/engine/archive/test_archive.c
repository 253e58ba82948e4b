/* Runs the tests of the archive formats. */
#include "test_archive.h"

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_segment_round_trip),
        cmocka_unit_test(test_segment_damage),
        cmocka_unit_test(test_segment_rejects_invalid_entries),
        cmocka_unit_test(test_manifest_round_trip),
        cmocka_unit_test(test_manifest_holes),
        cmocka_unit_test(test_manifest_store),
        cmocka_unit_test(test_manifest_prefers_longer_series),
        cmocka_unit_test(test_manifest_slow_writer),
        cmocka_unit_test(test_manifest_adopts_newer_segments),
        cmocka_unit_test(test_trim_examples),
        cmocka_unit_test(test_trim_holes),
        cmocka_unit_test(test_trim_random),
        cmocka_unit_test(test_snapshot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
