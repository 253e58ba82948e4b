/* What streams add to a group: version 3 entries, the capture row and the schema's captures. */
#include "golden.h"

#include "core/entry/change.h"
#include "core/stream/capture.h"

#define S(text) TC_SLICE_LIT(text)

static void test_write_with_changes(void **state) {
    (void)state;
    const struct entry_mutation m[] = {{ENTRY_PUT, S("modified"), S("new")},
                                       {ENTRY_PUT, S("unchanged"), S("same")},
                                       {ENTRY_PUT, S("inserted"), S("first")},
                                       {ENTRY_DELETE, S("expired"), TC_SLICE_EMPTY}};
    const struct entry_change changes[] = {
        {0, ENTRY_MODIFY, ENTRY_BY_CLIENT, S("old"), true, m[0]},
        {2, ENTRY_INSERT, ENTRY_BY_CLIENT, TC_SLICE_EMPTY, false, m[2]},
        {3, ENTRY_REMOVE, ENTRY_BY_TTL, S("last"), false, m[3]}};
    struct entry_write w = {.hlc_ns = 5,
                            .request_id = "request-request",
                            .old_bytes = 3,
                            .has_old = true,
                            .old_item = S("old"),
                            .period = 300};
    struct tc_buf list = {0}, bytes = {0};
    struct entry_change c;
    for (size_t i = 0; i < 3; i++)
        entry_change_encode(&changes[i], &list);
    w.changes = tc_buf_slice(&list);
    entry_write_encode(&w, m, 4, &bytes);
    golden_same("entry/entry-write-v3", tc_buf_slice(&bytes));
    OK(entry_write_decode(tc_buf_slice(&bytes), &w));
    assert_int_equal(w.period, 300);
    struct entry_change_iter it = entry_change_iter(&w);
    for (size_t i = 0; i < 3; i++) {
        assert_true(entry_change_next(&it, &c));
        assert_true(c.number == changes[i].number && c.kind == changes[i].kind &&
                    c.cause == changes[i].cause);
        assert_true(tc_slice_eq(c.old_image, changes[i].old_image));
        assert_true(tc_slice_eq(c.mutation.key, changes[i].mutation.key));
    }
    assert_false(entry_change_next(&it, &c));
    tc_buf_deinit(&list);
    tc_buf_deinit(&bytes);
}

/* Replicas of different versions must compute the same row for a merged group. */
static void test_row(void **state) {
    (void)state;
    const struct capture_row left = {7, 300, 5, {{100, true}, {300, false}}, 2};
    const struct capture_row right = {8, 400, 6, {{100, true}, {200, true}}, 2};
    struct capture_row row;
    struct tc_buf a = {0}, b = {0}, merged = {0};
    capture_row_encode(&left, &a);
    capture_row_encode(&right, &b);
    capture_row_merge(tc_buf_slice(&a), tc_buf_slice(&b), &merged);
    golden_same("index/capture-row-key-v1", capture_row_key());
    golden_same("index/capture-row-v1", tc_buf_slice(&merged));
    OK(capture_row_decode(tc_buf_slice(&merged), &row));
    assert_true(row.group_id == 8 && row.index == 400 && row.hlc_ns == 5 && row.count == 3);
    for (size_t i = 0; i < 3; i++)
        assert_true(row.at[i].id == 100 * (i + 1) && row.at[i].old_images == (i < 2));
    for (size_t len = 1; len < merged.len; len++)
        assert_int_equal(capture_row_decode(tc_slice(merged.data, len), &row), TC_ECORRUPT);
    tc_buf_deinit(&a);
    tc_buf_deinit(&b);
    tc_buf_deinit(&merged);
}

static void test_schema(void **state) {
    (void)state;
    const struct index_schema s = {.version = 4,
                                   .kind = INDEX_TABLE,
                                   .hash = {S("pk"), ITEM_S},
                                   .captures = {{100, true}, {200, false}},
                                   .capture_count = 2};
    struct index_schema again;
    struct tc_buf bytes = {0};
    OK(index_schema_encode(&s, &bytes));
    golden_same("index/index-schema-captures-v1", tc_buf_slice(&bytes));
    OK(index_schema_decode(tc_buf_slice(&bytes), &again));
    assert_int_equal(again.capture_count, 2);
    assert_true(again.captures[0].id == 100 && again.captures[0].old_images);
    assert_true(again.captures[1].id == 200 && !again.captures[1].old_images);
    tc_buf_clear(&bytes);
    golden_read("index/index-schema-v1", &bytes);
    OK(index_schema_decode(tc_buf_slice(&bytes), &again));
    assert_int_equal(again.capture_count, 0);
    tc_buf_deinit(&bytes);
}

int capture_formats(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_write_with_changes),
        cmocka_unit_test(test_row),
        cmocka_unit_test(test_schema),
    };
    return cmocka_run_group_tests_name("capture formats", tests, NULL, NULL);
}
