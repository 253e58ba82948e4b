/* Tests reading tables at a restore point, with splits, merges, locks and a lagging archive. */
#include "rig.h"

static void a_moment_has_what_was_written_by_its_end(void **state) {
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

/* No scrub marker is needed if the archive already extends beyond the restore point. */
static void marks_are_set_only_where_the_archive_ends_before(void **state) {
    struct rig *r = *state;
    uint64_t at_ms = put(r, r->group, 'a', "1");
    expect(r, at_ms, TABLE, "a=1 ");
    assert_int_equal(r->shelf.marks, 2); /* one for the system group and one for the table */
    expect(r, at_ms, TABLE, "a=1 ");
    assert_int_equal(r->shelf.marks, 2);
    uint64_t later_ms = r->shelf.now_ms + 300; /* the log's clock is behind the client's */
    expect(r, later_ms, TABLE, "a=1 ");
    assert_true(r->shelf.now_ms > later_ms && r->shelf.marks > 4);
}

static void an_archive_that_lags_is_no_answer(void **state) {
    struct rig *r = *state;
    uint64_t at_ms = put(r, r->group, 'a', "1");
    expect(r, at_ms, TABLE, "a=1 ");
    at_ms = put(r, r->group, 'a', "2");
    r->shelf.lags = true;
    assert_int_equal(read_at(r, at_ms, TABLE), TC_ETIMEOUT);
    r->shelf.lags = false;
    expect(r, at_ms, TABLE, "a=2 ");
}

/* The last entry of a group that was split may not be archived yet. */
static void the_end_of_a_split_group_is_waited_for(void **state) {
    struct rig *r = *state;
    struct shelf_log *children[2];
    put(r, r->group, 'a', "1");
    shelf_archive(&r->shelf, r->group);
    put(r, r->group, 'x', "1");
    shelf_split(&r->shelf, r->group, key_of('m'), children);
    r->group->held = true; /* replicas remain until their log is fully archived */
    uint64_t at_ms = put(r, children[0], 'b', "1");
    shelf_archive(&r->shelf, children[0]);
    r->shelf.wiped = true; /* it rejects scrub markers */
    shelf_archive(&r->shelf, r->system);
    record_table(r, TABLE, 7);
    shelf_archive(&r->shelf, r->system);
    assert_int_equal(read_at(r, at_ms, TABLE), TC_EUNAVAILABLE);
    r->shelf.wiped = false;
    shelf_archive(&r->shelf, r->group);
    put(r, children[1], 'x', "2");
    shelf_archive(&r->shelf, children[1]);
    expect(r, at_ms, TABLE, "a=1 b=1 x=1 ");
}

/* The left group may be idle while the right one is written to. The merged group's initial content
 * then includes writes that are later than the restore point. */
static void a_merge_counts_from_its_own_time_on(void **state) {
    struct rig *r = *state;
    struct shelf_log *halves[2];
    put(r, r->group, 'a', "1");
    shelf_split(&r->shelf, r->group, key_of('m'), halves);
    shelf_archive(&r->shelf, r->group);
    uint64_t before_ms = put(r, halves[1], 'x', "1");
    uint64_t later_ms = put(r, halves[1], 'x', "2");
    shelf_seal(&r->shelf, halves[0], halves[1]);
    uint64_t sealed_ms = r->shelf.now_ms++;
    uint64_t merged_ms = r->shelf.now_ms;
    struct shelf_log *merged = shelf_merge(&r->shelf, halves[0], halves[1]);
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
    struct shelf_log *halves[2];
    put(r, r->group, 'a', "1");
    shelf_split(&r->shelf, r->group, key_of('m'), halves);
    shelf_archive(&r->shelf, r->group);
    put(r, halves[1], 'x', "1");
    shelf_seal(&r->shelf, halves[0], halves[1]);
    halves[1]->held = false; /* it rejects scrub markers */
    uint64_t sealed_ms = r->shelf.now_ms++;
    expect(r, sealed_ms, TABLE, "a=1 x=1 ");
    struct shelf_log *merged = shelf_merge(&r->shelf, halves[0], halves[1]);
    uint64_t last_ms = put(r, merged, 'x', "2");
    expect(r, sealed_ms, TABLE, "a=1 x=1 ");
    expect(r, last_ms, TABLE, "a=1 x=2 ");
}

/* A node that lost its disk has no groups. The error is transient, because the archive has them. */
static void what_a_node_has_lost_is_not_final(void **state) {
    struct rig *r = *state;
    uint64_t at_ms = put(r, r->group, 'a', "1");
    r->shelf.wiped = true;
    assert_int_equal(read_at(r, at_ms, TABLE), TC_EUNAVAILABLE);
    r->shelf.wiped = false;
    r->shelf.silent = true; /* an unreachable node may hold a group that no other node has */
    r->system->held = false;
    assert_int_equal(read_at(r, at_ms, TABLE), TC_EUNAVAILABLE);
    r->shelf.silent = false;
    r->system->held = true;
    expect(r, at_ms, TABLE, "a=1 ");
}

/* ---- transactions whose primary partition is group 8, of another table */

/* The bundle held the end of a group that no node has any more, so its successors appear to start
 * from nothing. This is reported as damage, which can be repaired. Older items are not returned. */
static void a_damaged_bundle_is_told(void **state) {
    struct rig *r = *state;
    struct shelf_log *halves[2];
    struct tc_buf other = {0};
    put(r, r->group, 'a', "1");
    shelf_archive(&r->shelf, r->group);
    uint64_t before_ms = put(r, r->group, 'x', "1");
    shelf_split(&r->shelf, r->group, key_of('m'), halves);
    shelf_archive(&r->shelf, r->group);
    tc_buf_append_str(&other, "no bundle");
    shelf_swap_bundle(&r->shelf, &other);
    uint64_t at_ms = put(r, halves[0], 'b', "1");
    assert_int_equal(read_at(r, before_ms, TABLE), TC_ECORRUPT);
    assert_int_equal(read_at(r, at_ms, TABLE), TC_ECORRUPT);
    assert_non_null(memmem(r->why.data, r->why.len, "bundles/", 8));
    r->shelf.bundles = 1;
    shelf_swap_bundle(&r->shelf, &other);
    expect(r, before_ms, TABLE, "a=1 x=1 ");
    expect(r, at_ms, TABLE, "a=1 b=1 x=1 ");
    tc_buf_deinit(&other);
}

static void a_transaction_is_there_from_its_decision_on(void **state) {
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

static void one_that_was_given_up_never_is(void **state) {
    struct rig *r = *state;
    put(r, r->group, 'a', "1");
    lock(r, 'a', "2", 5);
    expect(r, r->shelf.now_ms, TABLE, "a=1 ");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        BOTH(a_moment_has_what_was_written_by_its_end),
        BOTH(marks_are_set_only_where_the_archive_ends_before),
        BOTH(an_archive_that_lags_is_no_answer),
        BOTH(the_end_of_a_split_group_is_waited_for),
        BOTH(a_merge_counts_from_its_own_time_on),
        BOTH(a_sealed_group_may_wait_for_its_merge),
        BOTH(what_a_node_has_lost_is_not_final),
        BOTH(a_transaction_is_there_from_its_decision_on),
        BOTH(one_that_was_given_up_never_is),
        cmocka_unit_test_setup_teardown(a_damaged_bundle_is_told, setup_bundled, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL) + backup_tests();
}
