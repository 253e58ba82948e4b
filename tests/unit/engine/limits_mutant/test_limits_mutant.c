/* A store with the largest requests, keys and partitions that the API allows. */
#include "index_fixture.h"
#include "mutant_rule.h"

#include "base/arena.h"
#include "core/heat/heat.h"
#include "core/key/key.h"
#include "core/txn/txn.h"
#include "proto/bytes.h"

static struct cluster *cluster;
static struct tc_arena memory;

static void set_level(uint32_t level) {
    cluster->format_level = level;
    cluster_report_directory(cluster, level);
    cluster_run(cluster, STEP_MS);
}

static void start(void) {
    void *state = NULL;
    (void)index_setup(&state);
    cluster = state;
    set_level(3);
    (void)cluster_wait_leader(cluster);
}

static void stop(void) {
    (void)index_teardown(NULL);
    tc_arena_deinit(&memory);
}

static struct store *leader(void) {
    return cluster->nodes[cluster_wait_leader(cluster)].store;
}

/* Return an item whose partition key is `pk` repeated to the greatest length. */
static const char *item_json(const char *pk, int sk, int value_bytes) {
    struct tc_buf json = {0};
    tc_buf_append_str(&json, "{\"pk\":{\"S\":\"");
    for (int i = 0; i < KEY_HASH_BYTES_MAX; i++)
        tc_buf_append_str(&json, pk);
    tc_buf_printf(&json,
                  "\"},\"sk\":{\"S\":\"%0*d\"},\"l\":{\"N\":\"1\"},\"g\":{\"S\":\"%0*d\"},"
                  "\"v\":{\"S\":\"%0*d\"}}",
                  KEY_RANGE_BYTES_MAX, sk, KEY_HASH_BYTES_MAX, 0, value_bytes, 0);
    tc_buf_append_u8(&json, 0);
    const struct tc_slice copy = tc_arena_dup(&memory, tc_buf_slice(&json));
    tc_buf_deinit(&json);
    return (const char *)copy.data;
}

static struct tc_slice key_of(const char *pk, int sk) {
    return tc_arena_dup(&memory, index_key_of(index_item_of(item_json(pk, sk, 1))));
}

/* ---- requests with many items */

static void install_global_indexes(void) {
    struct index_schema s = index_schema_at(1);
    const struct index_def global = s.defs[1];
    uint64_t version = 0;
    s.def_count = INDEX_GLOBAL_MAX;
    for (size_t i = 0; i < s.def_count; i++) {
        s.defs[i] = global;
        s.defs[i].id = (uint8_t)(i + 1);
        s.defs[i].table_id += i;
    }
    for (int i = 0; i < PATIENCE && version == 0; i++) {
        (void)index_set_schema(cluster, cluster_wait_leader(cluster), GID, &s, &version);
        cluster_run(cluster, STEP_MS);
    }
    assert_int_equal(version, 1);
}

static tc_err prepare_puts(uint8_t attempt, size_t count) {
    uint8_t id[TXN_ID_BYTES] = {attempt};
    Tercet__Pb__ItemRequest actions[TXN_PARTS_MAX], *list[TXN_PARTS_MAX];
    Tercet__Pb__TxnRequest req = TERCET__PB__TXN_REQUEST__INIT;
    req.group_id = GID;
    req.step = TERCET__PB__TXN_STEP__TXN_PREPARE;
    req.txid = req.token = (ProtobufCBinaryData){sizeof id, id};
    req.home_key = proto_bytes(key_of("h", 0));
    req.actions = list;
    req.n_actions = count;
    for (size_t i = 0; i < count; i++) {
        list[i] = &actions[i];
        tercet__pb__item_request__init(list[i]);
        list[i]->op = TERCET__PB__ITEM_OP__ITEM_PUT;
        list[i]->request_id = req.txid;
        list[i]->key = proto_bytes(key_of("k", (int)i));
        list[i]->item =
            proto_bytes(tc_arena_dup(&memory, index_item_of(item_json("k", (int)i, 1))));
    }
    struct store *s = leader();
    store_txn_request(s, ++cluster->next_token, &req);
    return cluster_wait(cluster, cluster->next_token)->err;
}

/* TC_ELIMIT is the only error after which a coordinator sends one action at a time. */
static bool transaction_with_many_index_keys_is_divided(void) {
    start();
    install_global_indexes();
    const bool holds = prepare_puts(1, TXN_PARTS_MAX) == TC_ELIMIT;
    assert_int_equal(prepare_puts(2, 1), TC_OK);
    stop();
    return holds;
}

static void a_divided_transaction_is_admitted_once(void **state) {
    struct store_options options = index_options();
    options.write_units = 1;
    index_setup_with(state, &options);
    cluster = *state;
    set_level(3);
    install_global_indexes();
    assert_int_equal(prepare_puts(1, 1), TC_OK);
    for (uint8_t other = 10; other < 50; other++) /* admitted, although they meet the lock */
        assert_int_equal(prepare_puts(other, 1), TC_OK);
    index_put(cluster, GID, item_json("o", 0, 400000)); /* uses up the burst capacity */
    assert_int_equal(prepare_puts(1, 2), TC_OK);
    assert_int_equal(prepare_puts(2, 1), TC_ETHROTTLED);
    cluster_run(cluster, 7000);
    index_put(cluster, GID, item_json("o", 0, 400000));
    assert_int_equal(prepare_puts(1, 1), TC_ETHROTTLED); /* the attempt is forgotten */
    stop();
}

/* ---- the median */

/* Return the leader's median key, or an empty one if it finds the group indivisible. */
static struct tc_slice find_median(void) {
    uint64_t group_id = GID;
    Tercet__Pb__NodeInfoRequest req = TERCET__PB__NODE_INFO_REQUEST__INIT;
    struct tc_buf out = {0};
    req.group_ids = &group_id;
    req.n_group_ids = 1;
    req.large_bytes = 1000;
    store_node_info_request(leader(), &req, &out);
    cluster_run(cluster, 2000);
    tc_buf_clear(&out);
    store_node_info_request(leader(), &req, &out);
    Tercet__Pb__NodeInfoReply *reply = tercet__pb__node_info_reply__unpack(NULL, out.len, out.data);
    const struct tc_slice key = tc_arena_dup(&memory, proto_slice(reply->replicas[0]->median_key));
    assert_int_equal(reply->replicas[0]->indivisible, key.len == 0);
    tercet__pb__node_info_reply__free_unpacked(reply, NULL);
    tc_buf_deinit(&out);
    return key;
}

static bool separates(struct tc_slice median, struct tc_slice a, struct tc_slice b) {
    return (tc_slice_cmp(a, median) < 0) != (tc_slice_cmp(b, median) < 0);
}

static bool median_halves_the_bytes_of_one_partition_key(void) {
    start();
    for (int i = 0; i < 12; i++) /* the first two items are as large as the other ten */
        index_put(cluster, GID, item_json("k", i, i < 2 ? 33000 : 1));
    const bool holds = separates(find_median(), key_of("k", 1), key_of("k", 2));
    stop();
    return holds;
}

static void a_search_continues_over_several_jobs(void **state) {
    (void)state;
    start();
    for (int i = 0; i < 50; i++)
        index_put(cluster, GID, item_json("k", i, 400000));
    assert_true(separates(find_median(), key_of("k", 24), key_of("k", 25)));
    stop();
}

static void an_item_collection_is_indivisible(void **state) {
    (void)state;
    start();
    index_install_schema(cluster, 1);
    for (int i = 0; i < 4; i++)
        index_put(cluster, GID, item_json("k", i, 1));
    assert_int_equal(find_median().len, 0);
    index_put(cluster, GID, item_json("o", 0, 1));
    cluster_run(cluster, 6000);
    const struct tc_slice median = find_median();
    assert_true(median.len == 8 && separates(median, key_of("k", 0), key_of("o", 0)));
    stop();
}

static void the_longest_split_key_needs_level_4(void **state) {
    (void)state;
    start();
    for (int i = 0; i < 2; i++)
        index_put(cluster, GID, item_json("\\u0000", i, 1));
    assert_int_equal(find_median().len, 0);
    set_level(4);
    const struct tc_slice median = find_median();
    assert_true(median.len == KEY_BYTES_MAX && tc_slice_eq(median, key_of("\\u0000", 1)));
    stop();
}

/* ---- splits for load */

static void the_load_of_the_longest_partition_key_is_divided(void **state) {
    struct store_options options = index_options();
    options.read_units = 4;
    index_setup_with(state, &options);
    cluster = *state;
    set_level(4);
    const int node = cluster_wait_leader(cluster);
    const struct tc_slice keys[] = {key_of("\\u0000", 0), key_of("\\u0000", 1)};
    for (int i = 0; i < 300; i++) {
        Tercet__Pb__ItemRequest req = TERCET__PB__ITEM_REQUEST__INIT;
        req.group_id = GID;
        req.op = TERCET__PB__ITEM_OP__ITEM_GET;
        req.consistent = true;
        req.key = proto_bytes(keys[i % 2]);
        cluster_send_item(cluster->nodes[node].store, ++cluster->next_token, &req);
        assert_int_equal(cluster_wait(cluster, cluster->next_token)->err, TC_OK);
        cluster_run(cluster, 100);
    }
    Tercet__Pb__NodeInfoReply *info = cluster_info(cluster, node);
    assert_int_equal(info->replicas[0]->split_kind, 1 + HEAT_SPLITS);
    assert_true(tc_slice_eq(proto_slice(info->replicas[0]->split_key), keys[1]));
    assert_int_equal(info->replicas[0]->top_key.len, HEAT_KEY_BYTES_MAX);
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    stop();
}

int main(void) {
    const struct CMUnitTest tests[] = {
        MUTANT_RULE("large-request-exhausts-scratch", transaction_with_many_index_keys_is_divided),
        MUTANT_RULE("size-split-at-middle-hash", median_halves_the_bytes_of_one_partition_key),
        cmocka_unit_test(a_divided_transaction_is_admitted_once),
        cmocka_unit_test(a_search_continues_over_several_jobs),
        cmocka_unit_test(an_item_collection_is_indivisible),
        cmocka_unit_test(the_longest_split_key_needs_level_4),
        cmocka_unit_test(the_load_of_the_longest_partition_key_is_divided),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
