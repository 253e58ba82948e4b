/* The item writer accepts what item_check accepts, and stays within its buffers. */
#include "base/alloc.h"
#include "core/json/json_item.h"
#include "core/number/number.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

static tc_err parse(struct tc_slice json, struct tc_buf *item) {
    struct tc_arena arena = {0};
    struct json_item j = {0};
    struct json_diag diag;
    struct json_reader r = json_reader(json, &arena, JSON_ITEM_DEPTH);
    const tc_err err = json_item_read(&j, &r, item, &diag);
    assert_true(err == TC_OK || diag.kind == JSON_DIAG_VALIDATION);
    json_item_deinit(&j);
    tc_arena_deinit(&arena);
    return err;
}

/* The bytes are copied so that a sanitizer sees a read beyond them. */
static bool is_accepted(struct tc_slice bytes) {
    struct tc_buf text = {0}, back = {0};
    uint8_t *copy = memcpy(tc_calloc(1, bytes.len), bytes.data, bytes.len);
    const bool is_valid = json_add_untrusted_item(&text, NULL, tc_slice(copy, bytes.len)) == TC_OK;
    assert_int_equal(is_valid, item_check(bytes) == TC_OK);
    assert_int_equal(is_valid, text.len > 0);
    if (is_valid && parse(tc_buf_slice(&text), &back) == TC_OK)
        assert_true(tc_slice_eq(tc_buf_slice(&back), bytes));
    free(copy);
    tc_buf_deinit(&text);
    tc_buf_deinit(&back);
    return is_valid;
}

static void every_changed_byte_is_judged_like_item_check(void **state) {
    (void)state;
    const struct tc_slice json = TC_SLICE_LIT(
        "{\"a\":{\"S\":\"0123456789abcdef0123456789abcdef0\"},\"ab\":{\"S\":\"\\u00e9\"},"
        "\"b\":{\"BS\":[\"\",\"YQ==\"]},\"c\":{\"NS\":[\"-1.5\",\"0\",\"1e99\"]},"
        "\"d\":{\"SS\":[\"0123456789abcdef\",\"a\",\"b\"]},\"e\":{\"L\":[{\"M\":{}},{\"L\":[]},"
        "{\"NULL\":true},{\"B\":\"AP8=\"},{\"N\":\"123.45\"}]},"
        "\"f\":{\"M\":{\"x\":{\"S\":\"\"},\"y\":{\"BOOL\":true}}}}");
    struct tc_buf item = {0};
    assert_int_equal(parse(json, &item), TC_OK);
    for (size_t at = 0; at < item.len; at++) {
        assert_int_equal(is_accepted(tc_slice(item.data, at + 1)), at + 1 == item.len);
        for (int i = 0; i < 256; i++) {
            item.data[at]++;
            (void)is_accepted(tc_buf_slice(&item));
        }
    }
    tc_buf_deinit(&item);
}

static bool accepts_attribute(size_t name_len, const struct tc_buf *value) {
    struct tc_buf item = {0};
    tc_buf_append_varint(&item, 1);
    tc_buf_append_varint(&item, name_len);
    memset(tc_buf_extend(&item, name_len), '\n', name_len);
    tc_buf_append_slice(&item, tc_buf_slice(value));
    const bool is_valid = is_accepted(tc_buf_slice(&item));
    tc_buf_deinit(&item);
    return is_valid;
}

static void depth_and_names_are_bounded(void **state) {
    (void)state;
    struct tc_buf value = {0};
    for (int level = 1; level <= ITEM_DEPTH_MAX + 1; level++) {
        struct tc_buf outer = {0};
        item_put_container(&outer, ITEM_L, level > 1, tc_buf_slice(&value));
        tc_buf_deinit(&value);
        value = outer;
        assert_int_equal(accepts_attribute(ITEM_NAME_BYTES_MAX, &value), level <= ITEM_DEPTH_MAX);
        assert_false(accepts_attribute(ITEM_NAME_BYTES_MAX + 1, &value));
    }
    tc_buf_deinit(&value);
}

static void numbers_of_every_length_and_exponent_round_trip(void **state) {
    (void)state;
    for (int exponent = NUMBER_EXPONENT_MIN; exponent <= NUMBER_EXPONENT_MAX; exponent++) {
        struct tc_buf text = {0}, numbers = {0}, list = {0};
        const int count = 2 * NUMBER_DIGITS_MAX;
        for (int i = 0; i < count; i++) {
            tc_buf_clear(&text);
            tc_buf_printf(&text, "%c0.%.*se%d", "+-"[i % 2], 1 + i / 2,
                          "12034005678912345678912345678912345678", exponent + 1);
            assert_int_equal(item_put_number(&numbers, tc_buf_slice(&text)), TC_OK);
        }
        item_put_container(&list, ITEM_L, (uint64_t)count, tc_buf_slice(&numbers));
        assert_true(accepts_attribute(1, &list));
        tc_buf_deinit(&text);
        tc_buf_deinit(&numbers);
        tc_buf_deinit(&list);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_changed_byte_is_judged_like_item_check),
        cmocka_unit_test(depth_and_names_are_bounded),
        cmocka_unit_test(numbers_of_every_length_and_exponent_round_trip),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
