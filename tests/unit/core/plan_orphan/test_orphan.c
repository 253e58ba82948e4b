/* Which replicas the planner deletes as orphans, and which it keeps. */
#include "../plan/nodes.h"

static uint32_t deletions(const struct plan_snapshot *s) {
    uint32_t count = 0;
    plan_step(s, &out);
    for (uint32_t i = 0; i < out.count; i++)
        count += out.actions[i].type == PLAN_DELETE_REPLICA;
    return count;
}

/* sc2 was drained and forgotten, so the table's deletion did not wait for it. */
static void a_drained_node_loses_its_replica_of_a_forgotten_table(void **state) {
    (void)state;
    struct plan_snapshot s = three_nodes();
    struct plan_index index = {.table_id = 104};
    struct plan_table t = {.table_id = 102, .indexes = &index, .index_count = 1};
    struct plan_replica held[2] = {{.node_index = 3, .group_id = 101, .table_id = 100},
                                   {.node_index = 0, .group_id = 101, .table_id = 100}};
    t.status = PLAN_CREATING;
    s.node_count = 4;
    s.next_id = 106;
    read_table(&s, &t, NULL);
    s.replicas = held;
    s.replica_count = 1;
    assert_int_equal(deletions(&s), 0); /* a missing record alone deletes nothing */
    nodes[3].draining = true;
    assert_int_equal(deletions(&s), 1);
    s.replica_count = 2; /* two replicas may elect a leader */
    assert_int_equal(deletions(&s), 0);
    s.replica_count = 1;
    held[0].leader = true;
    assert_int_equal(deletions(&s), 0);
    const uint64_t kept[] = {PLAN_SYSTEM_TABLE_ID, 102, 104, 106}; /* 106: not allocated yet */
    for (size_t i = 0; i < sizeof kept / sizeof kept[0]; i++) {
        held[0] = (struct plan_replica){.node_index = 3, .table_id = kept[i]};
        held[0].group_id = kept[i] + (kept[i] != PLAN_SYSTEM_TABLE_ID);
        assert_int_equal(deletions(&s), 0);
    }
}

/* The request that created the replica arrived after the table had been deleted. */
static void a_blank_replica_of_a_forgotten_table_is_deleted(void **state) {
    (void)state;
    struct plan_snapshot s = three_nodes();
    struct plan_index index = {.table_id = 104};
    struct plan_table t = {.table_id = 102, .indexes = &index, .index_count = 1};
    const struct plan_replica late = {.group_id = 101, .table_id = 100, .is_blank = true};
    struct plan_replica held[2] = {late, late};
    held[1].node_index = 1;
    t.status = PLAN_CREATING;
    s.next_id = 106;
    read_table(&s, &t, NULL);
    s.replicas = held;
    s.replica_count = 2;
    assert_int_equal(deletions(&s), 2);
    held[1].is_blank = false;
    assert_int_equal(deletions(&s), 1);
    assert_int_equal(out.actions[out.count - 1].node_index, 0);
    held[1].leader = true;
    assert_int_equal(deletions(&s), 0);
    s.replica_count = 1;
    held[0].partial = true;
    assert_int_equal(deletions(&s), 0);
    const uint64_t kept[] = {PLAN_SYSTEM_TABLE_ID, 102, 104, 106}; /* 106: not allocated yet */
    for (size_t i = 0; i < sizeof kept / sizeof kept[0]; i++) {
        held[0] = late;
        held[0].table_id = kept[i];
        held[0].group_id = kept[i] + (kept[i] != PLAN_SYSTEM_TABLE_ID);
        assert_int_equal(deletions(&s), 0);
    }
}

static void a_replica_of_a_retired_parent_is_deleted_and_a_new_child_is_not(void **state) {
    (void)state;
    struct plan_snapshot s = three_nodes();
    struct plan_table t = {.table_id = 100, .status = PLAN_ACTIVE};
    const struct tc_slice bound = TC_SLICE_LIT("the hash, and a sort key");
    struct plan_partition p[2] = {{.group_id = 102, .table_id = 100, .end = bound},
                                  {.group_id = 107, .table_id = 100, .start = bound}};
    struct plan_replica held = {.group_id = 103, .table_id = 100, .start = bound};
    s.next_id = 110;
    read_table(&s, &t, p);
    s.partition_count = 2;
    s.replicas = &held;
    s.replica_count = 1;
    assert_int_equal(deletions(&s), 1);
    held.start = TC_SLICE_EMPTY; /* a child of 102 that is not recorded yet */
    assert_int_equal(deletions(&s), 0);
    held = (struct plan_replica){.group_id = 107, .table_id = 100, .start = bound};
    assert_int_equal(deletions(&s), 0);
    held.group_id = 103;
    s.partition_count = 1; /* no recorded group covers its keys */
    assert_int_equal(deletions(&s), 0);
}

/* 101 was split into 102 and 103, and 103 into 104 and 105. The split of 101 waits until no node
 * holds 103, whose record is gone. */
static void the_record_of_a_retiring_ancestor_protects_no_replica(void **state) {
    (void)state;
    const struct tc_slice low = TC_SLICE_LIT("a low hash"), high = TC_SLICE_LIT("the high hash");
    struct plan_partition p[4] = {{.group_id = 101, .table_id = 100},
                                  {.group_id = 102, .table_id = 100, .end = low},
                                  {.group_id = 104, .table_id = 100, .start = low, .end = high},
                                  {.group_id = 105, .table_id = 100, .start = high}};
    const uint64_t before[] = {101}, after[] = {102, 104, 105};
    for (int is_index = 0; is_index < 2; is_index++) {
        struct plan_snapshot s = three_nodes();
        struct plan_index index = {.table_id = is_index ? 100 : 99, .status = PLAN_ACTIVE};
        struct plan_table t = {.table_id = is_index ? 99 : 100, .status = PLAN_ACTIVE};
        const uint64_t **listed = is_index ? &index.group_ids : &t.group_ids;
        uint32_t *listed_count = is_index ? &index.group_id_count : &t.group_id_count;
        struct plan_replica held = {.group_id = 103, .table_id = 100, .start = low};
        t.indexes = &index;
        t.index_count = 1;
        s.next_id = 110;
        read_table(&s, &t, p);
        s.partition_count = 4;
        s.replicas = &held;
        s.replica_count = 1;
        assert_int_equal(deletions(&s), 0); /* the table lists no group for its keys */
        *listed = before;
        *listed_count = 1;
        assert_int_equal(deletions(&s), 0);
        *listed = after;
        *listed_count = 3;
        assert_int_equal(deletions(&s), 1);
        held.group_id = 106; /* a child of 104 that is not recorded yet */
        assert_int_equal(deletions(&s), 0);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_drained_node_loses_its_replica_of_a_forgotten_table),
        cmocka_unit_test(a_blank_replica_of_a_forgotten_table_is_deleted),
        cmocka_unit_test(a_replica_of_a_retired_parent_is_deleted_and_a_new_child_is_not),
        cmocka_unit_test(the_record_of_a_retiring_ancestor_protects_no_replica),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
