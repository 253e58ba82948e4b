/* The deletion of obsolete bundles, with restarts, wrong clocks and a failing object store. */
#include "world.h"

#define MINUTE_MS UINT64_C(60000)
#define YEAR_MS   (MINUTE_MS * 60 * 24 * 365)

static void maintain(struct world *w) {
    while (world_maintain(w, 0)) {
    }
}

/* Each minute, archiver 0 stores a bundle that makes all earlier ones obsolete. */
static void run_minutes(struct world *w, int minutes) {
    bool waits;
    intake_hold_bytes(w->in[0], 1);
    for (int i = 0; i < minutes; i++) {
        w->now_ms += MINUTE_MS;
        OK(world_offer(w, 0, 1, 1, &waits));
        OK(world_flush(w, 0));
        maintain(w);
    }
}

static void count_key(void *count, const char *key, uint64_t size_bytes) {
    (void)key;
    (void)size_bytes;
    ++*(size_t *)count;
}

static size_t bundle_count(struct world *w) {
    size_t count = 0;
    bool more;
    OK(objstore_list(w->honest, ARCHIVE_BUNDLE_PREFIX, NULL, count_key, &count, &more));
    return count;
}

static void end_with_an_hour_of_bundles(struct world *w) {
    assert_in_range(bundle_count(w), 61, 63);
    world_check(w, 1);
    world_free(w);
}

void test_trim_delay_spans_restarts(void **state) {
    (void)state;
    struct world *w = world_new(3);
    for (int i = 0; i < 4; i++) {
        world_restart(w, 0);
        run_minutes(w, 30);
    }
    end_with_an_hour_of_bundles(w);
}

void test_trim_resumes_after_a_wrong_clock(void **state) {
    (void)state;
    struct world *w = world_new(3);
    w->now_ms += YEAR_MS;
    run_minutes(w, 50);
    w->now_ms -= YEAR_MS;
    run_minutes(w, 50);
    assert_int_equal(bundle_count(w), 99); /* the first upload is a segment */
    run_minutes(w, 20);
    end_with_an_hour_of_bundles(w);
}

void test_failed_trim_is_reported_and_retried(void **state) {
    (void)state;
    struct world *w = world_new(3);
    const struct intake_counters *counters = intake_counters(w->in[0]);
    run_minutes(w, 70);
    const uint64_t segments = counters->segments;
    w->gates[0].denies_removal = true;
    run_minutes(w, 10);
    assert_int_equal(counters->trims_failed, 10);
    assert_int_equal(counters->segments, segments + 10);
    assert_true(intake_trim_is_failing(w->in[0]));
    w->gates[0].denies_removal = false;
    run_minutes(w, 1);
    assert_false(intake_trim_is_failing(w->in[0]));
    end_with_an_hour_of_bundles(w);
}

/* Archiver 1 finds a damaged bundle and then gets no more offers. Its writer makes it obsolete. */
void test_idle_archiver_notices_a_repair(void **state) {
    (void)state;
    struct world *w = world_new(3);
    char path[ARCHIVE_OBJECT_KEY_BYTES + 2] = "s/";
    bool waits;
    run_minutes(w, 40);
    archive_bundle_key(bundle_count(w), path + 2);
    OK(sim_fs_flip(w->disk, path, 100, 1));
    OK(world_offer(w, 1, 2, 1, &waits));
    while (world_maintain(w, 1)) {
    }
    assert_true(intake_trim_is_failing(w->in[1]));
    run_minutes(w, 2);
    while (world_maintain(w, 1)) {
    }
    assert_false(intake_trim_is_failing(w->in[1]));
    world_free(w);
}

void test_trim_backlog_does_not_delay_compaction(void **state) {
    (void)state;
    struct world *w = world_new(3);
    bool waits;
    run_minutes(w, 70);
    const uint64_t segments = intake_counters(w->in[0])->segments;
    w->now_ms += 10 * MINUTE_MS;
    OK(world_offer(w, 0, 1, 1, &waits));
    OK(world_flush(w, 0));
    assert_true(world_maintain(w, 0));
    assert_int_equal(intake_counters(w->in[0])->segments, segments + 1);
    world_free(w);
}

/* Archiver 1 stalls with entries of group 2 for bundle 2. Archiver 0 deletes without a delay. */
static struct world *begin_stall(void) {
    struct world *w = world_new(3);
    bool waits;
    intake_delete_after(w->in[0], 0);
    OK(world_offer(w, 0, 2, 2, &waits));
    run_minutes(w, 2);
    OK(world_offer(w, 1, 2, 2, &waits));
    assert_true(waits);
    return w;
}

void test_reused_number_with_a_stale_listing(void **state) {
    (void)state;
    struct world *w = begin_stall();
    run_minutes(w, 2);
    w->gates[1].hides_last = true;
    TC_IGNORE(world_flush(w, 1));
    world_check(w, 2);
    world_free(w);
}

/* The stalled archiver cannot remove its bundle, which then directly precedes the remaining ones.
 */
void test_leftover_bundle_is_not_acknowledged(void **state) {
    (void)state;
    struct world *w = begin_stall();
    bool waits;
    OK(world_offer(w, 2, 1, 1, &waits)); /* this archiver stalls too */
    for (size_t stored = 1; stored - bundle_count(w) < 2; stored++)
        run_minutes(w, 1);
    w->gates[1].denies_removal = true;
    assert_int_equal(world_flush(w, 1), TC_EUNAVAILABLE);
    OK(world_flush(w, 2));
    world_check(w, 2);
    OK(world_offer(w, 2, 2, 2, &waits));
    OK(world_flush(w, 2));
    assert_int_equal(w->logs[2].acked, 4);
    world_check(w, 2);
    world_free(w);
}

/* The leftover bundle displaces an equal upload that is waiting at archiver 2, whose object store
 * then fails before it has found the floor. */
void test_interrupted_read_acknowledges_nothing(void **state) {
    (void)state;
    tc_err err = TC_EIO;
    for (uint64_t calls = 0; err != TC_OK; calls++) {
        struct world *w = begin_stall();
        bool waits;
        OK(world_offer(w, 2, 1, 0, &waits));
        OK(world_offer(w, 2, 2, 2, &waits));
        run_minutes(w, 40);
        w->gates[1].denies_removal = true;
        assert_int_equal(world_flush(w, 1), TC_EUNAVAILABLE);
        w->gates[2].left = calls;
        err = world_offer(w, 2, 1, 0, &waits);
        w->gates[2].left = UINT64_MAX;
        TC_IGNORE(world_flush(w, 2));
        world_check(w, 2);
        world_free(w);
    }
}
