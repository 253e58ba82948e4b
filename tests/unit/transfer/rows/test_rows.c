#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "transfer/export.h"
#include "transfer/find.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define LIT(text) {(const uint8_t *)(text), sizeof(text) - 1}

static char root[64];

static const struct transfer_attribute KEYS[] = {
    {LIT("id"), ITEM_S, TRANSFER_KEY_HASH, false},
    {LIT("n"), ITEM_N, TRANSFER_KEY_NONE, false},
};

static struct transfer_rows_config make_config(void) {
    return (struct transfer_rows_config){.format = TRANSFER_FORMAT_ANY,
                                         .codec = TRANSFER_ANY,
                                         .csv = {.attributes = KEYS, .attribute_count = 2}};
}

/* Format valid rows as DynamoDB JSON and rejected rows as "LINE message". */
static tc_err read_all(struct transfer_source *s, struct tc_buf *out) {
    struct transfer_rows_config c = make_config();
    struct transfer_rows *rows = transfer_rows_new(s, &c);
    struct transfer_row row;
    tc_err err;
    while ((err = transfer_rows_next(rows, &row)) == TC_OK || transfer_rows_can_continue(err))
        if (err == TC_OK)
            transfer_json_write(out, &row.record);
        else
            tc_buf_printf(out, "%llu %s\n", (unsigned long long)row.line, transfer_rows_why(rows));
    transfer_rows_free(rows);
    return err;
}

static void check_rows(const char *bytes, const char *wanted) {
    struct transfer_memory m;
    struct tc_buf out = {0};
    transfer_memory_init(&m, tc_slice_str(bytes));
    assert_int_equal(read_all(&m.source, &out), TC_EEND);
    tc_buf_append_u8(&out, 0);
    assert_string_equal((const char *)out.data, wanted);
    tc_buf_deinit(&out);
}

#define INVALID "One or more parameter values were invalid: "

static void formats_are_detected(void **state) {
    (void)state;
    check_rows("id,n\na,1\n", "{\"Item\":{\"id\":{\"S\":\"a\"},\"n\":{\"N\":\"1\"}}}\n");
    check_rows("\n{\"Item\":{\"id\":{\"S\":\"a\"}}}\n \n", "{\"Item\":{\"id\":{\"S\":\"a\"}}}\n");
}

#define UNCLOSED                                                                                   \
    "the JSON object that starts on this line is never closed; check whether it was truncated\n"
#define ITEM(id) "{\"Item\":{\"id\":{\"S\":\"" id "\"}}}"

static void documents_are_split_into_items(void **state) {
    (void)state;
    /* The output of jq; arrays; and the output of `aws dynamodb scan`, also on one line and
     * repeated. */
    check_rows("{\n  \"Item\": {\n    \"id\": {\n      \"S\": \"a{[\\\"\"\n    }\n  }\n}\n{\n  "
               "\"Item\": {\"id\": "
               "{\"S\": \"b\"}}\n}\n",
               "{\"Item\":{\"id\":{\"S\":\"a{[\\\"\"}}}\n" ITEM("b") "\n");
    check_rows("[\n" ITEM("a") ",\n" ITEM("b") "\n]\n", ITEM("a") "\n" ITEM("b") "\n");
    check_rows("[" ITEM("a") "," ITEM("b") "]", ITEM("a") "\n" ITEM("b") "\n");
    check_rows(
        "{\n    \"Items\": [\n        {\n            \"id\": {\"S\": \"a\"}\n        },\n"
        "        {\"id\": {\"S\": \"b\"}}\n    ],\n    \"Count\": 2,\n    \"LastEvaluatedKey\": "
        "{\"id\": {\"S\": \"b\"}}\n}\n",
        ITEM("a") "\n" ITEM("b") "\n");
    check_rows(
        "{\"Items\":[{\"id\":{\"S\":\"a\"}}],\"Count\":1}\n{\"Items\":[{\"id\":{\"S\":\"b\"}}]}\n",
        ITEM("a") "\n" ITEM("b") "\n");
    /* A truncated line does not affect the other lines. */
    check_rows("{\"Item\":{\"id\":{\"S\"\n" ITEM("b") "\n{\"Item\":\n" ITEM("c") "\n",
               "1 " UNCLOSED ITEM("b") "\n3 " UNCLOSED ITEM("c") "\n");
    check_rows("{\n  \"Item\": {\n", "1 " UNCLOSED);
}

static void several_on_a_line(void **state) {
    (void)state;
    const char *abc = ITEM("a") "\n" ITEM("b") "\n" ITEM("c") "\n";
    check_rows(ITEM("a") "\n" ITEM("b") ITEM("c"), abc);
    check_rows(ITEM("a") "\n" ITEM("b") " " ITEM("c") " \n", abc);
    check_rows(ITEM("a") "\n" ITEM("}{") "\n" ITEM("b") "{\"id\"\n" ITEM("c") "\n",
               ITEM("a") "\n" ITEM("}{") "\n" ITEM("b") "\n3 " UNCLOSED ITEM("c") "\n");
}

static void bad_items(void **state) {
    (void)state;
    check_rows(
        "{\"Item\":{\"id\":{\"S\":\"a\"}}}\n{\"Item\":{\"x\":{\"S\":\"a\"}}}\n{\"Item\":{\"id\":{"
        "\"N\":\"1\"}}}\n"
        "{\"Item\":{\"id\":{\"S\":\"\"}}}\n{\"Item\":{\"id\":{\"S\":\"a\"},\"n\":{\"S\":\"1\"}}}\n",
        "{\"Item\":{\"id\":{\"S\":\"a\"}}}\n"
        "2 " INVALID "Missing the key id in the item\n"
        "3 " INVALID "Type mismatch for key id expected: S actual: N\n"
        "4 One or more parameter values are not valid. The AttributeValue for a key attribute "
        "cannot contain an empty string value. Key: id\n"
        "5 " INVALID "Type mismatch for key n expected: N actual: S\n");
}

static void too_large(void **state) {
    (void)state;
    struct tc_buf item = {0};
    struct item_builder b = {0};
    struct tc_buf key = {0}, value = {0};
    char why[TRANSFER_WHY_BYTES];
    item_put_string(&key, TC_SLICE_LIT("a"));
    uint8_t *at = tc_buf_extend(&item, ITEM_BYTES_MAX);
    memset(at, 'x', ITEM_BYTES_MAX);
    item_put_string(&value, tc_buf_slice(&item));
    tc_buf_clear(&item);
    item_builder_add(&b, TC_SLICE_LIT("id"), tc_buf_slice(&key));
    item_builder_add(&b, TC_SLICE_LIT("x"), tc_buf_slice(&value));
    assert_int_equal(item_builder_finish(&b, &item), TC_OK);
    assert_int_equal(transfer_item_check(tc_buf_slice(&item), KEYS, 2, why), TC_EINVAL);
    assert_string_equal(why, "Item size has exceeded the maximum allowed size");
    item_builder_deinit(&b);
    tc_buf_deinit(&key);
    tc_buf_deinit(&value);
    tc_buf_deinit(&item);
}

/* ---- finding and reading an export, also after it was moved */

static void add_items(struct transfer_export *e, int from, int count) {
    struct transfer_json j = {0};
    struct transfer_record r;
    for (int i = from; i < from + count; i++) {
        char line[128];
        (void)snprintf(line, sizeof line, "{\"Item\":{\"id\":{\"S\":\"%d\"},\"n\":{\"N\":\"%d\"}}}",
                       i, i);
        assert_int_equal(transfer_json_read(&j, tc_slice_str(line), &r), TC_OK);
        transfer_export_add(e, &r);
    }
    transfer_json_deinit(&j);
}

static size_t count_items(struct transfer_place *p, const char *prefix, size_t files) {
    struct transfer_found found;
    struct tc_buf out = {0};
    size_t lines = 0;
    tc_err err = transfer_find(p, prefix, &found);
    if (err != TC_OK)
        fail_msg("%s", found.why);
    assert_int_equal(found.count, files);
    for (size_t i = 0; i < found.count; i++) {
        struct transfer_source *s = transfer_file_new(p, transfer_found_name(&found, i), 100);
        assert_int_equal(read_all(s, &out), TC_EEND);
        assert_int_equal(transfer_file_offset(s), found.files[i].bytes);
        transfer_file_free(s);
    }
    for (size_t i = 0; i < out.len; i++)
        lines += out.data[i] == '\n';
    assert_null(memmem(out.data, out.len, "invalid", 7));
    tc_buf_deinit(&out);
    transfer_found_deinit(&found);
    return lines;
}

static void exports_round_trip(void **state) {
    (void)state;
    struct transfer_place *p, *moved;
    struct transfer_found found;
    char path[256], id[TRANSFER_ID_BYTES];
    assert_int_equal(transfer_place_dir(root, false, &p), TC_OK);
    for (enum transfer_format f = TRANSFER_FORMAT_JSON; f <= TRANSFER_FORMAT_CSV; f++) {
        struct transfer_summary s = {.started_ms = 1, .ended_ms = 2, .at_ms = 1};
        transfer_export_id(1700000000000, f, id);
        struct transfer_export_config c = {.place = p,
                                           .folder = "deep/",
                                           .bucket_folder = "of/bucket/",
                                           .id = id,
                                           .format = f,
                                           .codec = f ? TRANSFER_ZSTD : TRANSFER_GZIP,
                                           .seed = 1};
        struct transfer_export *e = transfer_export_new(&c);
        assert_int_equal(transfer_export_begin(e), TC_OK);
        (void)snprintf(path, sizeof path, "deep/AWSDynamoDB/%s/", id);
        assert_int_equal(transfer_find(p, path, &found), TC_EINVAL);
        assert_non_null(strstr(found.why, "is incomplete"));
        add_items(e, 0, 100);
        assert_int_equal(transfer_export_flush(e), TC_OK);
        assert_int_equal(transfer_export_flush(e), TC_OK);
        /* Another process resumes the export. */
        add_items(e, 100, 7);
        c.seed = 2;
        struct transfer_export *next = transfer_export_new(&c);
        assert_int_equal(transfer_export_resume(next, transfer_export_files(e),
                                                transfer_export_billed_bytes(e, false)),
                         TC_OK);
        transfer_export_free(e);
        add_items(next, 100, 50);
        assert_int_equal(transfer_export_items(next, true), 150);
        assert_int_equal(transfer_export_finish(next, &s), TC_OK);
        assert_int_equal(s.items, 150);
        assert_int_equal(transfer_export_billed_bytes(next, false), s.billed_bytes);
        transfer_export_free(next);
        (void)snprintf(path, sizeof path, "deep/AWSDynamoDB/%s/", id);
        assert_int_equal(count_items(p, path, 2), 150);
        (void)snprintf(path, sizeof path, "deep/AWSDynamoDB/%s/data/", id);
        assert_int_equal(count_items(p, path, 2), 150);
        (void)snprintf(path, sizeof path, "%s/deep/AWSDynamoDB/%s", root, id);
        assert_int_equal(transfer_place_dir(path, false, &moved), TC_OK);
        assert_int_equal(count_items(moved, "", 2), 150);
        transfer_place_free(moved);
    }
    assert_int_equal(transfer_find(p, "", &found), TC_EINVAL);
    assert_non_null(strstr(found.why, "found 2 exports"));
    transfer_found_deinit(&found);
    transfer_place_free(p);
}

static void manifests_cannot_escape_the_export(void **state) {
    (void)state;
    struct transfer_place *p;
    struct transfer_found found;
    char path[128];
    (void)snprintf(path, sizeof path, "%s/evil", root);
    assert_int_equal(transfer_place_dir(path, true, &p), TC_OK);
    const char *summary = "{\"manifestFilesS3Key\":\"AWSDynamoDB/x/manifest-files.json\"}";
    const char *const KEYS_OF[] = {"AWSDynamoDB/x/../../../../etc/passwd", "/etc/passwd",
                                   "AWSDynamoDB/x/data/missing"};
    static const tc_err WANTED[] = {TC_EINVAL, TC_EINVAL, TC_ENOTFOUND};
    assert_int_equal(
        transfer_place_write(p, "AWSDynamoDB/x/manifest-summary.json", tc_slice_str(summary)),
        TC_OK);
    for (size_t i = 0; i < 3; i++) {
        struct tc_buf line = {0};
        transfer_data_file_write(&line,
                                 &(struct transfer_data_file){.key = tc_slice_str(KEYS_OF[i])});
        assert_int_equal(
            transfer_place_write(p, "AWSDynamoDB/x/manifest-files.json", tc_buf_slice(&line)),
            TC_OK);
        assert_int_equal(transfer_find(p, "", &found), WANTED[i]);
        assert_true(found.why[0]);
        transfer_found_deinit(&found);
        tc_buf_deinit(&line);
    }
    transfer_place_free(p);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(formats_are_detected),
        cmocka_unit_test(documents_are_split_into_items),
        cmocka_unit_test(several_on_a_line),
        cmocka_unit_test(bad_items),
        cmocka_unit_test(too_large),
        cmocka_unit_test(exports_round_trip),
        cmocka_unit_test(manifests_cannot_escape_the_export),
    };
    (void)snprintf(root, sizeof root, "/tmp/tercet-rows-XXXXXX");
    if (!mkdtemp(root))
        return 1;
    int failed = cmocka_run_group_tests_name("transfer rows", tests, NULL, NULL);
    return failed ? failed : execlp("rm", "rm", "-rf", root, (char *)NULL);
}
