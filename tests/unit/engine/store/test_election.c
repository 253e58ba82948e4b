/* When idle groups hold elections if their leader's node is slow, unreachable or starved of CPU. */
#include "cluster.h"

enum {
    GROUPS = 30, /* in addition to GID */
    FIRST_GID = 100,
};

static void start_cluster(struct cluster *c, uint64_t seed) {
    struct store_options o = store_options_default();
    o.archive_required = false;
    o.segment_bytes = 4u << 20;
    o.wal_max_bytes = 64u << 20;
    cluster_init(c, seed, &o);
    cluster_create_group(c);
    for (uint64_t i = 0; i < GROUPS; i++)
        cluster_create_group_as(c, FIRST_GID + i);
    cluster_run(c, 5000);
}

static uint64_t count_elections(const struct cluster *c) {
    uint64_t count = 0;
    for (int i = 0; i < NODES; i++)
        count += c->nodes[i].store ? store_counters(c->nodes[i].store)->elections : 0;
    return count;
}

static size_t count_leaders(const struct cluster *c, int without) {
    size_t sum = 0, here = 0, all = 0;
    for (int i = 0; i < NODES; i++) {
        if (i == without || c->nodes[i].store == NULL)
            continue;
        store_replica_counts(c->nodes[i].store, &here, &all);
        sum += here;
    }
    return sum;
}

/* Return the node that serves GID, or -1 if there is none. Node `without` is skipped. */
static int serving_node(struct cluster *c, int without) {
    struct op get = {.op = TERCET__PB__ITEM_OP__ITEM_GET, .key = 1, .consistent = true};
    for (int i = 0; i < NODES; i++)
        if (i != without && cluster_do(c, i, &get) == TC_OK)
            return i;
    return -1;
}

static void a_briefly_unreachable_node_keeps_its_leaderships(void **state) {
    (void)state;
    static struct cluster c;
    start_cluster(&c, 81);
    uint64_t before = count_elections(&c);
    for (int i = 0; i < NODES; i++) {
        c.nodes[i].cut = true;
        cluster_run(&c, 900); /* heartbeats are missed and leases expire */
        c.nodes[i].cut = false;
        cluster_run(&c, 2000);
    }
    assert_int_equal(count_elections(&c), before);
    assert_int_equal(count_leaders(&c, /* without= */ -1), GROUPS + 1);
    assert_int_not_equal(serving_node(&c, /* without= */ -1), -1);
    cluster_deinit(&c);
}

static void a_request_triggers_an_early_election(void **state) {
    (void)state;
    static struct cluster c;
    start_cluster(&c, 82);
    int gone = serving_node(&c, /* without= */ -1);
    c.nodes[gone].cut = true;
    cluster_run(&c, 600); /* the others notice that it is unreachable */
    assert_int_equal(serving_node(&c, gone), -1);
    cluster_run(&c, 700); /* the rest of the lease, plus an election */
    assert_int_not_equal(serving_node(&c, gone), -1);
    assert_true(count_leaders(&c, gone) <
                GROUPS + 1); /* groups without requests are still waiting */
    cluster_run(&c, 4000);
    assert_int_equal(count_leaders(&c, gone), GROUPS + 1);
    cluster_deinit(&c);
}

static uint64_t always_starved(void *user) {
    return ((struct node *)user)->cluster->clock.now_ns;
}

/* Groups with client requests elect a leader first. The other groups wait, but all get a leader
 * eventually. */
static void starved_nodes_serve_after_a_restart(void **state) {
    (void)state;
    static struct cluster c;
    start_cluster(&c, 83);
    for (int i = 0; i < NODES; i++) {
        cluster_stop(&c, i, /* power_loss= */ true);
        c.nodes[i].env.starved_ns = always_starved;
    }
    for (int i = 0; i < NODES; i++)
        cluster_start(&c, i);
    cluster_run(&c, 600);
    assert_int_equal(serving_node(&c, /* without= */ -1), -1);
    cluster_run(&c, 1500);
    assert_int_not_equal(serving_node(&c, /* without= */ -1), -1);
    cluster_run(&c, 20000);
    assert_int_equal(count_leaders(&c, /* without= */ -1), GROUPS + 1);
    assert_true(count_elections(&c) <= 2 * (GROUPS + 1));
    for (int i = 0; i < NODES; i++)
        assert_false(store_disk(c.nodes[i].store).slow);
    cluster_deinit(&c);
}

int election_tests(void);
int election_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_briefly_unreachable_node_keeps_its_leaderships),
        cmocka_unit_test(a_request_triggers_an_early_election),
        cmocka_unit_test(starved_nodes_serve_after_a_restart),
    };
    return cmocka_run_group_tests_name("election", tests, NULL, NULL);
}
