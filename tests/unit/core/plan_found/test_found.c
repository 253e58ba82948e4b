/* Bootstrapping the system group of a new cluster. */
#include "../plan/nodes.h"

static void empty_cluster_is_bootstrapped(void **state) {
    (void)state;
    struct plan_snapshot s = three_nodes();
    plan_step(&s, &out);
    assert_int_equal(out.count, 1);
    assert_int_equal(out.actions[0].type, PLAN_BOOTSTRAP);
}

/* Two autoadmins start concurrently, and one has already discovered a fourth node. */
static void concurrent_bootstraps_choose_the_same_nodes(void **state) {
    (void)state;
    struct plan_snapshot s = three_nodes();
    static const char *stores[] = {"5", "6", "7", "1"};
    for (uint32_t i = 0; i < 4; i++) {
        nodes[i].store = tc_slice_str(stores[i]);
        nodes[i].seed = i < 3;
    }
    plan_step(&s, &out);
    struct plan_action first = out.actions[0];
    s.node_count = 4;
    plan_step(&s, &out);
    assert_int_equal(out.actions[0].type, PLAN_BOOTSTRAP);
    assert_memory_equal(out.actions[0].nodes, first.nodes, sizeof first.nodes);
}

static void bootstrap_waits_for_every_node(void **state) {
    (void)state;
    struct plan_snapshot s = three_nodes();
    nodes[1].alive = false;
    halts(&s);
}

/* A node that lost its disk reports an empty store while its peers hold replicas. */
static void empty_node_never_bootstraps_a_second_cluster(void **state) {
    (void)state;
    struct plan_snapshot s = three_nodes();
    struct plan_replica held = {.node_index = 0, .group_id = 1};
    s.replicas = &held;
    s.replica_count = 1;
    halts(&s);
}

static void interrupted_bootstrap_resumes_on_the_same_stores(void **state) {
    (void)state;
    struct plan_snapshot s = three_nodes();
    struct plan_replica held = {.node_index = 0, .group_id = 1};
    s.replicas = &held;
    s.replica_count = 1;
    /* sc came back with a different store, so the report omits its name. */
    s.system = (struct plan_partition){
        .group_id = 1, .table_id = 1, .nodes = {S("sa"), S("sb"), S("")}, .replica_ids = {1, 2, 3}};
    plan_step(&s, &out);
    assert_int_equal(out.count, 1);
    assert_int_equal(out.actions[0].type, PLAN_CREATE_REPLICA);
    assert_int_equal(out.actions[0].node_index, 1);
    assert_int_equal(out.actions[0].replica_id, 2);
}

static void two_zones_are_not_enough(void **state) {
    (void)state;
    struct plan_snapshot s = three_nodes();
    nodes[1].zone = S("a");
    halts(&s);
}

static void bootstrap_does_not_resume_once_the_group_has_started(void **state) {
    (void)state;
    struct plan_snapshot s = three_nodes();
    struct plan_replica held = {.node_index = 0, .group_id = 1, .has_entries = true};
    s.replicas = &held;
    s.replica_count = 1;
    s.system = (struct plan_partition){
        .group_id = 1, .epoch = 1, .nodes = {S("sa"), S("sb"), S("sc")}, .replica_ids = {1, 2, 3}};
    halts(&s);
    held.has_entries = false; /* a new member that has received nothing yet */
    held.epoch = s.system.epoch = 2;
    halts(&s);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(empty_cluster_is_bootstrapped),
        cmocka_unit_test(concurrent_bootstraps_choose_the_same_nodes),
        cmocka_unit_test(bootstrap_waits_for_every_node),
        cmocka_unit_test(empty_node_never_bootstraps_a_second_cluster),
        cmocka_unit_test(interrupted_bootstrap_resumes_on_the_same_stores),
        cmocka_unit_test(two_zones_are_not_enough),
        cmocka_unit_test(bootstrap_does_not_resume_once_the_group_has_started),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
