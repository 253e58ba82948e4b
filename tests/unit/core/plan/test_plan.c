#include "core/plan/lease.h"
#include "nodes.h"

static void new_table_is_recorded_before_it_is_created(void **state) {
    (void)state;
    struct plan_snapshot s = three_nodes();
    s.node_count = 4;
    nodes[2].replica_count = 9;
    struct plan_table t[2] = {{.name = S("t"), .status = PLAN_CREATING, .on_demand = true},
                              {.name = S("u"), .status = PLAN_CREATING, .wcu = 2500, .rcu = 1}};
    s.tables_read = true;
    s.tables = t;
    s.table_count = 2;
    plan_step(&s, &out);
    assert_int_equal(out.count, 2);
    assert_int_equal(out.actions[0].type, PLAN_PLACE);
    assert_int_equal(out.actions[0].table_id, 100);
    assert_int_equal(out.actions[0].partition_count, 1);
    assert_int_equal(last_node(&s), 3); /* the emptier node of zone c */
    assert_int_equal(out.actions[1].table_id, 102);
    assert_int_equal(out.actions[1].partition_count, 3);
}

static void placed_table_gets_replicas_then_becomes_active(void **state) {
    (void)state;
    struct plan_snapshot s = three_nodes();
    uint64_t group_id = 101;
    struct plan_table t = {
        .table_id = 100, .status = PLAN_CREATING, .group_ids = &group_id, .group_id_count = 1};
    struct plan_partition p = {.group_id = 101,
                               .table_id = 100,
                               .nodes = {S("sb"), S("sc"), S("sa")},
                               .replica_ids = {1, 2, 3}};
    struct plan_replica held[3] = {{.node_index = 1, .group_id = 101}};
    read_table(&s, &t, &p);
    s.replicas = held;
    s.replica_count = 1;
    plan_step(&s, &out);
    assert_int_equal(out.count, 2);
    assert_int_equal(out.actions[0].type, PLAN_CREATE_REPLICA);
    assert_int_equal(out.actions[0].replica_id, 2);
    assert_int_equal(out.actions[0].node_index, 2);
    assert_int_equal(out.actions[1].replica_id, 3);
    held[1] = (struct plan_replica){.node_index = 2, .group_id = 101, .leader = true};
    held[2] = (struct plan_replica){.node_index = 0, .group_id = 101};
    s.replica_count = 3;
    plan_step(&s, &out);
    assert_int_equal(out.count, 1);
    assert_int_equal(out.actions[0].type, PLAN_SET_ACTIVE);
}

static void deletion_waits_for_an_unreachable_quorum(void **state) {
    (void)state;
    struct plan_snapshot s = three_nodes();
    struct plan_table t = {.table_id = 100, .status = PLAN_DELETING, .archived = true};
    struct plan_partition p = {.group_id = 101,
                               .table_id = 100,
                               .nodes = {S("sa"), S("sb"), S("sc")},
                               .replica_ids = {1, 2, 3}};
    /* The replica has moved to sc2 since the record was written, and is deleted there. */
    struct plan_replica held = {.node_index = 3, .group_id = 101, .table_id = 100};
    s.node_count = 4;
    read_table(&s, &t, &p);
    s.replicas = &held;
    s.replica_count = 1;
    plan_step(&s, &out);
    assert_int_equal(out.count, 1);
    assert_int_equal(out.actions[0].type, PLAN_DELETE_REPLICA);
    assert_int_equal(out.actions[0].node_index, 3);
    s.replica_count = 0;
    nodes[1].alive = nodes[2].alive = false;
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
    nodes[2].name = S(""); /* unreachable since startup, and not in the store directory */
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
    nodes[2].name = S("sc");
    nodes[1].alive = nodes[2].alive = true;
    plan_step(&s, &out);
    assert_int_equal(out.actions[0].type, PLAN_DROP_TABLE);
    assert_false(out.actions[0].node_silent);
}

/* sc2 replaced sc while sc was down. The table is dropped without waiting for sc, whose replica is
 * deleted when it returns.
 */
static void replica_of_a_dropped_table_goes_when_its_node_returns(void **state) {
    (void)state;
    struct plan_snapshot s = three_nodes();
    struct plan_table t = {.table_id = 100, .status = PLAN_DELETING, .archived = true};
    struct plan_partition p = {.group_id = 101,
                               .table_id = 100,
                               .nodes = {S("sa"), S("sb"), S("sc2")},
                               .replica_ids = {1, 2, 4}};
    s.node_count = 4;
    nodes[2].alive = false;
    read_table(&s, &t, &p);
    plan_step(&s, &out);
    assert_int_equal(out.count, 1);
    assert_int_equal(out.actions[0].type, PLAN_DROP_TABLE);
    assert_true(out.actions[0].node_silent);
    const uint64_t dropped = 100;
    s.table_count = s.partition_count = 0;
    s.dropped_ids = &dropped;
    s.dropped_count = 1;
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
    struct plan_replica held[2] = {{.node_index = 2, .group_id = 101, .table_id = 100},
                                   {.node_index = 2, .group_id = 777, .table_id = 776}};
    nodes[2].alive = true;
    s.replicas = held;
    s.replica_count = 2;
    plan_step(&s, &out);
    assert_int_equal(out.count, 1);
    assert_int_equal(out.actions[0].type, PLAN_DELETE_REPLICA);
    assert_int_equal(out.actions[0].group_id, 101);
    s.replica_count = 0;
    plan_step(&s, &out);
    assert_int_equal(out.count, 1);
    assert_int_equal(out.actions[0].type, PLAN_FORGET_DROPPED);
}

/* Replica 3 was replaced while the table was being created, and its node has since deleted it. */
static void stale_record_creates_nothing(void **state) {
    (void)state;
    struct plan_snapshot s = three_nodes();
    uint64_t group_id = 101;
    struct plan_table t = {
        .table_id = 100, .status = PLAN_CREATING, .group_ids = &group_id, .group_id_count = 1};
    struct plan_partition p = {.group_id = 101,
                               .table_id = 100,
                               .epoch = 1,
                               .nodes = {S("sb"), S("sc"), S("sa")},
                               .replica_ids = {1, 2, 3}};
    struct plan_replica held[2] = {{.node_index = 1, .group_id = 101, .epoch = 1},
                                   {.node_index = 2, .group_id = 101, .epoch = 3}};
    read_table(&s, &t, &p);
    s.replicas = held;
    s.replica_count = 2;
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
    held[1].epoch = 1;
    plan_step(&s, &out);
    assert_int_equal(out.count, 1);
    assert_int_equal(out.actions[0].type, PLAN_CREATE_REPLICA);
}

static void draining_node_is_given_nothing_new(void **state) {
    (void)state;
    struct plan_snapshot s = three_nodes();
    struct plan_table t = {.name = S("t"), .status = PLAN_CREATING, .wcu = 1, .rcu = 1};
    s.node_count = 4;
    nodes[2].draining = true;
    nodes[3].replica_count = 9;
    read_table(&s, &t, NULL);
    plan_step(&s, &out);
    assert_int_equal(out.actions[0].type, PLAN_PLACE);
    assert_int_equal(last_node(&s), 3);
    nodes[1].full = nodes[3].full = true;
    halts(&s);
}

static void replicas_without_record_are_left_alone(void **state) {
    (void)state;
    struct plan_snapshot s = three_nodes();
    struct plan_replica held = {.node_index = 0, .group_id = 777};
    s.tables_read = true;
    s.replicas = &held;
    s.replica_count = 1;
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
}

static void partition_starts_divide_the_hash_space(void **state) {
    (void)state;
    for (uint32_t n = 1; n <= PLAN_PARTITIONS_PER_TABLE_MAX; n++) {
        assert_int_equal(plan_partition_start(0, n), 0);
        for (uint32_t i = 1; i < n; i++)
            assert_true(plan_partition_start(i, n) > plan_partition_start(i - 1, n));
    }
    assert_true(plan_partition_start(1, 2) == (uint64_t)1 << 63);
}

static void lease_is_taken_only_after_it_expires(void **state) {
    (void)state;
    struct plan_lease l = {0};
    const uint64_t s = 1000000000;
    assert_int_equal(plan_lease_step(&l, 0, false, 1 * s), PLAN_LEASE_TAKE);
    assert_int_equal(plan_lease_step(&l, 4, false, 2 * s), PLAN_LEASE_WATCH);
    /* The holder renewed it. */
    assert_int_equal(plan_lease_step(&l, 5, false, 6 * s), PLAN_LEASE_WATCH);
    assert_int_equal(plan_lease_step(&l, 5, false, 11 * s - 1), PLAN_LEASE_WATCH);
    assert_int_equal(plan_lease_step(&l, 5, false, 11 * s), PLAN_LEASE_TAKE);
    assert_int_equal(plan_lease_step(&l, 6, true, 12 * s), PLAN_LEASE_ACT);
    assert_int_equal(plan_lease_step(&l, 6, true, 12 * s + PLAN_LEASE_RENEW_NS), PLAN_LEASE_RENEW);
}

/* ---- indexes */

static const uint64_t table_group_ids[2] = {101, 102}, index_group_id = 201;
static struct plan_index idx;
static struct plan_table indexed;
static struct plan_group groups[3];
static struct plan_replica led = {
    .node_index = 0, .group_id = 201, .table_id = 200, .leader = true};

/* A table with one index and two groups that have schema version 1. */
static struct plan_snapshot indexed_table(struct plan_index index) {
    struct plan_snapshot s = three_nodes();
    idx = index;
    indexed = (struct plan_table){.table_id = 100,
                                  .status = PLAN_UPDATING,
                                  .group_ids = table_group_ids,
                                  .group_id_count = 2,
                                  .indexes = &idx,
                                  .index_count = 1,
                                  .schema = S("v1"),
                                  .schema_version = 1};
    for (uint32_t i = 0; i < 2; i++)
        groups[i] = (struct plan_group){.group_id = 101 + i,
                                        .table_id = 100,
                                        .leader_node = i,
                                        .change_node = PLAN_NODE_NONE,
                                        .schema = S("v1"),
                                        .schema_version = 1};
    s.tables_read = true;
    s.tables = &indexed;
    s.table_count = 1;
    s.groups = groups;
    s.group_count = 2;
    s.pace = (struct plan_pace){.changes_max = 8, .changes_per_node_max = 8};
    return s;
}

static void only_action(const struct plan_snapshot *s, enum plan_action_type type) {
    plan_step(s, &out);
    assert_int_equal(out.count, 1);
    assert_int_equal(out.actions[0].type, type);
}

static void new_index_is_placed_created_and_backfilled(void **state) {
    (void)state;
    struct plan_snapshot s = indexed_table(
        (struct plan_index){.id = 3, .global = true, .status = PLAN_CREATING, .wcu = 1500});
    only_action(&s, PLAN_PLACE_INDEX);
    assert_int_equal(out.actions[0].table_id, PLAN_FIRST_ID);
    assert_int_equal(out.actions[0].partition_count, 2);
    idx.table_id = 200;
    idx.group_ids = &index_group_id;
    idx.group_id_count = 1;
    struct plan_partition p = {
        .group_id = 201, .table_id = 200, .nodes = {S("sa"), S(""), S("")}, .replica_ids = {1}};
    s.partitions = &p;
    s.partition_count = 1;
    only_action(&s, PLAN_CREATE_REPLICA);
    s.replicas = &led;
    s.replica_count = 1;
    only_action(&s, PLAN_BACKFILL);
    idx.backfilling = true;
    indexed.schema = S("v2");
    indexed.schema_version = 2;
    plan_step(&s, &out);
    assert_int_equal(out.count, 2);
    assert_int_equal(out.actions[1].type, PLAN_SET_SCHEMA);
    assert_int_equal(out.actions[1].group_id, 102);
    assert_int_equal(out.actions[1].leader_node, 1);
    const uint32_t other = 2, done = 3;
    for (int i = 0; i < 2; i++) {
        groups[i].schema = S("v2");
        groups[i].schema_version = 2;
        groups[i].backfilled = i ? &other : &done;
        groups[i].backfilled_count = 1;
    }
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
    groups[1].backfilled = &done;
    only_action(&s, PLAN_INDEX_ACTIVE);
    groups[1].retired = true; /* it was split, and its children are not recorded yet */
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
    groups[1].retired = false;
    idx.status = PLAN_ACTIVE;
    only_action(&s, PLAN_SET_ACTIVE);
}

/* Its throughput was raised: it has one partition and needs three. */
static void index_grows_before_it_is_active_again(void **state) {
    (void)state;
    struct plan_snapshot s = indexed_table((struct plan_index){.id = 1,
                                                               .global = true,
                                                               .status = PLAN_UPDATING,
                                                               .table_id = 200,
                                                               .group_ids = &index_group_id,
                                                               .group_id_count = 1,
                                                               .wcu = 2500});
    struct plan_partition p = {
        .group_id = 201, .table_id = 200, .first_hash = 0, .last_hash = UINT64_MAX};
    s.partitions = &p;
    s.partition_count = 1;
    only_action(&s, PLAN_SPLIT);
    assert_int_equal(out.actions[0].group_id, 201);
    assert_int_equal(out.actions[0].table_id, 200);
    s.reshaped = &index_group_id; /* the split has already been requested */
    s.reshaped_count = 1;
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
    idx.wcu = 900;
    only_action(&s, PLAN_INDEX_ACTIVE);
}

static void index_is_deleted_only_after_leaving_every_schema(void **state) {
    (void)state;
    struct plan_snapshot s = indexed_table((struct plan_index){.id = 1,
                                                               .global = true,
                                                               .status = PLAN_DELETING,
                                                               .table_id = 200,
                                                               .group_ids = &index_group_id,
                                                               .group_id_count = 1});
    s.replicas = &led;
    s.replica_count = 1;
    indexed.schema = S("v2");
    indexed.schema_version = 2;
    plan_step(&s, &out);
    assert_int_equal(out.count, 2);
    assert_int_equal(out.actions[0].type, PLAN_SET_SCHEMA);
    groups[0].schema = groups[1].schema = S("v2");
    groups[0].schema_version = 2;
    groups[1].schema_version = 2;
    only_action(&s, PLAN_DELETE_REPLICA);
    assert_int_equal(out.actions[0].group_id, 201);
    s.replica_count = 0;
    only_action(&s, PLAN_DROP_INDEX);
    assert_false(out.actions[0].node_silent);
}

/* The record gains a TTL setting under the schema version that the groups already have. */
static void changed_schema_gets_a_version_and_reaches_every_group(void **state) {
    (void)state;
    struct plan_snapshot s = indexed_table((struct plan_index){.id = 1, .status = PLAN_ACTIVE});
    indexed.status = PLAN_ACTIVE;
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
    indexed.schema = S("v1 and expiry times");
    only_action(&s, PLAN_RAISE_SCHEMA);
    indexed.schema_version = 2;
    groups[2] = groups[1]; /* an unrecorded child; its parent is skipped */
    groups[2].group_id = 103;
    groups[1].retired = true;
    groups[0].changing = true; /* it gets the schema after the change */
    s.group_count = 3;
    only_action(&s, PLAN_SET_SCHEMA);
    assert_int_equal(out.actions[0].group_id, 103);
}

static void table_and_indexes_are_created_and_deleted_together(void **state) {
    (void)state;
    struct plan_snapshot s = indexed_table(
        (struct plan_index){.id = 1, .global = true, .status = PLAN_CREATING, .wcu = 1});
    s.group_count = 0;
    indexed.status = PLAN_CREATING;
    indexed.table_id = 0;
    indexed.group_id_count = 0;
    struct plan_table two[2] = {indexed, indexed};
    s.tables = two;
    s.table_count = 2;
    plan_step(&s, &out);
    assert_int_equal(out.count, 2);
    assert_int_equal(out.actions[0].table_id, 100);
    /* The table and the index have one partition each. */
    assert_int_equal(out.actions[1].table_id, 104);
    two[0].table_id = 100;
    two[0].group_ids = table_group_ids;
    two[0].group_id_count = 1;
    idx.table_id = 200;
    idx.group_ids = &index_group_id;
    idx.group_id_count = 1;
    struct plan_replica held[2] = {
        {.node_index = 1, .group_id = 101, .table_id = 100, .leader = true}, led};
    s.table_count = 1;
    s.replicas = held;
    s.replica_count = 1;
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
    s.replica_count = 2;
    only_action(&s, PLAN_SET_ACTIVE);
    two[0].status = PLAN_DELETING;
    only_action(&s, PLAN_MARK_ARCHIVED);
    two[0].archived = true;
    plan_step(&s, &out);
    assert_int_equal(out.count, 2);
    s.replicas = &led;
    s.replica_count = 1;
    only_action(&s, PLAN_DELETE_REPLICA);
    s.replica_count = 0;
    only_action(&s, PLAN_DROP_TABLE);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(new_table_is_recorded_before_it_is_created),
        cmocka_unit_test(placed_table_gets_replicas_then_becomes_active),
        cmocka_unit_test(deletion_waits_for_an_unreachable_quorum),
        cmocka_unit_test(replica_of_a_dropped_table_goes_when_its_node_returns),
        cmocka_unit_test(stale_record_creates_nothing),
        cmocka_unit_test(draining_node_is_given_nothing_new),
        cmocka_unit_test(replicas_without_record_are_left_alone),
        cmocka_unit_test(partition_starts_divide_the_hash_space),
        cmocka_unit_test(new_index_is_placed_created_and_backfilled),
        cmocka_unit_test(index_grows_before_it_is_active_again),
        cmocka_unit_test(index_is_deleted_only_after_leaving_every_schema),
        cmocka_unit_test(changed_schema_gets_a_version_and_reaches_every_group),
        cmocka_unit_test(table_and_indexes_are_created_and_deleted_together),
        cmocka_unit_test(lease_is_taken_only_after_it_expires),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
