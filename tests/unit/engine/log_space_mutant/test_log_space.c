/* The log reuses its segments long before it is full, and deletes those that it no longer needs. */
#include "cluster.h"
#include "rig.h"

#include "base/mutant.h"

enum {
    STORE_SEGMENT = 4 << 20,
    VALUE_BYTES = 100 * 1024,
};

/* ---- the log alone */

/* Fill several segments, trim all but the last entry, and let them stay free for a whole period. */
static struct rig *rig_with_surplus(uint64_t seed) {
    struct rig *r = rig_new(seed);
    for (uint64_t idx = 1; idx <= 14; idx++) {
        rig_append_one(r, 1, idx, 20 * 1024);
        assert_true(rig_write_batch(r));
    }
    model_trim(&r->model, r->wal, 1, 13);
    assert_true(wal_space(r->wal).spare_bytes >= 4 * SEGMENT);
    wal_shrink(r->wal);
    wal_shrink(r->wal);
    return r;
}

/* Returns false if the machine has crashed. */
static bool delete_surplus(struct rig *r) {
    for (struct wal_prepare *p; (p = wal_prepare_take(r->wal)) != NULL;) {
        wal_prepare_run(p);
        if (wal_prepare_done(r->wal, p) != TC_OK)
            return false;
    }
    return true;
}

static void a_crash_at_any_step_of_a_deletion_loses_nothing(void **state) {
    (void)state;
    bool finished = false;
    for (uint64_t step = 0; !finished; step++) {
        struct rig *r = rig_with_surplus(step + 1);
        sim_fs_crash_after(r->disk, step);
        assert_true(delete_surplus(r));
        rig_append_one(r, 1, 15, 100);
        finished = rig_write_batch(r) && delete_surplus(r) && !sim_fs_is_down(r->disk);
        if (finished)
            assert_int_equal(wal_space(r->wal).spare_bytes, SEGMENT);
        rig_crash_and_check(r);
        rig_free(r);
    }
}

static void segments_that_were_used_meanwhile_are_kept(void **state) {
    (void)state;
    struct rig *r = rig_with_surplus(1);
    uint64_t spare_bytes = wal_space(r->wal).spare_bytes, idx = 14;
    while (wal_space(r->wal).spare_bytes > 0) {
        rig_append_one(r, 1, ++idx, 20 * 1024);
        assert_true(rig_write_batch(r));
    }
    model_trim(&r->model, r->wal, 1, idx - 1);
    wal_shrink(r->wal);
    assert_null(wal_prepare_take(r->wal));
    assert_true(wal_space(r->wal).spare_bytes >= spare_bytes);
    rig_free(r);
}

static bool is_log_lost_after_deletion(void) {
    struct rig *r = rig_with_surplus(1);
    assert_true(delete_surplus(r));
    wal_close(r->wal);
    sim_fs_crash(r->disk);
    rig_reopen(r);
    bool is_lost = wal_report(r->wal)->identity_lost;
    rig_free(r);
    return is_lost;
}

static void a_segment_is_deleted_only_after_the_log_says_so(void **state) {
    (void)state;
    assert_false(is_log_lost_after_deletion());
    tc_mutant = "delete-segment-without-record";
    assert_true(is_log_lost_after_deletion());
    tc_mutant = NULL;
}

/* ---- in a store */

static void count_segment(void *user, const char *name) {
    *(size_t *)user += strncmp(name, "seg-", 4) == 0;
}

static size_t most_segments(struct cluster *c) {
    size_t most = 0;
    for (int n = 0; n < NODES; n++) {
        size_t count = 0;
        OK(tc_fs_list(sim_fs_fs(c->nodes[n].fs), "d/wal", count_segment, &count));
        most = count > most ? count : most;
    }
    return most;
}

/* Write a little more than one segment in ten seconds. */
static void write_steadily(struct cluster *c, int seconds) {
    static char value[VALUE_BYTES];
    memset(value, 'x', sizeof value - 1);
    for (int i = 0; i < seconds * 4; i++) {
        cluster_put(c, i % 4, value);
        cluster_run(c, 250);
    }
}

/* The second group is never written. Its states and its only entry are in the first segment. */
static void the_log_follows_the_load(void **state) {
    (void)state;
    static struct cluster c;
    struct store_options o = store_options_default();
    o.segment_bytes = STORE_SEGMENT;
    o.wal_max_bytes = 64 * STORE_SEGMENT;
    o.checkpoint_ms = 5000;
    o.archive_required = false;
    cluster_init(&c, 31, &o);
    cluster_create_group(&c);
    cluster_create_group_as(&c, GID + 1);
    cluster_wait_leader(&c);
    write_steadily(&c, 80);
    assert_in_range(most_segments(&c), 4, 6); /* 30 s of log, of the 9 segments written */
    cluster_run(&c, 50000);
    assert_int_equal(most_segments(&c), 2);
    cluster_stop(&c, 0, /* power_loss= */ true);
    cluster_start(&c, 0);
    cluster_put(&c, 1, "value");
    cluster_assert_equal(&c);
    cluster_deinit(&c);
}

static uint64_t log_bytes(struct cluster *c, int n) {
    Tercet__Pb__NodeInfoReply *info = cluster_info(c, n);
    const uint64_t bytes = info->wal_bytes;
    tercet__pb__node_info_reply__free_unpacked(info, NULL);
    return bytes;
}

/* Nothing is archived, so the logs fill up. They then restart with a limit of `segments`. */
static void restart_full_logs(uint64_t segments) {
    static struct cluster c;
    static char value[VALUE_BYTES];
    struct store_options o = store_options_default();
    memset(value, 'x', sizeof value - 1);
    o.segment_bytes = STORE_SEGMENT;
    o.wal_max_bytes = 10 * STORE_SEGMENT;
    o.archive_required = true;
    cluster_init(&c, 32, &o);
    cluster_create_group(&c);
    cluster_put(&c, 9, "kept");
    const struct op put = {.op = TERCET__PB__ITEM_OP__ITEM_PUT, .key = 1, .value = value};
    while (cluster_do(&c, cluster_wait_leader(&c), &put) != TC_EFULL)
        cluster_run(&c, 100);
    c.options.wal_max_bytes = segments * STORE_SEGMENT;
    for (int restart = 0; restart < 3 * NODES; restart++) {
        const int n = restart % NODES;
        cluster_stop(&c, n, /* power_loss= */ restart % 2 == 0);
        cluster_start(&c, n);
        cluster_run(&c, 3000);
        assert_string_equal(cluster_get(&c, 9), "kept");
        assert_int_equal(log_bytes(&c, n), 8 * STORE_SEGMENT);
    }
    cluster_deinit(&c);
}

static void restarts_leave_the_reserve_of_a_full_log(void **state) {
    (void)state;
    restart_full_logs(10);
}

static void elections_may_use_the_reserve(void **state) {
    (void)state;
    restart_full_logs(9);
    restart_full_logs(8);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_crash_at_any_step_of_a_deletion_loses_nothing),
        cmocka_unit_test(segments_that_were_used_meanwhile_are_kept),
        cmocka_unit_test(a_segment_is_deleted_only_after_the_log_says_so),
        cmocka_unit_test(the_log_follows_the_load),
        cmocka_unit_test(restarts_leave_the_reserve_of_a_full_log),
        cmocka_unit_test(elections_may_use_the_reserve),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
