/* Splits, merges and recoveries of a global table's groups. */
#include "fixture.h"

#include "core/cluster/format_levels.h"
#include "engine/store/group/group.h"
#include "engine/store/store_import.h"

/* Stop the followers, and recover the group from its leader. */
static void recover_alone(void) {
    Tercet__Pb__RecoverRequest req = TERCET__PB__RECOVER_REQUEST__INIT;
    struct tc_buf out = {0};
    uint32_t lost[NODES];
    const int keep = leader_node();
    req.group_id = GID;
    req.store_uuid = proto_bytes(tc_slice(cluster.nodes[keep].uuid, STORE_UUID_BYTES));
    req.lost = lost;
    for (int n = (keep + 1) % NODES; n != keep; n = (n + 1) % NODES) {
        lost[req.n_lost++] = store__find(cluster.nodes[n].store, GID)->replica_id;
        cluster_stop(&cluster, n, /* power_loss= */ true);
    }
    cluster.nodes[SPARE].cut = true;
    restart_stores();
    for (int i = 0; i < PATIENCE && cluster_leader(&cluster) < 0; i++) {
        assert_int_equal(store_recover(cluster.nodes[keep].store, &req, &out), TC_OK);
        run_for(TICK_MS);
    }
    tc_buf_deinit(&out);
}

static void assert_reference_merges_alike(void) {
    struct reference *sides[2] = {begin_reference("left"), begin_reference("right")};
    for (uint64_t i = 0; i < 2; i++) {
        replay_log(sides[i], GID);
        assert_int_equal(reference_child(sides[i], LEFT + i), TC_OK);
        replay_log(sides[i], LEFT + i);
    }
    assert_int_equal(reference_merge(sides[0], sides[1], MERGED), TC_OK);
    replay_log(sides[0], MERGED);
    reference_free(sides[0]);
    reference_free(sides[1]);
}

static void versions_follow_their_items_and_no_group_becomes_suspect(void **state) {
    (void)state;
    const int leader = leader_node();
    FENCE(GID, 1);
    COMMAND(GID, GLOBAL_MARK, 1, .floor_ns = 10);
    for (int i = 0; i < 100; i++)
        cluster_put(&cluster, i, "a");
    split_group(leader);
    for (uint64_t child = LEFT; child <= RIGHT; child++) {
        QUERY(child);
        assert_true(row.floor_ns == 10 && !row.suspect);
        assert_in_range(version_count(child), 1, 99);
        assert_int_equal(version_count(child), item_count(child));
    }
    COMMAND(RIGHT, GLOBAL_MARK, 1, .floor_ns = 20);
    merge_children(leader);
    QUERY(MERGED);
    assert_true(row.floor_ns == 20 && !row.suspect && row.phase == GLOBAL_SERVING);
    assert_true(version_count(MERGED) == 100 && item_count(MERGED) == 100);
    assert_reference_merges_alike();
}

static void a_merge_with_a_regional_group_is_suspect(void **state) {
    for (uint64_t fenced = LEFT; fenced <= RIGHT; fenced++) {
        const int leader = leader_node();
        split_group(leader);
        FENCE(fenced, 1);
        merge_children(leader);
        QUERY(MERGED);
        assert_true(row.epoch == 1 && row.suspect && row.recovered_ns == 0);
        assert_reference_merges_alike();
        global_teardown(state);
        global_setup(state);
    }
}

static void report_archived(uint64_t group_id) {
    struct replica *r = leader_of(group_id);
    struct paxos_event ev = {.type = PAXOS_EV_ARCHIVED, .index = r->data.applied.index};
    assert_int_equal(store__group_step(r, &ev), TC_OK);
}

static void a_group_is_archived_only_with_all_its_ancestors(void **state) {
    (void)state;
    cluster.options.archive_required = true;
    restart_stores();
    const int leader = leader_node();
    FENCE(GID, 1);
    assert_true(response->archived < response->position->index);
    assert_int_equal(leader_of(GID)->archive.urgent_index, response->position->index);
    split_group(leader);
    merge_children(leader);
    const uint64_t order[] = {MERGED, LEFT, RIGHT, GID};
    for (size_t i = 0; i < 4; i++) {
        report_archived(order[i]);
        QUERY(MERGED);
        assert_int_equal(response->archived, order[i] == GID ? response->position->index : 0);
    }
}

static void a_replacement_cannot_lead_before_the_ancestors_are_archived(void **state) {
    (void)state;
    cluster.options.archive_required = true;
    restart_stores();
    const int leader = leader_node();
    FENCE(GID, 1);
    split_group(leader);
    report_archived(LEFT);
    cluster_stop(&cluster, (leader + 1) % NODES, /* power_loss= */ true);
    for (uint64_t version = 3; version < 60; version++, run_for(1000))
        cluster_report_directory(&cluster, version);
    const struct replica *spare = store__find(cluster.nodes[SPARE].store, LEFT);
    assert_non_null(spare);
    assert_int_equal(spare->state, REPLICA_LOG);
    assert_int_equal(leader_of(LEFT)->heal.live_logs, NODES);
    report_archived(GID);
    run_for(10000);
    assert_int_equal(spare->state, REPLICA_OK);
}

static void a_lock_from_before_a_recovery_keeps_its_time_and_delays_the_fence(void **state) {
    (void)state;
    FENCE(GID, 1);
    injected_error = TC_EUNAVAILABLE; /* the leader cannot resolve locks by itself */
    struct attempt old = begin_attempt(1, 1);
    prepare_write(&old, X, "old");
    const uint64_t last_ns = leader_of(GID)->group.time.applied_ns;
    recover_alone();
    QUERY(GID);
    assert_true(row.suspect && row.recovered_ns == last_ns);
    cluster_put(&cluster, HOME, "a");
    struct attempt recent = begin_attempt(2, 2);
    prepare_write(&recent, Y, "recent");
    restart_stores();
    COMMAND(GID, GLOBAL_MARK, 1, .floor_ns = wall_ns());
    FENCE(GID, 2);
    assert_true(response->unfinished && row.epoch == 1 && row.suspect);
    finish_attempt(&recent);
    assert_true(version_ns(GID, Y) > version_ns(GID, HOME));
    prepare_write(&recent, Y, "delays nothing");
    finish_attempt(&old);
    assert_int_equal(version_ns(GID, X), last_ns + 1);
    FENCE(GID, 2);
    assert_true(!response->unfinished && row.epoch == 2 && !row.suspect);
}

static void a_recovered_lock_with_a_time_keeps_it(void **state) {
    (void)state;
    raise_level(FORMAT_LEVEL_DELAYED_VERSIONS);
    FENCE(GID, 1);
    injected_error = TC_EUNAVAILABLE;
    struct attempt a = begin_attempt(1, 1);
    prepare_write(&a, X, "old");
    const uint64_t locked_ns = leader_of(GID)->group.time.applied_ns;
    cluster_put(&cluster, Y, "later");
    recover_alone();
    QUERY(GID);
    COMMAND(GID, GLOBAL_MARK, 1, .floor_ns = wall_ns());
    finish_attempt(&a);
    assert_int_equal(version_ns(GID, X), locked_ns);
}

static void a_recovered_lock_whose_primary_was_deleted_stops_delaying_the_fence(void **state) {
    (void)state;
    FENCE(GID, 1);
    injected_error = TC_EUNAVAILABLE;
    struct attempt old = begin_attempt(1, 1);
    prepare_write(&old, X, "old");
    recover_alone();
    FENCE(GID, 2);
    assert_true(response->unfinished);
    injected_error = TC_ENOTFOUND;
    for (int i = 0; i < PATIENCE && response->unfinished; i++) {
        run_for(1000);
        FENCE(GID, 2);
    }
    assert_true(row.epoch == 2 && item_count(GID) == 0);
}

static void children_inherit_a_recovery_only_in_its_epoch(void **state) {
    (void)state;
    FENCE(GID, 1);
    const uint64_t last_ns = response->position->time_ns;
    recover_alone();
    const int leader = leader_node();
    split_group(leader);
    for (uint64_t child = LEFT; child <= RIGHT; child++) {
        QUERY(child);
        assert_true(row.suspect && row.recovered_ns == last_ns);
        FENCE(child, 2);
    }
    merge_children(leader);
    QUERY(MERGED);
    assert_true(row.epoch == 2 && !row.suspect);
}

struct archived_rows {
    struct reference *from;
    struct tc_buf key;
};

static tc_err next_archived_row(void *user, struct tc_slice *ret_key, struct tc_slice *ret_value) {
    struct archived_rows *rows = user;
    TC_TRY(reference_next(rows->from, &rows->key, ret_value));
    *ret_key = tc_buf_slice(&rows->key);
    return TC_OK;
}

static void a_restored_group_is_suspect_as_of_its_last_entry(void **state) {
    (void)state;
    FENCE(GID, 1);
    const uint64_t last_ns = response->position->time_ns;
    struct archived_rows rows = {.from = begin_reference("archive")};
    replay_log(rows.from, GID);
    run_for(1000);
    const struct store_import in = {.partition = leader_of(GID)->desc->partition,
                                    .table = "things",
                                    .at = reference_mark(rows.from),
                                    .hlc_ns = wall_ns(),
                                    .applied_ns = reference_times(rows.from).newest_ns,
                                    .next = next_archived_row,
                                    .user = &rows};
    assert_int_equal(store_import(cluster.nodes[SPARE].store, &in), TC_OK);
    reference_free(rows.from);
    tc_buf_deinit(&rows.key);
    for (int n = 0; n < NODES; n++)
        cluster_stop(&cluster, n, /* power_loss= */ true);
    restart_stores();
    run_for(10000);
    assert_true(leader_of(GID)->group.replication.row.suspect); /* logged without any request */
    QUERY(GID);
    assert_true(row.suspect && row.recovered_ns == last_ns);
}

int lineage_tests(void) {
    const struct CMUnitTest tests[] = {
        GLOBAL_TEST(versions_follow_their_items_and_no_group_becomes_suspect),
        GLOBAL_TEST(a_merge_with_a_regional_group_is_suspect),
        GLOBAL_TEST(a_group_is_archived_only_with_all_its_ancestors),
        GLOBAL_TEST(a_replacement_cannot_lead_before_the_ancestors_are_archived),
        GLOBAL_TEST(a_lock_from_before_a_recovery_keeps_its_time_and_delays_the_fence),
        GLOBAL_TEST(a_recovered_lock_whose_primary_was_deleted_stops_delaying_the_fence),
        GLOBAL_TEST(a_recovered_lock_with_a_time_keeps_it),
        GLOBAL_TEST(children_inherit_a_recovery_only_in_its_epoch),
        GLOBAL_TEST(a_restored_group_is_suspect_as_of_its_last_entry),
    };
    return cmocka_run_group_tests_name("lineage", tests, NULL, NULL);
}
