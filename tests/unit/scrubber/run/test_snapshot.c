/* Tests when a scrub run writes a snapshot, and what later runs read. */
#include "flaky.h"

#include <stdio.h>

#define CLEAN TERCET__PB__SCRUB_STATE__SCRUB_CLEAN

enum {
    LARGE_ITEM_BYTES = 20000,
};

static struct archive_manifest load_manifest(const struct cluster *c) {
    struct archive_manifest m = {0};
    assert_int_equal(archive_manifest_load(c->store, CLUSTER_GID, &m), TC_OK);
    return m;
}

static size_t count_snapshots(const struct cluster *c) {
    struct archive_manifest m = load_manifest(c);
    size_t count = m.snapshot_count;
    archive_manifest_deinit(&m);
    return count;
}

/* Assert that a deep run is clean, and return the number of log entries that it read. */
static uint64_t scrub_clean(struct cluster *c) {
    Tercet__Pb__ScrubGroup *g = cluster_scrub(c);
    assert_int_equal(g->n_findings, 0);
    assert_int_equal(g->n_checks, 4);
    for (size_t i = 0; i < g->n_checks; i++)
        assert_int_equal(g->checks[i]->state, CLEAN);
    uint64_t entries = g->archive_entries;
    tercet__pb__scrub_group__free_unpacked(g, NULL);
    return entries;
}

static void a_snapshot_is_written_when_it_is_due(void **state) {
    (void)state;
    struct cluster c;
    cluster_init(&c);
    cluster_checkpoint(&c);
    cluster_archive(&c, c.index, 0, 0);
    c.env.snapshot_bytes = 1u << 30;
    assert_int_equal(scrub_clean(&c), 500);
    assert_int_equal(count_snapshots(&c), 0);
    c.env.snapshot_bytes = 1;
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    assert_true(g->archive->written_bytes > 0 && g->archive->problem[0] == 0);
    assert_true(g->archive->snapshots == 1 && g->archive->segments == 5);
    assert_int_equal(g->archive->snapshot_bytes, g->archive->written_bytes);
    tercet__pb__scrub_group__free_unpacked(g, NULL);
    struct archive_manifest m = load_manifest(&c);
    assert_true(m.snapshots[0].index == 500 && m.snapshots[0].key_count == 500);
    assert_int_equal(m.snapshots[0].wall_ms, CLUSTER_BEGAN_MS + 500); /* its newest write */
    archive_manifest_deinit(&m);
    c.env.snapshot_bytes = 1u << 30;
    /* The next reference starts from the snapshot, so only newer entries are read. */
    assert_int_equal(scrub_clean(&c), 0);
    for (uint32_t k = 0; k < 5; k++)
        cluster_put(&c, 1000 + k, "another one");
    cluster_archive_more(&c);
    assert_int_equal(scrub_clean(&c), 5);
    assert_int_equal(count_snapshots(&c), 1);
    /* Eventually everything is verified again, including the log before the snapshot. */
    c.paused_ms += CLUSTER_REVERIFY_MS;
    assert_int_equal(scrub_clean(&c), 505);
    scrub_verified_forget(c.env.verified, CLUSTER_GID);
    assert_int_equal(scrub_clean(&c), 505);
    assert_int_equal(scrub_clean(&c), 5);
    cluster_deinit(&c);
}

/* A rebuild reads only the newest snapshot and the log after it. */
static void a_rebuild_reads_what_it_needs(void **state) {
    (void)state;
    struct cluster c;
    char path[256];
    const char *key = NULL;
    cluster_init(&c);
    cluster_archive(&c, c.index, 300, 0);
    scrub_verified_free(c.env.verified);
    c.env.verified = NULL;
    for (size_t n = 0; n < 4; n++) { /* the first three precede the snapshot */
        struct tc_buf problem = {0};
        struct reference *made = scrub_rebuild_group(&c.env, CLUSTER_GID, &problem);
        assert_int_equal(problem.len, 0);
        assert_true(made && reference_mark(made).index == 500);
        cluster_expect_items(&c, made);
        assert_int_equal(reference_times(made).write_ms, CLUSTER_BEGAN_MS + 500);
        reference_free(made);
        tc_buf_deinit(&problem);
        cluster_segment_path(&c, n, path, &key);
        assert_int_equal(objstore_remove(c.store, key), TC_OK);
    }
    struct tc_buf problem = {0};
    assert_null(scrub_rebuild_group(&c.env, CLUSTER_GID, &problem));
    assert_true(problem.len > 0);
    tc_buf_deinit(&problem);
    cluster_deinit(&c);
}

static void an_unverified_state_is_not_snapshotted(void **state) {
    (void)state;
    struct cluster c;
    uint32_t key = 9;
    cluster_init(&c);
    cluster_archive(&c, c.index, 0, 0);
    c.env.snapshot_bytes = 1;
    c.node[0].unreachable = true;
    tercet__pb__scrub_group__free_unpacked(cluster_scrub(&c), NULL);
    assert_int_equal(count_snapshots(&c), 0);
    c.node[0].unreachable = false;
    assert_int_equal(btree_delete(c.node[2].tree, tc_slice(&key, 4)), TC_OK);
    tercet__pb__scrub_group__free_unpacked(cluster_scrub(&c), NULL);
    assert_int_equal(count_snapshots(&c), 0);
    cluster_deinit(&c);
}

/* The process crashes before each of its writes in turn. The next run finds an intact archive and
 * writes the snapshot that was due. */
static void a_crash_between_two_steps_does_no_harm(void **state) {
    (void)state;
    uint64_t changes = 0;
    for (uint64_t at = 1; changes == 0 || at <= changes; at++) {
        struct cluster c;
        struct flaky f;
        cluster_init(&c);
        cluster_checkpoint(&c);
        cluster_archive(&c, c.index, 0, 0);
        c.env.snapshot_bytes = 100000; /* one more segment does not make another due */
        flaky_init(&f, c.store);
        f.fails_from = at;
        c.env.store = &f.store;
        Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
        assert_int_equal(g->n_findings, 0);
        if (g->archive->problem[0] == 0 && changes == 0)
            changes = f.changes; /* the run completed with this many writes */
        tercet__pb__scrub_group__free_unpacked(g, NULL);
        cluster_put(&c, 1000, "the log goes on");
        c.env.store = c.store;
        cluster_archive_more(&c);
        scrub_verified_forget(c.env.verified, 0);
        (void)scrub_clean(&c);
        assert_int_equal(count_snapshots(&c), 1);
        (void)scrub_clean(&c);
        cluster_deinit(&c);
    }
    assert_int_equal(changes, 3); /* a part, the index, the manifest */
}

static void write_and_archive(void *user) {
    struct cluster *c = user;
    if (c->index < 510) {
        cluster_put(c, (uint32_t)c->index, "written meanwhile");
        cluster_archive_more(c);
    }
}

/* The archiver adds segments whenever the scrubber is about to change something. */
static void two_writers_race_for_a_manifest(void **state) {
    (void)state;
    struct cluster c;
    struct flaky f;
    cluster_init(&c);
    cluster_archive(&c, c.index, 0, 0);
    c.env.snapshot_bytes = 1;
    flaky_init(&f, c.store);
    f.before_change = write_and_archive;
    f.user = &c;
    c.env.store = &f.store;
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    assert_true(g->archive->written_bytes > 0);
    assert_int_equal(g->archive->segments, 15);
    tercet__pb__scrub_group__free_unpacked(g, NULL);
    struct archive_manifest m = load_manifest(&c);
    uint64_t chain = 0;
    assert_int_equal(archive_manifest_last(&m, &chain), 510);
    assert_true(m.snapshot_count == 1 && m.snapshots[0].index == 500);
    archive_manifest_deinit(&m);
    c.env.store = c.store;
    (void)scrub_clean(&c);
    cluster_deinit(&c);
}

/* ---- a damaged archive */

static void open_with_lost_segment(struct cluster *c) {
    char path[256];
    const char *key = NULL;
    cluster_init(c);
    cluster_archive(c, c->index, 0, 0);
    cluster_segment_path(c, 4, path, &key);
    assert_int_equal(objstore_remove(c->store, key), TC_OK);
    c->env.snapshot_bytes = 1u << 30;
}

static void expect_rebuild_equals_replicas(struct cluster *c) {
    struct tc_buf problem = {0};
    struct scrub_env env = c->env;
    env.verified = NULL;
    struct reference *made =
        scrub_rebuild_group_at(&env, CLUSTER_GID, CLUSTER_BEGAN_MS + c->index, &problem);
    assert_non_null(made);
    cluster_expect_items(c, made);
    reference_free(made);
}

static void put_large_items(struct cluster *c, uint32_t first, uint32_t count, char filler) {
    static char value[LARGE_ITEM_BYTES + 1];
    memset(value, filler, LARGE_ITEM_BYTES);
    for (uint32_t k = first; k < first + count; k++)
        cluster_put(c, k, value);
    cluster_archive_more(c);
}

static uint64_t scratch_bytes_of_scrub(struct cluster *c, struct sim_fs *scratch) {
    uint64_t before = sim_fs_counters(scratch)->written_bytes;
    (void)scrub_clean(c);
    return sim_fs_counters(scratch)->written_bytes - before;
}

static struct sim_fs *use_scratch_disk(struct cluster *c) {
    struct sim_fs *scratch = sim_fs_new(2);
    c->env.fs = sim_fs_fs(scratch);
    assert_int_equal(tc_fs_mkdir(c->env.fs, c->env.dir), TC_OK);
    return scratch;
}

/* A check stores hashes, which fit into memory here. A new snapshot needs the log's values too. */
static void only_the_log_of_a_new_snapshot_is_stored(void **state) {
    (void)state;
    struct cluster c;
    cluster_init(&c);
    cluster_archive(&c, c.index, 0, 0);
    struct sim_fs *scratch = use_scratch_disk(&c);
    put_large_items(&c, 0, 200, 'a');
    assert_int_equal(scratch_bytes_of_scrub(&c, scratch), 0);
    c.env.snapshot_bytes = 1;
    assert_in_range(scratch_bytes_of_scrub(&c, scratch), 1, 201 * LARGE_ITEM_BYTES);
    assert_int_equal(scratch_bytes_of_scrub(&c, scratch), 0);
    put_large_items(&c, 150, 70, 'b');
    assert_in_range(scratch_bytes_of_scrub(&c, scratch), 1, 71 * LARGE_ITEM_BYTES);
    assert_int_equal(count_snapshots(&c), 2);
    expect_rebuild_equals_replicas(&c);
    cluster_deinit(&c);
    sim_fs_free(scratch);
}

static void a_full_scratch_disk_is_not_damage(void **state) {
    (void)state;
    struct cluster c;
    struct tc_buf problem = {0};
    cluster_init(&c);
    cluster_archive(&c, c.index, 0, 0);
    struct sim_fs *scratch = use_scratch_disk(&c);
    sim_fs_set_capacity(scratch, 1);
    put_large_items(&c, 0, 100, 'a');
    c.env.snapshot_bytes = 1;
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    assert_int_equal(g->n_findings, 0);
    assert_int_equal(cluster_check(g, "reference")->state, TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN);
    assert_non_null(strstr(cluster_check(g, "reference")->why, "scratch file"));
    assert_int_equal(count_snapshots(&c), 0);
    assert_null(scrub_rebuild_group(&c.env, CLUSTER_GID, &problem));
    assert_true(tc_slice_has_prefix(tc_buf_slice(&problem), TC_SLICE_LIT("cannot use a scratch")));
    tc_buf_deinit(&problem);
    tercet__pb__scrub_group__free_unpacked(g, NULL);
    cluster_deinit(&c);
    sim_fs_free(scratch);
}

/* The log before the snapshot is missing, so falling back to it would blame the archive. */
static void a_snapshot_that_does_not_fit_is_not_damage(void **state) {
    (void)state;
    struct cluster c;
    struct tc_buf problem = {0};
    char path[256];
    const char *key = NULL;
    cluster_init(&c);
    cluster_archive(&c, c.index, 0, 0);
    struct sim_fs *scratch = use_scratch_disk(&c);
    put_large_items(&c, 0, 100, 'a');
    c.env.snapshot_bytes = 1;
    (void)scrub_clean(&c);
    cluster_segment_path(&c, 0, path, &key);
    assert_int_equal(objstore_remove(c.store, key), TC_OK);
    sim_fs_set_capacity(scratch, 1);
    assert_null(scrub_rebuild_group(&c.env, CLUSTER_GID, &problem));
    assert_true(tc_slice_has_prefix(tc_buf_slice(&problem), TC_SLICE_LIT("cannot use a scratch")));
    tc_buf_deinit(&problem);
    cluster_deinit(&c);
    sim_fs_free(scratch);
}

static void overwrite_some(struct cluster *c) {
    if (c->index >= 540)
        return;
    cluster_put(c, (uint32_t)(c->index * 37 % 600), "written during the copy");
    cluster_archive_more(c);
}

static void a_lost_segment_is_bypassed_by_a_snapshot_of_the_replicas(void **state) {
    (void)state;
    for (int busy = 0; busy <= 1; busy++) {
        struct cluster c;
        open_with_lost_segment(&c);
        c.after_page = busy ? overwrite_some : NULL;
        Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
        assert_int_equal(g->n_findings, 1);
        assert_true(g->archive->written_bytes > 0);
        tercet__pb__scrub_group__free_unpacked(g, NULL);
        struct archive_manifest m = load_manifest(&c);
        assert_int_equal(m.snapshots[0].index, c.index);
        assert_int_equal(m.snapshots[0].wall_ms, CLUSTER_BEGAN_MS + c.index);
        archive_manifest_deinit(&m);
        expect_rebuild_equals_replicas(&c);
        g = cluster_scrub(&c);
        assert_int_equal(cluster_check(g, "reference")->state, CLEAN);
        assert_int_equal(g->archive->written_bytes, 0);
        tercet__pb__scrub_group__free_unpacked(g, NULL);
        cluster_deinit(&c);
    }
}

static void a_copy_is_not_dated_by_a_segment_that_was_cut(void **state) {
    (void)state;
    struct cluster c;
    open_with_lost_segment(&c);
    struct archive_manifest m = load_manifest(&c);
    m.segments[4].last_ms = m.segments[4].first_ms;
    assert_int_equal(archive_manifest_store(c.store, &m), TC_OK);
    archive_manifest_deinit(&m);
    tercet__pb__scrub_group__free_unpacked(cluster_scrub(&c), NULL);
    m = load_manifest(&c);
    assert_true(m.snapshots[0].wall_ms >= CLUSTER_BEGAN_MS + c.index);
    archive_manifest_deinit(&m);
    cluster_deinit(&c);
}

static void lose_a_row(struct cluster *c) {
    uint32_t key = 255; /* the last in key order */
    TC_IGNORE(btree_delete(c->node[2].tree, tc_slice(&key, sizeof key)));
}

static void a_copy_that_differs_from_a_replica_is_not_stored(void **state) {
    (void)state;
    struct cluster c;
    open_with_lost_segment(&c);
    c.after_page = lose_a_row;
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    assert_non_null(strstr(g->archive->problem, "failed to take a snapshot from the replicas"));
    assert_int_equal(count_snapshots(&c), 0);
    tercet__pb__scrub_group__free_unpacked(g, NULL);
    cluster_deinit(&c);
}

static void a_damaged_snapshot_gets_a_successor(void **state) {
    (void)state;
    struct cluster c;
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    cluster_init(&c);
    cluster_archive(&c, c.index, 300, 0);
    c.env.snapshot_bytes = 1u << 30;
    archive_part_key(CLUSTER_GID, 300, 0, key);
    assert_int_equal(objstore_remove(c.store, key), TC_OK);
    tercet__pb__scrub_group__free_unpacked(cluster_scrub(&c), NULL);
    assert_int_equal(count_snapshots(&c), 2);
    cluster_deinit(&c);
}

int snapshot_tests(void);

int snapshot_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_snapshot_is_written_when_it_is_due),
        cmocka_unit_test(only_the_log_of_a_new_snapshot_is_stored),
        cmocka_unit_test(a_full_scratch_disk_is_not_damage),
        cmocka_unit_test(a_snapshot_that_does_not_fit_is_not_damage),
        cmocka_unit_test(a_rebuild_reads_what_it_needs),
        cmocka_unit_test(an_unverified_state_is_not_snapshotted),
        cmocka_unit_test(a_crash_between_two_steps_does_no_harm),
        cmocka_unit_test(two_writers_race_for_a_manifest),
        cmocka_unit_test(a_lost_segment_is_bypassed_by_a_snapshot_of_the_replicas),
        cmocka_unit_test(a_copy_is_not_dated_by_a_segment_that_was_cut),
        cmocka_unit_test(a_copy_that_differs_from_a_replica_is_not_stored),
        cmocka_unit_test(a_damaged_snapshot_gets_a_successor),
    };
    return cmocka_run_group_tests_name("snapshot", tests, NULL, NULL);
}
