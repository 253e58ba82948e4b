/* Counting a group's stream shards, and choosing a split key among their boundaries. */
#include "core/reshape/shards.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define S(text) TC_SLICE_LIT(text)

static void only_boundaries_inside_a_group_count(void **state) {
    (void)state;
    const struct tc_slice starts[] = {S("m"), S(""), S("t"), S("d")};
    const struct reshape_shards shards = {starts, 4};
    assert_int_equal(reshape_shards_in(shards, S(""), S("")), 4);
    assert_int_equal(reshape_shards_in(shards, S("d"), S("t")), 2);
    assert_int_equal(reshape_shards_in(shards, S("e"), S("f")), 1);
    assert_int_equal(reshape_shards_in((struct reshape_shards){0}, S(""), S("")), 1);
}

static void a_split_moves_to_the_nearest_boundary(void **state) {
    (void)state;
    const struct tc_slice starts[] = {S("m"), S(""), S("the hash/z"), S("the hash/a"), S("d")};
    static const char *const cases[][4] = {
        /* start, end, key, result */
        {"", "", "a", "d"},
        {"", "", "f", "d"},
        {"", "", "k", "m"},
        {"", "", "m", "m"},
        {"", "", "z", "the hash/z"},
        {"d", "", "e", "m"},
        {"", "m", "l", "d"},
        {"d", "m", "e", "e"},
        {"", "", "the hash/c", "the hash/a"},
        {"", "", "the hash/x", "the hash/z"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const char *const *c = cases[i];
        struct tc_slice key =
            reshape_shards_nearest((struct reshape_shards){starts, 5}, tc_slice_str(c[0]),
                                   tc_slice_str(c[1]), tc_slice_str(c[2]));
        assert_true(tc_slice_eq(key, tc_slice_str(c[3])));
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_boundaries_inside_a_group_count),
        cmocka_unit_test(a_split_moves_to_the_nearest_boundary),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
