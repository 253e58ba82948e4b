/* Creating and deleting a table that has a stream or unfinished transactions. */
#include "core/plan/close.h"
#include "core/plan/heal.h"
#include "core/plan/index.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define S(text) TC_SLICE_LIT(text)

static const uint64_t GROUP = 101;
static struct plan_node nodes[3];
static struct plan_replica replicas[3];
static struct plan_partition record;
static struct plan_group group;
static struct plan_table table;
static struct plan_snapshot s;

/* One group with a leader, three replicas and the table's schema. */
static void setup(enum plan_status status) {
    static const char *const names[] = {"a", "b", "c"};
    table = (struct plan_table){.table_id = 100,
                                .status = status,
                                .has_captures = true,
                                .group_ids = &GROUP,
                                .group_id_count = 1,
                                .schema = S("new"),
                                .schema_version = 2};
    group = (struct plan_group){.group_id = GROUP,
                                .table_id = 100,
                                .leader_replica_id = 1,
                                .member_count = 3,
                                .schema = S("new"),
                                .schema_version = 2};
    record = (struct plan_partition){.group_id = GROUP, .table_id = 100};
    for (uint32_t i = 0; i < 3; i++) {
        const struct tc_slice name = record.nodes[i] = record.stores[i] = tc_slice_str(names[i]);
        record.replica_ids[i] = i + 1;
        nodes[i] = (struct plan_node){.name = name, .zone = name, .store = name, .alive = true};
        replicas[i] = (struct plan_replica){
            .node_index = i, .group_id = GROUP, .table_id = 100, .leader = i == 0};
        group.members[i] =
            (struct plan_member){.replica_id = i + 1, .node = name, .node_index = i, .zone = name};
    }
    s = (struct plan_snapshot){.nodes = nodes,
                               .node_count = 3,
                               .replicas = replicas,
                               .replica_count = 3,
                               .tables_read = true,
                               .tables = &table,
                               .table_count = 1,
                               .partitions = &record,
                               .partition_count = 1,
                               .groups = &group,
                               .group_count = 1,
                               .next_id = 200};
}

static void lose_leader(uint32_t replicas_left) {
    replicas[0].leader = false;
    s.group_count = 0;
    s.replica_count = replicas_left;
}

/* The plan must consist of exactly this many actions of the type. */
static void expect_plan(uint32_t count, enum plan_action_type type) {
    static struct plan_out out;
    plan_step(&s, &out);
    assert_int_equal(out.count, count);
    for (uint32_t i = 0; i < count; i++)
        assert_int_equal(out.actions[i].type, type);
}

static void a_new_table_waits_for_its_stream(void **state) {
    (void)state;
    setup(PLAN_CREATING);
    expect_plan(1, PLAN_SET_ACTIVE);
    table.enabling = true;
    expect_plan(0, PLAN_SET_ACTIVE);
    table.schema_version++; /* a restore has replaced the capture */
    expect_plan(1, PLAN_SET_SCHEMA);
    assert_true(plan_is_unsettled(&s, &group));
    group.term_ms = PLAN_DEAD_MS;
    assert_false(plan_is_unsettled(&s, &group));
}

static void a_new_table_is_not_placed_again(void **state) {
    (void)state;
    setup(PLAN_CREATING);
    lose_leader(1);
    nodes[1].store = S("new b");
    nodes[2].store = S("new c");
    expect_plan(1, PLAN_GIVE_UP);
    table.has_captures = false;
    expect_plan(1, PLAN_UNPLACE);
}

static void the_first_schema_gets_a_version(void **state) {
    (void)state;
    setup(PLAN_ACTIVE);
    group.schema = TC_SLICE_EMPTY;
    table.schema_version = group.schema_version = 0;
    expect_plan(1, PLAN_RAISE_SCHEMA);
    table.schema_version = 1;
    expect_plan(1, PLAN_SET_SCHEMA);
}

static void deletion_waits_for_the_end_of_the_shards(void **state) {
    (void)state;
    setup(PLAN_DELETING);
    group.schema = S("old");
    expect_plan(1, PLAN_RAISE_SCHEMA);
    table.schema_version++;
    expect_plan(1, PLAN_SET_SCHEMA);
    setup(PLAN_DELETING);
    group.capturing = true;
    expect_plan(0, PLAN_DELETE_REPLICA);
    group.capturing = false;
    replicas[0].unarchived = true;
    expect_plan(0, PLAN_DELETE_REPLICA);
    replicas[0].unarchived = false;
    expect_plan(1, PLAN_MARK_ARCHIVED);
}

static void a_table_that_waits_for_the_archive_frees_its_name(void **state) {
    (void)state;
    setup(PLAN_DELETING);
    table.may_hide = replicas[0].unarchived = true;
    expect_plan(1, PLAN_HIDE_TABLE);
    table.schema_version++;
    expect_plan(1, PLAN_SET_SCHEMA);
    lose_leader(2);
    expect_plan(0, PLAN_HIDE_TABLE); /* a new leader would accept writes */
    replicas[1].schema_version = table.schema_version;
    expect_plan(1, PLAN_HIDE_TABLE);
}

static void an_open_group_without_a_quorum_holds_the_name(void **state) {
    (void)state;
    setup(PLAN_DELETING);
    table.may_hide = s.backup_pending = true;
    lose_leader(1);
    nodes[1].store = S("new b");
    nodes[2].alive = false;
    expect_plan(0, PLAN_HIDE_TABLE); /* the node may return */
    nodes[2].alive = true;
    nodes[2].store = S("new c");
    expect_plan(0, PLAN_HIDE_TABLE); /* after a recovery, it would accept writes */
}

static void a_retired_parent_only_needs_to_be_archived(void **state) {
    (void)state;
    setup(PLAN_DELETING);
    group.schema_version = 1;
    group.retired = group.capturing = replicas[0].unarchived = true;
    expect_plan(0, PLAN_DELETE_REPLICA);
    replicas[0].unarchived = false;
    expect_plan(1, PLAN_MARK_ARCHIVED);
}

static void deletion_waits_only_for_a_possible_leader(void **state) {
    (void)state;
    setup(PLAN_DELETING);
    lose_leader(2);
    expect_plan(0, PLAN_DELETE_REPLICA);
    lose_leader(1); /* the others were never created */
    expect_plan(1, PLAN_MARK_ARCHIVED);
    replicas[0].only_member = true;
    expect_plan(0, PLAN_MARK_ARCHIVED);
    replicas[0].only_member = false;
    nodes[1].alive = nodes[2].alive = false;
    expect_plan(0, PLAN_MARK_ARCHIVED);
    nodes[1].draining = nodes[2].draining = true;
    expect_plan(1, PLAN_MARK_ARCHIVED);
}

static void deletion_waits_for_a_group_that_no_node_reports(void **state) {
    (void)state;
    setup(PLAN_DELETING);
    lose_leader(0);
    nodes[0].alive = nodes[1].alive = false;
    expect_plan(0, PLAN_MARK_ARCHIVED);
    nodes[1].alive = true;
    expect_plan(1, PLAN_MARK_ARCHIVED);
    record.replica_ids[1] = record.replica_ids[2] = 0; /* it was recovered */
    expect_plan(0, PLAN_MARK_ARCHIVED);
}

/* The two replicas may be a learner and a member that was unreachable during the deletion. */
static void leftovers_of_a_deletion_are_not_waited_for(void **state) {
    struct plan_close after_restart = {0};
    (void)state;
    setup(PLAN_DELETING);
    table.archived = table.restorable = s.backup_pending = true;
    lose_leader(2);
    assert_int_equal(plan_close_step(&after_restart, &s, &table, 0), 0);
    expect_plan(2, PLAN_DELETE_REPLICA);
    lose_leader(0);
    expect_plan(1, PLAN_DROP_TABLE);
}

/* ---- transactions */

static struct plan_close closing;

static void begin_deletion(void) {
    setup(PLAN_DELETING);
    table.has_captures = false;
    closing = (struct plan_close){0};
}

static uint64_t close_at(uint64_t periods) {
    return plan_close_step(&closing, &s, &table, periods * PLAN_CLOSE_PATIENCE_MS * 1000000);
}

static void deletion_waits_for_transactions_and_says_so(void **state) {
    static struct plan_out out;
    (void)state;
    begin_deletion();
    table.schema_version++;
    assert_int_equal(close_at(0), 0);
    expect_plan(1, PLAN_SET_SCHEMA);
    group.schema_version++;
    group.txn_unfinished = group.txn_unarchived = true;
    assert_int_equal(close_at(100), 0);
    plan_step(&s, &out);
    assert_true(out.count == 0 && out.blocked && out.blocked_group_id == GROUP);
    group.txn_unfinished = false;
    assert_true(close_at(100) == 0 && table.closing);
    group.txn_unarchived = false;
    assert_int_equal(close_at(100), 0);
    expect_plan(1, PLAN_MARK_ARCHIVED);
    lose_leader(2);
    assert_int_equal(close_at(100), 0);
    expect_plan(1, PLAN_MARK_ARCHIVED);
}

static void a_group_that_elects_no_leader_is_given_up(void **state) {
    (void)state;
    begin_deletion();
    lose_leader(0);
    nodes[0].alive = nodes[1].alive = false;
    assert_true(close_at(0) == 0 && close_at(100) == 0 && table.closing);
    nodes[0].alive = nodes[1].alive = true;
    lose_leader(2);
    assert_true(close_at(100) == 0 && table.closing);
    assert_int_equal(close_at(101), GROUP);
    expect_plan(1, PLAN_MARK_ARCHIVED);
}

static void a_pending_backup_gets_the_final_schema_however_late(void **state) {
    (void)state;
    begin_deletion();
    table.schema_version++;
    assert_true(close_at(0) == 0 && close_at(1) == GROUP);
    expect_plan(1, PLAN_MARK_ARCHIVED);
    s.backup_pending = true;
    expect_plan(1, PLAN_SET_SCHEMA);
    group.schema_version++;
    expect_plan(1, PLAN_MARK_ARCHIVED);
}

/* The backup cannot finish, and so end the wait for the leftover, until it has the final schema. */
static void a_leftover_replica_does_not_hold_back_the_final_schema(void **state) {
    (void)state;
    begin_deletion();
    s.backup_pending = true;
    replicas[2].group_id = GROUP + 1;
    table.schema_version++;
    expect_plan(1, PLAN_SET_SCHEMA);
    group.schema_version++;
    expect_plan(0, PLAN_MARK_ARCHIVED);
}

/* The deletion has interrupted the removal of a merge's parent, which gets no final schema. */
static void the_last_replica_of_a_parent_does_not_hold_the_name(void **state) {
    (void)state;
    begin_deletion();
    table.may_hide = s.backup_pending = true;
    const struct plan_partition records[] = {{.group_id = GROUP - 1, .table_id = 100}, record};
    s.partitions = records;
    s.partition_count = 2;
    replicas[2] = replicas[0];
    replicas[0] = (struct plan_replica){.group_id = GROUP - 1, .table_id = 100};
    expect_plan(0, PLAN_HIDE_TABLE);
    replicas[1].parent_group_id = GROUP - 2;
    replicas[1].right_group_id = GROUP - 1;
    expect_plan(1, PLAN_HIDE_TABLE);
}

static void no_backup_needs_a_table_whose_load_has_failed(void **state) {
    (void)state;
    begin_deletion();
    s.backup_pending = true;
    lose_leader(1);
    expect_plan(0, PLAN_MARK_ARCHIVED);
    table.source = PLAN_SOURCE_FAILED;
    expect_plan(1, PLAN_MARK_ARCHIVED);
}

static void closing_waits_for_the_only_member(void **state) {
    (void)state;
    begin_deletion();
    lose_leader(1);
    replicas[0].only_member = true;
    assert_true(close_at(0) == 0 && table.closing);
    replicas[0].only_member = false;
    assert_true(close_at(0) == 0 && !table.closing);
}

static void deletion_waits_for_the_children_of_a_split(void **state) {
    (void)state;
    begin_deletion();
    group.retired = true;
    assert_true(close_at(0) == 0 && table.closing);
    for (uint32_t i = 1; i < 3; i++) {
        replicas[i].group_id = GROUP + i;
        replicas[i].parent_group_id = GROUP;
    }
    assert_true(close_at(0) == 0 && table.closing);
    struct plan_group led[] = {group, group, group};
    for (uint32_t i = 1; i < 3; i++) {
        led[i].group_id = GROUP + i;
        led[i].retired = false;
    }
    s.groups = led;
    s.group_count = 3;
    assert_true(close_at(0) == 0 && !table.closing);
    s.groups = NULL;
}

static void an_undone_deletion_replaces_the_final_schema(void **state) {
    (void)state;
    setup(PLAN_ACTIVE);
    table.schema = TC_SLICE_EMPTY;
    table.schema_version = 0;
    group.schema_version = UINT32_MAX;
    expect_plan(1, PLAN_RAISE_SCHEMA);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_table_waits_for_its_stream),
        cmocka_unit_test(a_new_table_is_not_placed_again),
        cmocka_unit_test(the_first_schema_gets_a_version),
        cmocka_unit_test(deletion_waits_for_the_end_of_the_shards),
        cmocka_unit_test(a_table_that_waits_for_the_archive_frees_its_name),
        cmocka_unit_test(an_open_group_without_a_quorum_holds_the_name),
        cmocka_unit_test(a_retired_parent_only_needs_to_be_archived),
        cmocka_unit_test(deletion_waits_only_for_a_possible_leader),
        cmocka_unit_test(deletion_waits_for_a_group_that_no_node_reports),
        cmocka_unit_test(leftovers_of_a_deletion_are_not_waited_for),
        cmocka_unit_test(deletion_waits_for_transactions_and_says_so),
        cmocka_unit_test(a_group_that_elects_no_leader_is_given_up),
        cmocka_unit_test(a_pending_backup_gets_the_final_schema_however_late),
        cmocka_unit_test(a_leftover_replica_does_not_hold_back_the_final_schema),
        cmocka_unit_test(the_last_replica_of_a_parent_does_not_hold_the_name),
        cmocka_unit_test(no_backup_needs_a_table_whose_load_has_failed),
        cmocka_unit_test(closing_waits_for_the_only_member),
        cmocka_unit_test(deletion_waits_for_the_children_of_a_split),
        cmocka_unit_test(an_undone_deletion_replaces_the_final_schema),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
