/* Tables and indexes whose placement records name stores that are lost or lack their replicas. */
#include "../plan/nodes.h"

static uint64_t group_ids[] = {101, 103};
static struct plan_partition records[2];
static struct plan_table table;
static struct plan_index by_owner;
static struct plan_replica held;

/* The records name the stores a1, b1 and c1. Nodes sb and sc now have other disks. */
static struct plan_snapshot two_disks_lost(void) {
    struct plan_snapshot s = three_nodes();
    nodes[0].store = S("a1");
    nodes[1].store = S("b2");
    nodes[2].store = S("c2");
    for (int i = 0; i < 2; i++)
        records[i] = (struct plan_partition){.group_id = group_ids[i],
                                             .table_id = group_ids[i] - 1,
                                             .epoch = 1,
                                             .nodes = {S("sa"), S("sb"), S("sc")},
                                             .stores = {S("a1"), S("b1"), S("c1")},
                                             .replica_ids = {1, 2, 3}};
    table = (struct plan_table){
        .table_id = 100, .status = PLAN_CREATING, .group_ids = group_ids, .group_id_count = 1};
    by_owner = (struct plan_index){.id = 1,
                                   .global = true,
                                   .table_id = 102,
                                   .status = PLAN_CREATING,
                                   .group_ids = &group_ids[1],
                                   .group_id_count = 1};
    held = (struct plan_replica){.group_id = 101, .table_id = 100, .epoch = 1};
    s.tables_read = true;
    s.tables = &table;
    s.table_count = 1;
    s.partitions = records;
    s.partition_count = 2;
    s.replicas = &held;
    s.replica_count = 1;
    return s;
}

static bool plans(const struct plan_snapshot *s, enum plan_action_type type) {
    plan_step(s, &out);
    for (uint32_t i = 0; i < out.count; i++)
        if (out.actions[i].type == type)
            return true;
    return false;
}

static void a_table_on_lost_stores_is_placed_again(void **state) {
    (void)state;
    struct plan_snapshot s = two_disks_lost();
    assert_true(plans(&s, PLAN_UNPLACE));
    assert_false(plans(&s, PLAN_CREATE_REPLICA));
    s.replica_count = 0;
    assert_true(plans(&s, PLAN_UNPLACE));
    s.tables_read = false;
    s.replica_count = 1;
    halts(&s);
}

static void a_group_that_can_still_serve_is_kept(void **state) {
    (void)state;
    struct plan_snapshot s = two_disks_lost();
    nodes[1].store = S("b1");
    assert_false(plans(&s, PLAN_UNPLACE));
    nodes[1].alive = false; /* it may return */
    assert_false(plans(&s, PLAN_UNPLACE));
    nodes[1].draining = true;
    assert_true(plans(&s, PLAN_UNPLACE));

    s = two_disks_lost();
    held.leader = true;
    assert_false(plans(&s, PLAN_UNPLACE));
    s = two_disks_lost();
    held.epoch = 2; /* the record is out of date */
    assert_false(plans(&s, PLAN_UNPLACE));
}

static void items_are_never_discarded(void **state) {
    (void)state;
    struct plan_snapshot s = two_disks_lost();
    held.has_items = true;
    assert_false(plans(&s, PLAN_UNPLACE));
    table.source = PLAN_SOURCE_FILLING;
    assert_false(plans(&s, PLAN_GIVE_UP));
    nodes[0].alive = false; /* the node with the items restarts */
    s.replica_count = 0;
    assert_false(plans(&s, PLAN_GIVE_UP));
    nodes[0].alive = true;
    s.replica_count = 1;
    held.has_items = false;
    assert_true(plans(&s, PLAN_GIVE_UP));
    table.status = PLAN_ACTIVE;
    assert_false(plans(&s, PLAN_GIVE_UP) || plans(&s, PLAN_UNPLACE));
}

static void an_index_on_lost_stores_is_placed_again(void **state) {
    (void)state;
    struct plan_snapshot s = two_disks_lost();
    held.leader = true;
    table.indexes = &by_owner;
    table.index_count = 1;
    assert_true(plans(&s, PLAN_UNPLACE)); /* the whole table is placed again */
    table.status = PLAN_UPDATING;
    assert_true(plans(&s, PLAN_UNPLACE_INDEX));
    by_owner.backfilling = true;
    assert_true(plans(&s, PLAN_UNPLACE_INDEX));
    by_owner.status = PLAN_ACTIVE;
    assert_false(plans(&s, PLAN_UNPLACE_INDEX));
}

static void deletion_does_not_wait_for_lost_stores(void **state) {
    (void)state;
    struct plan_snapshot s = two_disks_lost();
    table.status = PLAN_DELETING;
    assert_true(plans(&s, PLAN_MARK_ARCHIVED));
    table.archived = true;
    s.replica_count = 0;
    assert_true(plans(&s, PLAN_DROP_TABLE));
    nodes[0].alive = false;
    assert_true(plans(&s, PLAN_DROP_TABLE) && out.actions[0].node_silent);
    nodes[1].alive = false; /* these two could still serve */
    assert_false(plans(&s, PLAN_DROP_TABLE));
    nodes[1].draining = true;
    assert_true(plans(&s, PLAN_DROP_TABLE));
    assert_true(out.actions[0].node_silent);
}

static void a_replica_that_is_being_created_keeps_the_dropped_id(void **state) {
    (void)state;
    struct plan_snapshot s = two_disks_lost();
    table.status = PLAN_DELETING;
    table.archived = true;
    s.replica_count = 0;
    nodes[0].creates_replicas = true;
    assert_true(plans(&s, PLAN_DROP_TABLE) && out.actions[0].node_silent);
    s.table_count = s.partition_count = 0;
    s.dropped_ids = &table.table_id;
    s.dropped_count = 1;
    assert_false(plans(&s, PLAN_FORGET_DROPPED));
    nodes[0].creates_replicas = false;
    assert_true(plans(&s, PLAN_FORGET_DROPPED));
}

/* Placing a table again records its old ID as dropped, and then writes the table's record. */
static void an_interrupted_placement_leaves_nothing_behind(void **state) {
    (void)state;
    struct plan_snapshot s = two_disks_lost();
    const uint64_t old_id = table.table_id;
    s.dropped_ids = &old_id;
    s.dropped_count = 1;
    assert_true(plans(&s, PLAN_UNPLACE) && out.count == 1);
    table.status = PLAN_ACTIVE; /* the second write has failed, and the stores have returned */
    assert_true(plans(&s, PLAN_FORGET_DROPPED) && out.count == 1);
    s.table_count = 0;
    assert_true(plans(&s, PLAN_FORGET_GROUPS) && plans(&s, PLAN_DELETE_REPLICA));
    s.replica_count = 0;
    assert_true(plans(&s, PLAN_FORGET_GROUPS) && out.count == 1);
    s.partition_count = 0;
    assert_true(plans(&s, PLAN_FORGET_DROPPED));
}

static void a_dropped_id_spares_the_index_that_has_it(void **state) {
    (void)state;
    struct plan_snapshot s = two_disks_lost();
    struct plan_index index = {.global = true, .status = PLAN_CREATING, .table_id = table.table_id};
    table = (struct plan_table){.table_id = 150,
                                .status = PLAN_ACTIVE,
                                .partial = true,
                                .indexes = &index,
                                .index_count = 1};
    s.dropped_ids = &index.table_id;
    s.dropped_count = 1;
    assert_true(!plans(&s, PLAN_FORGET_DROPPED) && out.count == 0);
    index.status = PLAN_ACTIVE;
    assert_true(plans(&s, PLAN_FORGET_DROPPED) && out.count == 1);
}

static void a_started_group_gets_no_replica_with_an_old_id(void **state) {
    (void)state;
    struct plan_snapshot s = two_disks_lost();
    nodes[1].store = S("b1"); /* it responds without its replica */
    nodes[2].store = S("c1");
    nodes[2].alive = false;
    assert_true(plans(&s, PLAN_CREATE_REPLICA));
    held.has_entries = true;
    assert_false(plans(&s, PLAN_CREATE_REPLICA) || plans(&s, PLAN_UNPLACE));
    nodes[2].alive = true; /* both replicas may be newer than the poll */
    assert_false(plans(&s, PLAN_CREATE_REPLICA) || plans(&s, PLAN_UNPLACE));
    held.cannot_vote = true;
    assert_true(plans(&s, PLAN_UNPLACE));
    held.cannot_vote = false;
    nodes[2].store = S("c2");
    assert_true(plans(&s, PLAN_UNPLACE));
}

static void the_catalog_can_show_that_a_group_has_started(void **state) {
    (void)state;
    struct plan_snapshot s = two_disks_lost();
    nodes[1].store = S("b1");
    nodes[2].store = S("c1");
    held.leader = true;
    table.status = PLAN_UPDATING;
    table.indexes = &by_owner;
    table.index_count = 1;
    assert_true(plans(&s, PLAN_CREATE_REPLICA));
    records[1].epoch = 2;
    assert_false(plans(&s, PLAN_CREATE_REPLICA));
    records[1].epoch = 1;
    by_owner.backfilling = true;
    assert_false(plans(&s, PLAN_CREATE_REPLICA));
    assert_true(plans(&s, PLAN_UNPLACE_INDEX));
    nodes[1].alive = nodes[2].alive = false; /* they may return with their replicas */
    assert_false(plans(&s, PLAN_UNPLACE_INDEX));
}

static void a_full_plan_does_not_start_a_group_without_a_member(void **state) {
    (void)state;
    enum {
        GROUPS = PLAN_ACTIONS_MAX / PLAN_REPLICAS_PER_GROUP + 1,
    };
    static struct plan_partition many[GROUPS];
    static uint64_t ids[GROUPS];
    struct plan_snapshot s = two_disks_lost();
    nodes[1].store = S("b1");
    nodes[2].store = S("c1");
    for (uint32_t i = 0; i < GROUPS; i++) {
        many[i] = records[0];
        many[i].group_id = ids[i] = 101 + i;
    }
    table.group_ids = ids;
    s.partitions = many;
    s.partition_count = table.group_id_count = GROUPS;
    s.replica_count = 0;
    plan_step(&s, &out);
    assert_int_equal(out.count, (GROUPS - 1) * PLAN_REPLICAS_PER_GROUP);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_table_on_lost_stores_is_placed_again),
        cmocka_unit_test(a_group_that_can_still_serve_is_kept),
        cmocka_unit_test(items_are_never_discarded),
        cmocka_unit_test(an_index_on_lost_stores_is_placed_again),
        cmocka_unit_test(deletion_does_not_wait_for_lost_stores),
        cmocka_unit_test(an_interrupted_placement_leaves_nothing_behind),
        cmocka_unit_test(a_dropped_id_spares_the_index_that_has_it),
        cmocka_unit_test(a_started_group_gets_no_replica_with_an_old_id),
        cmocka_unit_test(the_catalog_can_show_that_a_group_has_started),
        cmocka_unit_test(a_replica_that_is_being_created_keeps_the_dropped_id),
        cmocka_unit_test(a_full_plan_does_not_start_a_group_without_a_member),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
