/* Contributor Insights: replicas count the keys of the requests that ask for it. */
#include "cluster.h"

#include "proto/table.pb-c.h"

#include <string.h>

enum {
    ALL = TERCET__PB__INSIGHTS_MODE__INSIGHTS_ACCESSED_AND_THROTTLED,
    THROTTLED = TERCET__PB__INSIGHTS_MODE__INSIGHTS_THROTTLED,
};

static void start_cluster(struct cluster *c, uint64_t seed, uint64_t write_units) {
    struct store_options o = store_options_default();
    o.segment_bytes = 4u << 20;
    o.wal_max_bytes = 64u << 20;
    o.archive_required = false;
    o.write_units = write_units;
    cluster_init(c, seed, &o);
    cluster_create_group(c);
    cluster_wait_leader(c);
}

static Tercet__Pb__NodeInfoReply *request_key_counts(struct cluster *c, int n, uint64_t table_id) {
    Tercet__Pb__NodeInfoRequest req = TERCET__PB__NODE_INFO_REQUEST__INIT;
    struct tc_buf b = {0};
    req.keys_of = &table_id;
    req.n_keys_of = 1;
    store_node_info_request(c->nodes[n].store, &req, &b);
    Tercet__Pb__NodeInfoReply *info = tercet__pb__node_info_reply__unpack(NULL, b.len, b.data);
    assert_true(info != NULL && info->n_replicas == 1);
    tc_buf_deinit(&b);
    return info;
}

static uint64_t table_of(struct cluster *c, int n) {
    Tercet__Pb__NodeInfoReply *info = cluster_info(c, n);
    uint64_t id = info->replicas[0]->partition->table_id;
    assert_true(info->replicas[0]->served_keys == NULL); /* reported only on request */
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    return id;
}

static void assert_key_count(const Tercet__Pb__KeyCount *reported, int key, uint64_t requests) {
    struct tc_buf wanted = {0};
    cluster_make_key(&wanted, key);
    assert_int_equal(reported->key.len, wanted.len);
    assert_memory_equal(reported->key.data, wanted.data, wanted.len);
    assert_int_equal(reported->requests, requests);
    tc_buf_deinit(&wanted);
}

static void each_replica_reports_the_keys_it_served(void **state) {
    (void)state;
    static struct cluster c;
    start_cluster(&c, 51, 0);
    int leader = cluster_leader(&c), other = (leader + 1) % NODES;
    struct op op = {.op = TERCET__PB__ITEM_OP__ITEM_PUT, .key = 1, .value = "x"};
    assert_int_equal(cluster_do(&c, leader, &op), TC_OK); /* insights are off: not counted */
    op.insight = ALL;
    for (int i = 0; i < 7; i++) {
        op.key = i < 5 ? 2 : 3;
        assert_int_equal(cluster_do(&c, leader, &op), TC_OK);
    }
    struct op get = {.op = TERCET__PB__ITEM_OP__ITEM_GET, .key = 4, .insight = ALL};
    assert_int_equal(cluster_do(&c, other, &get), TC_OK);
    uint64_t table_id = table_of(&c, leader);
    Tercet__Pb__NodeInfoReply *info = request_key_counts(&c, leader, table_id);
    const Tercet__Pb__KeysInfo *keys = info->replicas[0]->served_keys;
    assert_true(keys->requests == 7 && keys->n_partition_keys == 2 && keys->n_items == 0);
    assert_key_count(keys->partition_keys[0], 2, 5);
    assert_key_count(keys->partition_keys[1], 3, 2);
    assert_null(info->replicas[0]->refused_keys);
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    info = request_key_counts(&c, other, table_id);
    assert_key_count(info->replicas[0]->served_keys->partition_keys[0], 4, 1);
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    info = request_key_counts(&c, leader, table_id + 1);
    assert_null(info->replicas[0]->served_keys);
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    cluster_deinit(&c);
}

static void throttled_keys_are_counted_separately(void **state) {
    (void)state;
    static struct cluster c;
    Tercet__Pb__RefusedKey reported = TERCET__PB__REFUSED_KEY__INIT;
    struct tc_buf elsewhere = {0};
    start_cluster(&c, 52, 1);
    int leader = cluster_leader(&c);
    struct op op = {.op = TERCET__PB__ITEM_OP__ITEM_PUT, .key = 5, .value = "x"};
    op.insight = THROTTLED;
    uint64_t refused = 0;
    for (int i = 0; i < 1000 && refused < 3; i++)
        refused += cluster_do(&c, leader, &op) == TC_ETHROTTLED;
    assert_int_equal(refused, 3);
    cluster_make_key(&elsewhere, 6);
    reported.key = (ProtobufCBinaryData){elsewhere.len, elsewhere.data};
    reported.requests = 40;
    struct op get = {.op = TERCET__PB__ITEM_OP__ITEM_GET, .key = 5, .insight = THROTTLED};
    get.refused = &reported;
    assert_int_equal(cluster_do(&c, leader, &get), TC_OK);
    Tercet__Pb__NodeInfoReply *info = request_key_counts(&c, leader, table_of(&c, leader));
    const Tercet__Pb__KeysInfo *keys = info->replicas[0]->refused_keys;
    assert_null(info->replicas[0]->served_keys);
    assert_true(keys->requests == 43 && keys->n_partition_keys == 2);
    assert_key_count(keys->partition_keys[0], 6, 40);
    assert_key_count(keys->partition_keys[1], 5, 3);
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    tc_buf_deinit(&elsewhere);
    cluster_deinit(&c);
}

int insight_tests(void);
int insight_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_replica_reports_the_keys_it_served),
        cmocka_unit_test(throttled_keys_are_counted_separately),
    };
    return cmocka_run_group_tests_name("insight", tests, NULL, NULL);
}
