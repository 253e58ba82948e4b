/* An item collection stays within its size limit, even though a prepared write cannot be rejected
 * at commit. */
#include "coordinator.h"

static tc_err put_item(const char *json, uint64_t *ret_collection_bytes) {
    tc_err err;
    Tercet__Pb__ItemReply *m = index_write_item(&cluster, GID, TERCET__PB__ITEM_OP__ITEM_PUT, json,
                                                ++cluster.next_id, &err);
    *ret_collection_bytes = m->collection_bytes;
    tercet__pb__item_reply__free_unpacked(m, NULL);
    return err;
}

/* Prepare one or two items in one request, and return true if they were locked. */
static bool prepare_items(uint8_t txid, const char *first, const char *second) {
    struct attempt a = begin_attempt(txid, txid);
    Tercet__Pb__TxnRequest req = step_of(&a, TERCET__PB__TXN_STEP__TXN_PREPARE);
    Tercet__Pb__ItemRequest actions[2], *list[] = {&actions[0], &actions[1]};
    struct tc_arena memory = {0};
    req.actions = list;
    req.n_actions = second ? 2 : 1;
    for (size_t i = 0; i < req.n_actions; i++) {
        struct tc_slice item = tc_arena_dup(&memory, index_item_of(i ? second : first));
        tercet__pb__item_request__init(&actions[i]);
        actions[i].op = TERCET__PB__ITEM_OP__ITEM_PUT;
        actions[i].request_id = req.txid;
        actions[i].item = proto_bytes(item);
        actions[i].key = proto_bytes(tc_arena_dup(&memory, index_key_of(item)));
    }
    bool locked = call_leader(&req) == TERCET__PB__TXN_OUTCOME__TXN_DONE;
    tc_arena_deinit(&memory);
    return locked;
}

bool growth_is_reserved(void) {
    uint64_t bytes;
    cluster.epoch = 0;
    index_install_schema(&cluster, 1);
    assert_int_equal(put_item(ITEM("a", "1", "5", ""), &bytes), TC_OK);
    for (int n = 0; n < NODES; n++) /* room for one more item */
        cluster.nodes[n].store->options.collection_bytes_max = 2 * bytes;
    if (prepare_items(1, ITEM("a", "2", "5", ""), ITEM("a", "3", "5", "")))
        return false;

    injected_error = TC_EUNAVAILABLE;
    assert_true(prepare_items(2, ITEM("a", "2", "5", ""), ITEM("b", "1", "5", "")));
    assert_false(prepare_items(3, ITEM("a", "3", "5", ""), NULL));
    assert_int_equal(put_item(ITEM("a", "3", "5", ""), &bytes), TC_ELIMIT);
    assert_int_equal(put_item(ITEM("a", "1", "6", ""), &bytes), TC_OK); /* does not grow the item */
    assert_int_equal(put_item(ITEM("b", "2", "5", ""), &bytes), TC_OK);
    cluster_stop(&cluster, leader_node(), /* power_loss= */ false);
    assert_int_equal(put_item(ITEM("a", "3", "5", ""), &bytes), TC_ELIMIT);

    injected_error = TC_OK; /* the transaction is aborted, which frees its reservation */
    run_for(LOCK_QUERY_MS);
    return put_item(ITEM("a", "3", "5", ""), &bytes) == TC_OK;
}
