/* Tests scrub runs that overlap a recovery, which replaces the end of the group's log. */
#include "flaky.h"

#include "core/paxos/ballot.h"

enum {
    SHARED_INDEX = 400,
};

/* The new log overwrites every item of the lost one, and grows beyond it. */
static void replace_log(struct cluster *c) {
    while (c->index > SHARED_INDEX) {
        tc_buf_deinit(&c->bodies[c->index]);
        c->bodies[c->index--] = (struct tc_buf){0};
    }
    for (uint32_t key = SHARED_INDEX; key < 510; key++)
        cluster_put(c, key, "recovered");
    cluster_checkpoint(c);
}

static void rewind_archive(struct cluster *c) {
    struct archive_manifest m = {0};
    assert_int_equal(archive_manifest_load(c->store, CLUSTER_GID, &m), TC_OK);
    m.segment_count = SHARED_INDEX / CLUSTER_SEGMENT_ENTRIES;
    assert_int_equal(archive_manifest_store(c->store, &m), TC_OK);
    archive_manifest_deinit(&m);
    cluster_archive_more(c);
}

static void recover_once(void *user) {
    struct cluster *c = user;
    if (c->index > 500)
        return;
    replace_log(c);
    rewind_archive(c);
}

static bool recover_during_pause(void *user, uint32_t ms) {
    (void)ms;
    recover_once(user);
    return true;
}

static void expect_scrub(struct cluster *c, Tercet__Pb__ScrubState state) {
    Tercet__Pb__ScrubGroup *g = cluster_scrub(c);
    assert_int_equal(scrub_group_state(g), state);
    assert_int_equal(g->n_findings > 0, state == TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED);
    tercet__pb__scrub_group__free_unpacked(g, NULL);
}

static void a_lost_scrub_marker_is_not_damage(void **state) {
    struct cluster c;
    (void)state;
    cluster_init(&c);
    cluster_archive(&c, SHARED_INDEX, 0, 0);
    c.env.pause = recover_during_pause; /* while the run waits for the archive */
    expect_scrub(&c, TERCET__PB__SCRUB_STATE__SCRUB_CLEAN);
    cluster_deinit(&c);
}

static void another_log_in_the_archive_is_damage_only_without_a_recovery(void **state) {
    struct cluster c;
    (void)state;
    cluster_init(&c);
    while (c.index < 520)
        cluster_put(&c, SHARED_INDEX, "lost");
    cluster_archive(&c, c.index, 0, 0);
    replace_log(&c);
    c.leader_round = 9;
    expect_scrub(&c, TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED);
    c.leader_round += UINT64_C(1) << PAXOS_GENERATION_ROUND_BITS;
    expect_scrub(&c, TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN);
    rewind_archive(&c);
    expect_scrub(&c, TERCET__PB__SCRUB_STATE__SCRUB_CLEAN);
    cluster_deinit(&c);
}

static void a_snapshot_of_an_abandoned_log_is_not_listed(void **state) {
    struct cluster c;
    struct flaky store;
    (void)state;
    cluster_init(&c);
    cluster_archive(&c, c.index, 0, 0);
    flaky_init(&store, c.store);
    store.before_change = recover_once;
    store.user = &c;
    c.env.store = &store.store;
    c.env.snapshot_bytes = 1;
    Tercet__Pb__ScrubGroup *g = cluster_scrub(&c);
    assert_true(store.changes > 0);
    assert_int_equal(g->archive->snapshots, 0);
    tercet__pb__scrub_group__free_unpacked(g, NULL);
    expect_scrub(&c, TERCET__PB__SCRUB_STATE__SCRUB_CLEAN);
    cluster_deinit(&c);
}

int timeline_tests(void);
int timeline_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lost_scrub_marker_is_not_damage),
        cmocka_unit_test(another_log_in_the_archive_is_damage_only_without_a_recovery),
        cmocka_unit_test(a_snapshot_of_an_abandoned_log_is_not_listed),
    };
    return cmocka_run_group_tests_name("timeline", tests, NULL, NULL);
}
