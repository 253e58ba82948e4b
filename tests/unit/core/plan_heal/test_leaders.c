/* Balancing leaderships by count and by load, and the cases in which they must not move. */
#include "cluster.h"

static void leaders_spread_after_a_restart(void **state) {
    (void)state;
    for (uint32_t i = 0; i < 6; i++)
        set_group(i, A1, B1, C1);
    s.group_count = s.partition_count = 6;
    uint32_t leads[NODES] = {6};
    for (int round = 0; round < 4; round++) {
        plan_step(&s, &out);
        assert_true(out.count <= PLAN_TRANSFERS_MAX);
        for (uint32_t i = 0; i < out.count; i++) {
            struct plan_group *g = &groups[out.actions[i].group_id - 101];
            assert_int_equal(out.actions[i].type, PLAN_TRANSFER);
            leads[g->leader_node]--;
            g->leader_replica_id = out.actions[i].replica_id;
            g->leader_node = g->members[g->leader_replica_id - 1].node_index;
            leads[g->leader_node]++;
        }
    }
    assert_int_equal(leads[A1], 2);
    assert_int_equal(leads[B1], 2);
    assert_int_equal(leads[C1], 2);
    nothing();
}

/* With one hot group and several idle ones, the hot group ends up as the only one that its node
 * leads, and no transfer is reversed. */
static void leaders_are_spread_by_load(void **state) {
    (void)state;
    for (uint32_t i = 0; i < 6; i++)
        set_group(i, A1, B1, C1);
    s.group_count = s.partition_count = 6;
    groups[0].load = 900;
    groups[1].load = 300;
    uint32_t moved = 0;
    for (int round = 0; round < 8; round++) {
        plan_step(&s, &out);
        for (uint32_t i = 0; i < out.count; i++) {
            struct plan_group *g = &groups[out.actions[i].group_id - 101];
            assert_int_equal(out.actions[i].type, PLAN_TRANSFER);
            g->leader_replica_id = out.actions[i].replica_id;
            g->leader_node = g->members[g->leader_replica_id - 1].node_index;
            moved++;
        }
    }
    assert_int_equal(out.count, 0);
    assert_true(groups[0].leader_node != groups[1].leader_node);
    for (uint32_t i = 2; i < 6; i++)
        assert_true(groups[i].leader_node != groups[0].leader_node);
    assert_in_range(moved, 4, 6);
}

static void the_system_group_stays_if_another_group_can_move(void **state) {
    (void)state;
    set_group(1, A1, B1, C1);
    s.group_count = 2;
    groups[0].group_id = PLAN_SYSTEM_GID;
    plan_step(&s, &out);
    assert_int_equal(out.count, 1);
    assert_int_equal(out.actions[0].group_id, groups[1].group_id);
}

static void a_new_leader_stays_until_its_load_is_known(void **state) {
    (void)state;
    set_group(1, A1, B1, C1);
    s.group_count = 2;
    groups[0].term_ms = groups[1].term_ms = 1000;
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
    groups[1].term_ms = 10000;
    plan_step(&s, &out);
    assert_int_equal(out.count, 1);
    assert_int_equal(out.actions[0].group_id, groups[1].group_id);
    assert_false(out.moves_load);
    groups[0].load = groups[1].load = 300;
    plan_step(&s, &out);
    assert_int_equal(out.count, 0);
    groups[1].term_ms = PLAN_TERM_MS;
    plan_step(&s, &out);
    assert_true(out.count == 1 && out.moves_load);
}

static void leaders_stay_while_a_node_is_unreachable(void **state) {
    (void)state;
    for (uint32_t i = 0; i < 6; i++)
        set_group(i, A1, B1, C1);
    s.group_count = s.partition_count = 6;
    nodes[C2].alive = false;
    nothing();
}

/* A new process is still catching up and has forgotten its leases, so it gets no leaderships yet.
 */
static void leaders_stay_off_a_node_that_has_just_started(void **state) {
    (void)state;
    for (uint32_t i = 0; i < 6; i++)
        set_group(i, A1, B1, C1);
    s.group_count = s.partition_count = 6;
    nodes[B1].uptime_ms = PLAN_YOUNG_MS - 1;
    plan_step(&s, &out);
    assert_true(out.count > 0);
    for (uint32_t i = 0; i < out.count; i++)
        assert_int_equal(out.actions[i].replica_id, 3);
    nodes[B1].uptime_ms = PLAN_YOUNG_MS;
    plan_step(&s, &out);
    uint32_t to_b = 0;
    for (uint32_t i = 0; i < out.count; i++)
        to_b += out.actions[i].replica_id == 2;
    assert_true(to_b > 0);
}

/* One direction of a link is cut, so neither node gains or loses a leadership. */
static void leaders_stay_when_a_link_is_cut(void **state) {
    (void)state;
    for (uint32_t i = 0; i < 6; i++)
        set_group(i, A1, B1, C1);
    set_group(6, C1, B1, A2);
    s.group_count = s.partition_count = 7;
    groups[6].members[1].silent_ms = PLAN_APART_MS;
    plan_step(&s, &out);
    /* Not even from A1: both possible targets are on the cut link. */
    assert_int_equal(out.count, 0);
    groups[0].members[1].silent_ms = PLAN_APART_MS - 1;
    groups[6].members[1].silent_ms = 0;
    plan_step(&s, &out);
    assert_true(out.count > 0);
    groups[0].members[1].silent_ms = PLAN_APART_MS;
    nothing(); /* the leader's own link */
}

/* A1 is busy but has no leadership to transfer, and A2 is idle. */
static void a_follower_leaves_a_busy_node(void **state) {
    (void)state;
    static struct plan_replica replicas[6];
    for (uint32_t i = 0; i < 2; i++) {
        set_group(i, B1, A1, C1);
        for (uint32_t k = 0; k < 3; k++)
            replicas[i * 3 + k] = (struct plan_replica){.group_id = groups[i].group_id,
                                                        .node_index = k == 0   ? B1
                                                                      : k == 1 ? A1
                                                                               : C1,
                                                        .here_ms = 3600000};
        groups[i].load = 300;
        groups[i].term_ms = 1;
    }
    s.group_count = s.partition_count = 2;
    s.replicas = replicas;
    s.replica_count = 6;
    nodes[A1].busy = 499;
    nothing();
    nodes[A1].busy = 800;
    plan_step(&s, &out);
    assert_int_equal(out.count, 1);
    assert_int_equal(out.actions[0].type, PLAN_CHANGE_REPLICA);
    assert_int_equal(out.actions[0].replica_id, 2);
    assert_int_equal(out.actions[0].node_index, A2);
    nodes[A2].busy = 300; /* the gain would be too small */
    nothing();
    nodes[A2].busy = 0;
    for (uint32_t i = 0; i < 6; i++)
        replicas[i].here_ms = 1000;
    nothing();
}

/* B2 is new. The group has been on B1 for an hour. */
static void a_new_node_is_filled_within_the_limits(void **state) {
    (void)state;
    const struct plan_replica follower = {
        .group_id = groups[0].group_id, .node_index = B1, .here_ms = 3600000};
    s.replicas = &follower;
    s.replica_count = 1;
    nodes[B1].replica_count = 33;
    nothing();
    nodes[B1].replica_count = 100;
    plan_step(&s, &out);
    assert_int_equal(out.count, 1);
    assert_int_equal(out.actions[0].type, PLAN_CHANGE_REPLICA);
    assert_int_equal(out.actions[0].node_index, B2);
    uint32_t *const obstacles[] = {&nodes[B2].busy, &nodes[B2].rest.incoming, &s.rest.changing,
                                   &s.rest.waiting};
    const uint32_t values[] = {PLAN_BUSY, s.pace.changes_per_node_max, s.pace.changes_max, 1};
    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
        *obstacles[i] = values[i];
        nothing();
        *obstacles[i] = 0;
    }
}

int test_leaders(void) {
    const struct CMUnitTest tests[] = {
        TEST(leaders_spread_after_a_restart),
        TEST(leaders_are_spread_by_load),
        TEST(the_system_group_stays_if_another_group_can_move),
        TEST(a_new_leader_stays_until_its_load_is_known),
        TEST(leaders_stay_while_a_node_is_unreachable),
        TEST(leaders_stay_off_a_node_that_has_just_started),
        TEST(leaders_stay_when_a_link_is_cut),
        TEST(a_follower_leaves_a_busy_node),
        TEST(a_new_node_is_filled_within_the_limits),
    };
    return cmocka_run_group_tests_name("plan leaders", tests, NULL, NULL);
}
