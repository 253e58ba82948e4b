/* When the planner cannot place a new group, and what it reports then. */
#include "../plan/nodes.h"

static void halts_for(const struct plan_snapshot *s, uint32_t node, const char *text) {
    halts(s);
    assert_true(out.unplaceable);
    assert_int_equal(out.halted_node, node);
    assert_non_null(strstr(out.halted, text));
}

static void halted_placement_names_its_cause(void **state) {
    (void)state;
    struct plan_snapshot s = three_nodes();
    struct plan_table t = {.name = S("t"), .status = PLAN_CREATING, .wcu = 1, .rcu = 1};
    s.tables_read = true;
    s.tables = &t;
    s.table_count = 1;
    s.node_count = 2;
    halts_for(&s, PLAN_NODE_NONE, "another zone");
    s.node_count = 4;
    nodes[2].full = true; /* never the cause, because its zone has another node */
    nodes[1].alive = false;
    halts_for(&s, 1, "unreachable");
    nodes[1].draining = true;
    halts_for(&s, 1, "draining");
    nodes[1] = (struct plan_node){0};
    halts_for(&s, 1, "never responded");
    nodes[0].full = true;
    halts_for(&s, 0, "nearly full");
    nodes[0].bad_disk = nodes[0].draining = true;
    halts_for(&s, 0, "slow");
}

static void the_last_member_may_be_in_a_zone_that_is_down(void **state) {
    (void)state;
    struct plan_snapshot s = three_nodes();
    struct plan_table t = {.name = S("t"), .status = PLAN_CREATING, .wcu = 1, .rcu = 1};
    nodes[0].store = S("a1");
    nodes[1].store = S("b1");
    nodes[0].alive = false;
    halts(&s); /* the bootstrap needs every node */
    s.tables_read = true;
    s.tables = &t;
    s.table_count = 1;
    plan_step(&s, &out);
    assert_true(out.count == 1 && out.actions[0].type == PLAN_PLACE);
    assert_int_equal(last_node(&s), 0);
    nodes[1].alive = false;
    halts_for(&s, 0, "unreachable");
}

static void a_running_node_is_preferred_even_if_it_has_more_replicas(void **state) {
    (void)state;
    struct plan_snapshot s = three_nodes();
    struct plan_table t = {.name = S("t"), .status = PLAN_CREATING, .wcu = 1, .rcu = 1};
    s.tables_read = true;
    s.tables = &t;
    s.table_count = 1;
    s.node_count = 4;
    nodes[2].store = S("c1");
    nodes[2].alive = false;
    nodes[3].replica_count = 1000;
    plan_step(&s, &out);
    assert_true(out.count == 1 && last_node(&s) == 3);
}

static uint32_t last_member(const struct plan_snapshot *s) {
    plan_step(s, &out);
    assert_true(out.count == 1 && out.actions[0].type == PLAN_PLACE);
    return last_node(s);
}

static void full_and_draining_nodes_are_the_last_resort(void **state) {
    (void)state;
    struct plan_snapshot s = three_nodes();
    struct plan_table t = {.name = S("t"), .status = PLAN_CREATING, .wcu = 1, .rcu = 1};
    nodes[2].store = S("c1");
    nodes[3].store = S("c2");
    nodes[2].draining = true;
    halts_for(&s, 2, "draining"); /* the bootstrap needs three usable nodes */
    s.tables_read = true;
    s.tables = &t;
    s.table_count = 1;
    assert_int_equal(last_member(&s), 2);
    s.node_count = 4;
    nodes[3].full = true;
    nodes[3].replica_count = 1000;
    assert_int_equal(last_member(&s), 3);
    nodes[3].draining = true;
    assert_int_equal(last_member(&s), 2);
    nodes[0].full = true;
    halts_for(&s, 0, "nearly full");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(halted_placement_names_its_cause),
        cmocka_unit_test(the_last_member_may_be_in_a_zone_that_is_down),
        cmocka_unit_test(a_running_node_is_preferred_even_if_it_has_more_replicas),
        cmocka_unit_test(full_and_draining_nodes_are_the_last_resort),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
