/* Each store reports on its own whether its groups have leaders, which matters most when none
 * has, and whether their members are reachable. */
#include "cluster.h"

#include "base/minmax.h"
#include "core/plan/heal.h"

enum {
    LEASE_MS = 300,
    LONG_LEASE_MS = 20000,
};

static struct cluster cluster;
static struct store_watch watches[NODES];

static int start(void **state, uint64_t lease_ms, uint64_t dead_ms) {
    struct store_options o = store_options_default();
    o.segment_bytes = 4u << 20;
    o.wal_max_bytes = 64u << 20;
    o.lease_ms = lease_ms;
    o.dead_ms = dead_ms;
    o.archive_required = false;
    cluster_init(&cluster, 5, &o);
    *state = &cluster;
    return 0;
}

static int setup(void **state) {
    return start(state, LEASE_MS, /* dead_ms= */ 0);
}

static int setup_long_lease(void **state) {
    return start(state, LONG_LEASE_MS, store_options_default().dead_ms);
}

static void clear_changes(struct store_watch *w) {
    store_change_clear(&w->lost);
    store_change_clear(&w->found);
    store_change_clear(&w->taken);
    store_change_clear(&w->ended);
}

static int teardown(void **state) {
    for (size_t n = 0; n < NODES; n++)
        clear_changes(&watches[n]);
    cluster_deinit(*state);
    return 0;
}

/* Poll every 100 ms for `ms`, as the daemon does. `watches` collects the changes in that period. */
static void poll_watches(struct cluster *c, uint64_t ms) {
    for (int n = 0; n < NODES; n++)
        clear_changes(&watches[n]);
    for (uint64_t at = 0; at < ms; at += 100) {
        cluster_run(c, 100);
        for (int n = 0; n < NODES; n++)
            if (c->nodes[n].store)
                store_watch(c->nodes[n].store, &watches[n]);
    }
}

static void the_surviving_store_reports_a_lost_quorum(void **state) {
    struct cluster *c = *state;
    cluster_create_group(c);
    cluster_wait_leader(c);
    poll_watches(c, 2000);
    size_t taken = 0;
    for (int n = 0; n < NODES; n++) {
        assert_int_equal(watches[n].leaderless, 0);
        assert_int_equal(watches[n].lost.count, 0);
        taken += watches[n].taken.count;
    }
    assert_int_equal(taken, 1);

    int leader = cluster_leader(c);
    cluster_stop(c, (leader + 1) % NODES, /* power_loss= */ false);
    poll_watches(c, 3000);
    assert_int_equal(watches[leader].leaderless, 0); /* two of three are a quorum */
    assert_int_equal(watches[leader].ended.count, 0);

    cluster_stop(c, (leader + 2) % NODES, /* power_loss= */ false);
    poll_watches(c, 3000);
    const struct store_watch *w = &watches[leader];
    assert_int_equal(cluster_leader(c), -1);
    assert_int_equal(w->leaderless, 1);
    assert_int_equal(w->lost.count, 1);
    assert_int_equal(w->ended.count, 1);
    /* The group id, followed by the table name. */
    assert_memory_equal(w->lost.examples.data, "7 ", 2);
    assert_in_range(w->leaderless_ms, 3 * LEASE_MS, 3000);
    poll_watches(c, 1000);
    assert_int_equal(w->lost.count, 0); /* reported only once */
    assert_int_equal(w->leaderless, 1);

    cluster_start(c, (leader + 1) % NODES);
    cluster_wait_leader(c);
    poll_watches(c, 1000);
    assert_int_equal(w->leaderless, 0);
    assert_int_equal(w->found.count, 1);
}

/* A change of leader is reported, but not as a lost quorum. */
static void an_election_is_not_a_lost_quorum(void **state) {
    struct cluster *c = *state;
    cluster_create_group(c);
    int leader = cluster_wait_leader(c);
    poll_watches(c, 1000);
    cluster_stop(c, leader, /* power_loss= */ true);
    poll_watches(c, 3000);
    size_t taken = 0;
    for (int n = 0; n < NODES; n++) {
        if (n == leader)
            continue;
        assert_int_equal(watches[n].lost.count, 0);
        assert_int_equal(watches[n].leaderless, 0);
        taken += watches[n].taken.count;
    }
    assert_int_equal(taken, 1);
}

static void a_new_group_is_no_problem(void **state) {
    struct cluster *c = *state;
    cluster_create_group(c);
    for (int ms = 0; ms < 2000; ms++) {
        for (int n = 0; n < NODES; n++) {
            struct store_heal_counts counts;
            store_heal_counts(c->nodes[n].store, &counts);
            store_watch(c->nodes[n].store, &watches[n]);
            assert_int_equal(counts.short_groups, 0);
            assert_int_equal(watches[n].leaderless, 0);
        }
        cluster_run(c, 1);
    }
    assert_int_not_equal(cluster_leader(c), -1);
}

static void expect_members(struct cluster *c, int leader, bool are_reachable) {
    Tercet__Pb__NodeInfoReply *info = cluster_info(c, leader);
    const Tercet__Pb__ReplicaInfo *r = info->replicas[0];
    assert_int_equal(r->n_peers, 2);
    uint64_t silent_ms = max_u64(r->peers[0]->silent_ms, r->peers[1]->silent_ms);
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    assert_true(are_reachable ? silent_ms < PLAN_APART_MS : silent_ms >= LONG_LEASE_MS);
    struct store_heal_counts counts;
    store_heal_counts(c->nodes[leader].store, &counts);
    assert_int_equal(counts.short_groups, !are_reachable);
}

static void members_are_reachable_between_rare_heartbeats(void **state) {
    struct cluster *c = *state;
    cluster_create_group(c);
    cluster_run(c, LONG_LEASE_MS);
    int leader = cluster_wait_leader(c);
    for (int ms = 0; ms < LONG_LEASE_MS; ms += 500) {
        cluster_run(c, 500);
        expect_members(c, leader, /* are_reachable= */ true);
    }
    cluster_stop(c, (leader + 1) % NODES, /* power_loss= */ false);
    cluster_run(c, LONG_LEASE_MS);
    expect_members(c, leader, /* are_reachable= */ false);
}

int watch_tests(void);
int watch_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_surviving_store_reports_a_lost_quorum, setup, teardown),
        cmocka_unit_test_setup_teardown(an_election_is_not_a_lost_quorum, setup, teardown),
        cmocka_unit_test_setup_teardown(a_new_group_is_no_problem, setup, teardown),
        cmocka_unit_test_setup_teardown(members_are_reachable_between_rare_heartbeats,
                                        setup_long_lease, teardown),
    };
    return cmocka_run_group_tests_name("watch", tests, NULL, NULL);
}
