/* Lists of access keys, with their comments and separators. */
#include "http/sigv4/key_list.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void expect(const char *text, const char *expected) {
    struct tc_slice rest = tc_slice_str(text);
    struct sigv4_credentials key;
    struct tc_buf seen = {0};
    tc_err err;
    while ((err = sigv4_key_list_next(&rest, &key)) == TC_OK)
        tc_buf_printf(&seen, "(%.*s|%.*s)", TC_SLICE_ARGS(key.key_id), TC_SLICE_ARGS(key.secret));
    tc_buf_append_str(&seen, err == TC_ENOTFOUND ? "." : "invalid");
    tc_buf_append_u8(&seen, 0);
    assert_string_equal((const char *)seen.data, expected);
    tc_buf_deinit(&seen);
}

static void test_separators(void **state) {
    (void)state;
    expect("", ".");
    expect("a:1,b:2\n\nc:3", "(a|1)(b|2)(c|3).");
    expect(" a:1 ,\tb:2\r\nc:3\r\n", "(a|1)(b|2)(c|3).");
    expect("a:#x;y: z", "(a|#x;y: z).");
    expect("a:1\nb\n", "(a|1)invalid");
    expect("a:1 #x\nb:2", "(a|1 #x)(b|2).");
    expect("a: ", "invalid");
    expect(":1", "invalid");
}

static void test_a_comment_is_never_a_key(void **state) {
    (void)state;
    expect("#ID:SECRET\na:1\n  # old:2\n;old:3", "(a|1).");
    expect("\xef\xbb\xbf#old:1,older:2\ra:1", "(a|1).");
    expect("a:1,#old:2,older:3\nb:4", "(a|1)(b|4).");
    expect("a:1 # old:2,older:3", "invalid");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_separators),
        cmocka_unit_test(test_a_comment_is_never_a_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
