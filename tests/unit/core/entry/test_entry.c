#include "core/entry/entry.h"

#include "base/prng.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void write_bodies_round_trip(void **state) {
    (void)state;
    struct entry_mutation m[2] = {
        {.op = ENTRY_PUT, .key = TC_SLICE_LIT("key"), .item = TC_SLICE_LIT("item bytes")},
        {.op = ENTRY_DELETE, .key = TC_SLICE_LIT("gone")},
    };
    struct entry_write w = {.hlc_ns = 77, .request_id = {1, 2, 3}, .old_bytes = 9};
    struct tc_buf out = {0};
    entry_write_encode(&w, m, 2, &out);
    struct entry_write got;
    assert_int_equal(entry_write_decode(tc_buf_slice(&out), &got), TC_OK);
    assert_int_equal(got.hlc_ns, 77);
    assert_memory_equal(got.request_id, w.request_id, 16);
    assert_int_equal(got.old_bytes, 9);
    assert_false(got.has_old);
    struct entry_iter it = entry_iter(&got);
    struct entry_mutation r;
    for (int i = 0; i < 2; i++) {
        assert_true(entry_next(&it, &r));
        assert_int_equal(r.op, m[i].op);
        assert_true(tc_slice_eq(r.key, m[i].key));
        assert_true(tc_slice_eq(r.item, m[i].item));
    }
    assert_false(entry_next(&it, &r));
    tc_buf_deinit(&out);
}

static void the_old_item_is_optional_and_kept(void **state) {
    (void)state;
    struct entry_mutation m = {.op = ENTRY_DELETE, .key = TC_SLICE_LIT("k")};
    struct entry_write w = {
        .hlc_ns = 1, .old_bytes = 3, .has_old = true, .old_item = TC_SLICE_LIT("old")};
    struct tc_buf out = {0};
    entry_write_encode(&w, &m, 1, &out);
    struct entry_write got;
    assert_int_equal(entry_write_decode(tc_buf_slice(&out), &got), TC_OK);
    assert_true(got.has_old);
    assert_true(tc_slice_eq(got.old_item, w.old_item));
    tc_buf_deinit(&out);
}

static void truncated_or_padded_bodies_are_rejected(void **state) {
    (void)state;
    struct entry_mutation m = {
        .op = ENTRY_PUT, .key = TC_SLICE_LIT("k"), .item = TC_SLICE_LIT("i")};
    struct entry_write w = {.hlc_ns = 1};
    struct tc_buf out = {0};
    entry_write_encode(&w, &m, 1, &out);
    struct entry_write got;
    for (size_t len = 0; len < out.len; len++)
        assert_int_equal(entry_write_decode(tc_slice(out.data, len), &got), TC_ECORRUPT);
    tc_buf_append_u8(&out, 1);
    assert_int_equal(entry_write_decode(tc_buf_slice(&out), &got), TC_ECORRUPT);
    tc_buf_deinit(&out);
}

static void a_delete_with_an_item_is_refused(void **state) {
    (void)state;
    struct entry_mutation m = {
        .op = ENTRY_PUT, .key = TC_SLICE_LIT("k"), .item = TC_SLICE_LIT("i")};
    struct entry_write w = {.hlc_ns = 1}, got;
    struct tc_buf out = {0};
    entry_write_encode(&w, &m, 1, &out);
    size_t op_at = 1 + 8 + 16 + 1;
    assert_int_equal(out.data[op_at], ENTRY_PUT);
    out.data[op_at] = ENTRY_DELETE;
    assert_int_equal(entry_write_decode(tc_buf_slice(&out), &got), TC_ECORRUPT);
    out.data[op_at] = 3;
    assert_int_equal(entry_write_decode(tc_buf_slice(&out), &got), TC_ECORRUPT);
    tc_buf_deinit(&out);
}

static void scrub_bodies_round_trip(void **state) {
    (void)state;
    struct tc_buf out = {0};
    entry_scrub_encode(123456789, &out);
    uint64_t hlc_ns = 0;
    assert_int_equal(entry_scrub_decode(tc_buf_slice(&out), &hlc_ns), TC_OK);
    assert_int_equal(hlc_ns, 123456789);
    assert_int_equal(entry_scrub_decode(tc_slice(out.data, out.len - 1), &hlc_ns), TC_ECORRUPT);
    tc_buf_deinit(&out);
}

static void split_bodies_round_trip(void **state) {
    (void)state;
    struct tc_buf out = {0};
    struct entry_split s = {.hlc_ns = 77, .group_ids = {12, 13}, .key = TC_SLICE_LIT("mm")}, got;
    entry_split_encode(&s, &out);
    assert_int_equal(entry_split_decode(tc_buf_slice(&out), &got), TC_OK);
    assert_int_equal(got.hlc_ns, 77);
    assert_int_equal(got.group_ids[0], 12);
    assert_int_equal(got.group_ids[1], 13);
    assert_true(tc_slice_eq(got.key, s.key));
    for (size_t len = 0; len < out.len; len++)
        assert_int_equal(entry_split_decode(tc_slice(out.data, len), &got), TC_ECORRUPT);
    tc_buf_clear(&out);
    s.group_ids[1] = 12;
    entry_split_encode(&s, &out);
    assert_int_equal(entry_split_decode(tc_buf_slice(&out), &got), TC_ECORRUPT);
    tc_buf_deinit(&out);
}

static void seal_bodies_round_trip(void **state) {
    (void)state;
    struct tc_buf out = {0};
    struct entry_seal s = {.hlc_ns = 77, .left_group_id = 12, .merged_group_id = 13}, got;
    entry_seal_encode(&s, &out);
    assert_int_equal(entry_seal_decode(tc_buf_slice(&out), &got), TC_OK);
    assert_int_equal(got.hlc_ns, 77);
    assert_int_equal(got.left_group_id, 12);
    assert_int_equal(got.merged_group_id, 13);
    for (size_t len = 0; len < out.len; len++)
        assert_int_equal(entry_seal_decode(tc_slice(out.data, len), &got), TC_ECORRUPT);
    tc_buf_clear(&out);
    s.merged_group_id = 0;
    entry_seal_encode(&s, &out);
    assert_int_equal(entry_seal_decode(tc_buf_slice(&out), &got), TC_ECORRUPT);
    tc_buf_deinit(&out);
}

static void merge_bodies_round_trip(void **state) {
    (void)state;
    struct tc_buf out = {0};
    struct entry_merge m = {.hlc_ns = 77,
                            .merged_group_id = 12,
                            .epoch = 4,
                            .right_group_id = 13,
                            .right_index = 90,
                            .right_chain = 91,
                            .end = TC_SLICE_LIT("zz")},
                       got;
    entry_merge_encode(&m, &out);
    assert_int_equal(entry_merge_decode(tc_buf_slice(&out), &got), TC_OK);
    assert_int_equal(got.merged_group_id, 12);
    assert_int_equal(got.epoch, 4);
    assert_int_equal(got.right_group_id, 13);
    assert_int_equal(got.right_index, 90);
    assert_int_equal(got.right_chain, 91);
    assert_true(tc_slice_eq(got.end, m.end));
    for (size_t len = 0; len < out.len; len++)
        assert_int_equal(entry_merge_decode(tc_slice(out.data, len), &got), TC_ECORRUPT);
    tc_buf_clear(&out);
    m.right_group_id = 12;
    entry_merge_encode(&m, &out);
    assert_int_equal(entry_merge_decode(tc_buf_slice(&out), &got), TC_ECORRUPT);
    tc_buf_deinit(&out);
}

static void lookback_continues_past_a_clock_jump(void **state) {
    const uint64_t s = 1000000000, now = 1700000000 * s;
    struct entry_lookback l = {0};
    (void)state;
    assert_true(entry_lookback_takes(&l, now));
    assert_true(entry_lookback_takes(&l, now - 19 * s / 2)); /* counts as 5 s */
    assert_true(entry_lookback_takes(&l, now - 12 * s));
    assert_true(entry_lookback_takes(&l, now - 7200 * s)); /* a clock jump, which counts as 5 s */
    assert_true(entry_lookback_takes(&l, now - 7204 * s));
    assert_false(entry_lookback_takes(&l, now - 7208 * s));
    l = (struct entry_lookback){0};
    for (uint64_t ms = 0; ms < 20000; ms++)
        assert_true(entry_lookback_takes(&l, now - ms * s / 1000));
    assert_false(entry_lookback_takes(&l, now - 20 * s));
}

static void invalid_change_lists_are_rejected(void **state) {
    (void)state;
    const struct entry_mutation m[2] = {
        {.op = ENTRY_PUT, .key = TC_SLICE_LIT("key"), .item = TC_SLICE_LIT("item")},
        {.op = ENTRY_DELETE, .key = TC_SLICE_LIT("gone")},
    };
    const struct tc_slice lists[] = {
        TC_SLICE_LIT("\0\2\1\1\1x\1\3\2\0"), /* the only valid one */
        TC_SLICE_LIT("\0\2\1"),              /* truncated */
        TC_SLICE_LIT("\2\2\1\0"),            /* no such mutation */
        TC_SLICE_LIT("\0\2\1\0\0\2\1\0"),    /* the same mutation twice */
        TC_SLICE_LIT("\0\3\1\0"),            /* a put as a REMOVE */
        TC_SLICE_LIT("\1\2\1\0"),            /* a delete as a MODIFY */
        TC_SLICE_LIT("\0\4\1\0"),            /* unknown kind */
        TC_SLICE_LIT("\0\2\4\0"),            /* unknown cause */
        TC_SLICE_LIT("\0\2\1\3"),            /* unknown form of the image */
        TC_SLICE_LIT("\0\1\1\1\1x"),         /* an INSERT with an old image */
        TC_SLICE_LIT("\0\2\1\2"),            /* the entry has no old item to share */
    };
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        struct entry_write w = {.period = 1, .changes = lists[i]};
        struct tc_buf out = {0};
        entry_write_encode(&w, m, 2, &out);
        assert_int_equal(entry_write_decode(tc_buf_slice(&out), &w), i ? TC_ECORRUPT : TC_OK);
        tc_buf_deinit(&out);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(write_bodies_round_trip),
        cmocka_unit_test(the_old_item_is_optional_and_kept),
        cmocka_unit_test(truncated_or_padded_bodies_are_rejected),
        cmocka_unit_test(a_delete_with_an_item_is_refused),
        cmocka_unit_test(invalid_change_lists_are_rejected),
        cmocka_unit_test(scrub_bodies_round_trip),
        cmocka_unit_test(split_bodies_round_trip),
        cmocka_unit_test(seal_bodies_round_trip),
        cmocka_unit_test(merge_bodies_round_trip),
        cmocka_unit_test(lookback_continues_past_a_clock_jump),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
