#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "scrub/compare/compare.h"

static struct compare_copy good_copy(void) {
    struct compare_copy c = {.item_count = 10, .chain = 77};
    for (uint32_t i = 0; i < 2 * BTREE_BUCKET_COUNT; i++)
        c.sums.sum[i] = i * 1000003;
    return c;
}

static struct compare_copy bad_copy(uint32_t bucket) {
    struct compare_copy c = good_copy();
    c.sums.sum[2 * bucket + 1]++;
    return c;
}

static struct compare_result compare_up_to_four(struct compare_copy *a, struct compare_copy *b,
                                                struct compare_copy *c, struct compare_copy *d) {
    const struct compare_copy *list[] = {a, b, c, d};
    size_t count = 0;
    while (count < 4 && list[count])
        count++;
    struct compare_result v;
    compare_copies(list, count, &v);
    return v;
}

static void equal_copies_are_clean(void **state) {
    (void)state;
    struct compare_copy a = good_copy(), b = good_copy(), c = good_copy();
    assert_true(compare_up_to_four(&a, &b, &c, NULL).equal);
    assert_true(compare_up_to_four(&a, NULL, NULL, NULL).equal);
}

static void the_minority_copy_is_blamed(void **state) {
    (void)state;
    struct compare_copy a = good_copy(), b = bad_copy(9), c = good_copy(), d = good_copy();
    struct compare_result v = compare_up_to_four(&a, &b, &c, &d);
    assert_true(!v.equal && v.decided);
    assert_true(!v.bad[0] && v.bad[1] && !v.bad[2] && !v.bad[3]);
    assert_true(v.bucket[9] && v.bucket_count == 1 && !v.other_log[1]);
}

static void reference_decides_between_two(void **state) {
    (void)state;
    struct compare_copy a = bad_copy(1), b = good_copy(), reference = good_copy();
    struct compare_result v = compare_up_to_four(&a, &b, &reference, NULL);
    assert_true(v.decided && v.bad[0] && !v.bad[1] && !v.bad[2]);
}

static void no_copy_is_blamed_without_a_majority(void **state) {
    (void)state;
    struct compare_copy a = good_copy(), b = bad_copy(1), c = good_copy(), d = bad_copy(1);
    struct compare_result v = compare_up_to_four(&a, &b, NULL, NULL);
    assert_true(!v.equal && !v.decided && !v.bad[0] && !v.bad[1] && v.bucket[1]);
    v = compare_up_to_four(&a, &b, &c, &d);
    assert_true(!v.equal && !v.decided && v.bucket_count == 1);
    struct compare_copy e = bad_copy(2);
    v = compare_up_to_four(&a, &b, &e, NULL);
    assert_true(!v.decided && v.bucket_count == 2);
}

static void a_different_log_is_detected(void **state) {
    (void)state;
    struct compare_copy a = good_copy(), b = good_copy(), c = good_copy();
    c.chain++;
    struct compare_result v = compare_up_to_four(&a, &b, &c, NULL);
    assert_true(v.decided && v.bad[2] && v.other_log[2] && v.bucket_count == 0);
}

struct seen {
    struct compare_key_result keys[8];
    size_t count;
};

static void record_key(void *user, const struct compare_key_result *key) {
    struct seen *s = user;
    s->keys[s->count++] = *key;
}

static void differing_keys_are_listed(void **state) {
    (void)state;
    const struct tc_slice a[] = {TC_SLICE_LIT("a"), TC_SLICE_LIT("c"), TC_SLICE_LIT("d")};
    const struct tc_slice b[] = {TC_SLICE_LIT("a"), TC_SLICE_LIT("b"), TC_SLICE_LIT("c"),
                                 TC_SLICE_LIT("d")};
    const uint64_t ha[] = {1, 3, 4}, hb[] = {1, 2, 3, 5}, hc[] = {1, 3, 0};
    const struct compare_key_list copies[] = {{3, a, ha}, {4, b, hb}, {3, a, hc}};
    struct seen seen = {.count = 0};
    compare_bucket(copies, 3, record_key, &seen);
    assert_int_equal(seen.count, 2);
    assert_true(tc_slice_eq(seen.keys[0].key, TC_SLICE_LIT("b")));
    assert_true(seen.keys[0].decided && seen.keys[0].bad[1] && !seen.keys[0].bad[0]);
    assert_true(seen.keys[0].absent[0] && !seen.keys[0].absent[1]);
    assert_true(tc_slice_eq(seen.keys[1].key, TC_SLICE_LIT("d")));
    assert_true(!seen.keys[1].decided);
    seen.count = 0;
    compare_bucket(copies, 1, record_key, &seen);
    assert_int_equal(seen.count, 0);
}

/* An absent key differs from a key whose hash is 0. */
static void an_absent_key_differs_from_hash_zero(void **state) {
    (void)state;
    const struct tc_slice a[] = {TC_SLICE_LIT("a")};
    const uint64_t zero[] = {0};
    const struct compare_key_list copies[] = {{1, a, zero}, {0, a, zero}, {1, a, zero}};
    struct seen seen = {.count = 0};
    compare_bucket(copies, 3, record_key, &seen);
    assert_int_equal(seen.count, 1);
    assert_true(seen.keys[0].decided && seen.keys[0].bad[1]);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(equal_copies_are_clean),
        cmocka_unit_test(the_minority_copy_is_blamed),
        cmocka_unit_test(reference_decides_between_two),
        cmocka_unit_test(no_copy_is_blamed_without_a_majority),
        cmocka_unit_test(a_different_log_is_detected),
        cmocka_unit_test(differing_keys_are_listed),
        cmocka_unit_test(an_absent_key_differs_from_hash_zero),
    };
    return cmocka_run_group_tests_name("compare", tests, NULL, NULL);
}
