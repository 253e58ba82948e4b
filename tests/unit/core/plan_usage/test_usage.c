/* Placing and moving replicas by space and weight (core/plan/usage.h). */
#include "../plan_heal/cluster.h"
#include "core/plan/place.h"
#include "core/plan/usage.h"

#define GB (UINT64_C(1) << 30)

static struct plan_replica replica;

static void set_disk(uint32_t node, uint64_t used_gb, uint64_t size_gb) {
    nodes[node].disk_bytes = size_gb * GB;
    nodes[node].free_bytes = (size_gb - used_gb) * GB;
}

/* B1 and B2 have disks of 100 and 400 GB. A follower of 2 GB has been on B1 for an hour. */
static void set_usage(uint64_t b1_percent, uint64_t b2_percent) {
    replica = (struct plan_replica){
        .group_id = groups[0].group_id, .node_index = B1, .bytes = 2 * GB, .here_ms = 3600000};
    s.replicas = &replica;
    s.replica_count = 1;
    set_disk(B1, b1_percent, 100);
    set_disk(B2, 4 * b2_percent, 400);
}

static void only(enum plan_action_type type) {
    plan_step(&s, &out);
    assert_int_equal(out.count, 1);
    assert_int_equal(out.actions[0].type, type);
}

static void moves(void) {
    only(PLAN_CHANGE_REPLICA);
    assert_int_equal(out.actions[0].node_index, B2);
}

static void only_a_useful_replica_leaves_a_fuller_disk(void **state) {
    (void)state;
    set_usage(50, 45);
    nothing();
    set_usage(50, 43);
    moves();
    replica.bytes = 8 * GB; /* B1 would become emptier than B2 was */
    nothing();
    nodes[B1].replica_count = nodes[B2].replica_count = 100;
    replica.bytes = GB / 100; /* a fiftieth of the average */
    nothing();
    nodes[B1].leads_not = true;
    moves();
    replica.bytes = PLAN_SMALL_BYTES - 1;
    nothing();
}

static void shared_and_unknown_disks_are_not_balanced(void **state) {
    (void)state;
    set_usage(90, 10);
    nodes[B1].disk_id = nodes[B2].disk_id = 7;
    nothing();
    nodes[B2].disk_id = nodes[B2].disk_bytes = 0;
    nothing();
    set_usage(90, 10);
    nodes[B1].disk_bytes = 0;
    nothing();
}

static void moves_in_progress_count_for_the_whole_disk(void **state) {
    (void)state;
    set_usage(50, 40);
    nodes[B1].holdings.leaving_bytes = 5 * GB;
    nothing();
    nodes[B1].holdings.leaving_bytes = 0;
    set_disk(C2, 160, 400);
    nodes[C2].zone = nodes[B2].zone;
    nodes[C2].holdings.arriving_bytes = 20 * GB;
    moves();
    nodes[B2].disk_id = nodes[C2].disk_id = 7;
    nothing();
}

static void a_filling_disk_waits_only_for_its_group(void **state) {
    (void)state;
    set_usage(70, 10);
    groups[0].members[1].replica_id = 4; /* an operator has just moved it here */
    replica.here_ms = 1000;
    nothing();
    set_disk(B1, 81, 100);
    nodes[A2].alive = false;
    s.rest.waiting = 1000;
    nodes[B2].busy = 900;
    moves();
    s.reshaped = &groups[0].group_id;
    s.reshaped_count = 1;
    nothing();
}

static void no_move_creates_a_more_urgent_reason(void **state) {
    (void)state;
    set_usage(70, 10);
    nodes[B2].busy = 600;
    nothing(); /* space yields to load */
    set_usage(10, 70);
    nodes[B2].busy = 0;
    nodes[B1].replica_count = 100;
    nothing(); /* weight yields to space */
    nodes[B1].busy = 800;
    nodes[B1].rest.replica_weight = 100;
    moves();
    set_usage(10, 78);
    nothing(); /* load yields to a filling disk */
}

static void weight_fills_a_new_node_and_spreads_throughput(void **state) {
    (void)state;
    set_usage(3, 0);
    nodes[B1].replica_count = 10;
    moves();
    nodes[B2].replica_count = 10;
    nothing();
    replica.provisioned = 500;
    nodes[B1].holdings.provisioned = 1000;
    moves();
    replica.provisioned = 1000;
    nothing();
}

static void a_leader_moves_by_an_optional_request(void **state) {
    (void)state;
    set_group(0, B1, A1, C1);
    set_usage(70, 10);
    only(PLAN_ORDER_MOVE);
    order =
        (struct plan_order){.group_id = replica.group_id, .from = B1, .to = B2, .optional = true};
    s.order_count = 1;
    only(PLAN_TRANSFER);
    nodes[B2].full = true;
    only(PLAN_DROP_ORDER);
    assert_null(out.blocked);
}

static void space_does_not_undo_a_move_for_load(void **state) {
    (void)state;
    for (int leads = 0; leads < 2; leads++) {
        /* B2 was 520 permille busy before it gave this replica, a quarter of its work, to B1. */
        set_usage(70, 10);
        groups[0].load = 110;
        nodes[B1].in_leader_zone = nodes[B2].in_leader_zone = leads;
        nodes[B1].rest.replica_weight = 10000;
        nodes[B2].rest.replica_weight = leads ? 3 * 390 : 390;
        nodes[B1].busy = 420;
        nodes[B2].busy = 390;
        nothing();
        nodes[B2].busy = 300;
        moves();
    }
}

static void only_lasting_growth_moves_replicas(void **state) {
    (void)state;
    const uint64_t period_ns = PLAN_GROWTH_MS * UINT64_C(1000000);
    struct plan_disk_history history = {0};
    set_usage(50, 50);
    plan_disk_note(&history, &nodes[B1], 0);
    set_usage(58, 50);
    plan_disk_note(&history, &nodes[B1], period_ns);
    nothing();
    nodes[B1].full = true;
    moves();
    nodes[B1].full = false;
    plan_disk_note(&history, &nodes[B1], 2 * period_ns);
    moves();
}

static void weight_does_not_return_data_to_a_smaller_disk(void **state) {
    (void)state;
    set_usage(50, 50);
    set_disk(B1, 400, 800);
    nodes[B1].replica_count = 200;
    nodes[B2].replica_count = 100;
    nothing();
    nodes[B2].replica_count = 40;
    moves();
}

static void leaders_are_balanced_while_replicas_move(void **state) {
    (void)state;
    for (uint32_t i = 0; i < 2; i++)
        set_group(i, A1, B1, C1);
    s.group_count = s.partition_count = 2;
    s.rest.changing = s.pace.changes_max;
    only(PLAN_TRANSFER);
}

static void a_deleted_replica_counts_until_its_space_is_freed(void **state) {
    (void)state;
    struct plan_disk_history history = {.used_bytes = 50 * GB, .deleted_bytes = 3 * GB};
    set_usage(49, 0);
    plan_disk_note(&history, &nodes[B1], 0);
    assert_int_equal(history.unfreed_bytes, 2 * GB);
    plan_disk_note(&history, &nodes[B1], PLAN_FREE_MS * UINT64_C(1000000));
    assert_int_equal(history.unfreed_bytes, 0);
}

static uint32_t placed_in_zone_b(void) {
    struct plan_placer placer;
    uint32_t at[PLAN_REPLICAS_PER_GROUP];
    plan_placer_init(&placer, &s);
    assert_true(plan_placer_pick(&placer, at));
    return at[0] == B1 || at[1] == B1 || at[2] == B1 ? B1 : B2;
}

static void new_groups_go_where_there_is_room(void **state) {
    (void)state;
    set_usage(50, 40);
    assert_int_equal(placed_in_zone_b(), B2);
    nodes[B2].busy = 900;
    assert_int_equal(placed_in_zone_b(), B1);
    nodes[B2].busy = 0;
    nodes[B2].holdings.provisioned = 1000;
    assert_int_equal(placed_in_zone_b(), B1);
    set_usage(81, 40);
    assert_int_equal(placed_in_zone_b(), B2);
    s.tables_read = false; /* concurrent bootstraps must agree */
    assert_int_equal(placed_in_zone_b(), B1);
}

/* Place a table, and return how many of its groups are on B1. */
static unsigned place_table(struct plan_placer *placer, unsigned group_count,
                            uint32_t provisioned) {
    unsigned count = 0;
    plan_placer_select(placer, s.next_id++);
    for (uint32_t i = 0, at[PLAN_REPLICAS_PER_GROUP]; i < group_count; i++) {
        assert_true(plan_placer_pick(placer, at));
        plan_placer_add(placer, at, provisioned);
        count += at[0] == B1 || at[1] == B1 || at[2] == B1;
    }
    return count;
}

static void tables_of_one_round_go_to_different_nodes(void **state) {
    (void)state;
    static struct plan_placer placer;
    unsigned count = 0;
    nodes[B1].replica_count = nodes[B2].replica_count = 0;
    plan_placer_init(&placer, &s);
    for (int i = 0; i < 6; i++)
        count += place_table(&placer, 1, 0);
    assert_int_equal(count, 3);
    plan_placer_expect(&placer, B2, 500);
    assert_int_equal(place_table(&placer, 3, 1000), 2);
    for (int i = 0; i < 6; i++)
        assert_int_equal(place_table(&placer, 1, 0), 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(only_a_useful_replica_leaves_a_fuller_disk),
        TEST(shared_and_unknown_disks_are_not_balanced),
        TEST(moves_in_progress_count_for_the_whole_disk),
        TEST(a_filling_disk_waits_only_for_its_group),
        TEST(no_move_creates_a_more_urgent_reason),
        TEST(weight_fills_a_new_node_and_spreads_throughput),
        TEST(a_leader_moves_by_an_optional_request),
        TEST(space_does_not_undo_a_move_for_load),
        TEST(only_lasting_growth_moves_replicas),
        TEST(weight_does_not_return_data_to_a_smaller_disk),
        TEST(leaders_are_balanced_while_replicas_move),
        TEST(a_deleted_replica_counts_until_its_space_is_freed),
        TEST(new_groups_go_where_there_is_room),
        TEST(tables_of_one_round_go_to_different_nodes),
    };
    return cmocka_run_group_tests_name("plan usage", tests, NULL, NULL);
}
