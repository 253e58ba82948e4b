/* Tests of a store with reader threads and no room for clean pages: parked requests, paused scans,
 * and entries that wait for pages. */
#include "index_fixture.h"

#include "base/assert.h"
#include "engine/store/node/readers.h"
#include "engine/store/replica/view.h"
#include "engine/store/request/park.h"
#include "engine/store/schedule/turns.h"

#include <stdio.h>

enum {
    CHECKPOINT_MS = 600, /* enough for all pages to become clean */
    BIG_BYTES = 300000,
};

static const struct op GET = {.op = TERCET__PB__ITEM_OP__ITEM_GET, .key = 1, .consistent = true};

static int setup(void **state) {
    struct store_options options = index_options();
    options.readers = 4;
    options.cache_bytes = 1;
    options.slice_bytes = 1;
    options.wal_cache_bytes = 0;
    index_setup_with(state, &options);
    return 0;
}

static struct replica *replica_on(struct cluster *c, int n) {
    return store__find(c->nodes[n].store, GID);
}

/* Write the item that GET reads, and return the leader, whose reads hang from now on. */
static int hang_leader(struct cluster *c) {
    cluster_put(c, 1, "one");
    cluster_run(c, CHECKPOINT_MS);
    int leader = cluster_wait_leader(c);
    c->nodes[leader].reads_hang = true;
    return leader;
}

static void parked_read_is_admitted_once(void **state) {
    struct cluster *c = *state;
    int leader = hang_leader(c);
    struct replica *r = replica_on(c, leader);
    uint64_t used_mu = r->request.use.read_mu, reads = r->store->counters.page_reads;
    uint64_t first = cluster_send(c, leader, &GET), second = cluster_send(c, leader, &GET);
    cluster_run(c, 100);
    assert_null(cluster_peek(c, first));
    r->request.limits_reads = true; /* the bucket is empty, so a new request is throttled */
    assert_int_equal(cluster_do(c, leader, &GET), TC_ETHROTTLED);
    c->nodes[leader].reads_hang = false;
    assert_int_equal(cluster_wait(c, first)->err, TC_OK);
    assert_int_equal(cluster_wait(c, second)->err, TC_OK);
    assert_int_equal(r->request.use.read_mu - used_mu, 2000);
    assert_int_equal(r->store->counters.page_reads - reads, 1);
}

static void parked_read_checks_the_lease_again(void **state) {
    struct cluster *c = *state;
    int leader = hang_leader(c);
    uint64_t token = cluster_send(c, leader, &GET);
    c->nodes[leader].cut = true;
    cluster_run(c, c->options.lease_ms + 100);
    assert_null(cluster_peek(c, token));
    c->nodes[leader].reads_hang = false;
    tc_err err = cluster_wait(c, token)->err;
    assert_true(err == TC_EUNAVAILABLE || err == TC_ENOTLEADER);
}

static void parked_requests_are_bounded_in_number_and_time(void **state) {
    struct cluster *c = *state;
    int leader = hang_leader(c);
    struct store *s = c->nodes[leader].store;
    uint64_t token = 0, writes = s->counters.writes;
    const struct op put = {.op = TERCET__PB__ITEM_OP__ITEM_PUT, .key = 1, .value = "late"};
    for (int i = 0; i < STORE_PARKED_GROUP_MAX; i++)
        token = cluster_send(c, leader, &put);
    assert_int_equal(cluster_peek(c, cluster_send(c, leader, &GET))->err, TC_EBUSY);
    cluster_run(c, STORE_PARKED_MS_MAX - 10);
    assert_null(cluster_peek(c, token));
    cluster_run(c, 20);
    assert_int_equal(cluster_peek(c, token)->err, TC_EBUSY);
    c->nodes[leader].reads_hang = false;
    assert_string_equal(cluster_get(c, 1), "one");
    assert_int_equal(s->counters.writes, writes);
}

static void retry_of_a_parked_write_is_applied_once(void **state) {
    struct cluster *c = *state;
    int leader = hang_leader(c);
    const struct op put = {
        .op = TERCET__PB__ITEM_OP__ITEM_PUT, .key = 2, .value = "two", .if_absent = true, .id = 77};
    uint64_t first = cluster_send(c, leader, &put), retry = cluster_send(c, leader, &put);
    c->nodes[leader].reads_hang = false;
    assert_int_equal(cluster_wait(c, first)->err, TC_OK);
    assert_int_equal(cluster_wait(c, retry)->err, TC_OK);
}

static void deleting_a_replica_ends_its_parked_requests(void **state) {
    struct cluster *c = *state;
    int leader = hang_leader(c);
    uint64_t token = cluster_send(c, leader, &GET);
    cluster_run(c, 10);
    assert_int_equal(store_delete_replica(c->nodes[leader].store, GID), TC_OK);
    assert_int_equal(cluster_wait(c, token)->err, TC_EMOVED);
}

static void follower_applies_no_part_of_an_entry_that_waits(void **state) {
    struct cluster *c = *state;
    index_install_schema(c, 1);
    index_put(c, GID, ITEM("a", "1", "1", T(FUTURE)));
    cluster_run(c, CHECKPOINT_MS);
    int follower = (index_leader(c, GID) + 1) % NODES;
    const struct replica *r = replica_on(c, follower);
    uint64_t rows = lsm_stats(r->tree).item_count, applied = r->data.applied.index;
    c->nodes[follower].reads_hang = true;
    index_put(c, GID, ITEM("a", "2", "2", T(FUTURE)));
    cluster_run(c, 3000);
    assert_true(r->group.committed > applied && r->data.applied.index == applied);
    assert_int_equal(lsm_stats(r->tree).item_count, rows);
    c->nodes[follower].reads_hang = false;
    cluster_assert_equal(c);
}

static void follower_catches_up_from_fetched_entries(void **state) {
    struct cluster *c = *state;
    int leader = cluster_wait_leader(c), follower = (leader + 1) % NODES;
    const struct store_counters *counters = store_counters(c->nodes[leader].store);
    c->nodes[follower].cut = true;
    for (int i = 0; i < 300; i++)
        cluster_put(c, i, "value");
    c->nodes[leader].reads_hang = true;
    c->nodes[follower].cut = false;
    uint64_t reads = sim_fs_counters(c->nodes[leader].fs)->reads;
    cluster_run(c, 3000);
    assert_int_equal(sim_fs_counters(c->nodes[leader].fs)->reads, reads);
    assert_int_equal(replica_on(c, follower)->status.leader, leader + 1);
    c->nodes[leader].reads_hang = false;
    cluster_assert_equal(c);
    assert_true(counters->log_reads > 0 && counters->snapshots_sent == 0);
}

/* The follower gets the entries that its snapshot covers only afterwards. */
static void request_ids_of_a_snapshot_are_fetched_before_trimming(void **state) {
    struct cluster *c = *state;
    int leader = cluster_wait_leader(c), follower = (leader + 1) % NODES;
    struct node *n = &c->nodes[follower];
    const struct replica *r = replica_on(c, follower);
    n->cut = true;
    for (int i = 0; i < 300; i++)
        cluster_put(c, i, "old");
    cluster_run(c, 33000); /* request ids expire, and the log is trimmed */
    for (int i = 0; i < 600; i++)
        cluster_put(c, i, "recent");
    cluster_run(c, CHECKPOINT_MS);
    n->reads_hang = true;
    n->cut = false;
    cluster_run(c, 3000);
    cluster_put(c, 1, "after the snapshot");
    cluster_run(c, 3000);
    assert_int_equal(n->store->counters.snapshots_installed, 1);
    assert_true(r->data.dedup.count < 600);
    n->reads_hang = false;
    cluster_assert_equal(c);
    assert_int_equal(r->data.dedup.count, 601);
}

static void run_worker(struct store *s) {
    for (struct store_job *j; (j = store_job_take(s)) != NULL; store_job_done(s, j))
        store_job_run(j);
}

/* Every restart begins a segment, and the entries in the first one are too recent to trim. */
static void nearly_full_log_is_read_by_a_job(void **state) {
    struct cluster *c = *state;
    int follower = (cluster_wait_leader(c) + 1) % NODES;
    struct node *n = &c->nodes[follower];
    uint64_t oldest = 0;
    static char big[BIG_BYTES]; /* larger than the read-ahead buffer of the log */
    memset(big, 'b', sizeof big - 1);
    cluster_put(c, 2, big);
    cluster_run(c, CHECKPOINT_MS);
    while (!wal_space(n->store->wal).pressure) {
        cluster_stop(c, follower, /* power_loss= */ false);
        cluster_start(c, follower);
        n->store->upkeep.reclaim_ns = UINT64_MAX;
        cluster_put(c, 1, "value");
        cluster_run(c, CHECKPOINT_MS);
    }
    assert_int_equal(wal_oldest_groups(n->store->wal, &oldest, 1), 1);
    uint64_t reads = sim_fs_counters(n->fs)->reads;
    n->store->upkeep.reclaim_ns = n->store->upkeep.next_ns = 0;
    store_tick(n->store);
    assert_int_equal(sim_fs_counters(n->fs)->reads, reads);
    run_worker(n->store);
    assert_int_equal(wal_oldest_groups(n->store->wal, &oldest, 1), 0);
    cluster_assert_equal(c);
    assert_false(wal_space(n->store->wal).pressure);
}

static void split_group(struct cluster *c, uint64_t group_id, uint8_t key, uint64_t left,
                        bool ahead) {
    struct store *s = c->nodes[index_leader(c, group_id)].store;
    struct tc_buf reply = {0};
    Tercet__Pb__SplitRequest split = TERCET__PB__SPLIT_REQUEST__INIT;
    split.group_id = group_id;
    split.key = (ProtobufCBinaryData){.len = 1, .data = &key};
    split.left_group_id = left;
    split.right_group_id = left + 1;
    for (int i = 0; i < 40; i++) {
        split.ahead = ahead && i < 20;
        TC_IGNORE(store_split(s, &split, &reply)); /* it is repeated, as autoadmin would */
        cluster_run(c, 100);
    }
    assert_non_null(store__find(s, left));
    assert_int_equal(store__find(s, left)->state, REPLICA_OK);
    tc_buf_deinit(&reply);
}

static void new_trees_are_opened_by_their_jobs(void **state) {
    struct cluster *c = *state;
    struct store *follower = c->nodes[(cluster_wait_leader(c) + 1) % NODES].store;
    cluster_put(c, 1, "one");
    assert_int_equal(store_reinstall(follower, GID), TC_OK);
    cluster_assert_equal(c);
    assert_int_equal(follower->counters.snapshots_installed, 1);
    split_group(c, GID, 0x80, LEFT, /* ahead= */ true);
    split_group(c, LEFT, 0x40, RIGHT + 1, /* ahead= */ false);
    for (int i = 0; i < NODES; i++)
        assert_int_equal(c->nodes[i].reads_after_jobs, 0);
}

/* ---- scans */

static uint64_t start_scan(struct cluster *c, Tercet__Pb__RangeRequest *req) {
    uint64_t token = ++c->next_token;
    req->group_id = GID;
    req->consistent = true;
    store_range_request(c->nodes[index_leader(c, GID)].store, token, req);
    return token;
}

/* Take the scan out of the rotation, so that it stays paused while the cluster runs. */
static struct store_turn *suspend_scan(struct store *s) {
    struct tc_list *queue = &store__tenant(store__find(s, GID))->account.queues[TURNS_CONTINUED];
    while (tc_list_empty(queue)) {
        assert_false(tc_list_empty(&s->request.parked));
        store_end_round(s);
        if (!tc_list_empty(queue))
            break;
        for (struct store_job *j; (j = store_read_take(s)) != NULL; store_job_done(s, j))
            store_job_run(j);
        store__readers_resume(s);
    }
    return TC_CONTAINER(turns_take(queue), struct store_turn, entry);
}

static void put_collection(struct cluster *c) {
    index_install_schema(c, 1);
    index_put(c, GID, ITEM("a", "1", "1", ""));
    index_put(c, GID, ITEM("a", "3", "3", ",\"x\":{\"S\":\"y\"}"));
    index_put(c, GID, ITEM("a", "5", "5", ""));
    index_put(c, GID, ITEM("a", "7", "7", ",\"x\":{\"S\":\"y\"}"));
    index_put(c, GID, ITEM("a", "9", "9", ""));
}

static void assert_scan_ignores_writes(struct cluster *c, Tercet__Pb__RangeRequest *req,
                                       const char *want) {
    struct store *s = c->nodes[index_leader(c, GID)].store;
    uint64_t token = start_scan(c, req);
    struct store_turn *turn = suspend_scan(s);
    index_delete(c, GID, ITEM("a", "3", "3", ""));
    index_put(c, GID, ITEM("a", "4", "4", ""));
    index_put(c, GID, ITEM("a", "5", "0", ",\"x\":{\"S\":\"y\"}"));
    index_put(c, GID, ITEM("a", "7", "7", ""));
    index_delete(c, GID, ITEM("a", "1", "1", ""));
    index_delete(c, GID, ITEM("a", "9", "9", ""));
    store__turn_queue(turn, TURNS_CONTINUED);
    index_assert_page(cluster_wait(c, token), req, want);
}

static void paused_scan_sees_one_state(void **state) {
    Tercet__Pb__RangeRequest req = TERCET__PB__RANGE_REQUEST__INIT;
    put_collection(*state);
    req.reverse = true;
    assert_scan_ignores_writes(*state, &req, "97531");
}

static void paused_index_scan_fetches_items_of_the_same_state(void **state) {
    Tercet__Pb__RangeRequest req = TERCET__PB__RANGE_REQUEST__INIT;
    put_collection(*state);
    req.auxiliary = req.fetch = true;
    req.index_id = 1;
    assert_scan_ignores_writes(*state, &req, "13x57x9");
}

static void scan_ends_its_page_when_too_much_changes(void **state) {
    static char big[BIG_BYTES];
    struct cluster *c = *state;
    const int count = STORE_VIEW_BYTES_MAX / BIG_BYTES + 4;
    Tercet__Pb__RangeRequest req = TERCET__PB__RANGE_REQUEST__INIT;
    memset(big, 'b', sizeof big - 1);
    for (int i = 0; i < count; i++)
        cluster_put(c, i, big);
    struct store *s = c->nodes[index_leader(c, GID)].store;
    uint64_t token = start_scan(c, &req), index = store__find(s, GID)->data.applied.index;
    struct store_turn *turn = suspend_scan(s);
    for (int i = 0; i < count; i++)
        cluster_put(c, i, "small");
    assert_int_equal(s->reading.view_bytes, 0);
    store__turn_queue(turn, TURNS_CONTINUED);
    const struct reply *r = cluster_wait(c, token);
    assert_int_equal(r->err, TC_OK);
    Tercet__Pb__RangeReply *m =
        tercet__pb__range_reply__unpack(NULL, r->payload.len, r->payload.data);
    assert_true(m->more && m->count == 1 && m->bytes > BIG_BYTES && m->index == index);
    assert_true(m->last_key.len > 0 && m->last_item.len > 0);
    tercet__pb__range_reply__free_unpacked(m, NULL);
}

static void assert_page_size(struct cluster *c, uint64_t token, uint32_t least, uint32_t most,
                             bool more) {
    const struct reply *r = cluster_wait(c, token);
    assert_int_equal(r->err, TC_OK);
    Tercet__Pb__RangeReply *m =
        tercet__pb__range_reply__unpack(NULL, r->payload.len, r->payload.data);
    assert_in_range(m->scanned, least, most);
    assert_int_equal(m->more, more);
    tercet__pb__range_reply__free_unpacked(m, NULL);
}

static void scans_without_room_to_pause_wait_and_return_full_pages(void **state) {
    struct cluster *c = *state;
    Tercet__Pb__RangeRequest req = TERCET__PB__RANGE_REQUEST__INIT;
    struct store *s = c->nodes[cluster_wait_leader(c)].store;
    btree_pool_hold(s->trees); /* keeps all pages cached */
    for (int i = 0; i < 20; i++)
        cluster_put(c, i, "value");
    req.group_id = GID;
    const uint64_t first = c->next_token + 1;
    for (int i = 0; i < 100; i++)
        store_range_request(s, ++c->next_token, &req);
    bool some_waited = false;
    while (store_can_resume(s)) {
        store_end_round(s);
        some_waited = some_waited || s->request.parked_count > s->reading.view_count;
    }
    btree_pool_release(s->trees);
    assert_true(some_waited);
    for (uint64_t token = first; token <= c->next_token; token++)
        assert_page_size(c, token, 20, 20, /* more= */ false);
}

static void put_sparse_items(struct cluster *c, int count, int indexed_every) {
    int leader = index_leader(c, GID);
    for (int i = 0; i < count; i++) {
        char json[96];
        snprintf(json, sizeof json, "{\"pk\":{\"S\":\"%d\"},\"sk\":{\"S\":\"1\"}%s}", i,
                 indexed_every > 0 && i % indexed_every == 0 ? ",\"l\":{\"N\":\"1\"}" : "");
        uint64_t token =
            index_send(c, leader, GID, TERCET__PB__ITEM_OP__ITEM_PUT, json, ++c->next_id);
        assert_int_equal(cluster_wait(c, token)->err, TC_OK);
    }
}

/* A retry would have to pass the same items, and would run out of time again. */
static void slow_scan_of_a_sparse_index_returns_its_few_rows(void **state) {
    struct cluster *c = *state;
    Tercet__Pb__RangeRequest req = TERCET__PB__RANGE_REQUEST__INIT;
    index_install_schema(c, 1);
    put_sparse_items(c, 6000, 100);
    req.auxiliary = true;
    req.index_id = 1;
    struct store *s = c->nodes[index_leader(c, GID)].store;
    uint64_t token = start_scan(c, &req);
    for (int i = 0; i < 5000; i++) { /* each turn passes one row */
        struct store_turn *turn = suspend_scan(s);
        turn->run(turn);
    }
    (void)suspend_scan(s);
    assert_page_size(c, token, 1, 59, /* more= */ true);
}

/* Let a scan run for `turns` slices and then expire. */
static const struct reply *scan_slowly(struct cluster *c, Tercet__Pb__RangeRequest *req,
                                       int turns) {
    struct store *s = c->nodes[index_leader(c, GID)].store;
    uint64_t token = start_scan(c, req);
    for (int i = 0; i < turns; i++) {
        struct store_turn *turn = suspend_scan(s);
        turn->run(turn);
    }
    (void)suspend_scan(s);
    return cluster_wait(c, token);
}

static void slow_scan_without_rows_reports_its_position(void **state) {
    struct cluster *c = *state;
    index_install_schema(c, 1);
    put_sparse_items(c, 400, /* indexed_every= */ 0);
    for (int reverse = 0; reverse < 2; reverse++) {
        Tercet__Pb__RangeRequest req = TERCET__PB__RANGE_REQUEST__INIT;
        req.auxiliary = true;
        req.index_id = 1;
        req.reverse = reverse;
        assert_int_equal(scan_slowly(c, &req, 200)->err, TC_EBUSY); /* an older router */
        req.accepts_position = true;
        assert_int_equal(scan_slowly(c, &req, 10)->err, TC_EBUSY);
        const struct reply *r = scan_slowly(c, &req, 200);
        assert_int_equal(r->err, TC_OK);
        Tercet__Pb__RangeReply *m =
            tercet__pb__range_reply__unpack(NULL, r->payload.len, r->payload.data);
        assert_true(m->more && m->scanned == 0 && m->position.len > 0 && m->previous_key.len > 0);
        int order = memcmp(m->previous_key.data, m->position.data, STORE_KEY_HASH_BYTES);
        assert_true(reverse ? order > 0 : order < 0);
        req.after = m->position;
        assert_page_size(c, start_scan(c, &req), 0, 0, /* more= */ false);
        tercet__pb__range_reply__free_unpacked(m, NULL);
    }
}

static void bucket_scan_continues_across_pauses(void **state) {
    struct cluster *c = *state;
    size_t keys = 0;
    for (int i = 0; i < 20; i++)
        cluster_put(c, i, "value");
    cluster_run(c, CHECKPOINT_MS);
    for (uint32_t bucket = 0; bucket < BTREE_BUCKET_COUNT; bucket++) {
        Tercet__Pb__ScrubBucketRequest req = TERCET__PB__SCRUB_BUCKET_REQUEST__INIT;
        req.group_id = GID;
        req.bucket = bucket;
        store_scrub_bucket(c->nodes[0].store, ++c->next_token, &req);
        const struct reply *r = cluster_wait(c, c->next_token);
        assert_int_equal(r->err, TC_OK);
        Tercet__Pb__ScrubBucketReply *m =
            tercet__pb__scrub_bucket_reply__unpack(NULL, r->payload.len, r->payload.data);
        keys += m->n_keys;
        tercet__pb__scrub_bucket_reply__free_unpacked(m, NULL);
    }
    assert_int_equal(keys, 20);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, index_teardown)

int read_tests(void);
int read_tests(void) {
    const struct CMUnitTest tests[] = {
        TEST(parked_read_is_admitted_once),
        TEST(parked_read_checks_the_lease_again),
        TEST(parked_requests_are_bounded_in_number_and_time),
        TEST(retry_of_a_parked_write_is_applied_once),
        TEST(deleting_a_replica_ends_its_parked_requests),
        TEST(follower_applies_no_part_of_an_entry_that_waits),
        TEST(follower_catches_up_from_fetched_entries),
        TEST(request_ids_of_a_snapshot_are_fetched_before_trimming),
        TEST(nearly_full_log_is_read_by_a_job),
        TEST(new_trees_are_opened_by_their_jobs),
        TEST(paused_scan_sees_one_state),
        TEST(paused_index_scan_fetches_items_of_the_same_state),
        TEST(scan_ends_its_page_when_too_much_changes),
        TEST(scans_without_room_to_pause_wait_and_return_full_pages),
        TEST(slow_scan_of_a_sparse_index_returns_its_few_rows),
        TEST(slow_scan_without_rows_reports_its_position),
        TEST(bucket_scan_continues_across_pauses),
    };
    return cmocka_run_group_tests_name("reads", tests, NULL, NULL);
}
