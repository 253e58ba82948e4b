#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "transfer/format/dynamodb_json.h"

static void check_round_trip(const char *line) {
    struct transfer_json j = {0};
    struct transfer_record r;
    struct tc_buf out = {0};
    assert_int_equal(transfer_json_read(&j, tc_slice_str(line), &r), TC_OK);
    transfer_json_write(&out, &r);
    assert_int_equal(out.len, strlen(line) + 1);
    assert_memory_equal(out.data, line, strlen(line));
    tc_buf_deinit(&out);
    transfer_json_deinit(&j);
}

static void lines_round_trip(void **state) {
    (void)state;
    check_round_trip(
        "{\"Item\":{\"b\":{\"B\":\"AAE=\"},\"id\":{\"S\":\"\xc3\xa9\"},\"l\":{\"L\":[{\"NULL\":"
        "true}]},"
        "\"n\":{\"N\":\"-1.5\"}}}");
    check_round_trip(
        "{\"Metadata\":{\"WriteTimestampMicros\":{\"N\":\"1680109764000000\"}},"
        "\"Keys\":{\"id\":{\"S\":\"a\"}},\"NewImage\":{\"id\":{\"S\":\"a\"},\"x\":{\"N\":\"1\"}},"
        "\"OldImage\":{\"id\":{\"S\":\"a\"}}}");
    check_round_trip(
        "{\"Metadata\":{\"WriteTimestampMicros\":{\"N\":\"1\"}},\"Keys\":{\"id\":{\"S\":\"a\"}}}");
}

static void a_change(void **state) {
    (void)state;
    struct transfer_json j = {0};
    struct transfer_record r;
    /* Members may come in any order, with whitespace between them. */
    const char *line = " { \"Keys\" : {\"id\":{\"S\":\"a\"}}, \"OldImage\":{\"id\":{\"S\":\"a\"}}, "
                       "\"Metadata\":{\"WriteTimestampMicros\":{\"N\":\"1680109764000000\"}}} ";
    assert_int_equal(transfer_json_read(&j, tc_slice_str(line), &r), TC_OK);
    assert_true(r.is_change && r.item.len == 0 && r.old.len > 0 && r.keys.len > 0);
    assert_int_equal(r.written_us, 1680109764000000);
    assert_int_equal(transfer_json_read(&j, TC_SLICE_LIT("{\"id\":{\"S\":\"a\"}}"), &r), TC_OK);
    assert_true(!r.is_change && r.item.len == 7);
    transfer_json_deinit(&j);
}

static void invalid_lines_are_rejected(void **state) {
    (void)state;
    static const struct {
        const char *line, *why;
    } CASES[] = {
        {"", "invalid JSON"},
        {"[1]", "not a JSON object"},
        {"{\"Item\":{\"id\":{\"S\":\"a\"}}", "invalid JSON at byte 25"},
        {"{\"Item\":{\"id\":{\"S\":\"a\"}}} x", "invalid JSON"},
        {"{\"Item\":{\"id\":{\"N\":\"x\"}}}", "cannot be converted to a numeric value"},
        {"{\"Item\":{\"id\":\"a\"}}", "Item: "},
        {"{\"Item\":{},\"id\":{\"S\":\"a\"}}",
         "unexpected member \"id\"; expected {\"Item\":{...}}"},
        {"{}", "has no Item"},
        {"{\"Item\":{},\"Keys\":{\"id\":{\"S\":\"a\"}}}", "both an Item and members of a change"},
        {"{\"Item\":{},\"Item\":{}}", "twice"},
        {"{\"Keys\":{\"id\":{\"S\":\"a\"}}}", "must have both Keys and Metadata"},
        {"{\"Keys\":{},\"Metadata\":{}}", "no WriteTimestampMicros"},
        {"{\"Keys\":{},\"Metadata\":{\"WriteTimestampMicros\":{\"N\":\"-1\"}}}",
         "not a valid timestamp"},
    };
    struct transfer_json j = {0};
    struct transfer_record r;
    for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
        assert_int_equal(transfer_json_read(&j, tc_slice_str(CASES[i].line), &r), TC_EINVAL);
        if (!strstr(j.why, CASES[i].why))
            fail_msg("%s: %s", CASES[i].line, j.why);
    }
    transfer_json_deinit(&j);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lines_round_trip),
        cmocka_unit_test(a_change),
        cmocka_unit_test(invalid_lines_are_rejected),
    };
    return cmocka_run_group_tests_name("transfer dynamodb_json", tests, NULL, NULL);
}
