/* Transactions with expensive conditions on items that keep changing. A round has time for only a
 * few comparisons. */
#include "index_fixture.h"

#include "core/cluster/format_levels.h"
#include "core/expr/expr.h"
#include "engine/store/request/park.h"
#include "engine/store/txn/txn.h"

#include <stdio.h>

enum {
    TERMS = 100,
    ACTIONS = 2,
    KEYS = 2 * ACTIONS,
    CHANGE_MS = 5,
};

static int leader;
static struct store *store; /* the leader's */

static int setup(void **state) {
    struct store_options options = index_options();
    options.readers = 4;
    options.slice_bytes = 1;
    index_setup_with(state, &options);
    struct cluster *c = *state;
    c->format_level = FORMAT_LEVEL_TRANSACTIONS;
    cluster_report_directory(c, 100);
    for (int key = 0; key < KEYS; key++)
        cluster_put(c, key, "first");
    leader = cluster_wait_leader(c);
    store = c->nodes[leader].store;
    c->one_round = true;
    return 0;
}

static void compile_condition(struct tc_buf *out) {
    struct tc_buf text = {0}, diag = {0};
    struct tc_arena scratch = {0};
    struct expr_ctx ctx = {.scratch = &scratch};
    for (int i = 0; i < TERMS; i++)
        tc_buf_printf(&text, "%spk <> b%d", i ? " AND " : "", i);
    assert_int_equal(expr_compile(EXPR_CONDITION, tc_buf_slice(&text), &ctx, out, &diag), TC_OK);
    tc_buf_deinit(&text);
    tc_buf_deinit(&diag);
    tc_arena_deinit(&scratch);
}

static uint64_t prepare_checks(struct cluster *c, int first_key) {
    uint8_t id[TXN_ID_BYTES] = {(uint8_t)++c->next_id};
    struct tc_buf condition = {0}, keys[ACTIONS] = {0};
    Tercet__Pb__ItemRequest actions[ACTIONS], *list[ACTIONS];
    Tercet__Pb__TxnRequest req = TERCET__PB__TXN_REQUEST__INIT;
    compile_condition(&condition);
    for (int i = 0; i < ACTIONS; i++) {
        list[i] = &actions[i];
        tercet__pb__item_request__init(list[i]);
        cluster_make_key(&keys[i], first_key + i);
        list[i]->key = proto_bytes(tc_buf_slice(&keys[i]));
        list[i]->condition = proto_bytes(tc_buf_slice(&condition));
    }
    req.group_id = GID;
    req.step = TERCET__PB__TXN_STEP__TXN_PREPARE;
    req.txid = req.token = (ProtobufCBinaryData){sizeof id, id};
    req.home_key = list[0]->key;
    req.actions = list;
    req.n_actions = ACTIONS;
    store_txn_request(store, ++c->next_token, &req);
    for (int i = 0; i < ACTIONS; i++)
        tc_buf_deinit(&keys[i]);
    tc_buf_deinit(&condition);
    return c->next_token;
}

static uint64_t change_item(struct cluster *c, int key) {
    char value[24];
    snprintf(value, sizeof value, "%d", (int)c->next_token);
    const struct op put = {.op = TERCET__PB__ITEM_OP__ITEM_PUT, .key = key, .value = value};
    return cluster_send(c, leader, &put);
}

/* Change the first `keys` items again and again. Returns how often, until the request succeeded. */
static int steps_until_done(struct cluster *c, uint64_t token, int keys) {
    int steps = 0;
    for (; cluster_peek(c, token) == NULL; steps++) {
        for (int key = 0; key < keys; key++)
            (void)change_item(c, key);
        cluster_run(c, CHANGE_MS);
    }
    assert_int_equal(cluster_peek(c, token)->err, TC_OK);
    return steps;
}

/* Return the token of a write that waits for the holder of item 0. */
static uint64_t change_until_held(struct cluster *c) {
    for (int i = 0; i < 10 && store->request.parked_count < 2; i++) {
        (void)change_item(c, 0);
        cluster_run(c, CHANGE_MS);
    }
    assert_int_equal(store->request.parked_count, 2);
    return c->next_token;
}

static void changes_do_not_keep_conditions_from_pausing(void **state) {
    const int undisturbed = steps_until_done(*state, prepare_checks(*state, ACTIONS), 0);
    assert_true(steps_until_done(*state, prepare_checks(*state, 0), ACTIONS) >= undisturbed);
}

static void transactions_hold_their_items_one_after_the_other(void **state) {
    const uint64_t first = prepare_checks(*state, 0), second = prepare_checks(*state, ACTIONS);
    (void)steps_until_done(*state, first, KEYS);
    (void)steps_until_done(*state, second, KEYS);
}

static void only_writes_of_a_held_item_wait(void **state) {
    struct cluster *c = *state;
    const uint64_t holder = prepare_checks(c, 0), write = change_until_held(c);
    assert_int_equal(cluster_wait(c, change_item(c, ACTIONS))->err, TC_OK);
    assert_non_null(cluster_get(c, 0));
    assert_null(cluster_peek(c, write));
    assert_int_equal(cluster_wait(c, holder)->err, TC_OK);
    assert_int_equal(cluster_wait(c, write)->err, TC_ECONFLICT); /* the item is locked now */
}

static void a_holder_that_expires_releases_its_items(void **state) {
    struct cluster *c = *state;
    const uint64_t deadline_ns = c->clock.now_ns + (uint64_t)STORE_PARKED_MS_MAX * STORE_MS_NS;
    const uint64_t holder = prepare_checks(c, 0), write = change_until_held(c);
    store__parked_expire(store, deadline_ns);
    assert_int_equal(cluster_wait(c, holder)->err, TC_EBUSY);
    assert_int_equal(cluster_wait(c, write)->err, TC_OK);
}

static void deleting_the_replica_ends_the_holder_and_its_waiters(void **state) {
    struct cluster *c = *state;
    const uint64_t holder = prepare_checks(c, 0), write = change_until_held(c);
    assert_int_equal(store_delete_replica(store, GID), TC_OK);
    assert_int_equal(cluster_wait(c, holder)->err, TC_EMOVED);
    assert_int_equal(cluster_wait(c, write)->err, TC_EMOVED);
}

static void a_condition_without_room_to_pause_is_rejected(void **state) {
    struct cluster *c = *state;
    const uint64_t paused = prepare_checks(c, 0);
    store->request.parked_bytes += STORE_PARKED_BYTES_MAX;
    assert_int_equal(cluster_wait(c, prepare_checks(c, ACTIONS))->err, TC_EBUSY);
    store->request.parked_bytes -= STORE_PARKED_BYTES_MAX;
    assert_int_equal(cluster_wait(c, paused)->err, TC_OK);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, index_teardown)

int hold_tests(void);
int hold_tests(void) {
    const struct CMUnitTest tests[] = {
        TEST(changes_do_not_keep_conditions_from_pausing),
        TEST(transactions_hold_their_items_one_after_the_other),
        TEST(only_writes_of_a_held_item_wait),
        TEST(a_holder_that_expires_releases_its_items),
        TEST(deleting_the_replica_ends_the_holder_and_its_waiters),
        TEST(a_condition_without_room_to_pause_is_rejected),
    };
    return cmocka_run_group_tests_name("holds", tests, NULL, NULL);
}
