/* Throttling when the node of a leader or of a follower is overloaded (core/fair). */
#include "cluster.h"

#include "engine/store/schedule/turns.h"
#include "engine/store/store_figures.h"

#define PUT TERCET__PB__ITEM_OP__ITEM_PUT
#define MS  UINT64_C(1000000)

enum {
    STEP_MS = 10,
};

static void start_cluster(struct cluster *c, uint64_t seed) {
    struct store_options o = store_options_default();
    o.archive_required = false;
    cluster_init(c, seed, &o);
    cluster_create_group(c);
}

/* Write once every STEP_MS for `ms`, while node `overloaded` reports a queueing delay of waited_ms.
 * The table keeps its leader busy. Return the number of throttled writes. */
static int write_under_delay(struct cluster *c, int overloaded, uint64_t waited_ms, int ms) {
    int refused = 0, leader = cluster_wait_leader(c);
    for (int i = 0; i < ms / STEP_MS; i++) {
        struct op put = {.op = PUT, .key = i % 10, .value = "v"};
        store_report_round_time(c->nodes[overloaded].store, waited_ms * MS);
        store__work_charge(store__find(c->nodes[leader].store, GID), STEP_MS * MS,
                           store__now_ns(c->nodes[leader].store));
        refused += cluster_do(c, leader, &put) == TC_ETHROTTLED;
        cluster_run(c, STEP_MS);
    }
    return refused;
}

static void an_overloaded_node_throttles_and_recovers(void **state) {
    (void)state;
    static struct cluster c;
    start_cluster(&c, 61);
    int leader = cluster_wait_leader(&c);
    struct store *s = c.nodes[leader].store;
    assert_int_equal(write_under_delay(&c, leader, 1, 2000), 0);
    assert_int_equal(store_room(s).share, 1000);
    assert_true(write_under_delay(&c, leader, 200, 5000) > 50);
    assert_true(store_room(s).share < 300);
    assert_true(store_counters(s)->throttled_node > 50);
    (void)write_under_delay(&c, leader, 1, 20000);
    assert_int_equal(write_under_delay(&c, leader, 1, 2000), 0);
    assert_int_equal(store_room(s).share, 1000);
    cluster_assert_equal(&c);
    cluster_deinit(&c);
}

/* Expensive requests make one round last for many steps, during which no request completes. */
static void rounds_longer_than_a_step_count_as_waiting(void **state) {
    (void)state;
    static struct cluster c;
    start_cluster(&c, 61);
    struct store *s = c.nodes[cluster_wait_leader(&c)].store;
    for (int round = 0; round < 10; round++) {
        for (uint64_t ms = STEP_MS; ms <= 500; ms += STEP_MS) {
            store_report_round_progress(s, ms * MS);
            cluster_run(&c, STEP_MS);
        }
        store_report_round_time(s, 500 * MS);
    }
    assert_true(store_room(s).share < 300);
    cluster_run(&c, 20000);
    assert_int_equal(store_room(s).share, 1000);
    cluster_deinit(&c);
}

/* A short stall of the node does not count as overload. */
static void a_short_stall_causes_no_throttling(void **state) {
    (void)state;
    static struct cluster c;
    start_cluster(&c, 61);
    int leader = cluster_wait_leader(&c);
    for (int i = 0; i < 5; i++) {
        assert_int_equal(write_under_delay(&c, leader, 1, 500), 0);
        cluster_run(&c, 200);
        store_report_round_time(c.nodes[leader].store, 200 * MS);
        cluster_run(&c, 100);
        assert_int_equal(store_room(c.nodes[leader].store).share, 1000);
    }
    cluster_deinit(&c);
}

static void a_leader_throttles_for_an_overloaded_follower(void **state) {
    (void)state;
    static struct cluster c;
    start_cluster(&c, 62);
    int leader = cluster_wait_leader(&c), follower = (leader + 1) % NODES;
    assert_true(write_under_delay(&c, follower, 200, 8000) > 20);
    /* The leader itself is not overloaded. */
    assert_int_equal(store_room(c.nodes[leader].store).share, 1000);
    (void)write_under_delay(&c, follower, 1, 20000);
    assert_int_equal(write_under_delay(&c, follower, 1, 2000), 0);
    cluster_deinit(&c);
}

enum {
    FILL_ITEMS = 100,
};

/* Send one batch of a bulk load, retrying until it is accepted. Return the number of rejections. */
static int send_fill_batch(struct cluster *c, int node, int first) {
    Tercet__Pb__FillRequest req = TERCET__PB__FILL_REQUEST__INIT;
    struct tc_buf key[FILL_ITEMS] = {{0}}, item[FILL_ITEMS] = {{0}};
    ProtobufCBinaryData keys[FILL_ITEMS], items[FILL_ITEMS];
    int refused = 0;
    for (int i = 0; i < FILL_ITEMS; i++) {
        cluster_make_key(&key[i], first + i);
        cluster_make_item(&item[i], first + i, "first");
        keys[i] = (ProtobufCBinaryData){key[i].len, key[i].data};
        items[i] = (ProtobufCBinaryData){item[i].len, item[i].data};
    }
    req.group_id = GID;
    req.n_keys = req.n_items = FILL_ITEMS;
    req.keys = keys;
    req.items = items;
    for (tc_err err = TC_EBUSY; err != TC_OK; refused++) {
        uint64_t token = ++c->next_token;
        store_fill(c->nodes[node].store, token, &req);
        err = cluster_wait(c, token)->err;
        assert_true(err == TC_OK || err == TC_EBUSY);
        cluster_run(c, err == TC_OK ? 0 : 1);
    }
    for (int i = 0; i < FILL_ITEMS; i++) {
        tc_buf_deinit(&key[i]);
        tc_buf_deinit(&item[i]);
    }
    return refused - 1;
}

/* A bulk load slows down only while clients are throttled, and is not starved. */
static void a_bulk_load_yields_to_clients_and_completes(void **state) {
    (void)state;
    static struct cluster c;
    start_cluster(&c, 63);
    int leader = cluster_wait_leader(&c), refused = 0;
    cluster_run(&c, 100);
    for (int i = 0; i < 10; i++)
        refused += send_fill_batch(&c, leader, (i + 1) * FILL_ITEMS);
    assert_int_equal(refused, 0);
    assert_string_equal(cluster_get(&c, FILL_ITEMS), "first");
    assert_int_equal(send_fill_batch(&c, leader, FILL_ITEMS), 0);
    (void)write_under_delay(&c, leader, 200, 5000);
    assert_true(store_room(c.nodes[leader].store).share < 300);
    uint64_t began_ns = tc_clock_mono_ns(c.nodes[leader].env.clock);
    for (int i = 0; i < 10; i++) {
        store_report_round_time(c.nodes[leader].store, 200 * MS);
        refused += send_fill_batch(&c, leader, (i + 20) * FILL_ITEMS);
    }
    assert_true(refused > 50);
    assert_true(tc_clock_mono_ns(c.nodes[leader].env.clock) < began_ns + 1000 * MS);
    (void)write_under_delay(&c, leader, 1, 20000);
    assert_string_equal(cluster_get(&c, 29 * FILL_ITEMS), "first");
    cluster_deinit(&c);
}

int overload_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_overloaded_node_throttles_and_recovers),
        cmocka_unit_test(rounds_longer_than_a_step_count_as_waiting),
        cmocka_unit_test(a_short_stall_causes_no_throttling),
        cmocka_unit_test(a_leader_throttles_for_an_overloaded_follower),
        cmocka_unit_test(a_bulk_load_yields_to_clients_and_completes),
    };
    return cmocka_run_group_tests_name("overload", tests, NULL, NULL);
}
