/* Sorted runs in a store: the format level, disk space, and the files that replicas leave. */
#include "cluster.h"

#include "engine/store/group/seal.h"
#include "engine/store/request/park.h"
#include "engine/store/store_private.h"

#include <stdio.h>

#define OK(call) assert_int_equal(call, TC_OK)
#define TREE     "d/replica-0000000000000007.tree"

enum {
    ITEMS = 150,
    VALUE_BYTES = 4000,
};

static void put_items(struct cluster *c, int count, char letter) {
    char value[VALUE_BYTES + 1] = {0};
    memset(value, letter, VALUE_BYTES);
    for (int i = 0; i < count; i++)
        cluster_put(c, i, value);
    cluster_run(c, 1500);
}

static void start_cluster(struct cluster *c, uint32_t format_level) {
    struct store_options o = store_options_default();
    o.segment_bytes = 4 << 20;
    o.wal_max_bytes = 64 << 20;
    o.archive_required = false;
    o.runs_from_bytes = 128 << 10;
    o.checkpoint_ms = 100;
    o.checkpoint_bytes = 64 << 10;
    cluster_init(c, 5, &o);
    c->format_level = format_level;
    cluster_report_directory(c, 1);
    cluster_create_group(c);
    cluster_wait_leader(c);
    put_items(c, ITEMS, 'a');
}

static void count_tree_file(void *user, const char *name) {
    *(size_t *)user += strstr(name, ".tree") != NULL;
}

static size_t tree_files(const struct node *n) {
    size_t count = 0;
    OK(tc_fs_list(n->env.fs, "d", count_tree_file, &count));
    return count;
}

static void runs_wait_for_format_level_3(void **state) {
    (void)state;
    static struct cluster c;
    start_cluster(&c, 2);
    assert_int_equal(tree_files(&c.nodes[0]), 1);
    c.format_level = 3;
    cluster_report_directory(&c, 2);
    put_items(&c, 20, 'b');
    assert_true(store_run_counts(c.nodes[0].store).runs > 0);
    cluster_stop(&c, 0, /* power_loss= */ true);
    cluster_start(&c, 0);
    cluster_assert_equal(&c);
    assert_int_equal(store_counters(c.nodes[0].store)->snapshots_installed, 0);
    cluster_deinit(&c);
}

static void space_returns_after_the_last_delete(void **state) {
    (void)state;
    static struct cluster c;
    start_cluster(&c, 3);
    enum {
        MANY = 4 * ITEMS
    }; /* so that the 96 KB of an empty run do not decide the result */
    put_items(&c, MANY, 'b');
    for (int i = MANY / 10; i < MANY; i++)
        OK(cluster_do(&c, cluster_leader(&c),
                      &(struct op){.op = TERCET__PB__ITEM_OP__ITEM_DELETE, .key = i}));
    cluster_run(&c, 3000);
    for (int i = 0; i < NODES; i++)
        assert_true(store_run_counts(c.nodes[i].store).file_bytes < MANY * VALUE_BYTES / 2);
    cluster_deinit(&c);
}

static void a_compaction_waits_for_room(void **state) {
    (void)state;
    static struct cluster c;
    struct tc_fs_space space;
    start_cluster(&c, 3);
    struct node *n = &c.nodes[(cluster_leader(&c) + 1) % NODES];
    OK(tc_fs_space(n->env.fs, "d", &space));
    sim_fs_set_capacity(n->fs, space.total_bytes - space.free_bytes + ITEMS * VALUE_BYTES * 3 / 2);
    const struct store_counters before = *store_counters(n->store);
    put_items(&c, ITEMS * 3 / 4, 'b');
    assert_true(store_counters(n->store)->compactions_postponed > before.compactions_postponed);
    sim_fs_set_capacity(n->fs, 0);
    cluster_run(&c, 3000);
    cluster_assert_equal(&c);
    assert_true(store_run_counts(n->store).file_bytes < ITEMS * VALUE_BYTES * 2);
    assert_int_equal(store_counters(n->store)->damage_found, 0);
    cluster_deinit(&c);
}

static void a_lost_head_is_repaired_by_a_snapshot(void **state) {
    (void)state;
    static struct cluster c;
    start_cluster(&c, 3);
    int victim = (cluster_leader(&c) + 1) % NODES;
    cluster_stop(&c, victim, /* power_loss= */ false);
    OK(tc_fs_unlink(c.nodes[victim].env.fs, TREE ".head"));
    const size_t files = tree_files(&c.nodes[victim]);
    cluster_start(&c, victim);
    assert_int_equal(store_counters(c.nodes[victim].store)->damage_found, 1);
    assert_int_equal(tree_files(&c.nodes[victim]), files);
    cluster_run(&c, 5000);
    cluster_assert_equal(&c);
    assert_int_equal(store_counters(c.nodes[victim].store)->snapshots_installed, 1);
    cluster_deinit(&c);
}

static void no_file_outlives_its_use(void **state) {
    (void)state;
    static const char *const strays[] = {TREE ".000099", TREE ".part", TREE ".head.new",
                                         "d/replica-0000000000000008.tree.000001"};
    static struct cluster c;
    start_cluster(&c, 3);
    struct node *n = &c.nodes[0];
    const size_t files = tree_files(n);
    assert_int_equal(files, 2 + store_run_counts(n->store).runs);
    cluster_stop(&c, 0, /* power_loss= */ false);
    for (size_t i = 0; i < sizeof strays / sizeof strays[0]; i++) {
        struct tc_file *f = NULL;
        OK(tc_fs_open(n->env.fs, strays[i], TC_FS_CREATE, &f));
        tc_file_close(f);
    }
    cluster_start(&c, 0);
    assert_int_equal(tree_files(n), files);
    cluster_run(&c, 3000);
    put_items(&c, 10, 'b');
    OK(store_delete_replica(n->store, GID));
    assert_int_equal(tree_files(n), 0);
    cluster_deinit(&c);
}

/* Run the node's queued jobs, and return how many files they closed. */
static size_t files_closed_by_jobs(struct node *n) {
    const size_t before = sim_fs_open_files(n->fs);
    for (struct store_job *j; (j = store_job_take(n->store)) != NULL; store_job_done(n->store, j))
        store_job_run(j);
    return before - sim_fs_open_files(n->fs);
}

/* The file system frees a deleted file's blocks in its last close. */
static void a_job_closes_large_deleted_files(void **state) {
    (void)state;
    static struct cluster c;
    struct lsm_snapshot *snap = NULL;
    start_cluster(&c, 3);
    struct node *n = &c.nodes[0];
    struct lsm *tree = n->store->replicas[0]->tree;
    OK(lsm_snapshot_pin(tree, &snap));
    put_items(&c, ITEMS, 'b'); /* a compaction replaces the pinned base */
    lsm_snapshot_unpin(tree, snap);
    assert_true(files_closed_by_jobs(n) > 0);
    for (int i = 0; i < 2; i++)
        lsm_unload_if_idle(tree); /* closes the files */
    OK(store_delete_replica(n->store, GID));
    assert_int_equal(tree_files(n), 0);
    assert_true(files_closed_by_jobs(n) > 0);
    OK(store_delete_replica(c.nodes[1].store, GID)); /* this store closes before the job runs */
    cluster_deinit(&c);
}

/* A sealed replica does not compact, so its split must not wait for a compaction. */
static void a_split_completes_with_too_many_runs(void **state) {
    (void)state;
    static struct cluster c;
    uint8_t middle = 0x80;
    struct tc_buf reply = {0};
    Tercet__Pb__SplitRequest split = TERCET__PB__SPLIT_REQUEST__INIT;
    split.group_id = GID;
    split.key = (ProtobufCBinaryData){.len = 1, .data = &middle};
    split.left_group_id = 20;
    split.right_group_id = 21;
    start_cluster(&c, 3);
    struct store *s = c.nodes[cluster_leader(&c)].store;
    struct replica *r = s->replicas[0];
    r->snapshot.compaction_ns = UINT64_MAX;
    for (int i = 0; lsm_run_count(r->tree) < LSM_RUNS_CONGESTED - 2; i++) {
        cluster_put(&c, i, "x");
        cluster_run(&c, 400);
    }
    s->options.checkpoint_ms = 60000; /* only the split writes the last two runs */
    cluster_put(&c, 1, "y");
    split.ahead = true;
    TC_IGNORE(store_split(s, &split, &reply)); /* it is repeated, as autoadmin would */
    cluster_run(&c, 2000);
    cluster_put(&c, 2, "z");
    split.ahead = false;
    for (int i = 0; i < 4000 && r->group.seal == NULL; i++) {
        TC_IGNORE(store_split(s, &split, &reply));
        cluster_run(&c, 1);
    }
    r->snapshot.compaction_ns = 0;
    s->schedule.upkeep_ns = 0; /* the last checkpoint begins before the children are ready */
    cluster_run(&c, 10000);
    assert_true(lsm_run_count(r->tree) >= LSM_RUNS_CONGESTED);
    assert_true(r->group.seal != NULL && r->group.seal->done);
    tc_buf_deinit(&reply);
    cluster_deinit(&c);
}

/* Delete items that a checkpoint holds, and keep their tombstones. Returns the leader. */
static int make_tombstones(struct cluster *c, int count) {
    struct store_options o = store_options_default();
    o.archive_required = false;
    o.segment_bytes = 4 << 20;
    o.readers = 4;
    o.runs_from_bytes = 1;
    o.checkpoint_ms = 20000;
    cluster_init(c, 5, &o);
    c->format_level = 3;
    cluster_report_directory(c, 1);
    cluster_create_group(c);
    int leader = cluster_wait_leader(c);
    c->nodes[leader].store->replicas[0]->snapshot.compaction_ns = UINT64_MAX;
    for (int i = 0; i < count; i++)
        cluster_put(c, i, "v");
    cluster_run(c, 2 * o.checkpoint_ms);
    for (int i = 0; i < count; i++)
        OK(cluster_do(c, leader, &(struct op){.op = TERCET__PB__ITEM_OP__ITEM_DELETE, .key = i}));
    return leader;
}

static void slow_scan_of_tombstones_reports_its_position(void **state) {
    (void)state;
    static struct cluster c;
    int leader = make_tombstones(&c, 9000);
    struct store *s = c.nodes[leader].store;
    for (int reverse = 0; reverse < 2; reverse++) {
        Tercet__Pb__RangeRequest req = TERCET__PB__RANGE_REQUEST__INIT;
        req.group_id = GID;
        req.accepts_position = true;
        req.reverse = reverse;
        const struct reply *r = NULL;
        for (int i = 0; i < 6 && (r == NULL || r->err == TC_EBUSY); i++) {
            store_range_request(s, ++c.next_token, &req);
            store__parked_expire(s, UINT64_MAX);
            cluster_run(&c, 10); /* reads one more level of the cold trees */
            r = cluster_wait(&c, c.next_token);
        }
        OK(r->err);
        Tercet__Pb__RangeReply *m =
            tercet__pb__range_reply__unpack(NULL, r->payload.len, r->payload.data);
        assert_true(m->more && m->scanned == 0 && m->position.len > 0);
        tercet__pb__range_reply__free_unpacked(m, NULL);
    }
    cluster_deinit(&c);
}

int compaction_tests(void);

int compaction_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(runs_wait_for_format_level_3),
        cmocka_unit_test(space_returns_after_the_last_delete),
        cmocka_unit_test(a_compaction_waits_for_room),
        cmocka_unit_test(a_lost_head_is_repaired_by_a_snapshot),
        cmocka_unit_test(no_file_outlives_its_use),
        cmocka_unit_test(a_job_closes_large_deleted_files),
        cmocka_unit_test(a_split_completes_with_too_many_runs),
        cmocka_unit_test(slow_scan_of_tombstones_reports_its_position),
    };
    return cmocka_run_group_tests_name("compaction", tests, NULL, NULL);
}
