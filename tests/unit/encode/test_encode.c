#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/encode.h"

static void hex_is_pairs_of_digits(void **state) {
    (void)state;
    struct tc_buf text = {0};
    uint8_t bytes[3];
    assert_true(tc_hex_decode(TC_SLICE_LIT("00aBF9"), bytes));
    tc_hex_append(&text, tc_slice(bytes, sizeof bytes));
    assert_int_equal(text.len, 6);
    assert_string_equal((const char *)text.data, "00abf9");
    assert_true(tc_hex_decode(TC_SLICE_EMPTY, bytes));
    assert_false(tc_hex_decode(TC_SLICE_LIT("abc"), bytes));
    assert_false(tc_hex_decode(TC_SLICE_LIT("0g"), bytes));
    assert_false(tc_hex_decode(TC_SLICE_LIT(" 0"), bytes));
    tc_buf_deinit(&text);
}

static void base64_has_two_alphabets(void **state) {
    (void)state;
    static const char *const cases[][3] = {{"", "", ""},
                                           {"f", "Zg==", "Zg"},
                                           {"foo", "Zm9v", "Zm9v"},
                                           {"foo\xfb\xff", "Zm9v+/8=", "Zm9v-_8"}};
    static const char *const not_url[] = {"A", "Zh", "Zm9", "Zg==", "+AAA", "/AAA", "Zg\n"};
    uint8_t to[8];
    size_t len = 0;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct tc_slice bytes = tc_slice_str(cases[i][0]);
        struct tc_buf text = {0};
        tc_base64_append(&text, bytes);
        assert_true(tc_slice_eq(tc_buf_slice(&text), tc_slice_str(cases[i][1])));
        assert_true(tc_base64_decode(tc_buf_slice(&text), to, &len));
        assert_true(tc_slice_eq(tc_slice(to, len), bytes));
        memset(to, 0, sizeof to);
        assert_true(tc_base64url_decode(tc_slice_str(cases[i][2]), to, &len));
        assert_true(tc_slice_eq(tc_slice(to, len), bytes));
        tc_buf_deinit(&text);
    }
    for (size_t i = 0; i < sizeof not_url / sizeof *not_url; i++)
        assert_false(tc_base64url_decode(tc_slice_str(not_url[i]), to, &len));
    assert_false(tc_base64_decode(TC_SLICE_LIT("-_8="), to, &len));
}

static void base64_faults(void **state) {
    (void)state;
    uint8_t to[16];
    size_t len = 5;
    size_t at = 0;
    assert_int_equal(tc_base64_parse(TC_SLICE_LIT("abc"), to, &len, &at), TC_BASE64_LENGTH);
    assert_int_equal(tc_base64_parse(TC_SLICE_LIT("ab*d"), to, &len, &at), TC_BASE64_CHARACTER);
    assert_int_equal(at, 2);
    assert_int_equal(tc_base64_parse(TC_SLICE_LIT("a==="), to, &len, &at), TC_BASE64_CHARACTER);
    assert_int_equal(tc_base64_parse(TC_SLICE_LIT("ab==abcd"), to, &len, &at), TC_BASE64_CHARACTER);
    assert_int_equal(tc_base64_parse(TC_SLICE_LIT("aB=="), to, &len, &at), TC_BASE64_LAST);
    assert_int_equal(tc_base64_parse(TC_SLICE_LIT("aaa="), to, &len, &at), TC_BASE64_LAST);
    assert_int_equal(len, 5);
    assert_int_equal(tc_base64_parse(TC_SLICE_LIT("YWI="), to, &len, &at), TC_BASE64_OK);
    assert_int_equal(len, 2);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hex_is_pairs_of_digits),
        cmocka_unit_test(base64_has_two_alphabets),
        cmocka_unit_test(base64_faults),
    };
    return cmocka_run_group_tests_name("encode", tests, NULL, NULL);
}
