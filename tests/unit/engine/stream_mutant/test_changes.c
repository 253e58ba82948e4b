/* The change lists of single writes, transactions and bulk loads. */
#include "fixture.h"

#include "base/mutant.h"

static void write_singly(void) {
    cluster_put(&cluster, X, "a");
    cluster_put(&cluster, X, "a");
    cluster_put(&cluster, X, "b");
    remove_item(X);
    remove_item(X);
}

static void commit_and_cancel(void) {
    Tercet__Pb__TxnPart *list;
    cluster_put(&cluster, X, "a");
    struct attempt a = begin_attempt(1, 1);
    prepare_write(&a, X, "b");
    assert_true(decide_attempt(&a));
    finish_attempt(&a);
    finish_attempt(&a);
    a = begin_attempt(2, 2);
    prepare_write(&a, X, "c");
    Tercet__Pb__TxnRequest cancel = finish_of(&a, &list);
    cancel.commit = false;
    assert_int_equal(call_leader(&cancel), TERCET__PB__TXN_OUTCOME__TXN_DONE);
}

static void finish_under_a_newer_index(void) {
    struct attempt a = begin_attempt(1, 1);
    struct index_schema s = next_schema();
    prepare_write(&a, X, "not a number");
    assert_true(decide_attempt(&a));
    s.defs[s.def_count++] = index_schema_at(1).defs[1];
    s.defs[0].hash[0] = (struct index_attr){TC_SLICE_LIT("a"), ITEM_N};
    install_schema(&s);
    finish_attempt(&a);
}

static void each_rule_holds_and_its_mutant_breaks_it(void **state) {
    static const struct {
        const char *mutant;
        void (*write)(void);
        const char *changes;
    } rules[] = {
        {"stream-records-unchanged-put", write_singly, "I(>a) M(a>b) R(b>) "},
        {"stream-records-prepare", commit_and_cancel, "I(>a) I(>h) M(a>b) "},
        {"stream-omits-violating-item", finish_under_a_newer_index, "I(>h) I(>n) "},
    };
    for (size_t i = 0; i < 2 * (sizeof rules / sizeof rules[0]); i++) {
        tc_mutant = i % 2 ? rules[i / 2].mutant : NULL;
        stream_setup(state);
        rules[i / 2].write();
        if (tc_mutant)
            assert_string_not_equal(new_changes(), rules[i / 2].changes);
        else
            assert_string_equal(new_changes(), rules[i / 2].changes);
        stream_teardown(state);
    }
}

static void old_images_are_logged_only_if_wanted(void **state) {
    (void)state;
    struct index_schema s = next_schema();
    s.captures[0] = (struct index_capture){.id = 101};
    install_schema(&s);
    write_singly();
    assert_string_equal(new_changes(), "I(>a) M(>b) R(>) ");
}

static void a_returned_old_item_is_logged_once_even_after_a_retry(void **state) {
    (void)state;
    const struct op op = {.op = TERCET__PB__ITEM_OP__ITEM_PUT,
                          .key = X,
                          .value = "b",
                          .want = TERCET__PB__ITEM_WANT__WANT_OLD,
                          .id = 9999};
    cluster_put(&cluster, X, long_value(10000));
    for (int i = 0; i < 2; i++)
        assert_int_equal(cluster_do(&cluster, leader_node(), &op), TC_OK);
    assert_string_equal(new_changes(), "I(>x) M(x>b) ");
    assert_int_equal(read_log(leader_node(), log_request(page->last)), TC_OK);
    assert_in_range(page->entries.len, 10000, 11000);
}

static void a_bulk_load_has_no_changes(void **state) {
    (void)state;
    Tercet__Pb__FillRequest req = TERCET__PB__FILL_REQUEST__INIT;
    struct tc_buf bytes = {0};
    cluster_make_item(&bytes, X, "filled");
    ProtobufCBinaryData key = proto_bytes(tc_buf_slice(&keys[X])),
                        item = proto_bytes(tc_buf_slice(&bytes));
    req.group_id = GID;
    req.keys = &key;
    req.items = &item;
    req.n_keys = req.n_items = 1;
    struct store *leader = cluster.nodes[leader_node()].store;
    store_fill(leader, ++cluster.next_token, &req);
    assert_int_equal(wait_for(cluster.next_token)->err, TC_OK);
    assert_true(item_has_value(X, "filled"));
    assert_string_equal(new_changes(), "");
    tc_buf_deinit(&bytes);
}

/* TC_ELIMIT makes the coordinator lock the items and finish them one by one. */
static void old_images_count_toward_a_decide_but_not_a_prepare(void **state) {
    (void)state;
    enum {
        COUNT = 8
    };
    Tercet__Pb__ItemRequest actions[COUNT], *list[COUNT];
    struct tc_buf item_keys[COUNT] = {0};
    struct attempt a = begin_attempt(1, 1);
    Tercet__Pb__TxnRequest req = step_of(&a, TERCET__PB__TXN_STEP__TXN_DECIDE);
    for (int i = 0; i < COUNT; i++) {
        cluster_put(&cluster, KEYS + i, long_value(400000));
        cluster_make_key(&item_keys[i], KEYS + i);
        tercet__pb__item_request__init(&actions[i]);
        actions[i].op = TERCET__PB__ITEM_OP__ITEM_DELETE;
        actions[i].request_id = req.txid;
        actions[i].key = proto_bytes(tc_buf_slice(&item_keys[i]));
        list[i] = &actions[i];
    }
    (void)new_changes();
    req.actions = list;
    for (req.n_actions = COUNT; req.n_actions >= 6; req.n_actions--)
        assert_int_equal(wait_for(send_request(&req))->err, TC_ELIMIT);
    req.n_actions = COUNT;
    req.step = TERCET__PB__TXN_STEP__TXN_PREPARE;
    assert_int_equal(call_leader(&req), TERCET__PB__TXN_OUTCOME__TXN_DONE);
    req = step_of(&a, TERCET__PB__TXN_STEP__TXN_FINISH);
    req.parts = last->parts;
    req.n_parts = COUNT;
    req.commit = true;
    assert_int_equal(wait_for(send_request(&req))->err, TC_OK);
    assert_int_equal(strlen(new_changes()), COUNT * strlen("R(x>) "));
    for (int i = 0; i < COUNT; i++)
        tc_buf_deinit(&item_keys[i]);
}

int change_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_rule_holds_and_its_mutant_breaks_it),
        STREAM_TEST(old_images_are_logged_only_if_wanted),
        STREAM_TEST(a_returned_old_item_is_logged_once_even_after_a_retry),
        STREAM_TEST(a_bulk_load_has_no_changes),
        STREAM_TEST(old_images_count_toward_a_decide_but_not_a_prepare),
    };
    return cmocka_run_group_tests_name("changes", tests, NULL, NULL);
}
