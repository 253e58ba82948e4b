/* Planning repairs, moves and drains. */
#include "cluster.h"

#define S(text) TC_SLICE_LIT(text)

static void silence(uint32_t member, uint64_t ms) {
    groups[0].members[member].silent_ms = ms;
    nodes[groups[0].members[member].node_index].alive = false;
}

static const struct plan_action *only(enum plan_action_type type) {
    plan_step(&s, &out);
    assert_int_equal(out.count, 1);
    assert_int_equal(out.actions[0].type, type);
    return &out.actions[0];
}

static void healthy_cluster_is_left_alone(void **state) {
    (void)state;
    nothing();
    assert_null(out.heal_halted);
    assert_null(out.blocked);
    assert_int_equal(out.unhealthy_count, 0);
}

static void dead_member_is_replaced_in_its_zone(void **state) {
    (void)state;
    silence(1, PLAN_DEAD_MS - 1); /* still left to the group's leader */
    nothing();
    assert_int_equal(out.unhealthy_count, 1);
    silence(1, PLAN_DEAD_MS);
    const struct plan_action *a = only(PLAN_CHANGE_REPLICA);
    assert_int_equal(a->group_id, 101);
    assert_int_equal(a->replica_id, 2);
    assert_int_equal(a->node_index, B2);
    assert_int_equal(a->leader_node, A1);
}

static void longer_dead_time_delays_the_replacement(void **state) {
    (void)state;
    s.pace.dead_ms = 300000;
    silence(1, s.pace.dead_ms - 1);
    nothing();
    silence(1, s.pace.dead_ms);
    assert_int_equal(only(PLAN_CHANGE_REPLICA)->node_index, B2);
}

static void never_heard_member_is_dead(void **state) {
    (void)state;
    silence(2, PLAN_SILENT_NEVER);
    assert_int_equal(only(PLAN_CHANGE_REPLICA)->node_index, C2);
}

static void change_in_progress_is_not_disturbed(void **state) {
    (void)state;
    silence(1, PLAN_DEAD_MS);
    groups[0].changing = true;
    nothing();
    assert_int_equal(out.changing_count, 1);
}

/* A node returns with an empty disk. Its old replica counts as dead, and the same node is the best
 * place for the new one. */
static void lost_disk_is_replaced_immediately_on_the_same_node(void **state) {
    (void)state;
    groups[0].members[1].lost = true;
    nodes[B2].replica_count = 5;
    const struct plan_action *a = only(PLAN_CHANGE_REPLICA);
    assert_int_equal(a->replica_id, 2);
    assert_int_equal(a->node_index, B1);
}

static void log_replica_becomes_a_storage_replica(void **state) {
    (void)state;
    groups[0].members[2].log = true;
    const struct plan_action *a = only(PLAN_HEAL_REPLICA);
    assert_int_equal(a->replica_id, 3);
    assert_int_equal(a->leader_node, A1);
    assert_int_equal(out.unhealthy_count, 1);
}

static void promotion_waits_while_a_member_is_unreachable(void **state) {
    (void)state;
    groups[0].members[2].log = true;
    silence(1, PLAN_SUSPECT_MS);
    nothing();
}

static void without_a_majority_nothing_changes(void **state) {
    (void)state;
    silence(1, PLAN_DEAD_MS);
    silence(2, PLAN_DEAD_MS);
    nothing();
    assert_non_null(out.blocked);
    assert_int_equal(out.blocked_group_id, 101);
}

static void draining_follower_moves(void **state) {
    (void)state;
    nodes[C1].draining = true;
    const struct plan_action *a = only(PLAN_CHANGE_REPLICA);
    assert_int_equal(a->replica_id, 3);
    assert_int_equal(a->node_index, C2);
}

static void draining_leader_hands_over_first(void **state) {
    (void)state;
    nodes[A1].draining = true;
    nodes[B1].draining = true;
    const struct plan_action *a = only(PLAN_TRANSFER);
    assert_int_equal(a->replica_id, 3); /* not to b1, which is draining too */
    groups[0].leader_replica_id = 3;
    groups[0].leader_node = C1;
    a = only(PLAN_CHANGE_REPLICA); /* one at a time, although two must move */
    assert_int_equal(a->replica_id, 1);
    assert_int_equal(a->node_index, A2);
}

static void zones_stay_apart_or_nothing_moves(void **state) {
    (void)state;
    nodes[C1].draining = true;
    nodes[C2].full = true; /* a2 and b2 are up, but their zones are taken */
    s.pace.changes_per_node_max = 100;
    plan_step(&s, &out);
    /* Zone c is still available through c2, so replicas must not share a zone. */
    assert_int_equal(out.count, 0);
    assert_non_null(out.blocked);
    assert_int_equal(out.waiting_count, 1);
}

static void two_living_zones_may_be_shared(void **state) {
    (void)state;
    silence(2, PLAN_DEAD_MS);
    nodes[C2].alive = false;
    nodes[A2].replica_count = 3;
    assert_int_equal(only(PLAN_CHANGE_REPLICA)->node_index, B2);
}

static void a_process_is_never_shared(void **state) {
    (void)state;
    silence(2, PLAN_DEAD_MS);
    nodes[C2].alive = false;
    nodes[A2].replica_count = 3;
    nodes[B1].process = nodes[B2].process = 1;
    assert_int_equal(only(PLAN_CHANGE_REPLICA)->node_index, A2);
    nodes[A1].process = nodes[A2].process = 3;
    nothing();
    assert_non_null(out.blocked);
}

static void shared_zone_is_left_when_the_third_returns(void **state) {
    (void)state;
    set_group(0, A1, B1, B2);
    const struct plan_action *a = only(PLAN_CHANGE_REPLICA);
    assert_int_equal(a->replica_id, 3);
    assert_true(a->node_index == C1 || a->node_index == C2);
}

static void move_is_executed_then_dropped(void **state) {
    (void)state;
    order = (struct plan_order){.group_id = 101, .from = B1, .to = B2};
    s.order_count = 1;
    const struct plan_action *a = only(PLAN_CHANGE_REPLICA);
    assert_int_equal(a->replica_id, 2);
    assert_int_equal(a->node_index, B2);
    groups[0].changing = true;
    nothing();
    set_group(0, A1, B2, C1);
    groups[0].members[1].log = true; /* it has joined but has no snapshot yet */
    a = only(PLAN_HEAL_REPLICA);
    groups[0].members[1].log = false;
    groups[0].epoch = 1;
    a = only(PLAN_DROP_ORDER);
    assert_int_equal(a->order_index, 0);
}

static void moving_a_leader_transfers_first(void **state) {
    (void)state;
    order = (struct plan_order){.group_id = 101, .from = A1, .to = A2};
    s.order_count = 1;
    assert_int_equal(only(PLAN_TRANSFER)->replica_id, 2);
}

static void move_waits_for_its_target_without_blocking_others(void **state) {
    (void)state;
    order = (struct plan_order){.group_id = 101, .from = B1, .to = B2};
    s.order_count = 1;
    nodes[B2].full = true;
    nothing();
    assert_non_null(out.blocked);
    nodes[C1].draining = true;
    assert_int_equal(only(PLAN_CHANGE_REPLICA)->replica_id, 3);
    nodes[B2].full = false;
    assert_int_equal(only(PLAN_CHANGE_REPLICA)->replica_id, 2);
}

static void move_waits_until_its_target_is_discovered(void **state) {
    (void)state;
    order = (struct plan_order){.group_id = 101, .from = B1, .to = PLAN_NODE_NONE, .recent = true};
    s.order_count = 1;
    nothing();
    order.to = B2;
    assert_int_equal(only(PLAN_CHANGE_REPLICA)->node_index, B2);
}

static void impossible_moves_are_dropped(void **state) {
    (void)state;
    s.order_count = 1;
    order = (struct plan_order){.group_id = 101, .from = B1, .to = PLAN_NODE_NONE};
    assert_int_equal(only(PLAN_DROP_ORDER)->order_index, 0);
    order =
        (struct plan_order){.group_id = 999, .from = B1, .to = B2}; /* the group does not exist */
    assert_int_equal(only(PLAN_DROP_ORDER)->order_index, 0);
    order = (struct plan_order){.group_id = 101, .from = B1, .to = C1}; /* c1 is a member */
    assert_int_equal(only(PLAN_DROP_ORDER)->order_index, 0);
    /* Zone a already has a member. */
    order = (struct plan_order){.group_id = 101, .from = B1, .to = A2};
    assert_int_equal(only(PLAN_DROP_ORDER)->order_index, 0);
    s.group_count = 0; /* the group has no leader, so the request waits */
    order = (struct plan_order){.group_id = 101, .from = B1, .to = B2};
    nothing();
}

static void pace_bounds_the_cluster_and_each_node(void **state) {
    (void)state;
    for (uint32_t i = 0; i < GROUPS_MAX; i++)
        set_group(i, A1, B1, C1);
    s.group_count = s.partition_count = GROUPS_MAX;
    nodes[C1].draining = true;
    plan_step(&s, &out);
    assert_int_equal(out.count, 2); /* c2 takes two at a time */
    s.pace.changes_per_node_max = 100;
    plan_step(&s, &out);
    assert_int_equal(out.count, 8);
    for (uint32_t i = 0; i < 5; i++) {
        groups[i].changing = true; /* changes that the leaders started */
        groups[i].change_node = C2;
    }
    plan_step(&s, &out);
    assert_int_equal(out.count, 3);
    assert_int_equal(out.waiting_count, GROUPS_MAX - 8);
    s.pace.changes_per_node_max = 5;
    nothing();
}

/* Replacing a dead member takes priority over a drain, regardless of group order. */
static void dead_members_are_replaced_first(void **state) {
    (void)state;
    set_group(0, A1, B1, C1);
    set_group(1, A2, B2, C1);
    s.group_count = s.partition_count = 2;
    s.pace.changes_max = 1;
    nodes[C1].draining = true;
    groups[1].members[1].lost = true;
    const struct plan_action *a = only(PLAN_CHANGE_REPLICA);
    assert_int_equal(a->group_id, 102);
    assert_int_equal(a->replica_id, 2);
}

static void deleting_tables_are_not_healed(void **state) {
    (void)state;
    struct plan_table t = {.table_id = 100, .status = PLAN_DELETING, .archived = true};
    struct plan_replica held = {.node_index = A1, .group_id = 101, .table_id = 100};
    s.tables = &t;
    s.table_count = 1;
    s.replicas = &held;
    s.replica_count = 1;
    groups[0].members[1].lost = true;
    assert_int_equal(only(PLAN_DELETE_REPLICA)->group_id, 101);
}

static void healing_halts_if_half_the_nodes_are_unreachable(void **state) {
    (void)state;
    groups[0].members[1].lost = true;
    nodes[A2].alive = nodes[B2].alive = false;
    plan_step(&s, &out);
    assert_int_equal(out.count, 1);
    nodes[C2].alive = false;
    nothing();
    assert_non_null(out.heal_halted);
}

static void healing_halts_on_duplicate_nodes(void **state) {
    (void)state;
    nodes[C1].draining = true;
    nodes[B2].name = S("b1");
    nothing();
    assert_non_null(out.heal_halted);
    nodes[B2].name = S("b2");
    nodes[B2].store = S("b1"); /* a copied data directory */
    nothing();
    assert_non_null(out.heal_halted);
    nodes[B2].alive = false; /* the copy is gone */
    assert_int_equal(only(PLAN_CHANGE_REPLICA)->replica_id, 3);
}

static void records_follow_forwards_only(void **state) {
    (void)state;
    set_group(0, A1, B2, C1);
    groups[0].members[1].replica_id = 4;
    groups[0].epoch = 3;
    const struct plan_action *a = only(PLAN_RECORD_MEMBERS);
    assert_int_equal(a->group_id, 101);
    groups[0].changing = true; /* not during a change */
    nothing();
    groups[0].changing = false;
    records[0].epoch = 4; /* the leader's report is stale */
    nothing();
}

static void carry_out(const struct plan_action *a) {
    struct plan_group *g = &groups[a->group_id - 101];
    uint32_t m = 0;
    while (g->members[m].replica_id != a->replica_id)
        m++;
    if (a->type == PLAN_TRANSFER) {
        g->leader_replica_id = a->replica_id;
        g->leader_node = g->members[m].node_index;
        return;
    }
    assert_int_not_equal(a->replica_id, g->leader_replica_id);
    g->members[m].node_index = a->node_index;
    g->members[m].node = nodes[a->node_index].name;
    g->members[m].replica_id += 10;
}

/* A drain completes, one member at a time, even though the planner keeps no state between rounds
 * and half of its actions are lost. */
static void drain_completes_despite_lost_actions(void **state) {
    (void)state;
    for (uint32_t i = 0; i < 20; i++)
        set_group(i, i % 2 ? A1 : C1, B1, i % 2 ? C1 : A1);
    s.group_count = s.partition_count = 20;
    nodes[C1].draining = true;
    uint32_t taken = 0;
    for (uint32_t round = 0; round < 100; round++) {
        plan_step(&s, &out);
        for (uint32_t i = 0; i < out.count; i++) {
            for (uint32_t k = 0; k < i; k++)
                assert_int_not_equal(out.actions[k].group_id, out.actions[i].group_id);
            if (++taken % 2)
                carry_out(&out.actions[i]);
        }
    }
    for (uint32_t i = 0; i < 20; i++)
        for (uint32_t m = 0; m < 3; m++)
            assert_int_not_equal(groups[i].members[m].node_index, C1);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(healthy_cluster_is_left_alone),
        TEST(dead_member_is_replaced_in_its_zone),
        TEST(longer_dead_time_delays_the_replacement),
        TEST(never_heard_member_is_dead),
        TEST(change_in_progress_is_not_disturbed),
        TEST(lost_disk_is_replaced_immediately_on_the_same_node),
        TEST(log_replica_becomes_a_storage_replica),
        TEST(promotion_waits_while_a_member_is_unreachable),
        TEST(without_a_majority_nothing_changes),
        TEST(draining_follower_moves),
        TEST(draining_leader_hands_over_first),
        TEST(zones_stay_apart_or_nothing_moves),
        TEST(two_living_zones_may_be_shared),
        TEST(a_process_is_never_shared),
        TEST(shared_zone_is_left_when_the_third_returns),
        TEST(move_is_executed_then_dropped),
        TEST(moving_a_leader_transfers_first),
        TEST(move_waits_for_its_target_without_blocking_others),
        TEST(move_waits_until_its_target_is_discovered),
        TEST(impossible_moves_are_dropped),
        TEST(pace_bounds_the_cluster_and_each_node),
        TEST(dead_members_are_replaced_first),
        TEST(deleting_tables_are_not_healed),
        TEST(healing_halts_if_half_the_nodes_are_unreachable),
        TEST(healing_halts_on_duplicate_nodes),
        TEST(records_follow_forwards_only),
        TEST(drain_completes_despite_lost_actions),
    };
    return cmocka_run_group_tests_name("plan heal", tests, NULL, NULL) + test_leaders() +
           test_leader_zone();
}
