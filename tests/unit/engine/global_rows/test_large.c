/* Items whose local index rows fill a log entry, and groups with many version rows. */
#include "fixture.h"

#include "core/index/index_derive.h"

enum {
    /* Lengths of a list of empty strings. Each counts as one byte, and is stored six times in two.
     */
    STRING_BYTES = 12,
    FITS_ANYWHERE = 157000,
    FITS_HERE = 170000,
    FITS_NOWHERE = 190000,
    MANY_VERSIONS = 5000,
};

static const struct index_schema *install_five_local_indexes(void) {
    static const char *const names[] = {"one", "two", "three", "four", "five"};
    struct index_schema s = index_schema_at(1);
    uint64_t version = 0;
    s.defs[0].projection = INDEX_ALL;
    s.def_count = INDEX_LOCAL_MAX;
    for (size_t i = 0; i < INDEX_LOCAL_MAX; i++) {
        s.defs[i] = s.defs[0];
        s.defs[i].id = (uint8_t)(i + 1);
        s.defs[i].name = tc_slice_str(names[i]);
    }
    (void)index_set_schema(&cluster, leader_node(), GID, &s, &version);
    cluster_run(&cluster, CHECKPOINT_MS);
    assert_non_null(leading_replica()->data.schema);
    return leading_replica()->data.schema;
}

static const char *item_with_strings(size_t count) {
    struct tc_buf json = {0};
    tc_buf_printf(&json, ITEM("p", "%s", "1", ",\"v\":{\"L\":[{\"S\":\"\""), value_of_length(500));
    for (size_t i = 1; i < count; i++)
        tc_buf_append_str(&json, ",{\"S\":\"\"}");
    tc_buf_append_str(&json, "]}}");
    const char *text = proto_arena_text(&arena, tc_buf_slice(&json));
    tc_buf_deinit(&json);
    return text;
}

static tc_err put_strings(size_t count) {
    tc_err err = TC_OK;
    tercet__pb__item_reply__free_unpacked(index_write_item(&cluster, GID,
                                                           TERCET__PB__ITEM_OP__ITEM_PUT,
                                                           item_with_strings(count), count, &err),
                                          NULL);
    return err;
}

static void assert_indexed_items(uint64_t count) {
    for (size_t i = 0; i < INDEX_LOCAL_MAX; i++)
        assert_int_equal(leading_replica()->data.aux.locals[i].count, count);
    cluster_assert_equal(&cluster);
}

static void enter_next_epoch(enum global_command_kind kind) {
    epoch++;
    run_command(kind, 0);
}

static void a_client_cannot_write_what_a_peer_might_reject(void **state) {
    (void)state;
    install_five_local_indexes();
    assert_int_equal(put_strings(FITS_ANYWHERE), TC_OK);
    assert_int_equal(put_strings(FITS_HERE), TC_ELIMIT);
    enter_next_epoch(GLOBAL_DISSOLVE);
    assert_int_equal(put_strings(FITS_HERE), TC_OK);
}

static void an_oversized_row_is_named_and_delays_no_other(void **state) {
    (void)state;
    Tercet__Pb__GlobalRow *rows[] = {row_of_json(item_with_strings(FITS_NOWHERE), 10),
                                     row_of_json(ITEM("p", "z", "1", ""), 10)};
    Tercet__Pb__GlobalRow *smaller = row_of_json(item_with_strings(FITS_HERE), 20);
    install_five_local_indexes();
    assert_int_equal(call_group(apply_of(rows, 2)), TC_OK);
    assert_true(reply->n_deferred == 1 && reply->deferred[0] == 0);
    assert_non_null(strstr(reply->problem, ": p/xxx"));
    apply_fully(apply_of(&smaller, 1));
    apply_fully(apply_of(rows, 2));
    assert_indexed_items(2);
}

/* Earlier releases prepare a write if it leaves room for its key and 256 bytes. */
static size_t longest_prepared_list(const struct index_schema *s) {
    struct index_write w = {.new_item = index_item_of(item_with_strings(FITS_HERE)),
                            .collection_bytes_max = UINT64_MAX};
    struct index_derived d;
    w.key = index_key_of(w.new_item);
    assert_int_equal(index_derive(s, &w, &arena, &d), TC_OK);
    size_t bytes = 2 * w.key.len + w.new_item.len + 256;
    for (size_t i = 0; i < d.count; i++)
        bytes += d.mutations[i].key.len + d.mutations[i].item.len;
    return FITS_HERE + (PAXOS_BODY_BYTES_MAX - bytes) / STRING_BYTES;
}

static size_t count_versions(void) {
    Tercet__Pb__GroupRequest *req = new_request();
    size_t count = 0;
    req->scan = proto_arena_new(&arena, &tercet__pb__group_scan__descriptor);
    do {
        assert_int_equal(call_group(req), TC_OK);
        count += reply->n_rows;
        req->key = reply->next;
    } while (req->key.len > 0);
    return count;
}

static void the_largest_regional_lock_commits_in_a_global_table(void **state) {
    (void)state;
    const size_t count = longest_prepared_list(install_five_local_indexes());
    enter_next_epoch(GLOBAL_DISSOLVE);
    struct attempt a =
        prepare_item(TERCET__PB__ITEM_OP__ITEM_PUT, item_with_strings(count), &arena);
    enter_next_epoch(GLOBAL_FENCE);
    finish_attempt(&a);
    assert_int_equal(count_versions(), 1);
    assert_indexed_items(1);
    assert_int_equal(put_strings(1), TC_OK); /* the lock is gone */
}

/* ---- many version rows */

static void a_snapshot_carries_the_versions_and_the_epoch(void **state) {
    (void)state;
    for (int first = 0; first < MANY_VERSIONS; first += 500)
        apply_keys(first, 500, NULL, 10);
    const int follower = (leader_node() + 1) % NODES;
    cluster.nodes[follower].cut = true;
    enter_next_epoch(GLOBAL_FENCE);
    const uint64_t time_ns = reply->position->time_ns;
    cluster_run(&cluster, CHECKPOINT_MS);
    cluster.nodes[follower].cut = false;
    for (int i = 0; i < NODES; i++) {
        struct store *s = cluster.nodes[(follower + i) % NODES].store;
        assert_int_equal(store_reinstall(s, GID), TC_OK);
        cluster_run(&cluster, 5000);
        assert_int_equal(store__find(s, GID)->state, REPLICA_OK);
    }
    assert_int_equal(count_versions(), MANY_VERSIONS);
    assert_true(reply->position->time_ns == time_ns && !replied_row().suspect);
    apply_keys(0, 500, "older", 5);
    assert_int_equal(reply->write_units, 0);
    run_command(GLOBAL_MARK, 10);
    for (int i = 0; i < PATIENCE && reply->needs_floor; i++) {
        cluster_run(&cluster, 1000);
        run_command(GLOBAL_QUERY, 0);
    }
    restart_nodes();
    assert_int_equal(count_versions(), 0);
    cluster_assert_equal(&cluster);
}

static uint64_t reported_cold_ms(void) {
    Tercet__Pb__NodeInfoReply *info = cluster_info(&cluster, leader_node());
    const uint64_t cold_ms = info->replicas[0]->cold_ms;
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    return cold_ms;
}

static void a_group_with_many_tombstones_is_not_offered_for_a_merge(void **state) {
    (void)state;
    leading_replica()->data.aux.bytes += 1 << 30;
    assert_int_equal(reported_cold_ms(), 0);
    leading_replica()->data.aux.bytes -= 1 << 30;
    apply_keys(0, 1, NULL, 10);
    assert_true(reported_cold_ms() > 0);
}

int large_tests(void) {
    const struct CMUnitTest tests[] = {
        WARM_TEST(a_client_cannot_write_what_a_peer_might_reject),
        WARM_TEST(an_oversized_row_is_named_and_delays_no_other),
        WARM_TEST(the_largest_regional_lock_commits_in_a_global_table),
        COLD_TEST(a_snapshot_carries_the_versions_and_the_epoch),
        WARM_TEST(a_group_with_many_tombstones_is_not_offered_for_a_merge),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
