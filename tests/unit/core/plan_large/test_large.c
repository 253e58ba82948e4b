/* Planning for a thousand nodes and for tables with thousands of partitions. */
#include "core/plan/heal.h"
#include "core/plan/place.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

enum {
    NODES = 1002,
    ZONES = 3,
    TABLE_ID = PLAN_FIRST_ID,
    PARTITIONS = PLAN_PARTITIONS_PER_TABLE_MAX,
};

static char names[NODES][8];
static struct plan_node nodes[NODES];
static uint64_t group_ids[PARTITIONS];
static struct plan_partition records[PARTITIONS];
static struct plan_replica replicas[PARTITIONS * PLAN_REPLICAS_PER_GROUP];
static struct plan_table table;
static struct plan_snapshot s;
static struct plan_out out;

static int setup(void **state) {
    (void)state;
    for (uint32_t i = 0; i < NODES; i++) {
        (void)snprintf(names[i], sizeof names[i], "%c%u", 'a' + (char)(i % ZONES), i);
        nodes[i] = (struct plan_node){.name = tc_slice_str(names[i]),
                                      .zone = tc_slice(names[i], 1),
                                      .store = tc_slice_str(names[i]),
                                      .alive = true};
    }
    for (uint32_t i = 0; i < PARTITIONS; i++)
        group_ids[i] = TABLE_ID + 1 + i;
    table = (struct plan_table){.wcu = (uint64_t)PARTITIONS * PLAN_WCU_PER_PARTITION};
    s = (struct plan_snapshot){.nodes = nodes,
                               .node_count = NODES,
                               .tables_read = true,
                               .tables = &table,
                               .table_count = 1,
                               .partitions = records,
                               .replicas = replicas,
                               .next_id = TABLE_ID};
    return 0;
}

static void list_groups(uint32_t count) {
    table.table_id = TABLE_ID;
    table.group_ids = group_ids;
    table.group_id_count = count;
}

/* Record the next group, and start its replicas. */
static void add_group(const uint32_t *at) {
    uint64_t group_id = group_ids[s.partition_count];
    struct plan_partition *p = &records[s.partition_count++];
    *p = (struct plan_partition){.group_id = group_id, .table_id = TABLE_ID, .last_hash = 9};
    for (uint32_t m = 0; m < PLAN_REPLICAS_PER_GROUP; m++) {
        p->nodes[m] = nodes[at[m]].name;
        p->replica_ids[m] = m + 1;
        replicas[s.replica_count++] = (struct plan_replica){
            .node_index = at[m], .group_id = group_id, .table_id = TABLE_ID, .leader = m == 0};
    }
}

static void place_batch(void) {
    static struct plan_placer placer;
    plan_placer_init(&placer, &s);
    plan_placer_select(&placer, TABLE_ID);
    for (uint32_t i = 0, at[PLAN_REPLICAS_PER_GROUP]; i < PLAN_PLACE_BATCH; i++) {
        assert_true(plan_placer_pick(&placer, at));
        assert_int_equal(1 << at[0] % ZONES | 1 << at[1] % ZONES | 1 << at[2] % ZONES, 7);
        plan_placer_add(&placer, at, /* provisioned= */ 0);
        add_group(at);
    }
}

static const struct plan_action *only(enum plan_action_type type) {
    plan_step(&s, &out);
    assert_int_equal(out.count, 1);
    assert_int_equal(out.actions[0].type, type);
    return &out.actions[0];
}

static void a_large_table_is_placed_in_batches_on_all_nodes(void **state) {
    (void)state;
    uint32_t held[NODES] = {0};
    for (uint32_t i = 1; i < NODES; i++)
        nodes[i].replica_count = 3000; /* the empty node must not attract the whole table */
    assert_int_equal(only(PLAN_PLACE)->partition_count, PARTITIONS);
    list_groups(PARTITIONS);
    for (place_batch(); s.partition_count < PARTITIONS; place_batch()) {
        s.replica_count--; /* the next batch waits for this replica */
        (void)only(PLAN_CREATE_REPLICA);
        s.replica_count++;
        assert_int_equal(only(PLAN_PLACE_MORE)->table_id, TABLE_ID);
    }
    (void)only(PLAN_SET_ACTIVE);
    for (uint32_t i = 0; i < s.replica_count; i++)
        held[replicas[i].node_index]++;
    for (uint32_t i = 0; i < NODES; i++)
        assert_in_range(held[i], s.replica_count / NODES, s.replica_count / NODES + 1);
}

static void older_format_levels_keep_the_old_limits(void **state) {
    (void)state;
    s.small = true;
    for (uint32_t i = 0; i < CLUSTER_SMALL_STORES_MAX; i++)
        nodes[i].replica_count = 1;
    const struct plan_action *a = only(PLAN_PLACE);
    assert_int_equal(a->partition_count, CLUSTER_SMALL_TABLE_PARTITIONS_MAX);
    place_batch();
    for (uint32_t i = 0; i < s.replica_count; i++)
        assert_true(replicas[i].node_index < CLUSTER_SMALL_STORES_MAX);
    assert_non_null(strstr(out.blocked, "tercet upgrade finalize"));
}

static void a_table_at_its_limit_is_reported_and_not_split(void **state) {
    (void)state;
    table.status = PLAN_ACTIVE;
    for (uint32_t small = 2; small-- > 0;) {
        s.small = small;
        list_groups(plan_partitions_max(&s) - 1);
        while (s.partition_count < plan_partitions_max(&s))
            add_group((const uint32_t[]){0, 1, 2});
        replicas[0].large = true;
        replicas[0].median_key = TC_SLICE_LIT("median");
        assert_int_equal(only(PLAN_SPLIT)->group_id, group_ids[0]);
        table.group_id_count++;
        plan_step(&s, &out);
        assert_int_equal(out.count, 0);
        assert_int_equal(out.blocked_group_id, group_ids[0]);
        assert_non_null(strstr(out.blocked, small ? "64 partitions" : "4096 partitions"));
    }
}

static void the_limit_is_reported_until_the_table_is_examined_again(void **state) {
    (void)state;
    table.status = PLAN_ACTIVE;
    s.small = true;
    list_groups(plan_partitions_max(&s));
    while (s.partition_count < plan_partitions_max(&s))
        add_group((const uint32_t[]){0, 1, 2});
    replicas[0].large = true;
    for (int round = 0; round < 3; round++) { /* the table is whole, partial, and then absent */
        table.partial = round == 1;
        s.table_count = round < 2;
        plan_step(&s, &out);
        assert_int_equal(out.blocked_group_id, group_ids[0]);
        assert_non_null(strstr(out.blocked, "64 partitions"));
        s.limited = out.limited;
    }
    s.table_count = 1;
    replicas[0].large = false;
    plan_step(&s, &out);
    assert_int_equal(out.blocked_group_id, 0);
    assert_null(out.limited.why);
}

static void a_duplicate_among_many_nodes_halts_healing(void **state) {
    (void)state;
    plan_step(&s, &out);
    assert_null(out.heal_halted);
    nodes[NODES - 1].store = nodes[7].store;
    plan_step(&s, &out);
    assert_non_null(out.heal_halted);
}

/* The view has a newer group that covers the replica's first key. Only a whole view shows that no
 * ancestor covers it too. */
static void a_partial_view_deletes_and_creates_nothing(void **state) {
    (void)state;
    list_groups(2);
    add_group((const uint32_t[]){0, 1, 2});
    replicas[0] =
        (struct plan_replica){.group_id = TABLE_ID, .table_id = TABLE_ID, .partial = true};
    table.partial = true;
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
    replicas[0].partial = false;
    assert_int_equal(only(PLAN_DELETE_REPLICA)->group_id, TABLE_ID);
    table.partial = false;
    plan_step(&s, &out);
    assert_int_equal(out.actions[0].type, PLAN_CREATE_REPLICA);
}

static void groups_outside_the_view_prevent_a_bootstrap(void **state) {
    (void)state;
    s.tables_read = false;
    (void)only(PLAN_BOOTSTRAP);
    s.rest.groups = 1;
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_large_table_is_placed_in_batches_on_all_nodes, setup),
        cmocka_unit_test_setup(older_format_levels_keep_the_old_limits, setup),
        cmocka_unit_test_setup(a_table_at_its_limit_is_reported_and_not_split, setup),
        cmocka_unit_test_setup(a_partial_view_deletes_and_creates_nothing, setup),
        cmocka_unit_test_setup(groups_outside_the_view_prevent_a_bootstrap, setup),
        cmocka_unit_test_setup(the_limit_is_reported_until_the_table_is_examined_again, setup),
        cmocka_unit_test_setup(a_duplicate_among_many_nodes_halts_healing, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
