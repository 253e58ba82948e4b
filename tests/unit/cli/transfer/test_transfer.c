/* The state files of interrupted exports and imports. Those of a released version must be read
 * and written bit for bit, and bad rows must be listed in file order. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cli/transfer/export.h"
#include "cli/transfer/import.h"
#include "source_dir.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static char scratch[64];

static void check_file(const char *name, const char *golden) {
    struct transfer_place *there, *here;
    struct tc_buf wanted = {0}, got = {0};
    assert_int_equal(
        transfer_place_dir(TC_SOURCE_DIR "/tests/compat/formats/transfer", false, &there), TC_OK);
    assert_int_equal(transfer_place_dir(scratch, false, &here), TC_OK);
    assert_int_equal(transfer_place_read_all(there, golden, 1 << 20, &wanted), TC_OK);
    assert_int_equal(transfer_place_read_all(here, name, 1 << 20, &got), TC_OK);
    assert_int_equal(got.len, wanted.len);
    assert_memory_equal(got.data, wanted.data, got.len);
    tc_buf_deinit(&wanted);
    tc_buf_deinit(&got);
    transfer_place_free(there);
    transfer_place_free(here);
}

static void export_states(void **state) {
    (void)state;
    struct export_run run = {.state_name = "export-state-v1",
                             .table = {.arn = TC_SLICE_LIT("arn:aws:dynamodb:us-east-1:0:table/t"),
                                       .id = TC_SLICE_LIT("800879ce")}};
    struct tc_buf files = {0};
    uint64_t billed = 0;
    assert_int_equal(
        transfer_place_dir(TC_SOURCE_DIR "/tests/compat/formats/transfer", false, &run.place),
        TC_OK);
    assert_int_equal(export_state_load(&run, &files, &billed), TC_OK);
    assert_string_equal(run.id, "01798116946192-01b5e18b");
    assert_int_equal(run.format, TRANSFER_FORMAT_JSON);
    assert_int_equal(run.codec, TRANSFER_GZIP);
    assert_int_equal(billed, 40);
    assert_int_equal(run.segment_count, 3);
    assert_true(run.segments[0].done && !run.segments[1].done && run.segments[2].next.len == 0);
    assert_true(
        tc_slice_eq(tc_buf_slice(&run.segments[1].next), TC_SLICE_LIT("{\"id\":{\"S\":\"a\"}}")));
    transfer_place_free(run.place);
    assert_int_equal(transfer_place_dir(scratch, false, &run.place), TC_OK);
    const struct transfer_export_config config = {
        .place = run.place, .folder = "", .bucket_folder = "", .id = run.id};
    run.out = transfer_export_new(&config);
    assert_int_equal(transfer_export_resume(run.out, tc_buf_slice(&files), billed), TC_OK);
    assert_int_equal(export_state_save(&run), TC_OK);
    check_file("export-state-v1", "export-state-v1");
    /* An export cannot be resumed on another table with the same name. */
    run.table.id = TC_SLICE_LIT("other");
    assert_int_equal(export_state_load(&run, &files, &billed), TC_EINVAL);
    for (uint32_t i = 0; i < run.segment_count; i++)
        tc_buf_deinit(&run.segments[i].next);
    free(run.segments);
    transfer_export_free(run.out);
    transfer_place_free(run.place);
    tc_arena_deinit(&run.arena);
    tc_buf_deinit(&files);
}

static void import_states(void **state) {
    (void)state;
    static char names[2][8] = {"a.csv", "b.csv"};
    struct import_file list[] = {{.name = names[0], .label = names[0], .bytes = 10},
                                 {.name = names[1], .label = names[1], .bytes = 20}};
    struct import_files files = {.files = list, .count = 2};
    struct table_info table = {.name = "people", .id = TC_SLICE_LIT("800879ce")};
    struct import_state s, next;
    char bad[128];
    (void)snprintf(bad, sizeof bad, "%s/bad.csv", scratch);
    assert_int_equal(import_state_open(&s, bad, &table, &files), TC_OK);
    assert_int_equal(import_state_load(&s), TC_ENOTFOUND);
    import_state_begin(&s);
    import_state_bad(&s, (struct import_at){1, 3}, 4, "is \"bad\"");
    import_state_bad(&s, (struct import_at){0, 7}, 8, "first");
    import_state_bad(&s, (struct import_at){1, 9}, 10, "behind the mark");
    assert_int_equal(import_state_save(&s, (struct import_at){1, 5}, 12, &files), TC_OK);
    assert_int_equal(import_state_pending(&s), 1);
    assert_int_equal(s.bad, 2);
    check_file("people.import-state.json", "import-state-v2");
    check_file("bad.csv", "import-bad-rows-v1");
    import_state_deinit(&s);
    /* Killed after a bad row was written and before the state that counts it. */
    FILE *f = fopen(bad, "a");
    assert_non_null(f);
    assert_true(fputs("\"b.csv\",10,\"behind the mark\"\r\n", f) >= 0);
    assert_int_equal(fclose(f), 0);
    assert_int_equal(import_state_open(&next, bad, &table, &files), TC_OK);
    assert_int_equal(import_state_load(&next), TC_OK);
    assert_true(next.mark.file == 1 && next.mark.row == 5 && next.rows == 12 && next.bad == 2);
    import_state_bad(&next, (struct import_at){1, 9}, 10, "again");
    assert_int_equal(import_state_save(&next, (struct import_at){2, 0}, 20, &files), TC_OK);
    struct tc_buf text = {0};
    assert_int_equal(transfer_place_read(next.place, "bad.csv", 0, 1000, &text), TC_OK);
    assert_non_null(memmem(text.data, text.len, "again", 5));
    assert_null(memmem(text.data, text.len, "behind", 6));
    tc_buf_deinit(&text);
    import_state_deinit(&next);
    /* A state of version 1 resumes at the start of its file. */
    const char *golden = TC_SOURCE_DIR "/tests/compat/formats/transfer/unused";
    assert_int_equal(import_state_open(&next, golden, &table, &files), TC_OK);
    (void)snprintf(next.state_name, sizeof next.state_name, "import-state-v1");
    assert_int_equal(import_state_load(&next), TC_OK);
    assert_true(next.mark.file == 1 && next.mark.row == 0 && next.rows == 7);
    import_state_deinit(&next);
    /* A state without versions is accepted. One with versions requires the same ones. */
    list[1].version = 1;
    assert_int_equal(import_state_open(&next, bad, &table, &files), TC_OK);
    assert_int_equal(import_state_load(&next), TC_OK);
    assert_int_equal(import_state_save(&next, next.mark, next.rows, &files), TC_OK);
    assert_int_equal(import_state_load(&next), TC_OK);
    check_file("people.import-state.json", "import-state-versions-v2");
    import_state_deinit(&next);
    list[1].version = 2;
    assert_int_equal(import_state_open(&next, bad, &table, &files), TC_OK);
    assert_int_equal(import_state_load(&next), TC_ESTALE);
    import_state_deinit(&next);
    /* The state does not apply to other files. */
    list[0].bytes++;
    assert_int_equal(import_state_open(&next, bad, &table, &files), TC_OK);
    assert_int_equal(import_state_load(&next), TC_EINVAL);
    import_state_deinit(&next);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(export_states),
        cmocka_unit_test(import_states),
    };
    (void)snprintf(scratch, sizeof scratch, "/tmp/tercet-states-XXXXXX");
    if (!mkdtemp(scratch))
        return 1;
    int failed = cmocka_run_group_tests_name("states of exports and imports", tests, NULL, NULL);
    return failed ? failed : execlp("rm", "rm", "-rf", scratch, (char *)NULL);
}
