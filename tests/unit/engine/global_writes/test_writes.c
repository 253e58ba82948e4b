/* Local writes get versions, and the phase decides which requests a group serves. */
#include "fixture.h"

static const struct op put_x = {.op = TERCET__PB__ITEM_OP__ITEM_PUT, .key = X, .value = "a"};
static const struct op get_x = {.op = TERCET__PB__ITEM_OP__ITEM_GET, .key = X};

static void assert_versioned_by_last_entry(int key) {
    assert_int_equal(version_ns(GID, key), leader_of(GID)->group.time.applied_ns);
}

static tc_err rewrite_x(uint64_t epoch) {
    Tercet__Pb__GroupRequest req = TERCET__PB__GROUP_REQUEST__INIT;
    req.group_id = GID;
    req.epoch = epoch;
    req.key = proto_bytes(tc_buf_slice(&keys[X]));
    req.rewrite = true;
    store_global_request(leader_of(GID)->store, ++cluster.next_token, &req);
    return receive_response(cluster.next_token);
}

static tc_err try_step(struct attempt *a, Tercet__Pb__TxnStep step) {
    Tercet__Pb__TxnRequest req = step_of(a, step);
    return wait_for(send_request(&req))->err;
}

static void every_write_gets_a_version_unless_its_condition_fails(void **state) {
    (void)state;
    struct op conditional = put_x;
    cluster_put(&cluster, X, "a");
    FENCE(GID, 1);
    assert_true(row.phase == GLOBAL_SERVING && !response->needs_floor && !response->unfinished);
    conditional.if_absent = true;
    assert_int_equal(cluster_do(&cluster, leader_node(), &conditional), TC_ECONDITION);
    assert_int_equal(version_count(GID), 0);
    const struct op writes[] = {
        put_x,
        {.op = TERCET__PB__ITEM_OP__ITEM_UPDATE, .key = X, .update = "REMOVE a"},
        {.op = TERCET__PB__ITEM_OP__ITEM_DELETE, .key = X},
        {.op = TERCET__PB__ITEM_OP__ITEM_DELETE, .key = Y}};
    for (size_t i = 0; i < sizeof writes / sizeof writes[0]; i++) {
        assert_int_equal(cluster_do(&cluster, leader_node(), &writes[i]), TC_OK);
        assert_versioned_by_last_entry(writes[i].key);
    }
    QUERY(GID);
    assert_true(response->needs_floor && item_count(GID) == 0);
}

static void writes_and_queries_see_pending_rows(void **state) {
    (void)state;
    const uint64_t ahead_ns = wall_ns() + UINT64_C(3600) * STORE_SECOND_NS;
    const int leader = leader_node();
    cluster.one_round = true;
    (void)SEND(GID, GLOBAL_FENCE, 1, .member = MEMBER);
    (void)SEND(GID, GLOBAL_MARK, 1, .floor_ns = ahead_ns);
    const uint64_t repeated = SEND(GID, GLOBAL_FENCE, 1, .member = MEMBER);
    (void)cluster_send(&cluster, leader, &put_x);
    assert_int_equal(cluster_do(&cluster, leader, &put_x), TC_OK);
    assert_int_equal(version_ns(GID, X), ahead_ns + 2);
    assert_int_equal(receive_response(repeated), TC_OK);
    assert_true(row.floor_ns == ahead_ns && response->position->time_ns < ahead_ns);
}

static void a_fence_that_is_not_committed_is_forgotten(void **state) {
    (void)state;
    const int leader = leader_node();
    cluster_stop(&cluster, SPARE, /* power_loss= */ false); /* it would replace the leader */
    cluster.nodes[leader].cut = true;
    const uint64_t token = SEND(GID, GLOBAL_FENCE, 1, .member = MEMBER, .filling = true);
    run_for(5000);
    cluster.nodes[leader].cut = false;
    assert_int_equal(receive_response(token), TC_EUNKNOWN);
    cluster_put(&cluster, X, "a");
    run_for(2000);
    assert_int_equal(cluster_do(&cluster, leader, &get_x), TC_OK);
    assert_int_equal(version_count(GID), 0);
}

static void at_level_3_a_lock_has_no_time(void **state) {
    (void)state;
    FENCE(GID, 1);
    struct attempt a = begin_attempt(1, 1);
    prepare_write(&a, X, "b");
    assert_int_equal(rewrite_x(1), TC_ECONFLICT);
    assert_int_equal(version_count(GID), 0);
    assert_true(decide_attempt(&a));
    assert_versioned_by_last_entry(HOME);
    finish_attempt(&a);
    assert_versioned_by_last_entry(X);
}

static void a_rewrite_changes_only_the_version(void **state) {
    (void)state;
    FENCE(GID, 1);
    assert_int_equal(rewrite_x(2), TC_ECONDITION);
    assert_int_equal(rewrite_x(1), TC_OK);
    assert_versioned_by_last_entry(X);
    assert_int_equal(item_count(GID), 0);
    cluster_put(&cluster, X, "a");
    const uint64_t before_ns = version_ns(GID, X);
    assert_int_equal(rewrite_x(1), TC_OK);
    assert_true(version_ns(GID, X) > before_ns);
    assert_string_equal(cluster_get(&cluster, X), "a");
}

static void a_closed_group_only_completes_what_has_begun(void **state) {
    (void)state;
    struct op retried = put_x;
    retried.id = 77;
    assert_int_equal(cluster_do(&cluster, leader_node(), &retried), TC_OK);
    struct attempt a = begin_attempt(1, 1), late = begin_attempt(2, 2);
    prepare_write(&a, Y, "b");
    assert_true(decide_attempt(&a));
    COMMAND(GID, GLOBAL_FENCE, 1, .member = MEMBER, .closed = true);
    assert_true(row.closed && response->unfinished);
    assert_int_equal(cluster_do(&cluster, leader_node(), &put_x), TC_EEND);
    assert_int_equal(try_step(&late, TERCET__PB__TXN_STEP__TXN_PREPARE), TC_EEND);
    assert_int_equal(try_step(&late, TERCET__PB__TXN_STEP__TXN_DECIDE), TC_EEND);
    assert_int_equal(rewrite_x(1), TC_ECONDITION);
    assert_int_equal(cluster_do(&cluster, leader_node(), &retried), TC_OK);
    assert_true(decide_attempt(&a));
    finish_attempt(&a);
    assert_versioned_by_last_entry(Y);
    assert_string_equal(cluster_get(&cluster, Y), "b");
    QUERY(GID);
    assert_false(response->unfinished);
}

static void an_incomplete_group_serves_no_client_even_after_a_restart(void **state) {
    (void)state;
    Tercet__Pb__RangeRequest range = TERCET__PB__RANGE_REQUEST__INIT;
    COMMAND(GID, GLOBAL_FENCE, 1, .member = MEMBER, .filling = true);
    COMMAND(GID, GLOBAL_FILL, 1, .floor_ns = 5);
    assert_true(row.phase == GLOBAL_FILLING && !response->unfinished); /* it was empty */
    cluster.options.checkpoint_ms = 200;
    cluster.options.readers = 2;
    restart_stores();
    restart_stores(); /* now the row is in a checkpoint */
    const int leader = leader_node();
    struct attempt a = begin_attempt(1, 1);
    assert_int_equal(cluster_do(&cluster, leader, &put_x), TC_EEND);
    assert_int_equal(cluster_do(&cluster, leader, &get_x), TC_EEND);
    assert_int_equal(cluster_do(&cluster, (leader + 1) % NODES, &get_x), TC_ENOTLEADER);
    assert_int_equal(try_step(&a, TERCET__PB__TXN_STEP__TXN_READ), TC_EEND);
    range.group_id = GID;
    store_range_request(cluster.nodes[(leader + 2) % NODES].store, ++cluster.next_token, &range);
    assert_int_equal(wait_for(cluster.next_token)->err, TC_ENOTLEADER);
    COMMAND(GID, GLOBAL_SERVE, 1, .member = 0);
    assert_int_equal(cluster_do(&cluster, leader, &put_x), TC_OK);
}

static void a_bulk_load_is_rejected(void **state) {
    (void)state;
    Tercet__Pb__FillRequest req = TERCET__PB__FILL_REQUEST__INIT;
    ProtobufCBinaryData item = proto_bytes(index_item_of(ITEM("p", "s", "1", "")));
    ProtobufCBinaryData key = proto_bytes(index_key_of(proto_slice(item)));
    req.group_id = GID;
    req.keys = &key;
    req.items = &item;
    req.n_keys = req.n_items = 1;
    for (int global = 0; global < 2; global++) {
        store_fill(leader_of(GID)->store, ++cluster.next_token, &req);
        assert_int_equal(wait_for(cluster.next_token)->err, global ? TC_EINVAL : TC_OK);
        FENCE(GID, 1);
    }
}

static void commands_are_validated_and_need_the_format_level(void **state) {
    global_teardown(state);
    start_cluster(NULL);
    assert_int_equal(receive_response(SEND(GID, GLOBAL_FENCE, 1, .member = 1)), TC_EUNSUPPORTED);
    assert_int_equal(receive_response(SEND(GID, GLOBAL_DISSOLVE + 1, 1, .member = 1)), TC_EINVAL);
    assert_int_equal(receive_response(SEND(GID, GLOBAL_MARK, 1, .floor_ns = UINT64_MAX)),
                     TC_EINVAL);
    QUERY(GID);
    assert_int_equal(row.epoch, 0);
}

/* ---- writes right after an index row was delivered */

#define INDEXED(g) ITEM("p", "s", "1", ",\"g\":{\"S\":\"" g "\"}")

static size_t index_rows; /* in the last batch */
static tc_err index_result;

static void count_rows(struct cluster *c, struct node *n, const struct store_effect *e) {
    (void)c;
    Tercet__Pb__IndexRequest *m =
        tercet__pb__index_request__unpack(NULL, e->payload.len, e->payload.data);
    index_rows = m->n_rows;
    tercet__pb__index_request__free_unpacked(m, NULL);
    cluster_refuse_rows(n, e, index_result);
}

static void put_indexed_item(void) {
    index_install_schema(&cluster, 1);
    cluster.on_rows = count_rows;
    index_result = TC_OK;
    index_put(&cluster, GID, INDEXED("a"));
    run_for(3000);
}

/* Change the item's index key, and return before the delivered outbox row is deleted. */
static void deliver_a_change(void) {
    const uint64_t token = index_send(&cluster, leader_node(), GID, TERCET__PB__ITEM_OP__ITEM_PUT,
                                      INDEXED("b"), ++cluster.next_id);
    assert_int_equal(cluster_wait(&cluster, token)->err, TC_OK);
    assert_int_equal(leader_of(GID)->data.aux.outbox_count, 1);
    index_rows = 0;
    index_result = TC_EUNAVAILABLE; /* the next outbox row stays, and is sent repeatedly */
}

/* A write that extended the delivered row would also delete the key "a" again. */
static void assert_one_change_is_sent(uint64_t token) {
    assert_int_equal(wait_for(token)->err, TC_OK);
    run_for(1000);
    assert_int_equal(index_rows, 2);
}

static void a_transaction_starts_a_new_outbox_row(void **state) {
    (void)state;
    put_indexed_item();
    struct attempt a = begin_attempt(1, 1);
    deliver_a_change();
    Tercet__Pb__TxnRequest req = step_of(&a, TERCET__PB__TXN_STEP__TXN_DECIDE);
    Tercet__Pb__ItemRequest action = TERCET__PB__ITEM_REQUEST__INIT, *actions = &action;
    action.op = TERCET__PB__ITEM_OP__ITEM_PUT;
    action.request_id = req.txid;
    action.item = proto_bytes(index_item_of(INDEXED("c")));
    req.home_key = action.key = proto_bytes(index_key_of(proto_slice(action.item)));
    req.actions = &actions;
    req.n_actions = 1;
    assert_one_change_is_sent(send_request(&req));
}

static void a_replicated_write_starts_a_new_outbox_row(void **state) {
    (void)state;
    Tercet__Pb__GroupRequest req = TERCET__PB__GROUP_REQUEST__INIT;
    Tercet__Pb__GroupApply apply = TERCET__PB__GROUP_APPLY__INIT;
    Tercet__Pb__GlobalRow sent = TERCET__PB__GLOBAL_ROW__INIT, *rows = &sent;
    FENCE(GID, 1);
    put_indexed_item();
    deliver_a_change();
    sent.item = proto_bytes(index_item_of(INDEXED("c")));
    req.key = sent.key = proto_bytes(index_key_of(proto_slice(sent.item)));
    sent.time_ns = leader_of(GID)->group.time.hlc_ns + 1;
    sent.member = MEMBER + 1;
    apply.rows = &rows;
    apply.n_rows = 1;
    req.group_id = GID;
    req.epoch = 1;
    req.apply = &apply;
    store_global_request(leader_of(GID)->store, ++cluster.next_token, &req);
    assert_one_change_is_sent(cluster.next_token);
}

int write_tests(void) {
    const struct CMUnitTest tests[] = {
        GLOBAL_TEST(every_write_gets_a_version_unless_its_condition_fails),
        GLOBAL_TEST(writes_and_queries_see_pending_rows),
        GLOBAL_TEST(a_fence_that_is_not_committed_is_forgotten),
        GLOBAL_TEST(at_level_3_a_lock_has_no_time),
        GLOBAL_TEST(a_rewrite_changes_only_the_version),
        GLOBAL_TEST(a_closed_group_only_completes_what_has_begun),
        GLOBAL_TEST(an_incomplete_group_serves_no_client_even_after_a_restart),
        GLOBAL_TEST(a_bulk_load_is_rejected),
        GLOBAL_TEST(a_transaction_starts_a_new_outbox_row),
        GLOBAL_TEST(a_replicated_write_starts_a_new_outbox_row),
        GLOBAL_TEST(commands_are_validated_and_need_the_format_level),
    };
    return cmocka_run_group_tests_name("writes", tests, NULL, NULL);
}
