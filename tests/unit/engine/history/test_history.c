/* Comparing, merging and encoding a store's history of runs, which detects rollbacks and copies. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "engine/store/rollback/history.h"

/* Return `h` extended by a run that writes `records` records. */
static struct history extend_history(struct history h, uint64_t id, uint64_t records) {
    store__history_begin_run(&h, id, store__history_end_lsn(&h));
    h.runs[h.run_count - 1].end_lsn += records;
    return h;
}

static const struct history empty;

static void a_prefix_is_behind_however_old_it_is(void **state) {
    (void)state;
    struct history old = extend_history(empty, 1, 10), now = extend_history(empty, 1, 11);
    assert_int_equal(store__history_compare(&old, &old), HISTORY_EQUAL);
    assert_int_equal(store__history_compare(&empty, &old), HISTORY_BEHIND);
    for (uint64_t id = 2; id < 2 + HISTORY_RUNS_MAX + HISTORY_RUNS_MAX; id++) {
        assert_int_equal(store__history_compare(&old, &now), HISTORY_BEHIND);
        assert_int_equal(store__history_compare(&now, &old), HISTORY_AHEAD);
        now = extend_history(now, id, 5);
    }
    assert_true(store__history_merge(&old, &now));
    assert_false(store__history_merge(&old, &now));
    assert_int_equal(old.diverged, 0);
}

static void an_old_copy_cannot_hide_by_writing_more(void **state) {
    (void)state;
    struct history original = extend_history(empty, 1, 50),
                   copy = extend_history(extend_history(empty, 1, 10), 2, 1000);
    assert_int_equal(store__history_compare(&original, &copy), HISTORY_DIVERGED);
    assert_int_equal(store__history_compare(&copy, &original), HISTORY_DIVERGED);
    assert_true(store__history_merge(&original, &copy));
    assert_int_equal(original.diverged, 1);
    assert_int_equal(store__history_end_lsn(&original), 50);
}

static void a_new_era_supersedes_the_runs_but_not_a_divergence(void **state) {
    (void)state;
    struct history known = extend_history(empty, 1, 50), fenced = {.era = 1};
    known.diverged = 1;
    assert_true(store__history_merge(&known, &fenced));
    assert_true(known.era == 1 && known.run_count == 0 && known.diverged == 1);
}

static void truncated_bytes_are_rejected(void **state) {
    (void)state;
    struct history h = extend_history(extend_history(empty, 1, 300), 2, 7), again;
    struct tc_buf bytes = {0};
    store__history_encode(&h, &bytes);
    for (size_t len = 0; len <= bytes.len; len++) {
        struct tc_reader r = tc_reader(tc_slice(bytes.data, len));
        assert_int_equal(store__history_decode(&r, &again), len == bytes.len);
    }
    assert_int_equal(store__history_compare(&h, &again), HISTORY_EQUAL);
    tc_buf_deinit(&bytes);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_prefix_is_behind_however_old_it_is),
        cmocka_unit_test(an_old_copy_cannot_hide_by_writing_more),
        cmocka_unit_test(a_new_era_supersedes_the_runs_but_not_a_divergence),
        cmocka_unit_test(truncated_bytes_are_rejected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
