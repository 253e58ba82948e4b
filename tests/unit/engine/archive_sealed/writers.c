/* Concurrent writers and readers that are interleaved between any two requests, some of which
 * fail. */
#include "meter.h"

#include "base/prng.h"
#include "engine/archive/manifest_private.h"

#include <stdlib.h>

enum {
    SEEDS = 3,
    STEPS = 40,
    KNOWN_MAX = 4096,
};

struct world {
    struct meter meter;
    struct tc_prng prng;
    uint64_t written[KNOWN_MAX]; /* content hashes of all manifests that a writer tried to store */
    size_t written_count;
};

static void change_manifest(struct world *w, struct archive_manifest *m) {
    size_t at = tc_prng_chance(&w->prng, 1, 2) ? 0 : tc_prng_below(&w->prng, m->segment_count);
    size_t most = m->segment_count - at < 300 ? m->segment_count - at : 300;
    if (tc_prng_chance(&w->prng, 1, 8)) { /* a restore discards the end */
        uint64_t chain = 0;
        m->segment_count -= tc_prng_below(&w->prng, m->segment_count / 4 + 1);
        uint64_t last = m->segments[m->segment_count - 1].last;
        while (m->cut_count > 0 && m->cuts[m->cut_count - 1].first > last)
            m->cut_count--;
        while (m->snapshot_count > 0 &&
               m->snapshots[m->snapshot_count - 1].index > archive_manifest_last(m, &chain))
            m->snapshot_count--;
    } else if (most > 1) {
        forget_wastes(m, tc_prng_below(&w->prng, 250));
        cut_segments(m, at, 1 + tc_prng_below(&w->prng, most - 1));
    }
}

/* Load the manifest, check that some writer wrote it, and store the next version. */
static tc_err load_and_store(struct world *w, struct archive_manifest *m) {
    tc_err err = archive_manifest_reload(&w->meter.store, GROUP, m);
    assert_true(err == TC_OK || err == TC_EIO || err == TC_EUNAVAILABLE);
    TC_TRY(err);
    uint64_t hash = content_hash(m);
    size_t at = w->written_count;
    while (at > 0 && w->written[at - 1] != hash)
        at--;
    assert_true(at > 0 && w->written_count < KNOWN_MAX);
    bool appends = tc_prng_chance(&w->prng, 1, 2);
    if (!appends)
        change_manifest(w, m);
    add_segments(m, 1 + tc_prng_below(&w->prng, 300));
    m->segments[m->segment_count - 1].last_ballot = 1 + m->version; /* ballots rise */
    add_snapshot(m);
    w->written[w->written_count++] = content_hash(m);
    return appends ? archive_manifest_store_appended(&w->meter.store, m)
                   : archive_manifest_store(&w->meter.store, m);
}

static bool run_other_writer(void *user) {
    struct world *w = user;
    struct archive_manifest m = {0};
    uint64_t steps = tc_prng_chance(&w->prng, 1, 16) ? 1 + tc_prng_below(&w->prng, 5) : 0;
    while (steps-- > 0)
        OK(load_and_store(w, &m));
    archive_manifest_deinit(&m);
    return !tc_prng_chance(&w->prng, 1, 60);
}

static void count_key(void *user, const char *key, uint64_t size_bytes) {
    (void)key, (void)size_bytes;
    ++*(size_t *)user;
}

static size_t stored_runs(struct meter *s) {
    size_t count = 0;
    bool more = false;
    OK(objstore_list(&s->store, RUNS_PREFIX, NULL, count_key, &count, &more));
    return count;
}

static size_t named_runs(const struct archive_manifest *m) {
    size_t count = 0;
    for (size_t i = 0; i < ARCHIVE_LISTS; i++)
        count += m->runs[i].count;
    return count;
}

static void run_seed(uint64_t seed) {
    struct world *w = calloc(1, sizeof *w);
    struct archive_manifest m = {.group_id = GROUP, .sealed = true};
    assert_non_null(w);
    meter_init(&w->meter);
    w->prng = tc_prng(seed);
    add_segments(&m, 600);
    w->written[w->written_count++] = content_hash(&m);
    OK(archive_manifest_store(&w->meter.store, &m));
    w->meter.user = w;
    w->meter.before = run_other_writer;
    for (int i = 0; i < STEPS; i++) {
        if (tc_prng_chance(&w->prng, 1, 4))
            archive_manifest_deinit(&m); /* it reads every run again */
        tc_err err = load_and_store(w, &m);
        assert_true(err == TC_OK || err == TC_EEXISTS || err == TC_EIO || err == TC_EUNAVAILABLE);
    }
    w->meter.before = NULL;
    OK(load_and_store(w, &m));
    for (int i = 0; i <= ARCHIVE_MANIFESTS_KEPT; i++)
        OK(archive_manifest_store(&w->meter.store, &m));
    assert_true(named_runs(&m) > 0);
    assert_int_equal(stored_runs(&w->meter), named_runs(&m));
    archive_manifest_deinit(&m);
    meter_deinit(&w->meter);
    free(w);
}

static void test_concurrent_writers(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++)
        run_seed(seed);
}

static void test_kept_versions_keep_their_runs(void **state) {
    (void)state;
    struct meter s;
    struct archive_manifest m = {.group_id = GROUP, .sealed = true};
    meter_init(&s);
    add_segments(&m, 2000);
    OK(archive_manifest_store(&s.store, &m));
    cut_segments(&m, 0, 10);
    for (int i = 1; i <= ARCHIVE_MANIFESTS_KEPT; i++) {
        OK(archive_manifest_store(&s.store, &m));
        assert_int_equal(stored_runs(&s), i < ARCHIVE_MANIFESTS_KEPT ? 2 : 1);
    }
    archive_manifest_deinit(&m);
    meter_deinit(&s);
}

static void test_missing_or_damaged_run(void **state) {
    (void)state;
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct meter s;
    struct tc_buf object = {0};
    struct archive_manifest m = {.group_id = GROUP, .sealed = true}, loaded = {0};
    meter_init(&s);
    for (int i = 0; i < 2; i++) {
        add_segments(&m, 600);
        OK(archive_manifest_store_appended(&s.store, &m));
    }
    manifest__run_key(GROUP, &m.runs[MANIFEST_SEGMENTS].at[1], key);
    OK(objstore_get(&s.store, key, &object));
    manifest__run_key(GROUP, &m.runs[MANIFEST_SEGMENTS].at[0], key);
    OK(objstore_remove(&s.store, key));
    assert_int_equal(archive_manifest_load(&s.store, GROUP, &loaded), TC_ECORRUPT);
    OK(objstore_put(&s.store, key, tc_buf_slice(&object))); /* another run under its name */
    assert_int_equal(archive_manifest_load(&s.store, GROUP, &loaded), TC_ECORRUPT);
    tc_buf_deinit(&object);
    archive_manifest_deinit(&m);
    meter_deinit(&s);
}

int writer_tests(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_concurrent_writers),
                                       cmocka_unit_test(test_kept_versions_keep_their_runs),
                                       cmocka_unit_test(test_missing_or_damaged_run)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
