/* Tests reading tables at a restore point, with splits, merges, locks and a lagging archive. */
#include "rig.h"

static void a_restore_point_includes_its_whole_millisecond(void **state) {
    struct rig *r = *state;
    uint64_t first_ms = put(r, r->group, 'a', "1"), second_ms = put(r, r->group, 'b', "1");
    uint64_t third_ms = put(r, r->group, 'a', "2");
    uint64_t gone_ms = put(r, r->group, 'b', "");
    expect(r, first_ms - 1, TABLE, "");
    expect(r, first_ms, TABLE, "a=1 ");
    expect(r, second_ms, TABLE, "a=1 b=1 ");
    expect(r, third_ms, TABLE, "a=2 b=1 ");
    expect(r, gone_ms, TABLE, "a=2 ");
    assert_int_equal(read_at(r, gone_ms, 99), TC_ENOTFOUND);
    assert_int_equal(read_at(r, 999, TABLE), TC_ENOTFOUND); /* before the table was created */
}

/* A fill first deletes the replica's items. */
static void a_replica_has_no_restore_points_during_a_fill(void **state) {
    struct rig *r = *state;
    Tercet__Pb__GlobalState global = TERCET__PB__GLOBAL_STATE__INIT;
    const uint64_t before_ms = put(r, r->group, 'a', "1");
    r->global = &global;
    global.incomplete = true;
    record_table(r, TABLE, 7);
    const uint64_t purged_ms = put(r, r->group, 'a', "");
    global.incomplete = false;
    record_table(r, TABLE, 7);
    r->global = NULL;
    const uint64_t after_ms = put(r, r->group, 'a', "2");
    expect(r, before_ms, TABLE, "a=1 ");
    expect(r, after_ms, TABLE, "a=2 ");
    assert_int_equal(read_at(r, purged_ms, TABLE), TC_EINVAL);
}

/* No scrub marker is needed if the archive already extends beyond the restore point. */
static void markers_are_logged_only_if_the_archive_ends_earlier(void **state) {
    struct rig *r = *state;
    uint64_t at_ms = put(r, r->group, 'a', "1");
    expect(r, at_ms, TABLE, "a=1 ");
    assert_int_equal(r->archive.marks, 2); /* one for the system group and one for the table */
    expect(r, at_ms, TABLE, "a=1 ");
    assert_int_equal(r->archive.marks, 2);
    uint64_t later_ms = r->archive.now_ms + 300; /* the log's clock is behind the client's */
    expect(r, later_ms, TABLE, "a=1 ");
    assert_true(r->archive.now_ms > later_ms && r->archive.marks > 4);
}

static void a_lagging_archive_times_out(void **state) {
    struct rig *r = *state;
    uint64_t at_ms = put(r, r->group, 'a', "1");
    expect(r, at_ms, TABLE, "a=1 ");
    at_ms = put(r, r->group, 'a', "2");
    r->archive.lags = true;
    r->archive.env.archive_wait_ms = 60000;
    assert_int_equal(read_at(r, at_ms, TABLE), TC_ETIMEOUT);
    assert_true(r->archive.now_ms >= at_ms + 60000);
    r->archive.lags = false;
    expect(r, at_ms, TABLE, "a=2 ");
}

/* Autoadmin may have decided to delete the replicas just before the scrub marker was logged. */
static void the_marker_of_a_deleted_group_is_not_waited_for(void **state) {
    struct rig *r = *state;
    const uint64_t at_ms = put(r, r->group, 'a', "1");
    fake_archive_archive(&r->archive, r->group);
    fake_archive_mark(&r->archive, r->system);
    fake_archive_archive(&r->archive, r->system);
    r->archive.lags = true;
    r->archive.env.archive_wait_ms = 60000;
    r->group->deleted_ms = r->archive.now_ms + 100;
    expect(r, at_ms, TABLE, "a=1 ");
    assert_true(r->archive.marks == 1 && r->archive.now_ms < at_ms + 10000);
}

/* The last entry of a group that was split may not be archived yet. */
static void the_end_of_a_split_group_is_waited_for(void **state) {
    struct rig *r = *state;
    struct fake_archive_log *children[2];
    put(r, r->group, 'a', "1");
    fake_archive_archive(&r->archive, r->group);
    put(r, r->group, 'x', "1");
    fake_archive_split(&r->archive, r->group, key_of('m'), children);
    r->group->held = true; /* replicas remain until their log is fully archived */
    uint64_t at_ms = put(r, children[0], 'b', "1");
    fake_archive_archive(&r->archive, children[0]);
    r->archive.wiped = true; /* it rejects scrub markers */
    fake_archive_archive(&r->archive, r->system);
    record_table(r, TABLE, 7);
    fake_archive_archive(&r->archive, r->system);
    assert_int_equal(read_at(r, at_ms, TABLE), TC_EUNAVAILABLE);
    r->archive.wiped = false;
    fake_archive_archive(&r->archive, r->group);
    put(r, children[1], 'x', "2");
    fake_archive_archive(&r->archive, children[1]);
    expect(r, at_ms, TABLE, "a=1 b=1 x=1 ");
}

/* The left group may be idle while the right one is written to. The merged group's initial content
 * then includes writes that are later than the restore point. */
static void a_merge_counts_from_its_own_time_on(void **state) {
    struct rig *r = *state;
    struct fake_archive_log *halves[2];
    put(r, r->group, 'a', "1");
    fake_archive_split(&r->archive, r->group, key_of('m'), halves);
    fake_archive_archive(&r->archive, r->group);
    uint64_t before_ms = put(r, halves[1], 'x', "1");
    uint64_t later_ms = put(r, halves[1], 'x', "2");
    fake_archive_seal(&r->archive, halves[0], halves[1]);
    uint64_t sealed_ms = r->archive.now_ms++;
    uint64_t merged_ms = r->archive.now_ms;
    struct fake_archive_log *merged = fake_archive_merge(&r->archive, halves[0], halves[1]);
    uint64_t last_ms = put(r, merged, 'a', "3");
    expect(r, before_ms, TABLE, "a=1 x=1 ");
    expect(r, later_ms, TABLE, "a=1 x=2 ");
    expect(r, sealed_ms, TABLE, "a=1 x=2 ");
    expect(r, merged_ms, TABLE, "a=1 x=2 ");
    expect(r, last_ms, TABLE, "a=3 x=2 ");
}

/* The right group is sealed some time before the merged group exists. */
static void a_sealed_group_may_wait_for_its_merge(void **state) {
    struct rig *r = *state;
    struct fake_archive_log *halves[2];
    put(r, r->group, 'a', "1");
    fake_archive_split(&r->archive, r->group, key_of('m'), halves);
    fake_archive_archive(&r->archive, r->group);
    put(r, halves[1], 'x', "1");
    fake_archive_seal(&r->archive, halves[0], halves[1]);
    halves[1]->held = false; /* it rejects scrub markers */
    uint64_t sealed_ms = r->archive.now_ms++;
    expect(r, sealed_ms, TABLE, "a=1 x=1 ");
    struct fake_archive_log *merged = fake_archive_merge(&r->archive, halves[0], halves[1]);
    uint64_t last_ms = put(r, merged, 'x', "2");
    expect(r, sealed_ms, TABLE, "a=1 x=1 ");
    expect(r, last_ms, TABLE, "a=1 x=2 ");
}

/* A node that lost its disk has no groups. The error is transient, because the archive has them. */
static void a_group_that_a_node_has_lost_is_a_transient_error(void **state) {
    struct rig *r = *state;
    uint64_t at_ms = put(r, r->group, 'a', "1");
    r->archive.wiped = true;
    assert_int_equal(read_at(r, at_ms, TABLE), TC_EUNAVAILABLE);
    r->archive.wiped = false;
    r->archive.unreachable = true; /* an unreachable node may hold a group that no other node has */
    r->system->held = false;
    assert_int_equal(read_at(r, at_ms, TABLE), TC_EUNAVAILABLE);
    r->archive.unreachable = false;
    r->system->held = true;
    expect(r, at_ms, TABLE, "a=1 ");
}

/* ---- transactions whose primary partition is group 8, of another table */

/* The bundle held the end of a group that no node has any more, so its successors appear to start
 * from nothing. This is reported as damage, which can be repaired. Older items are not returned. */
static void a_damaged_bundle_is_reported(void **state) {
    struct rig *r = *state;
    struct fake_archive_log *halves[2];
    struct tc_buf other = {0};
    put(r, r->group, 'a', "1");
    fake_archive_archive(&r->archive, r->group);
    uint64_t before_ms = put(r, r->group, 'x', "1");
    fake_archive_split(&r->archive, r->group, key_of('m'), halves);
    fake_archive_archive(&r->archive, r->group);
    tc_buf_append_str(&other, "no bundle");
    fake_archive_swap_bundle(&r->archive, &other);
    uint64_t at_ms = put(r, halves[0], 'b', "1");
    assert_int_equal(read_at(r, before_ms, TABLE), TC_ECORRUPT);
    assert_int_equal(read_at(r, at_ms, TABLE), TC_ECORRUPT);
    assert_non_null(memmem(r->why.data, r->why.len, "bundles/", 8));
    r->archive.bundles = 1;
    fake_archive_swap_bundle(&r->archive, &other);
    expect(r, before_ms, TABLE, "a=1 x=1 ");
    expect(r, at_ms, TABLE, "a=1 b=1 x=1 ");
    tc_buf_deinit(&other);
}

static void a_transaction_is_visible_from_its_decision_on(void **state) {
    struct rig *r = *state;
    put(r, r->group, 'a', "1");
    put(r, r->group, 'b', "1");
    lock(r, 'a', "2", 5);
    lock(r, 'b', "", 5);
    lock(r, 'c', "2", 5);
    lock(r, 'd', "2", 6); /* from a delayed message; it is never decided */
    uint64_t decided_ms = decide(r, "abc", 5);
    expect(r, decided_ms - 1, TABLE, "a=1 b=1 ");
    expect(r, decided_ms, TABLE, "a=2 c=2 ");
}

static void an_abandoned_transaction_is_never_visible(void **state) {
    struct rig *r = *state;
    put(r, r->group, 'a', "1");
    lock(r, 'a', "2", 5);
    expect(r, r->archive.now_ms, TABLE, "a=1 ");
}

static tc_err visit_and_fail(void *user, struct tc_slice key, struct tc_slice item) {
    TC_TRY(visit(user, key, item));
    return TC_ELIMIT;
}

static void reading_ahead_keeps_the_order_the_locks_and_the_errors(void **state) {
    struct rig *r = *state;
    struct restore_history *history = NULL;
    struct fake_archive_log *second = fake_archive_log_new(&r->archive, 9, TABLE);
    r->second_group_id = 9;
    record_table(r, TABLE, 7);
    for (const char *name = "abc"; *name; name++)
        put(r, r->group, *name, "1");
    put(r, second, 'y', "1");
    put(r, second, 'x', "1");
    lock(r, 'b', "2", 5);
    const uint64_t at_ms = decide(r, "b", 5);
    assert_int_equal(
        restore_history_open(&r->archive.env, &r->archive.nodes, at_ms, &history, &r->why), TC_OK);
    restore_history_read_ahead(history);
    assert_int_equal(restore_history_items(history, TABLE, visit, r, &r->why), TC_OK);
    assert_string_equal(r->seen, "a=1 c=1 x=1 y=1 b=2 ");

    r->seen[0] = 0;
    assert_int_equal(restore_history_items(history, TABLE, visit_and_fail, r, &r->why), TC_ELIMIT);
    assert_string_equal(r->seen, "a=1 ");
    assert_int_equal(r->why.len, 0);
    restore_history_close(history);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        BOTH(a_restore_point_includes_its_whole_millisecond),
        BOTH(a_replica_has_no_restore_points_during_a_fill),
        BOTH(markers_are_logged_only_if_the_archive_ends_earlier),
        BOTH(a_lagging_archive_times_out),
        BOTH(the_marker_of_a_deleted_group_is_not_waited_for),
        BOTH(the_end_of_a_split_group_is_waited_for),
        BOTH(a_merge_counts_from_its_own_time_on),
        BOTH(a_sealed_group_may_wait_for_its_merge),
        BOTH(a_group_that_a_node_has_lost_is_a_transient_error),
        BOTH(a_transaction_is_visible_from_its_decision_on),
        BOTH(reading_ahead_keeps_the_order_the_locks_and_the_errors),
        BOTH(an_abandoned_transaction_is_never_visible),
        cmocka_unit_test_setup_teardown(a_damaged_bundle_is_reported, setup_bundled, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL) + backup_tests() + loss_tests() +
           recovery_tests();
}
