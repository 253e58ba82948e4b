#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/array.h"

#include <malloc.h>

static void reserve_doubles_from_the_first_capacity(void **state) {
    (void)state;
    static const size_t COUNTS[] = {1, 3, 4, 6, 7, 100, 7}, CAPS[] = {3, 3, 6, 6, 12, 100, 100};
    size_t *items = NULL, cap = 0;
    for (size_t i = 0; i < sizeof COUNTS / sizeof *COUNTS; i++) {
        TC_RESERVE(items, cap, COUNTS[i], 3);
        assert_int_equal(cap, CAPS[i]);
        assert_true(malloc_usable_size(items) >= cap * sizeof *items);
    }
    free(items);
}

static void grow_keeps_the_elements(void **state) {
    (void)state;
    size_t *items = NULL;
    for (size_t count = 0; count < 100; count++) {
        TC_GROW(items, count);
        assert_true(malloc_usable_size(items) >= (count + 1) * sizeof *items);
        items[count] = count;
    }
    for (size_t i = 0; i < 100; i++)
        assert_int_equal(items[i], i);
    free(items);
}

static void empty_arrays_are_not_null(void **state) {
    (void)state;
    int *items = tc_calloc(0, sizeof *items);
    TC_RESIZE(items, 0);
    assert_non_null(items);
    free(items);
}

static void string_copies_are_terminated(void **state) {
    (void)state;
    char *copies[] = {tc_strdup("abc"), tc_strndup("abcdef", 3), tc_strndup("abc", 100)};
    for (size_t i = 0; i < 3; i++) {
        assert_string_equal(copies[i], "abc");
        free(copies[i]);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reserve_doubles_from_the_first_capacity),
        cmocka_unit_test(grow_keeps_the_elements),
        cmocka_unit_test(empty_arrays_are_not_null),
        cmocka_unit_test(string_copies_are_terminated),
    };
    return cmocka_run_group_tests_name("array", tests, NULL, NULL);
}
