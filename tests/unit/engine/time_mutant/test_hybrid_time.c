/* Hybrid time across restarts and snapshots. Each scenario must hold for the real code and fail
 * with its mutant. */
#include "base/mutant.h"
#include "cluster.h"

#include "base/assert.h"
#include "engine/store/group/group.h"
#include "engine/store/replica/replica.h"
#include "engine/store/store_import.h"
#include "env/fs.h"

#define SECOND_NS UINT64_C(1000000000)
#define HOUR_NS   (3600 * SECOND_NS)
#define OUTAGE_NS (40 * 24 * HOUR_NS)

static struct cluster *start_cluster(const char *mutant, uint32_t format_level) {
    static struct cluster c;
    struct store_options o = store_options_default();
    o.archive_required = false;
    o.segment_bytes = 4 << 20;
    o.wal_max_bytes = 64 << 20;
    o.checkpoint_ms = 200;
    o.checkpoint_bytes = 16 << 10;
    o.dead_ms = 0;
    tc_mutant = mutant;
    cluster_init(&c, 5, &o);
    c.format_level = format_level;
    cluster_report_directory(&c, 1);
    cluster_create_group(&c);
    cluster_put(&c, 1, "first");
    return &c;
}

static struct replica *replica_on(struct cluster *c, int n) {
    return store__find(c->nodes[n].store, GID);
}

static uint64_t log_time_ns(struct cluster *c) {
    return replica_on(c, cluster_wait_leader(c))->group.time.applied_ns;
}

/* Write an item and return the hybrid time of its entry. */
static uint64_t write_time_ns(struct cluster *c) {
    cluster_put(c, 2, "value");
    return replica_on(c, cluster_leader(c))->group.time.last_write_ns;
}

static uint64_t true_time_ns(struct cluster *c) {
    return tc_clock_wall(&c->clock.clock).unix_ns;
}

static void stop_all(struct cluster *c) {
    for (int n = 0; n < NODES; n++)
        cluster_stop(c, n, /* power_loss= */ true);
}

static void start_all(struct cluster *c) {
    for (int n = 0; n < NODES; n++)
        cluster_start(c, n);
}

static void make_leader(struct cluster *c, int n) {
    for (int tries = 0; tries < 50 && cluster_wait_leader(c) != n; tries++) {
        TC_IGNORE(store_drain(c->nodes[cluster_leader(c)].store));
        cluster_run(c, 500);
    }
    assert_int_equal(cluster_leader(c), n);
}

/* Write, wait until the request ids have expired, and trim the logs as a full WAL would. */
static uint64_t write_and_trim(struct cluster *c) {
    for (int i = 0; i < 300; i++)
        cluster_put(c, i, "some value");
    uint64_t time_ns = write_time_ns(c);
    uint64_t index = replica_on(c, cluster_leader(c))->data.applied.index;
    cluster_run(c, 35000);
    for (int n = 0; n < NODES; n++) {
        struct paxos_event trim = {.type = PAXOS_EV_TRIM, .index = index};
        if (c->nodes[n].store == NULL)
            continue;
        assert_int_equal(store__group_step(replica_on(c, n), &trim), TC_OK);
        assert_int_equal(replica_on(c, n)->status.base.index, index);
    }
    cluster_run(c, 1000);
    return time_ns;
}

/* ---- time never falls */

static bool rises_after_restart(const char *mutant) {
    struct cluster *c = start_cluster(mutant, 3);
    uint64_t before_ns = write_and_trim(c);
    stop_all(c);
    c->clock.wall_offset_ns -= HOUR_NS;
    start_all(c);
    bool rises = write_time_ns(c) > before_ns;
    cluster_deinit(c);
    return rises;
}

static void time_rises_after_a_restart_with_a_trimmed_log(void **state) {
    (void)state;
    assert_true(rises_after_restart(NULL));
    assert_false(rises_after_restart("checkpoint-without-time"));
}

static bool rises_after_snapshot(const char *mutant, uint32_t format_level) {
    struct cluster *c = start_cluster(mutant, format_level);
    int behind = (cluster_leader(c) + 1) % NODES;
    cluster_stop(c, behind, /* power_loss= */ true);
    uint64_t before_ns = write_and_trim(c);
    cluster_start(c, behind);
    cluster_run(c, 8000);
    assert_int_equal(store_counters(c->nodes[behind].store)->snapshots_installed, 1);
    stop_all(c);
    c->clock.wall_offset_ns -= HOUR_NS;
    cluster_start(c, behind);
    cluster_start(c, (behind + 1) % NODES);
    make_leader(c, behind);
    bool rises = write_time_ns(c) > before_ns;
    cluster_deinit(c);
    return rises;
}

static void time_rises_on_a_replica_that_installed_a_snapshot(void **state) {
    (void)state;
    assert_true(rises_after_snapshot(NULL, 3));
    assert_true(rises_after_snapshot(NULL, 2));
    assert_false(rises_after_snapshot("snapshot-without-time", 3));
}

/* The previous release must be able to open the B-tree until the upgrade is finalized. */
static void a_stamp_has_no_time_below_level_3(void **state) {
    (void)state;
    for (uint32_t level = 2; level <= 3; level++) {
        struct cluster *c = start_cluster(NULL, level);
        cluster_run(c, 2000);
        struct btree_stamp stamp = lsm_durable_stamp(replica_on(c, 0)->tree);
        assert_int_equal(stamp.blob.data[0], level == 3 ? 4 : 1);
        cluster_deinit(c);
    }
}

static void a_log_whose_time_falls_is_applied_and_reported(void **state) {
    (void)state;
    struct cluster *c = start_cluster(NULL, 3);
    uint64_t before_ns = write_time_ns(c);
    c->clock.wall_offset_ns -= HOUR_NS;
    cluster_run(c, 1000);
    tc_mutant = "entry-ignores-log-time";
    cluster_put(c, 3, "earlier");
    tc_mutant = NULL;
    cluster_run(c, 1000);
    for (int n = 0; n < NODES; n++)
        assert_int_equal(store_counters(c->nodes[n].store)->time_regressions, 1);
    stop_all(c);
    start_all(c);
    assert_true(write_time_ns(c) > before_ns);
    assert_string_equal(cluster_get(c, 3), "earlier");
    cluster_assert_equal(c);
    cluster_deinit(c);
}

/* ---- the first entries after an outage carry the current time */

static tc_err scrub_mark(struct cluster *c, int n, uint64_t group_id) {
    uint64_t token = ++c->next_token;
    store_scrub_mark(c->nodes[n].store, token, group_id, /* unhurried= */ false);
    return cluster_wait(c, token)->err;
}

static void first_entries_after_an_outage_have_the_current_time(void **state) {
    (void)state;
    for (int mark = 0; mark < 2; mark++) {
        struct cluster *c = start_cluster(NULL, 3);
        struct op put = {.op = TERCET__PB__ITEM_OP__ITEM_PUT, .key = 2, .value = "value"};
        stop_all(c);
        c->clock.wall_offset_ns += OUTAGE_NS;
        uint64_t started_ns = true_time_ns(c);
        start_all(c);
        tc_err err = TC_EBUSY;
        for (int tries = 0; tries < 50 && err != TC_OK; tries++) {
            int leader = cluster_wait_leader(c);
            err = mark ? scrub_mark(c, leader, GID) : cluster_do(c, leader, &put);
            cluster_run(c, 20);
        }
        assert_int_equal(err, TC_OK);
        assert_true(log_time_ns(c) >= started_ns);
        cluster_deinit(c);
    }
}

/* Earlier releases could place two replicas of a group in two stores of the same process. */
static void a_quorum_inside_one_process_takes_writes_after_a_restart(void **state) {
    (void)state;
    struct cluster *c = start_cluster(NULL, 3);
    c->first_two_share_a_process = true;
    cluster_report_directory(c, 2);
    stop_all(c);
    cluster_start(c, 0);
    cluster_start(c, 1);
    uint64_t started_ns = true_time_ns(c);
    assert_true(write_time_ns(c) > started_ns);
    cluster_deinit(c);
}

static void split_group(struct cluster *c, int leader) {
    Tercet__Pb__SplitRequest req = TERCET__PB__SPLIT_REQUEST__INIT;
    struct tc_buf key = {0}, out = {0};
    cluster_make_key(&key, 1);
    req.group_id = GID;
    req.key = (ProtobufCBinaryData){.len = key.len, .data = key.data};
    req.left_group_id = GID + 1;
    req.right_group_id = GID + 2;
    for (int tries = 0; tries < 50; tries++) {
        TC_IGNORE(store_split(c->nodes[leader].store, &req, &out));
        cluster_run(c, 100);
    }
    tc_buf_deinit(&key);
    tc_buf_deinit(&out);
}

/* Below format level 3, a snapshot raises the time in the descriptor above that of the log's
 * entries. */
static void a_child_that_is_built_again_starts_at_the_time_of_the_split(void **state) {
    (void)state;
    struct cluster *c = start_cluster(NULL, 2);
    int leader = cluster_leader(c), n = (leader + 1) % NODES;
    char path[TC_FS_PATH_MAX];
    split_group(c, leader);
    assert_int_equal(scrub_mark(c, leader, GID + 1), TC_OK);
    assert_int_equal(store_reinstall(c->nodes[n].store, GID + 1), TC_OK);
    cluster_run(c, 5000);
    assert_int_equal(store_counters(c->nodes[n].store)->snapshots_installed, 1);
    store__replica_tree_path(c->nodes[n].store, GID + 1, path, sizeof path);
    cluster_stop(c, n, /* power_loss= */ false);
    assert_int_equal(tc_fs_unlink(sim_fs_fs(c->nodes[n].fs), path), TC_OK);
    cluster_start(c, n);
    cluster_run(c, 5000);
    assert_int_equal(store_counters(c->nodes[n].store)->snapshots_installed, 0);
    assert_int_equal(store_counters(c->nodes[n].store)->time_regressions, 0);
    assert_int_equal(store__find(c->nodes[n].store, GID + 1)->group.time.applied_ns,
                     store__find(c->nodes[leader].store, GID + 1)->group.time.applied_ns);
    cluster_deinit(c);
}

static tc_err no_rows(void *user, struct tc_slice *ret_key, struct tc_slice *ret_value) {
    (void)user;
    (void)ret_key;
    (void)ret_value;
    return TC_EEND;
}

/* A single-member group elects its leader before the store has heard from another clock. The
 * store's peers in another group stay down, so it never hears from one. */
static bool is_current_alone(const char *mutant) {
    struct cluster *c = start_cluster(mutant, 3);
    Tercet__Pb__Partition p = TERCET__PB__PARTITION__INIT;
    p.group_id = GID + 1;
    p.table_id = 5;
    struct store_import in = {
        .partition = &p, .table = "things", .at = {900, paxos_ballot(6, 3), 77}, .next = no_rows};
    assert_int_equal(store_import(c->nodes[0].store, &in), TC_OK);
    stop_all(c);
    c->clock.wall_offset_ns += OUTAGE_NS;
    uint64_t started_ns = true_time_ns(c);
    cluster_start(c, 0);
    tc_err err = TC_EBUSY;
    for (int waited_ms = 0; waited_ms < 6000 && err != TC_OK; waited_ms += 20) {
        cluster_run(c, 20);
        err = scrub_mark(c, 0, p.group_id);
    }
    assert_int_equal(err, TC_OK);
    bool current = store__find(c->nodes[0].store, p.group_id)->group.time.applied_ns >= started_ns;
    cluster_deinit(c);
    return current;
}

static void a_group_of_one_does_not_wait_for_dead_peers(void **state) {
    (void)state;
    assert_true(is_current_alone(NULL));
    assert_false(is_current_alone("propose-without-cluster-time"));
}

struct wrong_clock {
    struct tc_clock clock;
    struct tc_clock *right;
    int64_t off_ns;
};

static uint64_t wrong_mono_ns(struct tc_clock *c) {
    return tc_clock_mono_ns(TC_CONTAINER(c, struct wrong_clock, clock)->right);
}

static struct tc_wall wrong_wall(struct tc_clock *c) {
    const struct wrong_clock *wrong = TC_CONTAINER(c, struct wrong_clock, clock);
    struct tc_wall wall = tc_clock_wall(wrong->right);
    wall.unix_ns += (uint64_t)wrong->off_ns;
    return wall;
}

/* Two nodes start, one with a wrong clock. With third_starts, the third node starts once they have
 * a leader. */
static bool is_current_with_wrong_clock(const char *mutant, int64_t off_ns, bool third_starts) {
    struct cluster *c = start_cluster(mutant, 3);
    struct wrong_clock wrong = {
        {.mono_ns = wrong_mono_ns, .wall = wrong_wall}, &c->clock.clock, off_ns};
    stop_all(c);
    c->clock.wall_offset_ns += OUTAGE_NS;
    uint64_t started_ns = true_time_ns(c);
    c->nodes[0].env.clock = &wrong.clock;
    cluster_start(c, 0);
    cluster_start(c, 1);
    (void)cluster_wait_leader(c);
    if (third_starts)
        cluster_start(c, 2);
    uint64_t time_ns = write_time_ns(c);
    bool current = time_ns >= started_ns && time_ns <= true_time_ns(c);
    cluster_deinit(c);
    return current;
}

static void one_wrong_clock_does_not_date_the_first_entries(void **state) {
    (void)state;
    const int64_t off_ns = (int64_t)OUTAGE_NS;
    assert_true(is_current_with_wrong_clock(NULL, off_ns, /* third_starts= */ true));
    assert_true(is_current_with_wrong_clock(NULL, off_ns, /* third_starts= */ false));
    assert_true(is_current_with_wrong_clock(NULL, -off_ns, /* third_starts= */ true));
    assert_false(is_current_with_wrong_clock("trust-first-clock", -off_ns, true));
}

int staleness_tests(void);

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(time_rises_after_a_restart_with_a_trimmed_log),
        cmocka_unit_test(time_rises_on_a_replica_that_installed_a_snapshot),
        cmocka_unit_test(a_quorum_inside_one_process_takes_writes_after_a_restart),
        cmocka_unit_test(a_stamp_has_no_time_below_level_3),
        cmocka_unit_test(a_log_whose_time_falls_is_applied_and_reported),
        cmocka_unit_test(first_entries_after_an_outage_have_the_current_time),
        cmocka_unit_test(a_child_that_is_built_again_starts_at_the_time_of_the_split),
        cmocka_unit_test(a_group_of_one_does_not_wait_for_dead_peers),
        cmocka_unit_test(one_wrong_clock_does_not_date_the_first_entries),
    };
    return cmocka_run_group_tests_name("hybrid time", tests, NULL, NULL) + staleness_tests();
}
