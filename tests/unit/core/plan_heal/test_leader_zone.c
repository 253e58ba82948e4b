/* A preferred leader zone: when leaderships go there, and when they stay away. */
#include "cluster.h"
#include "core/plan/leader_zone.h"

enum {
    GROUPS = 60,
    STEADY_S = PLAN_STEADY_MS / 1000,
};

static struct tc_slice zone;
static uint64_t steady_ns[NODES];
static uint64_t now_ns;

/* Zones a and b share the leaderships evenly. */
static void prefer(const char *name) {
    zone = tc_slice_str(name);
    memset(steady_ns, 0, sizeof steady_ns);
    for (uint32_t i = 0; i < GROUPS; i++)
        set_group(i, i % 4, (i + 2) % 4, C1 + i % 2);
    s.group_count = s.partition_count = GROUPS;
}

/* Plan once a second, and carry out only the transfers. Return their number. */
static uint32_t run(uint32_t seconds) {
    uint32_t transfers = 0;
    for (; seconds > 0; seconds--, now_ns += 1000000000) {
        for (uint32_t i = 0; i < NODES; i++)
            plan_leader_zone_mark(zone, &nodes[i], &steady_ns[i], now_ns);
        plan_step(&s, &out);
        for (const struct plan_action *a = out.actions; a < out.actions + out.count; a++) {
            if (a->type != PLAN_TRANSFER)
                continue;
            struct plan_group *g = &groups[a->group_id - 101];
            g->leader_replica_id = a->replica_id;
            g->leader_node = g->members[a->replica_id - 1].node_index;
            transfers++;
        }
    }
    return transfers;
}

static uint32_t led_by(uint32_t node) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < GROUPS; i++)
        count += groups[i].leader_node == node;
    return count;
}

static void each_leadership_moves_to_the_zone_once(void **state) {
    (void)state;
    prefer("c");
    assert_int_equal(run(1), PLAN_ZONE_TRANSFERS_MAX);
    assert_int_equal(run(100), GROUPS - PLAN_ZONE_TRANSFERS_MAX);
    assert_true(led_by(C1) == GROUPS / 2 && led_by(C2) == GROUPS / 2);
}

static void a_node_that_keeps_failing_gets_no_leaderships(void **state) {
    bool *const faults[] = {&nodes[C1].alive, &nodes[C1].draining, &nodes[C1].leads_not};
    for (size_t i = 0; i < sizeof faults / sizeof faults[0]; i++) {
        setup(state);
        prefer("c");
        for (int flip = 0; flip < 6; flip++) {
            *faults[i] = !*faults[i];
            run(STEADY_S - 1);
            assert_true(led_by(C1) == 0 && led_by(C2) == GROUPS / 2);
        }
        assert_int_equal(run(100), GROUPS / 2);
        assert_int_equal(led_by(C1), GROUPS / 2);
    }
}

static void a_restarted_node_and_a_new_leader_wait(void **state) {
    (void)state;
    prefer("c");
    nodes[C1].uptime_ms = PLAN_STEADY_MS - 1;
    groups[1].load = 300;
    groups[1].term_ms = PLAN_TERM_MS - 1;
    run(10);
    assert_true(led_by(C1) == 0 && led_by(C2) == GROUPS / 2 - 1);
}

static void only_the_first_leader_of_a_busy_group_does_not_wait(void **state) {
    (void)state;
    prefer("c");
    struct plan_replica leader = {
        .node_index = groups[0].leader_node, .group_id = 101, .table_id = 100, .here_ms = 60000};
    s.replicas = &leader;
    s.replica_count = 1;
    groups[0].load = 300;
    groups[0].term_ms = PLAN_MEASURE_MS;
    run(10);
    assert_int_equal(groups[0].leader_node, leader.node_index);
    leader.here_ms = PLAN_MEASURE_MS + 500;
    run(1);
    assert_int_equal(groups[0].leader_node, C1);
}

static void leaders_leave_a_draining_zone_whose_replicas_cannot_move(void **state) {
    (void)state;
    prefer("c");
    run(10);
    nodes[C1].draining = nodes[C2].draining = true;
    s.pace.changes_max = 0;
    assert_int_equal(run(10), GROUPS);
    assert_int_equal(led_by(C1) + led_by(C2), 0);
}

static void a_cut_link_keeps_leaders_away_but_a_lost_node_does_not(void **state) {
    (void)state;
    prefer("c");
    set_group(0, C1, A1, B1);
    groups[0].members[1].silent_ms = PLAN_SUSPECT_MS;
    run(10);
    assert_int_equal(led_by(C1), 1);
    nodes[A1].alive = false;
    run(10);
    assert_int_equal(led_by(C1), GROUPS / 2);
}

static void a_busy_node_of_the_zone_moves_a_replica_that_it_leads(void **state) {
    (void)state;
    prefer("c");
    run(10);
    const struct plan_replica settled = {
        .node_index = C1, .group_id = 101, .table_id = 100, .here_ms = 3600000};
    s.replicas = &settled;
    s.replica_count = 1;
    groups[0].load = 300;
    nodes[C1].busy = 900;
    out = (struct plan_out){0};
    plan_heal(&s, &out);
    assert_int_equal(out.count, 1);
    assert_int_equal(out.actions[0].type, PLAN_ORDER_MOVE);
    assert_int_equal(out.actions[0].node_index, C2);
}

static void an_unknown_zone_is_reported_and_ignored(void **state) {
    (void)state;
    prefer("C");
    run(100);
    assert_true(plan_leader_zone_is_unknown(zone, &s));
    assert_in_range(led_by(C1), 1, GROUPS / 4);
    prefer("c");
    nodes[C1].alive = nodes[C2].alive = false;
    assert_int_equal(run(1), 0);
    assert_false(plan_leader_zone_is_unknown(zone, &s));
}

int test_leader_zone(void) {
    const struct CMUnitTest tests[] = {
        TEST(each_leadership_moves_to_the_zone_once),
        TEST(a_node_that_keeps_failing_gets_no_leaderships),
        TEST(a_restarted_node_and_a_new_leader_wait),
        TEST(only_the_first_leader_of_a_busy_group_does_not_wait),
        TEST(leaders_leave_a_draining_zone_whose_replicas_cannot_move),
        TEST(a_cut_link_keeps_leaders_away_but_a_lost_node_does_not),
        TEST(a_busy_node_of_the_zone_moves_a_replica_that_it_leads),
        TEST(an_unknown_zone_is_reported_and_ignored),
    };
    return cmocka_run_group_tests_name("plan leader zone", tests, NULL, NULL);
}
