/* What the leader deletes by itself: version rows, purged items and expired items. */
#include "fixture.h"

#include "core/key/key.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    MANY = 2500, /* several batches */
};

static void put_many(int first) {
    const int leader = leader_node();
    cluster.one_round = true;
    for (int i = 1; i <= MANY; i++) {
        const struct op op = {.op = TERCET__PB__ITEM_OP__ITEM_PUT, .key = first + i, .value = "a"};
        const uint64_t token = cluster_send(&cluster, leader, &op);
        if (i % 100 == 0)
            assert_int_equal(cluster_wait(&cluster, token)->err, TC_OK);
    }
    cluster.one_round = false;
}

static uint64_t applied_ns(void) {
    return leader_of(GID)->group.time.applied_ns;
}

static void versions_at_the_floor_are_deleted_and_then_the_group_rests(void **state) {
    (void)state;
    FENCE(GID, 1);
    put_many(0);
    const uint64_t floor_ns = applied_ns();
    put_many(MANY);
    COMMAND(GID, GLOBAL_MARK, 1, .floor_ns = floor_ns);
    run_for(1000);
    assert_int_equal(version_count(GID), MANY);
    assert_int_equal(item_count(GID), 2 * MANY);
    const uint64_t last_ns = applied_ns();
    run_for(10000);
    assert_true(applied_ns() == last_ns && tc_list_empty(&leader_of(GID)->schedule.active_link));
    COMMAND(GID, GLOBAL_DISSOLVE, 2, .member = 0);
    assert_true(response->unfinished);
    cluster_put(&cluster, X, "b");
    run_for(1000);
    COMMAND(GID, GLOBAL_DISSOLVE, 2, .member = 0);
    assert_true(!response->unfinished && version_count(GID) == 0);
    cluster_assert_equal(&cluster);
}

/* The writes are faster than one batch per upkeep, and the floor lags by two rounds. */
static void the_sweep_keeps_up_with_the_writes(void **state) {
    (void)state;
    uint64_t times_ns[2] = {0};
    FENCE(GID, 1);
    for (int round = 0; round < 16; round++) {
        put_many(round * MANY);
        COMMAND(GID, GLOBAL_MARK, 1, .floor_ns = times_ns[round % 2]);
        times_ns[round % 2] = applied_ns();
    }
    assert_in_range(version_count(GID), 2 * MANY, 7 * MANY);
}

static void the_version_of_a_pending_write_stays(void **state) {
    (void)state;
    FENCE(GID, 1);
    cluster_put(&cluster, X, "a");
    cluster_put(&cluster, Y, "a");
    COMMAND(GID, GLOBAL_MARK, 1, .floor_ns = applied_ns());
    assert_int_equal(version_count(GID), 2);
    for (int n = 0; n < NODES; n++)
        cluster.nodes[n].disk_ms = 150;
    cluster_put(&cluster, X, "b");
    run_for(1000);
    assert_true(version_ns(GID, X) > row.floor_ns && version_ns(GID, Y) == 0);
}

static void the_longest_keys_need_several_entries(void **state) {
    (void)state;
    static uint8_t key[KEY_BYTES_MAX] = {1, [8] = ITEM_B};
    Tercet__Pb__ItemRequest req = TERCET__PB__ITEM_REQUEST__INIT;
    req.group_id = GID;
    req.op = TERCET__PB__ITEM_OP__ITEM_DELETE;
    req.key = proto_bytes(tc_slice(key, sizeof key));
    req.request_id = proto_bytes(tc_slice(key, ENTRY_REQUEST_ID_BYTES));
    FENCE(GID, 1);
    for (uint32_t i = 0; i < 500; i++) {
        memcpy(key + 1, &i, sizeof i);
        cluster_send_item(leader_of(GID)->store, ++cluster.next_token, &req);
        assert_int_equal(cluster_wait(&cluster, cluster.next_token)->err, TC_OK);
    }
    assert_int_equal(version_count(GID), 500);
    COMMAND(GID, GLOBAL_MARK, 1, .floor_ns = applied_ns());
    run_for(2000);
    assert_int_equal(version_count(GID), 0);
}

static void a_new_leader_finishes_a_purge_from_a_cold_disk(void **state) {
    (void)state;
    put_many(0);
    FENCE(GID, 1);
    put_many(MANY);
    const uint64_t cut_ns = applied_ns();
    cluster_put(&cluster, X, "kept");
    remove_item(Y);
    cluster.options.checkpoint_ms = 200;
    cluster.options.readers = 2;
    restart_stores();
    COMMAND(GID, GLOBAL_FENCE, 2, .member = MEMBER, .filling = true);
    COMMAND(GID, GLOBAL_FILL, 2, .floor_ns = cut_ns);
    run_for(100);
    COMMAND(GID, GLOBAL_SERVE, 2, .member = 0);
    assert_true(row.phase == GLOBAL_PURGING && response->unfinished);
    restart_stores();
    COMMAND(GID, GLOBAL_SERVE, 2, .member = 0);
    assert_true(row.phase == GLOBAL_SERVING && !response->unfinished);
    assert_true(item_count(GID) == 1 && version_count(GID) == 2);
    assert_string_equal(cluster_get(&cluster, X), "kept");
}

static void a_purge_deletes_derived_rows_and_lists_its_changes(void **state) {
    (void)state;
    struct index_schema s = index_schema_at(1);
    s.captures[s.capture_count++] = (struct index_capture){.id = 100, .old_images = true};
    for (uint64_t version = 0, i = 0; version == 0 && i < PATIENCE; i++, run_for(100))
        (void)index_set_schema(&cluster, leader_node(), GID, &s, &version);
    assert_non_null(leader_of(GID)->request.capture.row);
    index_put(&cluster, GID, ITEM("p", "a", "1", T(FUTURE)));
    index_put(&cluster, GID, ITEM("q", "a", "1", ",\"g\":{\"S\":\"x\"}"));
    FENCE(GID, 1);
    index_put(&cluster, GID, ITEM("p", "b", "2", T(FUTURE)));
    const uint64_t cut_ns = applied_ns();
    index_put(&cluster, GID, ITEM("p", "c", "3", T(FUTURE)));
    COMMAND(GID, GLOBAL_FENCE, 2, .member = MEMBER, .filling = true);
    COMMAND(GID, GLOBAL_FILL, 2, .floor_ns = cut_ns);
    run_for(1000);
    index_check_rows(&cluster, GID, 1);
    struct reference *reference = begin_reference("purged");
    replay_log(reference, GID);
    reference_free(reference);
}

static void items_expire_in_one_region_and_below_the_floor(void **state) {
    (void)state;
    char json[200];
    index_install_schema(&cluster, 1);
    const uint64_t expiry_s = wall_ns() / STORE_SECOND_NS + 3;
    (void)snprintf(json, sizeof json, ITEM("p", "a", "1", T("%" PRIu64)), expiry_s);
    index_put(&cluster, GID, json);
    index_put(&cluster, GID, ITEM("p", "ancient", "1", T("5")));
    FENCE(GID, 1);
    COMMAND(GID, GLOBAL_MARK, 1, .floor_ns = expiry_s * STORE_SECOND_NS - 1, .expires = true);
    assert_false(response->needs_floor);
    run_for(6000);
    COMMAND(GID, GLOBAL_MARK, 1, .floor_ns = wall_ns());
    run_for(2000);
    assert_true(response->needs_floor && item_count(GID) == 2);
    COMMAND(GID, GLOBAL_MARK, 1, .expires = true);
    run_for(2000);
    index_check_rows(&cluster, GID, 1);
    assert_int_equal(version_count(GID), 1);
    COMMAND(GID, GLOBAL_MARK, 1, .floor_ns = wall_ns(), .expires = true);
    run_for(1000);
    QUERY(GID);
    assert_false(response->needs_floor);
}

int sweep_tests(void) {
    const struct CMUnitTest tests[] = {
        GLOBAL_TEST(versions_at_the_floor_are_deleted_and_then_the_group_rests),
        GLOBAL_TEST(the_sweep_keeps_up_with_the_writes),
        GLOBAL_TEST(the_version_of_a_pending_write_stays),
        GLOBAL_TEST(the_longest_keys_need_several_entries),
        GLOBAL_TEST(a_new_leader_finishes_a_purge_from_a_cold_disk),
        GLOBAL_TEST(a_purge_deletes_derived_rows_and_lists_its_changes),
        GLOBAL_TEST(items_expire_in_one_region_and_below_the_floor),
    };
    return cmocka_run_group_tests_name("sweeps", tests, NULL, NULL);
}
