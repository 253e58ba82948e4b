/* A split and a merge on three stores: snapshots during a split, rejected requests, a crash between
 * seal and merge, and a store without the right group. The simulator (tests/sim/store) checks what
 * clients see under faults. */
#include "cluster.h"
#include "merge_fixture.h"

#include "engine/store/group/group.h"
#include "engine/store/replica/replica.h"

#include <stdlib.h>

enum {
    KEYS = 40,
    MANY_KEYS = 700,
};

static struct cluster cluster;

static int setup_unsplit(void **state) {
    struct store_options o = store_options_default();
    o.segment_bytes = 4u << 20;
    o.wal_max_bytes = 64u << 20;
    o.checkpoint_ms = 300;
    o.lease_ms = 300;
    o.archive_required = false;
    cluster_init(&cluster, 23, &o);
    cluster_create_group(&cluster);
    (void)cluster_wait_leader(&cluster);
    for (int k = 0; k < KEYS; k++)
        cluster_put(&cluster, k, "v");
    *state = &cluster;
    return 0;
}

static int setup(void **state) {
    (void)setup_unsplit(state);
    wait_split(*state);
    cluster_run(*state, STEP_MS); /* a heartbeat gives the children's leaders their leases */
    return 0;
}

static int teardown(void **state) {
    cluster_deinit(*state);
    return 0;
}

/* ---- the split */

/* The contents of a snapshot are never applied as entries, so halves that were built from the old
 * B-tree lack them and must be discarded. */
static void a_snapshot_discards_the_prepared_halves(void **state) {
    struct cluster *c = *state;
    int behind = (cluster_leader(c) + 1) % NODES;
    for (int i = 0; i < PATIENCE && request_split(c, behind, /* ahead= */ true) != TC_OK; i++)
        cluster_run(c, STEP_MS);
    c->nodes[behind].cut = true;
    for (int k = KEYS; k < MANY_KEYS; k++)
        cluster_put(c, k, "v");
    for (int s = 0; s < 40; s++) { /* request ids expire, and the others trim their logs */
        assert_int_equal(request_split(c, behind, /* ahead= */ true), TC_OK);
        cluster_run(c, 1000);
    }
    c->nodes[behind].cut = false;
    cluster_run(c, 8000);
    assert_int_equal(store_counters(c->nodes[behind].store)->snapshots_installed, 1);
    wait_split(c);
    for (int n = 0; n < NODES; n++)
        assert_int_equal(items_of(c, n, LEFT) + items_of(c, n, RIGHT), MANY_KEYS);
}

/* Healing may create a child on a store that has not applied the SPLIT yet. */
static void abandoned_halves_do_not_take_the_files_of_a_new_replica(void **state) {
    struct cluster *c = *state;
    for (int i = 0; i < PATIENCE && request_split(c, 0, /* ahead= */ true) != TC_OK; i++)
        cluster_run(c, STEP_MS);
    cluster_create_group_as(c, LEFT);
    cluster_run(c, 40000);
    cluster_stop(c, 0, /* power_loss= */ false);
    cluster_start(c, 0);
    assert_true(state_is(c, 0, LEFT, "ok"));
}

static void a_child_may_be_deleted_while_it_waits_for_its_half(void **state) {
    struct cluster *c = *state;
    const int n = cluster_leader(c);
    c->disk_max_ms = 40;
    for (int i = 0; i < PATIENCE && request_split(c, n, /* ahead= */ false) != TC_OK; i++)
        cluster_run(c, STEP_MS);
    for (int i = 0; i < PATIENCE && !state_is(c, n, RIGHT, "building"); i++)
        cluster_run(c, 1);
    assert_true(state_is(c, n, LEFT, "building"));
    assert_int_equal(store_delete_replica(c->nodes[n].store, LEFT), TC_OK);
    wait_state(c, n, RIGHT, "ok");
    cluster_run(c, 1000);
    assert_int_equal(items_of(c, n, RIGHT), items_of(c, (n + 1) % NODES, RIGHT));
}

/* ---- rejected requests */

static void invalid_seals_and_merges_are_rejected(void **state) {
    struct cluster *c = *state;
    int l = leader_of(c, LEFT), r = leader_of(c, RIGHT);
    assert_int_equal(request_seal(c, r, 0, MERGED, NULL), TC_EINVAL);
    assert_int_equal(request_seal(c, r, LEFT, 0, NULL), TC_EINVAL);
    assert_int_equal(request_seal(c, r, RIGHT, MERGED, NULL), TC_EINVAL);
    assert_int_equal(request_seal(c, r, LEFT, GID, NULL), TC_EEXISTS);
    assert_int_equal(request_seal(c, r, 99, MERGED, NULL), TC_ENOTALIGNED);
    assert_int_equal(request_seal(c, r, GID, MERGED, NULL), TC_EINVAL); /* not adjacent */
    assert_int_equal(request_seal(c, (r + 1) % NODES, LEFT, MERGED, NULL), TC_ENOTLEADER);
    assert_int_equal(request_seal(c, SPARE, LEFT, MERGED, NULL), TC_ENOTFOUND);
    assert_int_equal(request_merge(c, l, 99, MERGED, NULL), TC_ENOTALIGNED);
    assert_int_equal(request_merge(c, l, GID, MERGED, NULL), TC_EINVAL);
    assert_int_equal(request_merge(c, l, RIGHT, RIGHT, NULL), TC_EINVAL);
    assert_int_equal(request_merge(c, l, RIGHT, MERGED, NULL), TC_EBUSY); /* not sealed */
    assert_int_equal(request_merge(c, (l + 1) % NODES, RIGHT, MERGED, NULL), TC_ENOTLEADER);
}

static void a_seal_permits_only_its_own_merge(void **state) {
    struct cluster *c = *state;
    wait_sealed(c);
    int l = leader_of(c, LEFT), r = leader_of(c, RIGHT);
    assert_int_equal(request_seal(c, r, LEFT, MERGED, NULL), TC_OK);
    assert_int_equal(request_seal(c, r, LEFT, 30, NULL), TC_EEXISTS);
    assert_int_equal(request_merge(c, l, RIGHT, 30, NULL), TC_EEXISTS);
    assert_int_equal(store_delete_replica(c->nodes[r].store, RIGHT), TC_EBUSY);
    wait_merged(c);
    l = leader_of(c, LEFT);
    assert_int_equal(request_merge(c, l, RIGHT, MERGED, NULL), TC_OK);
    assert_int_equal(request_merge(c, l, RIGHT, 30, NULL), TC_EEXISTS);
}

/* ---- completed merges */

static void assert_merged(struct cluster *c) {
    for (int n = 0; n < NODES; n++) {
        wait_state(c, n, MERGED, "ok");
        assert_int_equal(items_of(c, n, MERGED), KEYS);
    }
    assert_true(leader_of(c, MERGED) >= 0);
}

/* Both parents are kept until their request ids have expired. */
static void parents_are_kept_until_request_ids_expire(void **state) {
    struct cluster *c = *state;
    wait_sealed(c);
    wait_merged(c);
    assert_merged(c);
    for (int n = 0; n < NODES; n++) {
        assert_int_equal(store_delete_replica(c->nodes[n].store, LEFT), TC_EBUSY);
        assert_int_equal(store_delete_replica(c->nodes[n].store, RIGHT), TC_EBUSY);
    }
    cluster_run(c, 31000);
    for (int n = 0; n < NODES; n++) {
        assert_int_equal(store_delete_replica(c->nodes[n].store, LEFT), TC_OK);
        assert_int_equal(store_delete_replica(c->nodes[n].store, RIGHT), TC_OK);
    }
    cluster_stop(c, 0, /* power_loss= */ true);
    cluster_start(c, 0);
    cluster_run(c, 2000);
    assert_merged(c);
}

/* All nodes lose power between the seal and the merge. The group stays sealed and is merged
 * afterwards. */
static void a_seal_survives_power_loss_on_all_nodes(void **state) {
    struct cluster *c = *state;
    wait_sealed(c);
    for (int n = 0; n < NODES; n++)
        cluster_stop(c, n, /* power_loss= */ true);
    for (int n = 0; n < NODES; n++)
        cluster_start(c, n);
    cluster_run(c, 2000);
    wait_merged(c);
    assert_merged(c);
}

/* A leader whose store lacks the right group cannot merge, but a leader on another store can. */
static void a_leader_without_the_right_side_does_not_merge(void **state) {
    struct cluster *c = *state;
    int l = leader_of(c, LEFT);
    assert_int_equal(store_delete_replica(c->nodes[l].store, RIGHT), TC_OK);
    cluster_run(c, 2000);
    wait_sealed(c);
    assert_int_equal(request_merge(c, leader_of(c, LEFT), RIGHT, MERGED, NULL), TC_ENOTALIGNED);
    Tercet__Pb__TransferRequest req = TERCET__PB__TRANSFER_REQUEST__INIT;
    struct tc_buf out = {0};
    req.group_id = LEFT;
    assert_int_equal(store_transfer(c->nodes[l].store, &req, &out), TC_OK);
    tc_buf_deinit(&out);
    cluster_run(c, 2000);
    assert_int_not_equal(leader_of(c, LEFT), l);
    wait_merged(c);
    /* That store lacks the right group's request ids, so it does not join the merged group until
     * they have expired. */
    cluster_run(c, 20000);
    assert_true(state_is(c, l, MERGED, "building"));
    c->nodes[l].cut = true;
    cluster_run(c, 12000);
    assert_true(state_is(c, l, MERGED, "installing")); /* waiting for a snapshot is not damage */
    c->nodes[l].cut = false;
    assert_merged(c);
}

/* The merged group may be split at the same key again, and its left child moved to this store. */
static void only_its_own_left_side_keeps_a_sealed_group(void **state) {
    struct cluster *c = *state;
    struct store *s = c->nodes[0].store;
    wait_sealed(c);
    cluster_run(c, 1000);
    const Tercet__Pb__CreateReplicaRequest *left = store__find(s, LEFT)->desc;
    Tercet__Pb__Partition same_range = *left->partition;
    Tercet__Pb__CreateReplicaRequest later = TERCET__PB__CREATE_REPLICA_REQUEST__INIT;
    same_range.group_id = MERGED + 1;
    later.partition = &same_range;
    later.replica_id = left->replica_id;
    later.table_name = left->table_name;
    assert_int_equal(store_create_replica(s, &later), TC_OK);
    assert_int_equal(store_delete_replica(s, RIGHT), TC_EBUSY);
    assert_int_equal(store_delete_replica(s, LEFT), TC_OK);
    assert_int_equal(store_delete_replica(s, RIGHT), TC_OK);
}

static bool all_are_building(struct cluster *c) {
    for (int n = 0; n < NODES; n++)
        if (!state_is(c, n, MERGED, "building"))
            return false;
    return true;
}

static void merge_while_checkpoints_hang(struct cluster *c) {
    wait_sealed(c);
    cluster_run(c, 1000);
    const int l = leader_of(c, LEFT);
    assert_int_equal(cluster_enable_ttl(c, l, LEFT), TC_EBUSY); /* an entry to checkpoint */
    for (int i = 0; i < PATIENCE && !all_are_building(c); i++) {
        if (request_merge(c, l, RIGHT, MERGED, NULL) == TC_OK)
            c->jobs_hang = true;
        cluster_run(c, STEP_MS);
    }
    assert_true(all_are_building(c));
}

static void a_merge_outlasts_damage_to_a_left_replica(void **state) {
    struct cluster *c = *state;
    merge_while_checkpoints_hang(c);
    struct store *follower = c->nodes[(leader_of(c, LEFT) + 1) % NODES].store;
    store__replica_damaged(store__find(follower, LEFT), "a page is unreadable");
    c->jobs_hang = false;
    cluster_run(c, 35000);
    assert_merged(c);
}

/* Nothing can repair that replica any more, so it never applies its MERGE. */
static void a_damaged_parent_is_released_once_the_merged_group_has_its_data(void **state) {
    struct cluster *c = *state;
    merge_while_checkpoints_hang(c);
    const int n = (leader_of(c, LEFT) + 1) % NODES;
    store__replica_damaged(store__find(c->nodes[n].store, LEFT), "a page is unreadable");
    store__replica_request_snapshot(store__find(c->nodes[n].store, MERGED), "its build failed");
    c->nodes[n].cut = true;
    c->jobs_hang = false;
    cluster_run(c, 35000);
    for (int i = 1; i < NODES; i++)
        assert_int_equal(store_delete_replica(c->nodes[(n + i) % NODES].store, LEFT), TC_OK);
    assert_int_equal(store_delete_replica(c->nodes[n].store, LEFT), TC_EBUSY);
    c->nodes[n].cut = false;
    assert_merged(c);
    assert_int_equal(store_delete_replica(c->nodes[n].store, LEFT), TC_OK);
}

/* If every store gave up its own build, none of them could send a snapshot. */
static void a_merge_outlasts_slow_checkpoints_on_all_nodes(void **state) {
    struct cluster *c = *state;
    merge_while_checkpoints_hang(c);
    cluster_run(c, 35000);
    c->jobs_hang = false;
    cluster_run(c, 2000);
    assert_merged(c);
}

static void no_store_gives_up_its_build_without_a_leader(void **state) {
    struct cluster *c = *state;
    merge_while_checkpoints_hang(c);
    struct store *follower = c->nodes[(leader_of(c, RIGHT) + 1) % NODES].store;
    store__replica_damaged(store__find(follower, RIGHT), "a page is unreadable");
    cluster_run(c, 40000);
    assert_true(all_are_building(c));
    c->jobs_hang = false;
    cluster_run(c, 2000);
    assert_merged(c);
}

static void stall_right(struct cluster *c, int n, uint64_t ms) {
    struct replica *right = store__find(c->nodes[n].store, RIGHT);
    right->data.stalled = true;
    right->data.checkpoint.retry_ns = store__now_ns(right->store) + ms * STORE_MS_NS;
}

/* Keep one right replica from applying its SEAL for `ms`, and return how many snapshots its store
 * needed. */
static uint64_t merge_with_lagging_right(struct cluster *c, uint64_t ms) {
    int n = 0;
    while (n == leader_of(c, LEFT) || n == leader_of(c, RIGHT))
        n++;
    cluster_run(c, 3000);
    stall_right(c, n, ms);
    wait_sealed(c);
    wait_merged(c);
    cluster_run(c, 29000);
    assert_true(state_is(c, n, MERGED, "building"));
    assert_merged(c);
    return store_counters(c->nodes[n].store)->snapshots_installed;
}

static void a_right_replica_gets_time_to_catch_up(void **state) {
    assert_int_equal(merge_with_lagging_right(*state, 33000), 0);
}

static void a_right_replica_that_stays_behind_is_given_up(void **state) {
    assert_int_equal(merge_with_lagging_right(*state, 600000), 1);
}

/* Merge while both other right replicas lag, write enough for a trim, and return the leader. */
static int merge_on_one_store(struct cluster *c) {
    cluster_run(c, 3000);
    const int l = leader_of(c, LEFT);
    for (int i = 1; i < NODES; i++)
        stall_right(c, (l + i) % NODES, 600000);
    wait_sealed(c);
    wait_merged(c);
    cluster_run(c, 1000);
    for (int k = KEYS; k < MANY_KEYS; k++)
        put_in_group(c, l, MERGED, k);
    cluster_run(c, 1000);
    return l;
}

static void builds_resume_when_the_only_copy_goes_down(void **state) {
    struct cluster *c = *state;
    const int l = merge_on_one_store(c);
    c->jobs_hang = true; /* no snapshot completes */
    cluster_run(c, 36000);
    cluster_stop(c, l, /* power_loss= */ true);
    c->jobs_hang = false;
    for (int i = 1; i < NODES; i++) {
        assert_true(state_is(c, (l + i) % NODES, MERGED, "installing"));
        stall_right(c, (l + i) % NODES, 0);
    }
    cluster_run(c, 30000);
    assert_true(leader_of(c, MERGED) >= 0);
    for (int i = 1; i < NODES; i++)
        assert_int_equal(items_of(c, (l + i) % NODES, MERGED), MANY_KEYS);
    put_in_group(c, leader_of(c, MERGED), MERGED, 0);
}

/* Fill `segments` of the 16 in each log, merge, and return true if a waiting replica has trimmed.
 */
static bool trims_in_a_log_of(struct cluster *c, uint64_t segments) {
    static char value[256 << 10];
    memset(value, 'v', sizeof value - 1);
    for (int n = 0; n < NODES; n++) {
        const struct store *s = c->nodes[n].store;
        while (wal_space(s->wal).used_bytes < segments * s->options.segment_bytes)
            cluster_put(c, 0, value);
    }
    wait_split(c);
    const struct store *s = c->nodes[(merge_on_one_store(c) + 1) % NODES].store;
    const struct replica *merged = store__find(s, MERGED);
    assert_true(wal_space(s->wal).pressure);
    return merged->status.base.index > merged->desc->base_index;
}

static void a_filling_log_spares_a_waiting_replica(void **state) {
    assert_false(trims_in_a_log_of(*state, 12));
}

static void a_waiting_replica_trims_before_writes_are_rejected(void **state) {
    assert_true(trims_in_a_log_of(*state, 13));
}

/* The parents lack the trimmed writes, so the B-tree must not claim to include them. */
static void a_tree_built_after_a_trim_is_not_trusted_by_a_restart(void **state) {
    struct cluster *c = *state;
    const int n = (merge_on_one_store(c) + 1) % NODES;
    struct replica *merged = store__find(c->nodes[n].store, MERGED);
    struct paxos_event trim = {.type = PAXOS_EV_TRIM, .index = paxos_trim_max(merged->paxos)};
    assert_int_equal(store__group_step(merged, &trim), TC_OK); /* as when the log fills up */
    c->nodes[n].cut = true;
    stall_right(c, n, 0);
    cluster_run(c, 3000);
    assert_true(state_is(c, n, MERGED, "installing"));
    assert_int_equal(store_counters(c->nodes[n].store)->damage_found, 0);
    cluster_stop(c, n, /* power_loss= */ false);
    cluster_start(c, n);
    c->nodes[n].cut = false;
    cluster_run(c, 10000);
    wait_state(c, n, MERGED, "ok");
    assert_int_equal(items_of(c, n, MERGED), MANY_KEYS);
    assert_int_equal(store_counters(c->nodes[n].store)->damage_found, 0);
}

/* Both have the same start key, and memds keeps the partition with the higher epoch. */
static void the_merged_epoch_exceeds_one_that_was_being_saved(void **state) {
    struct cluster *c = *state;
    wait_sealed(c);
    cluster_run(c, 1000);
    int l = leader_of(c, LEFT);
    c->nodes[l].saves_hang = true;
    for (int i = 0; i < 2; i++) {
        assert_int_equal(cluster_enable_ttl(c, l, LEFT), TC_EBUSY);
        cluster_run(c, STEP_MS);
    }
    (void)request_merge(c, l, RIGHT, MERGED, NULL);
    c->nodes[l].saves_hang = false;
    wait_merged(c);
    Tercet__Pb__NodeInfoReply *info = cluster_info(c, l);
    assert_in_range(replica_of(info, MERGED)->partition->epoch,
                    replica_of(info, LEFT)->partition->epoch + 1, UINT32_MAX);
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
}

int merge_tests(void);

int merge_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_snapshot_discards_the_prepared_halves, setup_unsplit,
                                        teardown),
        cmocka_unit_test_setup_teardown(abandoned_halves_do_not_take_the_files_of_a_new_replica,
                                        setup_unsplit, teardown),
        cmocka_unit_test_setup_teardown(a_child_may_be_deleted_while_it_waits_for_its_half,
                                        setup_unsplit, teardown),
        cmocka_unit_test_setup_teardown(invalid_seals_and_merges_are_rejected, setup, teardown),
        cmocka_unit_test_setup_teardown(a_seal_permits_only_its_own_merge, setup, teardown),
        cmocka_unit_test_setup_teardown(only_its_own_left_side_keeps_a_sealed_group, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(parents_are_kept_until_request_ids_expire, setup, teardown),
        cmocka_unit_test_setup_teardown(a_seal_survives_power_loss_on_all_nodes, setup, teardown),
        cmocka_unit_test_setup_teardown(a_merge_outlasts_slow_checkpoints_on_all_nodes, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(no_store_gives_up_its_build_without_a_leader, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_right_replica_gets_time_to_catch_up, setup, teardown),
        cmocka_unit_test_setup_teardown(a_right_replica_that_stays_behind_is_given_up, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(builds_resume_when_the_only_copy_goes_down, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_tree_built_after_a_trim_is_not_trusted_by_a_restart,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(a_filling_log_spares_a_waiting_replica, setup_unsplit,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_waiting_replica_trims_before_writes_are_rejected,
                                        setup_unsplit, teardown),
        cmocka_unit_test_setup_teardown(
            a_damaged_parent_is_released_once_the_merged_group_has_its_data, setup, teardown),
        cmocka_unit_test_setup_teardown(a_merge_outlasts_damage_to_a_left_replica, setup, teardown),
        cmocka_unit_test_setup_teardown(the_merged_epoch_exceeds_one_that_was_being_saved, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_leader_without_the_right_side_does_not_merge, setup,
                                        teardown),
    };
    return cmocka_run_group_tests_name("merge", tests, NULL, NULL);
}
