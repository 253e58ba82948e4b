/* Rows derived from items. They are written in the item's log entry, and a range request returns
 * either items or rows. Schemas arrive in CONF entries. Splits and merges keep rows with their
 * items. */
#include "index_fixture.h"

#include "core/index/index_aux.h"
#include "core/index/index_derive.h"
#include "core/index/index_range.h"
#include "core/key/key.h"
#include "engine/store/replica/aux.h"
#include "engine/store/store_private.h"
#include "proto/bytes.h"

#include <stdio.h>

static void derived_rows_track_their_items(void **state) {
    struct cluster *c = *state;
    index_install_schema(c, 1);
    index_put(c, GID, ITEM("a", "1", "5", T(FUTURE)));
    index_put(c, GID, ITEM("a", "2", "4", ",\"g\":{\"S\":\"q\"}"));
    index_put(c, GID, ITEM("b", "1", "5", ""));
    index_put(c, GID, ITEM("a", "1", "6", T(FUTURE "0")));
    index_put(c, GID, "{\"pk\":{\"S\":\"a\"},\"sk\":{\"S\":\"3\"}}");
    index_delete(c, GID, ITEM("b", "1", "5", ""));
    cluster_run(c, 2000);
    index_check_rows(c, GID, 3);
    const struct replica *r = store__find(c->nodes[0].store, GID);
    assert_int_equal(r->data.aux.outbox_count, 1);
}

static void responses_report_index_capacity(void **state) {
    struct cluster *c = *state;
    tc_err err = TC_OK;
    index_install_schema(c, 1);
    index_put(c, GID, ITEM("a", "1", "5", ",\"g\":{\"S\":\"q\"}"));
    for (int repeat = 0; repeat < 2; repeat++) { /* the retry gets its response from the log */
        Tercet__Pb__ItemReply *m =
            index_write_item(c, GID, TERCET__PB__ITEM_OP__ITEM_PUT,
                             ITEM("a", "1", "6", ",\"g\":{\"S\":\"q\"}"), 7777, &err);
        assert_int_equal(err, TC_OK);
        assert_int_equal(m->n_index_units, 2);
        assert_int_equal(m->index_units[0]->id, 1);
        assert_int_equal(m->index_units[0]->units, 2); /* moved: a delete and a put */
        assert_int_equal(m->index_units[1]->id, 9);
        assert_int_equal(m->index_units[1]->units, 1); /* all attributes are projected */
        assert_true(m->collection_bytes > 0);
        tercet__pb__item_reply__free_unpacked(m, NULL);
    }
    Tercet__Pb__ItemReply *m = index_write_item(
        c, GID, TERCET__PB__ITEM_OP__ITEM_PUT,
        "{\"pk\":{\"S\":\"a\"},\"sk\":{\"S\":\"1\"},\"g\":{\"N\":\"1\"}}", 7778, &err);
    assert_int_equal(err, TC_EINVAL);
    assert_non_null(strstr(m->message, "Type mismatch for Index Key g Expected: S Actual: N "
                                       "IndexName: by-g"));
    tercet__pb__item_reply__free_unpacked(m, NULL);
}

static void put_raw(struct cluster *c, struct tc_slice key) {
    Tercet__Pb__ItemRequest req = TERCET__PB__ITEM_REQUEST__INIT;
    struct tc_buf copy = {0};
    uint64_t id[2] = {++c->next_id, 0x5a};
    tc_buf_append_slice(&copy, key);
    req.group_id = GID;
    req.op = TERCET__PB__ITEM_OP__ITEM_PUT;
    req.request_id = (ProtobufCBinaryData){.len = sizeof id, .data = (uint8_t *)id};
    req.key = proto_bytes(tc_buf_slice(&copy));
    req.item = proto_bytes(index_item_of("{\"pk\":{\"S\":\"x\"}}"));
    uint64_t token = ++c->next_token;
    cluster_send_item(c->nodes[index_leader(c, GID)].store, token, &req);
    assert_int_equal(cluster_wait(c, token)->err, TC_OK);
    tc_buf_deinit(&copy);
}

/* Followers apply what the leader accepted, even if they are configured with a different limit. */
static void only_the_leader_checks_the_collection_limit(void **state) {
    struct cluster *c = *state;
    tc_err err = TC_OK;
    index_install_schema(c, 1);
    const int leader = index_leader(c, GID);
    for (int n = 0; n < NODES; n++)
        c->nodes[n].store->options.collection_bytes_max = n == leader ? 1000 : 1;
    index_put(c, GID, ITEM("a", "1", "5", ""));
    cluster_run(c, 2000);
    index_check_rows(c, GID, 1);
    c->nodes[leader].store->options.collection_bytes_max = 10;
    Tercet__Pb__ItemReply *m = index_write_item(c, GID, TERCET__PB__ITEM_OP__ITEM_PUT,
                                                ITEM("a", "2", "5", ""), 7779, &err);
    assert_int_equal(err, TC_ELIMIT);
    assert_string_equal(m->message, INDEX_COLLECTION_FULL_TEXT);
    assert_true(m->collection_bytes > 10);
    tercet__pb__item_reply__free_unpacked(m, NULL);
    index_put(c, GID, ITEM("a", "1", "6", "")); /* does not grow the item */
    index_delete(c, GID, ITEM("a", "1", "6", ""));
    cluster_run(c, 2000);
    index_check_rows(c, GID, 0);
}

static void ranges_return_either_items_or_index_rows(void **state) {
    struct cluster *c = *state;
    index_install_schema(c, 1);
    index_put(c, GID, ITEM("a", "1", "9", ",\"x\":{\"S\":\"y\"}" T(FUTURE)));
    index_put(c, GID, ITEM("a", "2", "8", ",\"g\":{\"S\":\"q\"}"));
    index_put(c, GID, ITEM("a", "3", "7", ""));
    index_put(c, GID, ITEM("b", "4", "6", T(FUTURE)));
    index_put(c, GID, "{\"pk\":{\"S\":\"a\"},\"sk\":{\"S\":\"5\"}}");
    struct tc_slice b = index_key_of(index_item_of("{\"pk\":{\"S\":\"b\"},\"sk\":{\"S\":\"4\"}}"));
    struct tc_buf second = {0};
    tc_buf_append_slice(&second, b);
    bool b_first =
        tc_slice_cmp(tc_buf_slice(&second),
                     index_key_of(index_item_of("{\"pk\":{\"S\":\"a\"},\"sk\":{\"S\":\"1\"}}"))) <
        0;
    tc_buf_deinit(&second);
    Tercet__Pb__RangeRequest req = TERCET__PB__RANGE_REQUEST__INIT;
    index_assert_range(c, &req, b_first ? "41235" : "12354");
    req.reverse = true;
    index_assert_range(c, &req, b_first ? "53214" : "45321");
    req.auxiliary = true; /* a scan of the index */
    req.index_id = 1;
    index_assert_range(c, &req, b_first ? "1234" : "4123");
    req.reverse = false;
    index_assert_range(c, &req, b_first ? "4321" : "3214");
    req.fetch = true;
    index_assert_range(c, &req, b_first ? "4321x" : "321x4");
    /* Query partition key "a" for l between 7 and 8. */
    struct index_schema s = index_schema_at(1);
    struct tc_buf hash = {0}, low = {0}, high = {0}, start = {0}, end = {0};
    item_put_string(&hash, TC_SLICE_LIT("a"));
    assert_int_equal(item_put_number(&low, TC_SLICE_LIT("7")), TC_OK);
    assert_int_equal(item_put_number(&high, TC_SLICE_LIT("8")), TC_OK);
    struct item_value hv = item_value_at(tc_buf_slice(&hash));
    struct index_condition condition = {.hash = &hv, .compare = INDEX_BETWEEN};
    condition.low = item_value_at(tc_buf_slice(&low));
    condition.high = item_value_at(tc_buf_slice(&high));
    index_range(&s.defs[0], &condition, &start, &end);
    req.start = (ProtobufCBinaryData){.len = start.len, .data = start.data};
    req.end = (ProtobufCBinaryData){.len = end.len, .data = end.data};
    index_assert_range(c, &req, "32");
    req.index_id = 9; /* not a local index */
    tc_err err = TC_OK;
    tercet__pb__range_reply__free_unpacked(cluster_range(c, index_leader(c, GID), &req, &err),
                                           NULL);
    assert_int_equal(err, TC_EINVAL);
    tc_buf_deinit(&hash);
    tc_buf_deinit(&low);
    tc_buf_deinit(&high);
    tc_buf_deinit(&start);
    tc_buf_deinit(&end);
}

/* A table without a schema accepts any key, even one shorter than a hash. A scan of an index that
 * is added later must skip such keys. */
static void ranges_skip_keys_without_a_hash(void **state) {
    struct cluster *c = *state;
    struct tc_slice key = index_key_of(index_item_of(ITEM("a", "1", "9", "")));
    for (size_t bytes = 1; bytes < 8; bytes++)
        put_raw(c, tc_slice(key.data, bytes));
    index_install_schema(c, 1);
    index_put(c, GID, ITEM("a", "1", "9", ""));
    Tercet__Pb__RangeRequest req = TERCET__PB__RANGE_REQUEST__INIT;
    req.auxiliary = true;
    req.index_id = 1;
    index_assert_range(c, &req, "1");
    req.reverse = true;
    index_assert_range(c, &req, "1");
}

static void a_schema_survives_crashes_and_never_regresses(void **state) {
    struct cluster *c = *state;
    uint64_t got = 0;
    index_install_schema(c, 3);
    struct index_schema older = index_schema_at(2);
    assert_int_equal(index_set_schema(c, index_leader(c, GID), GID, &older, &got), TC_OK);
    assert_int_equal(got, 3);
    for (int n = 0; n < NODES; n++)
        cluster_stop(c, n, /* power_loss= */ true);
    for (int n = 0; n < NODES; n++)
        cluster_start(c, n);
    index_put(c, GID, ITEM("a", "1", "5", T(FUTURE)));
    cluster_run(c, 2000);
    for (int n = 0; n < NODES; n++) {
        Tercet__Pb__NodeInfoReply *info = cluster_info(c, n);
        assert_int_equal(info->replicas[0]->schema_version, 3);
        assert_int_equal(info->replicas[0]->item_count, 1);
        assert_true(info->replicas[0]->partition->epoch > 1);
        tercet__pb__node_info_reply__free_unpacked(info, NULL);
    }
    index_check_rows(c, GID, 1);
    for (int n = 0; n < NODES; n++)
        cluster_stop(c, n, /* power_loss= */ false);
    for (int n = 0; n < NODES; n++)
        cluster_start(c, n);
    cluster_run(c, 3000);
    index_check_rows(c, GID, 1); /* the row counts survive the restart */
}

static void invalid_schema_requests_are_rejected(void **state) {
    struct cluster *c = *state;
    Tercet__Pb__SetSchemaRequest req = TERCET__PB__SET_SCHEMA_REQUEST__INIT;
    struct tc_buf out = {0};
    uint8_t junk[] = {1, 2, 3};
    int n = index_leader(c, GID);
    req.group_id = GID;
    assert_int_equal(store_set_schema(c->nodes[n].store, &req, &out), TC_EINVAL);
    req.schema = (ProtobufCBinaryData){.len = sizeof junk, .data = junk};
    assert_int_equal(store_set_schema(c->nodes[n].store, &req, &out), TC_EINVAL);
    req.group_id = 999;
    assert_int_equal(store_set_schema(c->nodes[n].store, &req, &out), TC_ENOTFOUND);
    struct index_schema s = index_schema_at(1);
    uint64_t got = 0;
    assert_int_equal(index_set_schema(c, (n + 1) % NODES, GID, &s, &got), TC_ENOTLEADER);
    tc_buf_deinit(&out);
}

/* ---- splits and merges */

static const char *const pks[] = {"a", "b", "c", "d", "e", "f", "g", "h"};

static void put_test_items(struct cluster *c) {
    char json[256];
    for (size_t i = 0; i < sizeof pks / sizeof *pks; i++)
        for (int sk = 0; sk < 3; sk++) {
            snprintf(json, sizeof json,
                     "{\"pk\":{\"S\":\"%s\"},\"sk\":{\"S\":\"%d\"},\"l\":{\"N\":\"%d\"},"
                     "\"g\":{\"S\":\"q%d\"},\"t\":{\"N\":\"%d\"}}",
                     pks[i], sk, 10 - sk, sk, 2000000000 + 7 * (int)i + sk);
            index_put(c, GID, json);
        }
}

static bool all_have_replica(struct cluster *c, uint64_t group_id) {
    for (int n = 0; n < NODES; n++) {
        const struct replica *r = store__find(c->nodes[n].store, group_id);
        if (r == NULL || r->state != REPLICA_OK)
            return false;
    }
    return true;
}

static void split_group(struct cluster *c, struct tc_slice key) {
    Tercet__Pb__SplitRequest req = TERCET__PB__SPLIT_REQUEST__INIT;
    req.group_id = GID;
    req.key = (ProtobufCBinaryData){.len = key.len, .data = (uint8_t *)(uintptr_t)key.data};
    req.left_group_id = LEFT;
    req.right_group_id = RIGHT;
    for (int i = 0; i < PATIENCE && !(all_have_replica(c, LEFT) && all_have_replica(c, RIGHT));
         i++) {
        struct tc_buf out = {0};
        for (int n = 0; n < NODES; n++)
            TC_IGNORE(store_split(c->nodes[n].store, &req, &out)); /* repeated until done */
        tc_buf_deinit(&out);
        cluster_run(c, STEP_MS);
    }
    assert_true(all_have_replica(c, LEFT) && all_have_replica(c, RIGHT));
}

static void merge_groups(struct cluster *c) {
    Tercet__Pb__SealRequest seal = TERCET__PB__SEAL_REQUEST__INIT;
    Tercet__Pb__MergeRequest req = TERCET__PB__MERGE_REQUEST__INIT;
    seal.group_id = req.right_group_id = RIGHT;
    seal.left_group_id = req.group_id = LEFT;
    seal.merged_group_id = req.merged_group_id = MERGED;
    for (int i = 0; i < 4 * PATIENCE && !all_have_replica(c, MERGED); i++) {
        struct tc_buf out = {0};
        for (int n = 0; n < NODES; n++) {
            TC_IGNORE(store_seal(c->nodes[n].store, &seal, &out)); /* repeated until done */
            TC_IGNORE(store_merge(c->nodes[n].store, &req, &out));
        }
        tc_buf_deinit(&out);
        cluster_run(c, STEP_MS);
    }
    assert_true(all_have_replica(c, MERGED));
}

static void splits_and_merges_keep_rows_with_their_items(void **state) {
    struct cluster *c = *state;
    index_install_schema(c, 1);
    put_test_items(c);
    /* The key is inside an item collection, so the split point moves to the start of that
     * collection. */
    struct tc_buf cut = {0};
    tc_buf_append_slice(&cut,
                        index_key_of(index_item_of("{\"pk\":{\"S\":\"d\"},\"sk\":{\"S\":\"1\"}}")));
    split_group(c, tc_buf_slice(&cut));
    cluster_run(c, 2000);
    const struct replica *right = store__find(c->nodes[0].store, RIGHT);
    assert_int_equal(right->desc->partition->start.len, 8);
    assert_memory_equal(right->desc->partition->start.data, cut.data, 8);
    const struct replica *left = store__find(c->nodes[0].store, LEFT);
    uint64_t left_items = lsm_stats(left->tree).item_count - left->data.aux.count;
    assert_true(left_items > 0 && left_items < 24 && left_items % 3 == 0);
    index_check_rows(c, LEFT, left_items);
    index_check_rows(c, RIGHT, 24 - left_items);
    assert_int_equal(left->data.aux.outbox_count, left_items);
    merge_groups(c);
    cluster_run(c, 2000);
    index_check_rows(c, MERGED, 24);
    index_put(c, MERGED, ITEM("a", "9", "1", T("2000000001")));
    cluster_run(c, 2000);
    index_check_rows(c, MERGED, 25);
    tc_buf_deinit(&cut);
}

static void a_reinstalled_replica_has_all_rows(void **state) {
    struct cluster *c = *state;
    index_install_schema(c, 1);
    put_test_items(c);
    int follower = (index_leader(c, GID) + 1) % NODES;
    assert_int_equal(store_reinstall(c->nodes[follower].store, GID), TC_OK);
    for (int i = 0; i < PATIENCE && !all_have_replica(c, GID); i++)
        cluster_run(c, STEP_MS);
    cluster_run(c, 2000);
    index_check_rows(c, GID, 24);
}

/* A B-tree stamp written by an older version has no row counts for local indexes. */
static void local_index_rows_are_recounted(void **state) {
    struct cluster *c = *state;
    index_install_schema(c, 1);
    put_test_items(c);
    cluster_run(c, 2000);
    for (int n = 0; n < NODES; n++) {
        struct replica *r = store__find(c->nodes[n].store, GID);
        assert_int_equal(r->data.aux.local_count, 1);
        memset(r->data.aux.locals, 0, sizeof r->data.aux.locals);
        r->data.aux.local_count = 0;
        r->data.aux.uncounted = true;
        assert_int_equal(store__aux_recount(r), TC_OK);
        assert_false(r->data.aux.uncounted);
    }
    index_check_rows(c, GID, 24);
}

int index_tests(void);

int index_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(derived_rows_track_their_items, index_setup,
                                        index_teardown),
        cmocka_unit_test_setup_teardown(responses_report_index_capacity, index_setup,
                                        index_teardown),
        cmocka_unit_test_setup_teardown(only_the_leader_checks_the_collection_limit, index_setup,
                                        index_teardown),
        cmocka_unit_test_setup_teardown(ranges_return_either_items_or_index_rows, index_setup,
                                        index_teardown),
        cmocka_unit_test_setup_teardown(a_schema_survives_crashes_and_never_regresses, index_setup,
                                        index_teardown),
        cmocka_unit_test_setup_teardown(ranges_skip_keys_without_a_hash, index_setup,
                                        index_teardown),
        cmocka_unit_test_setup_teardown(invalid_schema_requests_are_rejected, index_setup,
                                        index_teardown),
        cmocka_unit_test_setup_teardown(splits_and_merges_keep_rows_with_their_items, index_setup,
                                        index_teardown),
        cmocka_unit_test_setup_teardown(a_reinstalled_replica_has_all_rows, index_setup,
                                        index_teardown),
        cmocka_unit_test_setup_teardown(local_index_rows_are_recounted, index_setup,
                                        index_teardown),
    };
    int failed = cmocka_run_group_tests_name("index", tests, NULL, NULL);
    return failed;
}
