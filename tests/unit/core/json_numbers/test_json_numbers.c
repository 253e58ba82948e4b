/* Lists of numbers, for which the reader of items has a fast path. */
#include "core/json/json_item.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static tc_err read_prefix(const char *text, size_t len, unsigned depth_max, struct tc_buf *out) {
    struct tc_arena arena = {0};
    struct json_item j = {0};
    struct json_diag diag;
    struct json_reader r = json_reader(tc_slice(text, len), &arena, depth_max);
    tc_buf_clear(out);
    const tc_err err = json_item_read_value(&j, &r, out, &diag);
    json_item_deinit(&j);
    tc_arena_deinit(&arena);
    return err;
}

static void every_spelling_of_a_list_of_numbers_is_read_alike(void **state) {
    (void)state;
    static const char *const valid[] = {
        "{\"L\":[{ \"N\":\"1\"},{ \"N\":\"-0.25\"}]}",
        "{\"L\":[{\"N\":\"1\"},{\"N\":\"-25e-2\"}]}",
        "{\"L\": [{\"N\": \"1\"}, {\"N\": \"-.250\"}]}",
        "{\"L\":[{\"N\":\"\\u0031\"},{\"N\":\"-0.25\",\"S\":null}]}",
    };
    static const char *const invalid[] = {
        "{\"L\":[,{\"N\":\"1\"}]}",
        "{\"L\":[{\"N\":\"1\"}{\"N\":\"1\"}]}",
        "{\"L\":[{\"N\":\"1\"},]}",
        "{\"L\":[{\"N\":\"1e999\"}]}",
    };
    struct tc_buf first = {0}, out = {0};
    assert_int_equal(read_prefix(valid[0], strlen(valid[0]), 3, &first), TC_OK);
    for (size_t i = 0; i < 4; i++) {
        for (size_t len = 0; len <= strlen(valid[i]); len++)
            assert_int_equal(read_prefix(valid[i], len, 3, &out) == TC_OK, valid[i][len] == 0);
        assert_true(tc_slice_eq(tc_buf_slice(&out), tc_buf_slice(&first)));
        assert_int_not_equal(read_prefix(valid[i], strlen(valid[i]), 2, &out), TC_OK);
        assert_int_not_equal(read_prefix(invalid[i], strlen(invalid[i]), 3, &out), TC_OK);
    }
    tc_buf_deinit(&first);
    tc_buf_deinit(&out);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_spelling_of_a_list_of_numbers_is_read_alike),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
