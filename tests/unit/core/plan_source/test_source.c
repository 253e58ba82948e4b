/* Tables with an initial data load (restore or import), and deletions that wait for the archive. */
#include "core/plan/heal.h"
#include "core/plan/index.h"
#include "core/plan/plan.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define S(text) TC_SLICE_LIT(text)

static struct plan_out out;
static struct plan_node nodes[3];

static struct plan_snapshot with(const struct plan_table *t) {
    nodes[0] = (struct plan_node){.name = S("sa"), .zone = S("a"), .store = S("1"), .alive = true};
    nodes[1] = (struct plan_node){.name = S("sb"), .zone = S("b"), .store = S("2"), .alive = true};
    nodes[2] = (struct plan_node){.name = S("sc"), .zone = S("c"), .store = S("3"), .alive = true};
    return (struct plan_snapshot){.nodes = nodes,
                                  .node_count = 3,
                                  .next_id = PLAN_FIRST_ID,
                                  .tables_read = true,
                                  .tables = t,
                                  .table_count = 1};
}

/* The table and its indexes start with all their partitions, because the data arrives in bulk. */
static void loaded_table_starts_with_all_partitions(void **state) {
    (void)state;
    struct plan_index x = {.global = true, .status = PLAN_CREATING, .partitions_wanted = 5};
    struct plan_table t = {.status = PLAN_CREATING,
                           .source = PLAN_SOURCE_FILLING,
                           .on_demand = true,
                           .partitions_wanted = 3,
                           .indexes = &x,
                           .index_count = 1};
    struct plan_table two[2] = {t, t};
    struct plan_snapshot s = with(two);
    s.table_count = 2;
    plan_step(&s, &out);
    assert_int_equal(out.count, 2);
    assert_int_equal(out.actions[0].type, PLAN_PLACE);
    assert_int_equal(out.actions[0].partition_count, 3);
    assert_int_equal(out.actions[1].table_id, PLAN_FIRST_ID + 1 + 3 + 1 + 5);
    assert_int_equal(plan_index_partition_count(&x), 5);
    x.wcu = 7000;
    assert_int_equal(plan_index_partition_count(&x), 7);
}

static void table_is_active_after_the_load(void **state) {
    (void)state;
    uint64_t group_id = 101;
    struct plan_table t = {.table_id = 100,
                           .status = PLAN_CREATING,
                           .source = PLAN_SOURCE_FILLING,
                           .partitions_wanted = 4,
                           .group_ids = &group_id,
                           .group_id_count = 1};
    struct plan_replica led = {.group_id = 101,
                               .table_id = 100,
                               .leader = true,
                               .large = true,
                               .median_key = TC_SLICE_LIT("median")};
    struct plan_snapshot s = with(&t);
    s.replicas = &led;
    s.replica_count = 1;
    plan_step(&s, &out);
    assert_int_equal(out.count, 0); /* neither ACTIVE nor split */
    t.source = PLAN_SOURCE_FILLED;
    plan_step(&s, &out);
    assert_int_equal(out.count, 1);
    assert_int_equal(out.actions[0].type, PLAN_SET_ACTIVE);
    t.source = PLAN_SOURCE_FAILED;
    plan_step(&s, &out);
    assert_int_equal(out.count, 1);
    assert_int_equal(out.actions[0].type, PLAN_GIVE_UP);
}

/* A table's groups can be healed during the load, but not while their members are being created. */
static void groups_are_healed_during_a_long_load(void **state) {
    (void)state;
    struct plan_index x = {.global = true, .table_id = 200, .status = PLAN_CREATING};
    struct plan_table t = {.table_id = 100,
                           .status = PLAN_CREATING,
                           .source = PLAN_SOURCE_FILLING,
                           .indexes = &x,
                           .index_count = 1};
    struct plan_snapshot s = with(&t);
    struct plan_group g = {.table_id = 100, .term_ms = PLAN_DEAD_MS - 1};
    assert_true(plan_is_unsettled(&s, &g));
    g.term_ms = PLAN_DEAD_MS;
    assert_false(plan_is_unsettled(&s, &g));
    g.table_id = 200;
    assert_false(plan_is_unsettled(&s, &g));
    t.source = PLAN_SOURCE_NONE;
    assert_true(plan_is_unsettled(&s, &g));
}

static bool ends_wait(const struct plan_snapshot *s) {
    plan_step(s, &out);
    return out.count == 1 && out.actions[0].type == PLAN_MARK_ARCHIVED;
}

static bool awaits_recovery(const struct plan_snapshot *s, uint64_t group_id) {
    plan_step(s, &out);
    return out.count == 0 && out.blocked && strstr(out.blocked, "tercet recover") &&
           out.blocked_group_id == group_id;
}

/* A table's last writes must be archived before its replicas are deleted. */
static void restorable_table_is_deleted_after_archiving(void **state) {
    (void)state;
    uint64_t group_id = 101;
    struct plan_table t = {.table_id = 100,
                           .status = PLAN_DELETING,
                           .restorable = true,
                           .group_ids = &group_id,
                           .group_id_count = 1};
    struct plan_replica held[2] = {
        {.group_id = 101, .table_id = 100, .leader = true, .unarchived = true},
        {.group_id = 101, .table_id = 100, .node_index = 1}};
    struct plan_snapshot s = with(&t);
    s.replicas = held;
    s.replica_count = 2;
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
    held[0].leader = false; /* a new leader will be elected */
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
    held[1].cannot_vote = true; /* an old copy of a disk has brought back a deleted replica */
    assert_true(ends_wait(&s));
    held[1].cannot_vote = false;
    s.replica_count = 1; /* a single replica can never lead */
    assert_true(ends_wait(&s));
    s.replica_count = 2;
    held[0].leader = true;
    held[0].unarchived = false;
    held[0].has_gap = true;
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
    held[0].has_gap = false;
    assert_true(ends_wait(&s));
    t.restorable = false;
    held[0].unarchived = true;
    assert_true(ends_wait(&s));
    s.backup_pending = true; /* a backup does not need point-in-time recovery */
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
    held[0].unarchived = false;
    assert_true(ends_wait(&s));
}

static void a_child_that_is_not_recorded_yet_is_awaited_too(void **state) {
    (void)state;
    uint64_t parent_id = 101;
    struct plan_table t = {.table_id = 100,
                           .status = PLAN_DELETING,
                           .restorable = true,
                           .group_ids = &parent_id,
                           .group_id_count = 1};
    struct plan_replica held[2] = {
        {.group_id = 101, .table_id = 100, .leader = true},
        {.group_id = 102, .table_id = 100, .leader = true, .unarchived = true}};
    struct plan_snapshot s = with(&t);
    s.replicas = held;
    s.replica_count = 2;
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
    held[1].unarchived = false;
    assert_true(ends_wait(&s));
}

static void a_majority_that_is_down_is_awaited(void **state) {
    (void)state;
    uint64_t group_id = 101;
    struct plan_table t = {
        .table_id = 100, .status = PLAN_DELETING, .group_ids = &group_id, .group_id_count = 1};
    struct plan_partition p = {.group_id = 101,
                               .table_id = 100,
                               .nodes = {S("sa"), S("sb"), S("sc")},
                               .stores = {S("a"), S("b"), S("c")},
                               .replica_ids = {1, 2, 3}};
    struct plan_replica survivor = {.group_id = 101, .table_id = 100};
    struct plan_snapshot s = with(&t);
    s.backup_pending = true;
    s.partitions = &p;
    s.replicas = &survivor;
    s.partition_count = s.replica_count = 1;
    nodes[1].alive = nodes[2].alive = false;
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
    nodes[1].draining = nodes[2].draining = true; /* the operator has given them up */
    assert_true(awaits_recovery(&s, group_id));
    for (int i = 1; i <= 2; i++) {
        nodes[i].alive = true;
        nodes[i].draining = false;
        nodes[i].store = S("a new disk");
    }
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
    s.backup_pending = false; /* the operator has deleted the backup */
    assert_true(ends_wait(&s));
}

static void the_last_replica_is_kept_for_a_backup(void **state) {
    (void)state;
    uint64_t group_id = 101;
    struct plan_table t = {
        .table_id = 100, .status = PLAN_DELETING, .group_ids = &group_id, .group_id_count = 1};
    struct plan_partition p = {.group_id = 101,
                               .table_id = 100,
                               .nodes = {S("sa"), S("sb"), S("sc")},
                               .stores = {S("1"), S("2"), S("3")},
                               .replica_ids = {1, 2, 3}};
    /* The final schema has raised the epoch, and the record has not been updated. */
    struct plan_replica survivor = {.group_id = 101, .table_id = 100, .epoch = 1};
    struct plan_snapshot s = with(&t);
    s.backup_pending = true;
    s.partitions = &p;
    s.replicas = &survivor;
    s.partition_count = s.replica_count = 1;
    assert_true(awaits_recovery(&s, group_id)); /* the other two disks were rolled back */
    for (int i = 1; i <= 2; i++) {
        nodes[i].alive = false;
        nodes[i].draining = true;
    }
    assert_true(awaits_recovery(&s, group_id));
    p.epoch = 1;
    nodes[2].alive = true; /* one member is lost, and another was never created */
    assert_true(awaits_recovery(&s, group_id));
    nodes[0].alive = false; /* the survivor's node misses a round */
    s.replica_count = 0;
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
    nodes[2].alive = false;
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
    p.nodes[0] = S("sb"); /* the record does not even name that node */
    assert_true(awaits_recovery(&s, group_id));
    nodes[0].draining = true; /* no replica is left */
    assert_true(ends_wait(&s));
}

/* The deletion has interrupted a split, and two nodes were lost. The parent is recovered first. */
static void a_child_without_a_record_is_kept_for_a_backup(void **state) {
    (void)state;
    uint64_t parent_id = 101;
    struct plan_table t = {
        .table_id = 100, .status = PLAN_DELETING, .group_ids = &parent_id, .group_id_count = 1};
    struct plan_partition p = {.group_id = 101,
                               .table_id = 100,
                               .nodes = {S("sa"), S("sb"), S("sc")},
                               .stores = {S("1"), S("2"), S("3")},
                               .replica_ids = {1, 2, 3}};
    struct plan_replica held[3] = {
        {.group_id = 101, .table_id = 100, .leader = true},
        {.group_id = 102, .table_id = 100, .parent_group_id = 101},
        {.group_id = 102, .table_id = 100, .parent_group_id = 101, .node_index = 1}};
    struct plan_snapshot s = with(&t);
    s.backup_pending = true;
    s.partitions = &p;
    s.partition_count = 1;
    s.replicas = held;
    s.replica_count = 2;
    nodes[1].store = S("a new disk");
    nodes[2].store = S("another new disk");
    assert_true(awaits_recovery(&s, 102));
    s.replica_count = 3; /* a learner makes it look as if the child might elect a leader */
    held[2].is_blank = true;
    assert_true(awaits_recovery(&s, 102));
    held[1].is_blank = true; /* nothing is left to recover */
    s.replica_count = 2;
    assert_true(ends_wait(&s));
}

/* A backup that begins later must not mistake what is left of a group for its last replica. */
static void every_deletion_is_recorded_before_it_begins(void **state) {
    (void)state;
    struct plan_table t = {.table_id = 100, .status = PLAN_DELETING};
    struct plan_replica held = {.group_id = 101, .table_id = 100};
    struct plan_snapshot s = with(&t);
    s.replicas = &held;
    s.replica_count = 1;
    assert_true(ends_wait(&s));
    t.archived = s.backup_pending = true;
    plan_step(&s, &out);
    assert_true(out.count == 1 && out.actions[0].type == PLAN_DELETE_REPLICA);
    assert_null(out.blocked);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_child_without_a_record_is_kept_for_a_backup),
        cmocka_unit_test(every_deletion_is_recorded_before_it_begins),
        cmocka_unit_test(the_last_replica_is_kept_for_a_backup),
        cmocka_unit_test(a_majority_that_is_down_is_awaited),
        cmocka_unit_test(loaded_table_starts_with_all_partitions),
        cmocka_unit_test(table_is_active_after_the_load),
        cmocka_unit_test(groups_are_healed_during_a_long_load),
        cmocka_unit_test(restorable_table_is_deleted_after_archiving),
        cmocka_unit_test(a_child_that_is_not_recorded_yet_is_awaited_too),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
