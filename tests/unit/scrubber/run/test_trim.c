/* Tests what a scrub run trims from the archive, and when it trims nothing. */
#include "flaky.h"

#include <stdio.h>

enum {
    WINDOW_MS = 20,
    DELAY_MS = 50,
};

struct rig {
    struct cluster c;
    uint64_t backup_ms; /* 0: there is none */
    uint64_t log_from_ms;
    bool retention_unknown; /* the retention is not known */
};

static struct rig *the_rig; /* scrub_env.user is the cluster */

static bool get_retention(void *user, uint64_t group_id, uint64_t table_id,
                          struct scrub_retention *ret_retention) {
    (void)user;
    assert_true(group_id == CLUSTER_GID && table_id == 3);
    *ret_retention = (struct scrub_retention){.window_ms = WINDOW_MS,
                                              .log_from_ms = the_rig->log_from_ms,
                                              .at_ms = &the_rig->backup_ms,
                                              .at_count = the_rig->backup_ms != 0};
    return !the_rig->retention_unknown;
}

/* Archive 500 entries. The first run writes a snapshot, and the next one reads it back. */
static void setup(struct rig *r) {
    *r = (struct rig){.backup_ms = 0};
    the_rig = r;
    cluster_init(&r->c);
    cluster_checkpoint(&r->c);
    cluster_archive(&r->c, r->c.index, 0, 0);
    r->c.env.snapshot_bytes = 1;
    r->c.env.retention = get_retention;
    r->c.env.delete_after_ms = DELAY_MS;
}

static void write_and_archive(struct rig *r, uint32_t entries) {
    for (uint32_t i = 0; i < entries; i++)
        cluster_put(&r->c, i, "overwritten");
    cluster_archive_more(&r->c);
}

static struct archive_manifest scrub_and_load(struct rig *r) {
    struct archive_manifest m = {0};
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&r->c);
    assert_int_equal(g->n_findings, 0);
    tercet__pb__scrub_group__free_unpacked(g, NULL);
    assert_int_equal(archive_manifest_load(r->c.store, CLUSTER_GID, &m), TC_OK);
    return m;
}

static void scrub_only(struct rig *r) {
    struct archive_manifest m = scrub_and_load(r);
    archive_manifest_deinit(&m);
}

static void count_object(void *user, const char *key, uint64_t size_bytes) {
    (void)key, (void)size_bytes;
    ++*(size_t *)user;
}

static size_t count_objects(const struct rig *r, const char *below) {
    char prefix[96];
    size_t found = 0;
    bool more = false;
    snprintf(prefix, sizeof prefix, "groups/%016x/%s/", CLUSTER_GID, below);
    assert_int_equal(objstore_list(r->c.store, prefix, NULL, count_object, &found, &more), TC_OK);
    return found;
}

/* Assert that the archive alone can rebuild everything that the replicas hold. */
static void expect_complete(struct rig *r) {
    struct tc_buf problem = {0};
    struct scrub_env env = r->c.env;
    env.verified = NULL;
    env.store = r->c.store;
    struct reference *made = scrub_rebuild_group(&env, CLUSTER_GID, &problem);
    assert_int_equal(problem.len, 0);
    assert_int_equal(reference_mark(made).index, r->c.index);
    cluster_expect_items(&r->c, made);
    reference_free(made);
}

static struct scrub_backlog measure(struct rig *r, uint64_t since_index) {
    struct scrub_backlog b;
    assert_int_equal(scrub_measure_backlog(&r->c.env, CLUSTER_GID, since_index, r->c.index, &b),
                     TC_OK);
    return b;
}

/* Upkeep is needed exactly when a deep run would change the manifest. */
static void the_backlog_predicts_what_a_run_changes(void **state) {
    (void)state;
    struct rig r;
    size_t changes = 0;
    setup(&r);
    r.c.env.snapshot_bytes = 300000; /* every fifth segment */
    struct archive_manifest m = scrub_and_load(&r);
    for (int round = 0; round < 40; round++) {
        write_and_archive(&r, 7);
        bool predicted = measure(&r, r.c.index).needs_upkeep;
        uint64_t version = m.version + 1; /* the new segment */
        archive_manifest_deinit(&m);
        m = scrub_and_load(&r);
        assert_int_equal(predicted, m.version != version);
        changes += predicted;
    }
    assert_in_range(changes, 10, 30);
    archive_manifest_deinit(&m);
    expect_complete(&r);
    cluster_deinit(&r.c);
}

static void the_backlog_divides_the_archive_at_an_index(void **state) {
    (void)state;
    struct rig r;
    setup(&r);
    const struct scrub_backlog all = measure(&r, 0), part = measure(&r, 450);
    assert_true(all.stored == 0 && part.stored + part.written == all.written && !all.is_partial);
    struct archive_manifest m = scrub_and_load(&r);
    assert_int_equal(part.written, m.segments[4].bytes / 2);
    cluster_put(&r.c, 1, "not archived");
    const struct scrub_backlog after = measure(&r, 500);
    assert_true(after.written == 0 && after.stored == m.snapshots[0].bytes && after.is_partial);
    archive_manifest_deinit(&m);
    cluster_deinit(&r.c);
}

static void unneeded_log_is_deleted(void **state) {
    (void)state;
    struct rig r;
    setup(&r);
    struct archive_manifest m = scrub_and_load(&r);
    assert_true(m.snapshot_count == 1 && m.segment_count == 5); /* snapshot not verified yet */
    archive_manifest_deinit(&m);
    r.c.env.snapshot_bytes = 0;
    write_and_archive(&r, 30);
    m = scrub_and_load(&r);
    assert_true(m.cut_count == 1 && m.cuts[0].first == 1 && m.cuts[0].last == 500);
    assert_true(m.segment_count == 1 && m.waste_count == 5);
    archive_manifest_deinit(&m);
    assert_int_equal(count_objects(&r, "log"), 6); /* readers of the old manifest still need them */
    expect_complete(&r);
    scrub_only(&r);
    assert_int_equal(count_objects(&r, "log"), 6);
    write_and_archive(&r, DELAY_MS);
    m = scrub_and_load(&r);
    assert_int_equal(m.waste_count, 0);
    archive_manifest_deinit(&m);
    assert_int_equal(count_objects(&r, "log"), 2);
    expect_complete(&r);
    cluster_deinit(&r.c);
}

static void a_backup_retains_its_restore_point(void **state) {
    (void)state;
    struct rig r;
    setup(&r);
    r.backup_ms = CLUSTER_BEGAN_MS + 250;
    scrub_only(&r);
    write_and_archive(&r, 30);
    struct archive_manifest m = scrub_and_load(&r);
    assert_true(m.cuts[0].first == 301 && m.cuts[0].last == 500 && m.segment_count == 4);
    archive_manifest_deinit(&m);
    r.backup_ms = 0;
    m = scrub_and_load(&r);
    assert_true(m.cuts[0].first == 1 && m.cuts[0].last == 500 && m.segment_count == 1);
    archive_manifest_deinit(&m);
    expect_complete(&r);
    cluster_deinit(&r.c);
}

static void expect_all_kept(struct rig *r) {
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&r->c);
    assert_int_equal(g->archive->segments, 6);
    assert_int_equal(g->archive->waste, 0);
    tercet__pb__scrub_group__free_unpacked(g, NULL);
}

static void nothing_is_trimmed_in_doubt(void **state) {
    (void)state;
    struct rig r;
    uint32_t item = 400;
    setup(&r);
    scrub_only(&r);
    write_and_archive(&r, 30);
    r.retention_unknown = true;
    expect_all_kept(&r);
    r.retention_unknown = false;
    r.c.node[2].unreachable = true; /* it may lack old entries */
    expect_all_kept(&r);
    r.c.node[2].unreachable = false;
    assert_int_equal(btree_delete(r.c.node[2].tree, tc_slice(&item, 4)), TC_OK);
    expect_all_kept(&r);
    assert_int_equal(
        btree_put(
            r.c.node[2].tree, tc_slice(&item, 4),
            TC_SLICE_LIT("some value that fills pages a little faster than a short one would")),
        TC_OK);
    struct archive_manifest m = scrub_and_load(&r);
    assert_int_equal(m.segment_count, 1);
    archive_manifest_deinit(&m);
    cluster_deinit(&r.c);
}

static void a_damaged_archive_is_trimmed_only_if_the_damage_goes_too(void **state) {
    (void)state;
    struct rig r;
    char path[256];
    const char *key = NULL;
    setup(&r);
    scrub_only(&r);
    write_and_archive(&r, 30);
    cluster_segment_path(&r.c, 1, path, &key);
    assert_int_equal(sim_fs_flip(r.c.fs, path, 300, 2), TC_OK);
    scrub_verified_forget(r.c.env.verified, 0);
    r.backup_ms = CLUSTER_BEGAN_MS + 250;
    expect_all_kept(&r);
    r.backup_ms = 0;
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&r.c);
    assert_true(g->n_findings == 1 && g->archive->segments == 1);
    tercet__pb__scrub_group__free_unpacked(g, NULL);
    scrub_only(&r);
    expect_complete(&r);
    cluster_deinit(&r.c);
}

/* The process crashes before each of its writes in turn, over several runs. No data is missing at
 * any time, and no garbage is left in the end. */
static void a_crash_while_trimming_does_no_harm(void **state) {
    (void)state;
    bool crashed = true;
    for (uint64_t at = 1; crashed; at++) {
        struct rig r;
        struct flaky f;
        setup(&r);
        flaky_init(&f, r.c.store);
        f.fails_from = at;
        crashed = false;
        for (int pass = 0; pass < 8; pass++) {
            r.c.env.store = &f.store;
            scrub_only(&r);
            if (f.fails_from != 0 && f.changes >= f.fails_from) {
                crashed = true;
                f.fails_from = 0;
                scrub_verified_forget(r.c.env.verified, 0); /* a new process */
            }
            r.c.env.store = r.c.store;
            expect_complete(&r);
            write_and_archive(&r, DELAY_MS + 1);
        }
        r.c.env.snapshot_bytes = 0;
        scrub_verified_forget(r.c.env.verified, 0);
        for (int pass = 0; pass < 3; pass++) {
            scrub_only(&r);
            write_and_archive(&r, DELAY_MS + 1);
        }
        struct archive_manifest m = scrub_and_load(&r);
        assert_true(m.cut_count == 1 && m.waste_count == 0 && m.snapshot_count > 0);
        assert_int_equal(count_objects(&r, "snapshot"), 2 * m.snapshot_count);
        assert_int_equal(count_objects(&r, "log"), m.segment_count);
        archive_manifest_deinit(&m);
        cluster_deinit(&r.c);
    }
}

/* Unlisted segments arise when two archivers race, or one crashes before updating the manifest. */
static void unlisted_segments_are_deleted(void **state) {
    (void)state;
    struct rig r;
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    setup(&r);
    r.c.env.snapshot_bytes = 0;
    archive_segment_key(CLUSTER_GID, 100, 170, 7, key);
    assert_int_equal(objstore_put(r.c.store, key, TC_SLICE_LIT("lost a race")), TC_OK);
    archive_segment_key(CLUSTER_GID, r.c.index + 1, r.c.index + 9, 7, key);
    assert_int_equal(objstore_put(r.c.store, key, TC_SLICE_LIT("to be named next")), TC_OK);
    scrub_only(&r);
    assert_int_equal(count_objects(&r, "log"), 7); /* not deleted before the delay has passed */
    write_and_archive(&r, DELAY_MS + 1);
    struct archive_manifest m = scrub_and_load(&r);
    assert_int_equal(count_objects(&r, "log"), m.segment_count + 1);
    assert_int_equal(m.waste_count, 0);
    archive_manifest_deinit(&m);
    expect_complete(&r);
    cluster_deinit(&r.c);
}

static void archive_one(void *user) {
    struct rig *r = user;
    if (r->c.index < 535)
        write_and_archive(r, 1);
}

static void trimming_tolerates_a_concurrent_archiver(void **state) {
    (void)state;
    struct rig r;
    struct flaky f;
    setup(&r);
    scrub_only(&r);
    write_and_archive(&r, 30);
    flaky_init(&f, r.c.store);
    f.before_change = archive_one;
    f.user = &r;
    r.c.env.store = &f.store;
    struct archive_manifest m = scrub_and_load(&r);
    uint64_t chain = 0;
    assert_int_equal(archive_manifest_last(&m, &chain), r.c.index);
    assert_true(m.cut_count == 1 && m.waste_count == 5 && r.c.index > 530);
    archive_manifest_deinit(&m);
    r.c.env.store = r.c.store;
    expect_complete(&r);
    cluster_deinit(&r.c);
}

int trim_tests(void);

static void a_stream_retains_the_log_from_its_millisecond(void **state) {
    (void)state;
    struct rig r;
    setup(&r);
    scrub_only(&r);
    r.c.env.snapshot_bytes = 0;
    r.log_from_ms = CLUSTER_BEGAN_MS + 500; /* the newest write in the snapshot */
    write_and_archive(&r, 30);
    assert_false(measure(&r, r.c.index).needs_upkeep);
    struct archive_manifest m = scrub_and_load(&r);
    assert_true(m.cut_count == 0 && m.waste_count == 0);
    archive_manifest_deinit(&m);
    r.log_from_ms++;
    m = scrub_and_load(&r);
    assert_true(m.cut_count == 1 && m.cuts[0].last == 500);
    archive_manifest_deinit(&m);
    cluster_deinit(&r.c);
}

static void a_missing_stream_record_is_reported_and_stops_no_snapshot(void **state) {
    (void)state;
    struct rig r;
    setup(&r);
    r.c.period = 1;
    write_and_archive(&r, 1);
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&r.c);
    assert_int_equal(g->n_findings, 1);
    assert_string_equal(g->findings[0]->check, "changes");
    assert_int_equal(scrub_group_state(g), TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED);
    assert_true(g->archive->written_bytes > 0);
    tercet__pb__scrub_group__free_unpacked(g, NULL);
    cluster_deinit(&r.c);
}

int trim_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_missing_stream_record_is_reported_and_stops_no_snapshot),
        cmocka_unit_test(a_stream_retains_the_log_from_its_millisecond),
        cmocka_unit_test(unneeded_log_is_deleted),
        cmocka_unit_test(the_backlog_predicts_what_a_run_changes),
        cmocka_unit_test(the_backlog_divides_the_archive_at_an_index),
        cmocka_unit_test(a_backup_retains_its_restore_point),
        cmocka_unit_test(nothing_is_trimmed_in_doubt),
        cmocka_unit_test(a_damaged_archive_is_trimmed_only_if_the_damage_goes_too),
        cmocka_unit_test(a_crash_while_trimming_does_no_harm),
        cmocka_unit_test(unlisted_segments_are_deleted),
        cmocka_unit_test(trimming_tolerates_a_concurrent_archiver),
    };
    return cmocka_run_group_tests_name("trim", tests, NULL, NULL);
}
