/* Followers can commit a write, and give it to a stream, while the leader's disk is still writing
 * it. A strongly consistent read that begins afterwards must include that write. */
#include "fixture.h"

#include <stdio.h>

enum {
    SLOW_DISK_MS = 200,
    WAITING_READS_MAX = STORE_WAITING_COUNT_MAX / 2,
};

static int leader;

static uint64_t last_index_of(int node) {
    assert_int_equal(read_log(node, log_request(0)), TC_OK);
    return page->last;
}

static void slow_down_leader(void) {
    leader = leader_node();
    cluster.nodes[leader].disk_ms = SLOW_DISK_MS;
}

static void wait_until_follower_is_ahead(void) {
    for (int i = 0; i < PATIENCE && last_index_of((leader + 1) % NODES) <= last_index_of(leader);
         i++)
        run_for(TICK_MS);
    run_for(3 * TICK_MS);
    assert_true(last_index_of((leader + 1) % NODES) > last_index_of(leader));
}

static uint64_t send_put(int key, const char *value) {
    return cluster_send(
        &cluster, leader,
        &(struct op){.op = TERCET__PB__ITEM_OP__ITEM_PUT, .key = key, .value = value});
}

static uint64_t show_write(int key, const char *value) {
    slow_down_leader();
    const uint64_t token = send_put(key, value);
    wait_until_follower_is_ahead();
    return token;
}

static uint64_t send_get(int key) {
    return cluster_send(
        &cluster, leader,
        &(struct op){.op = TERCET__PB__ITEM_OP__ITEM_GET, .key = key, .consistent = true});
}

/* Scan the local index with this id, or the table if the id is 0. */
static uint64_t send_scan(uint32_t index_id) {
    Tercet__Pb__RangeRequest scan = TERCET__PB__RANGE_REQUEST__INIT;
    scan.group_id = GID;
    scan.consistent = true;
    scan.auxiliary = index_id != 0;
    scan.index_id = index_id;
    const uint64_t token = ++cluster.next_token;
    store_range_request(cluster.nodes[leader].store, token, &scan);
    return token;
}

static bool returns(uint64_t token, const char *text) {
    const struct reply *r = wait_for(token);
    assert_int_equal(r->err, TC_OK);
    return memmem(r->payload.data, r->payload.len, text, strlen(text)) != NULL;
}

static void install_schema_with_indexes(void) {
    const struct index_schema captures = next_schema();
    struct index_schema s = index_schema_at(captures.version);
    s.captures[0] = captures.captures[0];
    s.capture_count = 1;
    s.def_count = 1; /* only the local index */
    install_schema(&s);
}

static void reads_include_a_deletion(void **state) {
    (void)state;
    cluster_put(&cluster, X, "deleted");
    cluster_put(&cluster, Y, "untouched");
    slow_down_leader();
    const uint64_t deletion = cluster_send(
        &cluster, leader, &(struct op){.op = TERCET__PB__ITEM_OP__ITEM_DELETE, .key = X});
    wait_until_follower_is_ahead();
    const uint64_t get = send_get(X), scan = send_scan(0);
    assert_true(returns(send_get(Y), "untouched"));
    assert_null(cluster_peek(&cluster, deletion)); /* the other item did not wait */
    assert_false(returns(get, "deleted"));
    assert_true(returns(scan, "untouched") && !returns(scan, "deleted"));
}

static void a_local_index_includes_the_write(void **state) {
    (void)state;
    install_schema_with_indexes();
    slow_down_leader();
    (void)index_send(&cluster, leader, GID, TERCET__PB__ITEM_OP__ITEM_PUT,
                     ITEM("a", "shown", "1", ""), 0);
    wait_until_follower_is_ahead();
    assert_true(returns(send_scan(1), "shown"));
}

static void a_scan_includes_an_expiry(void **state) {
    (void)state;
    install_schema_with_indexes();
    char item[128];
    const uint64_t now_s = (cluster.clock.now_ns + cluster.clock.wall_offset_ns) / 1000000000;
    (void)snprintf(item, sizeof item, ITEM("a", "expired", "1", T("%llu")),
                   (unsigned long long)now_s + 2);
    index_put(&cluster, GID, item);
    slow_down_leader();
    assert_true(returns(send_scan(0), "expired"));
    wait_until_follower_is_ahead();
    assert_false(returns(send_scan(0), "expired"));
}

static void a_scan_that_meets_a_lock_includes_the_write(void **state) {
    (void)state;
    struct attempt a = begin_attempt(1, 1);
    prepare_write(&a, X, "uncommitted");
    (void)show_write(Y, "shown");
    const uint64_t scan = send_scan(0);
    assert_true(returns(scan, "shown") && !returns(scan, "uncommitted"));
}

static void a_new_leaders_scan_includes_a_committed_transaction(void **state) {
    (void)state;
    struct attempt a = begin_attempt(1, 1);
    prepare_write(&a, X, "committed");
    assert_true(decide_attempt(&a));
    const int stopped = leader_node();
    cluster_stop(&cluster, stopped, /* power_loss= */ false);
    cluster_start(&cluster, stopped);
    (void)show_write(Y, "shown");
    const uint64_t scan = send_scan(0);
    assert_true(returns(scan, "shown") && returns(scan, "committed"));
}

static void a_waiting_read_is_redirected_when_the_term_ends(void **state) {
    (void)state;
    slow_down_leader();
    cluster.nodes[leader].disk_ms = 60000;
    (void)send_put(X, "shown");
    wait_until_follower_is_ahead();
    const uint64_t get = send_get(X);
    cluster.nodes[leader].cut = true;
    assert_int_equal(wait_for(get)->err, TC_ENOTLEADER);
}

static void waiting_reads_leave_room_for_writes(void **state) {
    (void)state;
    (void)show_write(X, "shown");
    const uint64_t first = send_get(X);
    uint64_t get = first;
    for (int i = 0; i < WAITING_READS_MAX && cluster_peek(&cluster, get) == NULL; i++)
        get = send_get(X);
    assert_int_equal(wait_for(get)->err, TC_EBUSY);
    assert_in_range(get - first, WAITING_READS_MAX - 1, WAITING_READS_MAX);
    assert_int_equal(wait_for(send_put(Y, "b"))->err, TC_OK);
    for (uint64_t token = first; token < get; token++) /* none is throttled in its second run */
        assert_true(returns(token, "shown"));
}

int consistent_read_tests(void) {
    const struct CMUnitTest tests[] = {
        STREAM_TEST(reads_include_a_deletion),
        STREAM_TEST(a_local_index_includes_the_write),
        STREAM_TEST(a_scan_includes_an_expiry),
        STREAM_TEST(a_scan_that_meets_a_lock_includes_the_write),
        STREAM_TEST(a_new_leaders_scan_includes_a_committed_transaction),
        STREAM_TEST(a_waiting_read_is_redirected_when_the_term_ends),
        STREAM_TEST(waiting_reads_leave_room_for_writes),
    };
    return cmocka_run_group_tests_name("consistent reads", tests, NULL, NULL);
}
