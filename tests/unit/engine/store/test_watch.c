/* Each store reports on its own whether its groups have leaders, which matters most when none
 * has. */
#include "cluster.h"

enum {
    LEASE_MS = 300,
};

static struct cluster cluster;
static struct store_watch watches[NODES];

static int setup(void **state) {
    struct store_options o = store_options_default();
    o.segment_bytes = 4u << 20;
    o.wal_max_bytes = 64u << 20;
    o.lease_ms = LEASE_MS;
    o.dead_ms = 0;
    o.archive_required = false;
    cluster_init(&cluster, 5, &o);
    *state = &cluster;
    return 0;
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

int watch_tests(void);
int watch_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_surviving_store_reports_a_lost_quorum, setup, teardown),
        cmocka_unit_test_setup_teardown(an_election_is_not_a_lost_quorum, setup, teardown),
    };
    return cmocka_run_group_tests_name("watch", tests, NULL, NULL);
}
