#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/json/json_item.h"
#include "transfer/format/csv.h"

#include <stdio.h>

#define LIT(text) {(const uint8_t *)(text), sizeof(text) - 1}

static struct tc_buf notes;

static void record_note(void *user, uint64_t line, const char *text) {
    (void)user;
    tc_buf_printf(&notes, "%llu: %s\n", (unsigned long long)line, text);
}

static const struct transfer_attribute KEYS[] = {
    {LIT("id"), ITEM_S, TRANSFER_KEY_HASH, false},
    {LIT("at"), ITEM_N, TRANSFER_KEY_RANGE, false},
    {LIT("raw"), ITEM_B, TRANSFER_KEY_NONE, false},
};

/* Format valid rows as "LINE {json}" and rejected rows as "LINE message". */
static void read_with(const char *bytes, struct transfer_csv_config *config, struct tc_buf *out) {
    struct transfer_memory m;
    struct transfer_text t;
    struct tc_slice item;
    uint64_t line;
    tc_err err;
    transfer_memory_init(&m, tc_slice_str(bytes));
    transfer_text_init(&t, &m.source, 0);
    config->note = record_note;
    struct transfer_csv *c = transfer_csv_new(&t, config);
    tc_buf_clear(out);
    tc_buf_clear(&notes);
    while ((err = transfer_csv_next(c, &item, &line)) != TC_EEND) {
        if (err == TC_ETYPE) {
            tc_buf_printf(out, "%s", transfer_csv_why(c));
            break;
        }
        tc_buf_printf(out, "%llu ", (unsigned long long)line);
        if (err == TC_OK) {
            assert_int_equal(item_check(item), TC_OK);
            json_item_write(out, item);
        } else {
            tc_buf_append_str(out, transfer_csv_why(c));
        }
        tc_buf_append_u8(out, '\n');
    }
    tc_buf_append_u8(out, 0);
    tc_buf_append_u8(&notes, 0);
    transfer_csv_free(c);
    transfer_text_deinit(&t);
}

static void check_csv(const char *bytes, const char *wanted, const char *wanted_notes) {
    struct transfer_csv_config config = {.attributes = KEYS, .attribute_count = 3};
    struct tc_buf out = {0};
    read_with(bytes, &config, &out);
    assert_string_equal((const char *)out.data, wanted);
    assert_string_equal((const char *)notes.data, wanted_notes);
    tc_buf_deinit(&out);
}

#define A "{\"at\":{\"N\":\"1\"},\"id\":{\"S\":\"a\"}}\n"

static void cells_are_parsed(void **state) {
    (void)state;
    check_csv("id,at,text,raw\na,1,\"x, \"\"y\"\"\r\nz\",AAE=\n\n,,,\nb,2,,\n",
              "2 {\"at\":{\"N\":\"1\"},\"id\":{\"S\":\"a\"},\"raw\":{\"B\":\"AAE=\"},"
              "\"text\":{\"S\":\"x, \\\"y\\\"\\r\\nz\"}}\n"
              "6 {\"at\":{\"N\":\"2\"},\"id\":{\"S\":\"b\"}}\n",
              "");
    /* Spaces before a quote, a quote inside a cell, and spaces around numbers. */
    check_csv("id,at,t\na, 1 ,5\" pipe\na, \"1\" ,\" x \"\n",
              "2 {\"at\":{\"N\":\"1\"},\"id\":{\"S\":\"a\"},\"t\":{\"S\":\"5\\\" pipe\"}}\n"
              "3 {\"at\":{\"N\":\"1\"},\"id\":{\"S\":\"a\"},\"t\":{\"S\":\" x \"}}\n",
              "");
    check_csv("", "", "");
    check_csv("id,at\n", "", "");
}

static void separators_are_detected(void **state) {
    (void)state;
    check_csv("id,at\na,1\n", "2 " A, "");
    check_csv("id;at\na;1\n", "2 " A, "0: cells are separated by ;\n");
    check_csv("id\tat\na\t1\n", "2 " A, "0: cells are separated by tabs\n");
    check_csv("id|at\na|1\n", "2 " A, "0: cells are separated by |\n");
    /* The separator is the one that reveals the table's key, not the most frequent one. */
    check_csv("id;at;a,b,c,d\na;1;\n", "2 " A, "0: cells are separated by ;\n");
}

static void headers_are_found(void **state) {
    (void)state;
    check_csv("My list, 2024\n\n id , at ,\na,1,\n", "4 " A,
              "3: using this line as the header and skipping the lines above it\n");
    check_csv("id, at, x\na, 1, y z \n",
              "2 {\"at\":{\"N\":\"1\"},\"id\":{\"S\":\"a\"},\"x\":{\"S\":\"y z \"}}\n",
              "1: ignoring the space that follows each separator\n");
    check_csv(",id,at\n0,a,1\n", "2 " A, "1: column 1 has no name and is ignored\n");
    check_csv(
        "\"id (S)\",\"at (N)\"\na,1\n",
        "the header has types in parentheses, as the older DynamoDB console wrote them; rename "
        "each column from \"year (N)\" to \"year\", or to \"year:N\" for `tercet import`",
        "");
    check_csv("ID,at\na,1\n",
              "found no header line that names the table's key \"id\" and \"at\"; a column differs "
              "from it only in letter case, so rename that column. The first line is: ID,at",
              "");
    check_csv("a,1\nb,2\n",
              "found no header line that names the table's key \"id\" and \"at\"; add a header or "
              "specify the column names. The first line is: "
              "a,1",
              "");
    check_csv("id,at,x,x\na,1,,\n", "two columns are named \"x\"; rename one of them", "");
}

static void bad_rows(void **state) {
    (void)state;
    check_csv(
        "id,at\na,1\na\na,1,2\na,x\n\"a\"b,1\na,1\n",
        "2 " A "3 the row has 1 cells, but there are 2 columns; check for a missing separator or "
        "an unquoted one inside a cell\n"
        "4 the row has 3 cells, but there are 2 columns; check for a missing separator or an "
        "unquoted one inside a cell\n"
        "5 at: \"x\" is not a valid number, but the column has type N\n"
        "6 unexpected text after the closing quote of cell 1; write a quote inside a quoted cell "
        "as two quotes\n"
        "7 " A,
        "");
    /* An unclosed quote invalidates only its own line. */
    check_csv("id,at\n\"a,1\na,1\na,1\n",
              "2 the quote of cell 1 is never closed; add the closing quote\n3 " A "4 " A, "");
    check_csv("id,at,raw\na,1,*\n", "2 raw: \"*\" is not valid base64, but the column has type B\n",
              "");
}

static void given_names(void **state) {
    (void)state;
    const struct tc_slice names[] = {TC_SLICE_LIT("id"), TC_SLICE_LIT("at")};
    struct transfer_csv_config config = {
        .names = names, .name_count = 2, .attributes = KEYS, .attribute_count = 2};
    struct tc_buf out = {0};
    read_with("a;1\na;1\n", &config, &out);
    assert_string_equal((const char *)out.data, "1 " A "2 " A);
    config.separator = ':';
    read_with("a:1\n", &config, &out);
    assert_string_equal((const char *)out.data, "1 " A);
    tc_buf_deinit(&out);
}

static void rows_are_written(void **state) {
    (void)state;
    static const char *const ITEMS[] = {
        "{\"id\":{\"S\":\"a, \\\"b\\\"\"},\"at\":{\"N\":\"1.50\"},\"ok\":{\"BOOL\":true}}",
        "{\"id\":{\"S\":\"x\\ny\"},\"at\":{\"N\":\"-2\"},\"raw\":{\"B\":\"AAE=\"},"
        "\"l\":{\"L\":[{\"S\":\"q\"}]},\"none\":{\"NULL\":true}}",
    };
    struct transfer_columns columns = {0};
    struct json_item j = {0};
    struct tc_arena arena = {0};
    struct tc_buf items[2] = {{0}, {0}}, out = {0};
    struct json_diag diag;
    for (size_t i = 0; i < 2; i++) {
        struct json_reader r = json_reader(tc_slice_str(ITEMS[i]), &arena, JSON_ITEM_DEPTH);
        assert_int_equal(json_item_read(&j, &r, &items[i], &diag), TC_OK);
        transfer_columns_add(&columns, tc_buf_slice(&items[i]));
    }
    transfer_csv_write_header(&out, &columns);
    for (size_t i = 0; i < 2; i++)
        transfer_csv_write_row(&out, &columns, tc_buf_slice(&items[i]));
    tc_buf_append_u8(&out, 0);
    assert_string_equal((const char *)out.data,
                        "at,id,ok,l,none,raw\r\n1.5,\"a, \"\"b\"\"\",true,,,\r\n"
                        "-2,\"x\ny\",,\"{\"\"L\"\":[{\"\"S\"\":\"\"q\"\"}]}\",,AAE=\r\n");
    for (size_t i = 0; i < 2; i++)
        tc_buf_deinit(&items[i]);
    tc_buf_deinit(&out);
    tc_arena_deinit(&arena);
    json_item_deinit(&j);
    transfer_columns_deinit(&columns);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(cells_are_parsed),  cmocka_unit_test(separators_are_detected),
        cmocka_unit_test(headers_are_found), cmocka_unit_test(bad_rows),
        cmocka_unit_test(given_names),       cmocka_unit_test(rows_are_written),
    };
    int failed = cmocka_run_group_tests_name("transfer csv", tests, NULL, NULL);
    tc_buf_deinit(&notes);
    return failed;
}
