/* The transaction recovery state machine: resolving old locks and deleting expired outcomes. */
#include "core/txn/recovery.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define MS_NS        UINT64_C(1000000)
#define ROW          TC_SLICE_LIT("row")
#define STEP(m, ...) checked_step(m, (struct txn_recovery_event){__VA_ARGS__})

static enum txn_recovery_action checked_step(struct txn_recovery *m, struct txn_recovery_event ev) {
    enum txn_recovery_action action = txn_recovery_step(m, &ev);
    assert_null(txn_recovery_check(m));
    return action;
}

/* Tick once per minute. The hybrid time at minute n is n + 1. Returns the action after the locks.
 */
static enum txn_recovery_action run_minutes(struct txn_recovery *m, uint64_t first, uint64_t last) {
    enum txn_recovery_action action = TXN_RECOVERY_NOTHING;
    for (uint64_t n = first; n <= last; n++) {
        uint64_t now_ns = n * TXN_RECOVERY_MINUTE_MS * MS_NS;
        assert_int_equal(
            STEP(m, .type = TXN_RECOVERY_EV_TICK, .now_ns = now_ns, .applied_hlc_ns = n + 1),
            TXN_RECOVERY_VISIT_LOCKS);
        action = STEP(m, .type = TXN_RECOVERY_EV_LOCKS_END, .now_ns = now_ns);
    }
    return action;
}

static void finish_two_parts(struct txn_recovery *m, tc_err first, tc_err second) {
    struct txn_recovery_parts parts = {.left = 2};
    STEP(m, .type = TXN_RECOVERY_EV_PART_RESPONSE, .key = ROW, .parts = &parts, .err = first);
    assert_int_equal(m->deletable_count, 0);
    STEP(m, .type = TXN_RECOVERY_EV_PART_RESPONSE, .key = ROW, .parts = &parts, .err = second);
    assert_int_equal(parts.left, 0);
}

static void test_old_lock_is_queried_once_and_retried_after_a_delay(void **state) {
    (void)state;
    struct txn_recovery m = {0};
    struct txn_recovery_lock lock = txn_recovery_new_lock(0);
    uint64_t old_ns = TXN_RECOVERY_LOCK_AGE_MS * MS_NS;
    uint64_t retry_ns = old_ns + TXN_RECOVERY_RETRY_MS * MS_NS;
    assert_int_equal(STEP(&m, .type = TXN_RECOVERY_EV_LOCK, .now_ns = old_ns - 1, .lock = &lock),
                     TXN_RECOVERY_NOTHING);
    assert_int_equal(STEP(&m, .type = TXN_RECOVERY_EV_LOCK, .now_ns = old_ns, .lock = &lock),
                     TXN_RECOVERY_QUERY_LOCK);
    STEP(&m, .type = TXN_RECOVERY_EV_LOCK_QUERIED, .lock = &lock);
    assert_int_equal(STEP(&m, .type = TXN_RECOVERY_EV_LOCK, .now_ns = old_ns, .lock = &lock),
                     TXN_RECOVERY_NOTHING);
    assert_int_equal(STEP(&m, .type = TXN_RECOVERY_EV_LOCK_RESPONSE, .now_ns = old_ns,
                          .lock = &lock, .err = TC_ETIMEOUT),
                     TXN_RECOVERY_NOTHING);
    assert_int_equal(STEP(&m, .type = TXN_RECOVERY_EV_LOCK, .now_ns = retry_ns - 1, .lock = &lock),
                     TXN_RECOVERY_NOTHING);
    assert_int_equal(STEP(&m, .type = TXN_RECOVERY_EV_LOCK, .now_ns = retry_ns, .lock = &lock),
                     TXN_RECOVERY_QUERY_LOCK);
}

static void test_lock_is_committed_only_if_the_outcome_names_it(void **state) {
    (void)state;
    struct txn_recovery m = {0};
    struct txn_recovery_lock lock = {.querying = true};
    const struct txn_part held = {7, ROW, 41};
    const struct txn_part parts[] = {
        {8, ROW, 41}, {7, TC_SLICE_LIT("other"), 41}, {7, ROW, 43}, held};
    for (size_t count = 0; count <= 4; count++)
        assert_int_equal(STEP(&m, .type = TXN_RECOVERY_EV_LOCK_RESPONSE, .lock = &lock,
                              .responded = true, .held = held, .committed = parts,
                              .committed_count = count),
                         count == 4 ? TXN_RECOVERY_COMMIT_LOCK : TXN_RECOVERY_ABORT_LOCK);
    STEP(&m, .type = TXN_RECOVERY_EV_LOCK_RESOLVED, .lock = &lock, .err = TC_EBUSY);
    assert_false(lock.querying);
    assert_int_equal(lock.query_ns, TXN_RECOVERY_RETRY_MS * MS_NS);
    STEP(&m, .type = TXN_RECOVERY_EV_LOCK_RESOLVED, .lock = NULL);
}

static void test_lock_is_aborted_when_the_primary_table_stays_missing(void **state) {
    (void)state;
    struct txn_recovery m = {0};
    struct txn_recovery_lock lock = {0};
    STEP(&m, .type = TXN_RECOVERY_EV_LOCK_RESPONSE, .lock = &lock, .err = TC_ENOTFOUND);
    STEP(&m, .type = TXN_RECOVERY_EV_LOCK_RESPONSE, .lock = &lock,
         .err = TC_ETIMEOUT); /* restarts the count */
    for (int n = 1; n <= TXN_RECOVERY_MISSING_MAX; n++)
        assert_int_equal(
            STEP(&m, .type = TXN_RECOVERY_EV_LOCK_RESPONSE, .lock = &lock, .err = TC_ENOTFOUND),
            n < TXN_RECOVERY_MISSING_MAX ? TXN_RECOVERY_NOTHING : TXN_RECOVERY_ABORT_LOCK);
}

static void test_retention_is_measured_within_one_term(void **state) {
    (void)state;
    struct txn_recovery m = {0};
    static struct txn_outcome outcome = {.txid = {1}, .hlc_ns = 1}, claim = {.hlc_ns = 1};
    assert_int_equal(run_minutes(&m, 0, 9), TXN_RECOVERY_NOTHING);
    assert_false(txn_recovery_expired(&m, &outcome));
    assert_int_equal(run_minutes(&m, 10, 10), TXN_RECOVERY_SCAN);
    assert_true(txn_recovery_expired(&m, &outcome));
    assert_false(txn_recovery_expired(&m, &claim));
    run_minutes(&m, 11, 11);
    assert_true(txn_recovery_expired(&m, &claim));

    STEP(&m, .type = TXN_RECOVERY_EV_ROW, .key = ROW, .outcome = &claim);
    assert_int_equal(m.deletable_count, 1);
    STEP(&m, .type = TXN_RECOVERY_EV_TERM, .now_ns = 0);
    assert_int_equal(m.deletable_count, 0);
    assert_false(txn_recovery_expired(&m, &outcome));
    txn_recovery_deinit(&m);
}

static void test_outcome_is_deleted_only_after_all_parts_have_finished(void **state) {
    (void)state;
    struct txn_recovery m = {0};
    static struct txn_outcome outcome = {.txid = {1}, .hlc_ns = 1, .part_count = 2};
    run_minutes(&m, 0, 10);
    assert_int_equal(STEP(&m, .type = TXN_RECOVERY_EV_ROW, .key = ROW), TXN_RECOVERY_NOTHING);
    assert_int_equal(STEP(&m, .type = TXN_RECOVERY_EV_ROW, .key = ROW, .outcome = &outcome),
                     TXN_RECOVERY_FINISH_PARTS);
    finish_two_parts(&m, TC_ETIMEOUT, TC_OK);
    assert_int_equal(
        STEP(&m, .type = TXN_RECOVERY_EV_SCAN_END, .row_count = TXN_RECOVERY_SCAN_ROWS),
        TXN_RECOVERY_NOTHING);
    assert_int_equal(m.cursor.len, ROW.len); /* the next tick continues the scan */
    finish_two_parts(&m, TC_OK, TC_OK);
    assert_int_equal(STEP(&m, .type = TXN_RECOVERY_EV_SCAN_END, .row_count = 0),
                     TXN_RECOVERY_DELETE);
    assert_int_equal(m.cursor.len, 0);
    STEP(&m, .type = TXN_RECOVERY_EV_DELETED, .now_ns = 0);

    for (int scan = 0; scan < TXN_RECOVERY_GONE_SCANS; scan++)
        finish_two_parts(&m, TC_ENOTFOUND, TC_OK);
    assert_int_equal(m.deletable_count, 1);
    txn_recovery_deinit(&m);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_old_lock_is_queried_once_and_retried_after_a_delay),
        cmocka_unit_test(test_lock_is_committed_only_if_the_outcome_names_it),
        cmocka_unit_test(test_lock_is_aborted_when_the_primary_table_stays_missing),
        cmocka_unit_test(test_retention_is_measured_within_one_term),
        cmocka_unit_test(test_outcome_is_deleted_only_after_all_parts_have_finished),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
