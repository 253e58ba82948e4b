/* Tests how the latest restore point is computed from node reports and stored in the archive. */
#include "restore/restore_points/restore_points.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "core/paxos/ballot.h"
#include "engine/archive/manifest.h"
#include "env/sim/sim.h"
#include "objstore/objstore.h"

#define OK(call) assert_int_equal(call, TC_OK)

static void test_nodes(void **state) {
    (void)state;
    struct restore_points_node n[] = {
        {"a", 700, 0, 0}, {"b", 500, 0, 0}, {"c", 600, 0, 0}, {"a", 650, 0, 0}};
    assert_int_equal(restore_points_compute(n, 0), 0);
    assert_int_equal(restore_points_compute(n, 4),
                     500); /* the oldest time of all responding nodes */
    n[1].archived_ms = 0;
    assert_int_equal(restore_points_compute(n, 4),
                     600); /* two zones have every acknowledged write */
    n[2].archived_ms = 0;
    assert_int_equal(restore_points_compute(n, 4), 0);
    n[1].archived_ms = 500;
    n[2].archived_ms = 600;
    n[3].archived_ms = 0; /* one unreachable node makes its zone unreachable */
    assert_int_equal(restore_points_compute(n, 4), 500);
    n[1].archived_ms = 0;
    assert_int_equal(restore_points_compute(n, 4), 0);
}

static void test_unknown_zones(void **state) {
    (void)state;
    struct restore_points_node n[] = {
        {"a", 700, 0, 0}, {"b", 500, 0, 0}, {"", 0, 0, 0}, {"", 0, 0, 0}};
    assert_int_equal(restore_points_compute(n, 3), 500);
    assert_int_equal(restore_points_compute(n, 4), 0); /* they may be in two other zones */
    assert_int_equal(restore_points_compute(n, 2), 500);
    n[1].archived_ms = 0;
    assert_int_equal(restore_points_compute(n, 2), 0); /* with only two zones, both must respond */
}

static void count_object(void *user, const char *key, uint64_t size_bytes) {
    (void)key;
    (void)size_bytes;
    ++*(size_t *)user;
}

static size_t count_objects(struct objstore *o) {
    size_t n = 0;
    bool more = false;
    OK(objstore_list(o, "moments/", NULL, count_object, &n, &more));
    return n;
}

static void test_objects(void **state) {
    (void)state;
    struct sim_fs *s = sim_fs_new(1);
    struct objstore *o = NULL;
    struct restore_points_stored kept = {0}, next = {0};
    const struct archive_positions none = {0};
    uint64_t ms = 0;
    OK(tc_fs_mkdir(sim_fs_fs(s), "store"));
    OK(objstore_dir_new(sim_fs_fs(s), "store", &o));
    assert_int_equal(restore_points_newest(o, &ms), TC_ENOTFOUND);
    OK(restore_points_rewind(o, 5));
    assert_int_equal(count_objects(o), 0);
    for (uint64_t i = 1; i <= 10; i++)
        OK(restore_points_put(o, i * 1000, &none, &kept));
    OK(restore_points_put(o, 9500, &none, &kept)); /* older than the newest: ignored */
    OK(restore_points_newest(o, &ms));
    assert_int_equal(ms, 10000);
    assert_int_equal(count_objects(o), 2);
    OK(restore_points_put(o, 11000, &none, &next)); /* another scrubber takes over */
    assert_int_equal(count_objects(o), 2);
    OK(restore_points_rewind(o, 10500));
    OK(restore_points_newest(o, &ms));
    assert_int_equal(ms, 10500);
    OK(restore_points_rewind(o, 10500));
    OK(restore_points_rewind(o, 20000)); /* it never moves forward */
    OK(restore_points_newest(o, &ms));
    assert_int_equal(ms, 10500);
    objstore_free(o);
    sim_fs_free(s);
}

static void test_positions(void **state) {
    (void)state;
    static const struct archive_position reported[] = {
        {9, 0, 50}, {7, 0, 3}, {9, 1, 20}, {7, 0, 4}};
    struct sim_fs *s = sim_fs_new(1);
    struct objstore *o = NULL;
    struct archive_positions merged, loaded;
    struct tc_buf encoded = {0};
    uint64_t ms = 0;
    OK(tc_fs_mkdir(sim_fs_fs(s), "store"));
    OK(objstore_dir_new(sim_fs_fs(s), "store", &o));
    for (size_t i = 0; i < 4; i++)
        archive_position_encode(&reported[i], &encoded);
    assert_int_equal(archive_positions_merge(tc_slice(encoded.data, 4), &merged), TC_ECORRUPT);
    OK(archive_positions_merge(tc_buf_slice(&encoded), &merged));
    OK(restore_points_put(o, 2000, &merged, &(struct restore_points_stored){0}));
    OK(restore_points_rewind(o, 1000));
    OK(restore_points_load(o, &ms, &loaded));
    assert_true(ms == 1000 && loaded.count == 2 && archive_positions_find(&loaded, 8) == NULL);
    assert_int_equal(archive_positions_find(&loaded, 7)->index, 4);
    assert_int_equal(archive_positions_find(&loaded, 9)->index, 20);
    archive_positions_deinit(&merged);
    archive_positions_deinit(&loaded);
    tc_buf_deinit(&encoded);
    objstore_free(o);
    sim_fs_free(s);
}

static void test_partial_rewind(void **state) {
    (void)state;
    struct archive_position position = {.group_id = 7, .index = 4};
    const struct archive_positions stored = {.at = &position, .count = 1};
    for (uint64_t to_ms = 500; to_ms <= 2500; to_ms += 500) { /* before, at and after each point */
        struct sim_fs *s = sim_fs_new(1);
        struct objstore *o = NULL;
        struct restore_points_stored kept = {0};
        struct archive_positions loaded;
        uint64_t ms = 0;
        OK(tc_fs_mkdir(sim_fs_fs(s), "store"));
        OK(objstore_dir_new(sim_fs_fs(s), "store", &o));
        OK(restore_points_put(o, 1000, &stored, &kept));
        OK(restore_points_put(o, 2000, &stored, &kept));
        for (int run = 0; run < 2; run++) {
            OK(restore_points_rewind_partial(o, to_ms));
            OK(restore_points_load(o, &ms, &loaded));
            assert_int_equal(ms, to_ms < 2000 ? to_ms : 2000);
            assert_true(loaded.is_partial && loaded.count == 1 && count_objects(o) == 1);
            archive_positions_deinit(&loaded);
        }
        objstore_free(o);
        sim_fs_free(s);
    }
}

static bool reaches_index_20_of_generation_1(uint64_t generation, uint64_t last) {
    struct archive_segment_ref segment = {
        .last = last,
        .last_ballot = paxos_ballot(generation << PAXOS_GENERATION_ROUND_BITS | 1, 1)};
    return archive_position_is_reached(
        &(struct archive_position){.generation = 1, .index = 20},
        &(struct archive_manifest){.segments = &segment, .segment_count = 1});
}

static void test_reached_positions(void **state) {
    (void)state;
    assert_true(reaches_index_20_of_generation_1(1, 20));
    assert_false(reaches_index_20_of_generation_1(1, 19));
    assert_false(reaches_index_20_of_generation_1(0, 50)); /* from before a recovery */
    assert_true(reaches_index_20_of_generation_1(2, 10));  /* rewound by a restore */
}

static void test_idle(void **state) {
    const uint64_t now_ms = 9000000, period_ms = ARCHIVE_IDLE_MS;
    struct restore_points_node n[] = {{"a", 1, 5 * period_ms, 0}, {"b", 1, period_ms, 0}};
    (void)state;
    assert_true(restore_points_is_idle(n, 2, now_ms - 5000, now_ms));
    assert_false(
        restore_points_is_idle(n, 2, now_ms - period_ms, now_ms)); /* it may lack a write */
    assert_true(restore_points_is_idle(n, 1, now_ms - period_ms, now_ms));
    assert_false(restore_points_is_idle(n, 1, now_ms - 2 * period_ms, now_ms)); /* an outage */
    n[1].idle_ms--;
    assert_false(restore_points_is_idle(n, 2, now_ms, now_ms));
    assert_true(restore_points_may_be_idle(n, 2)); /* another scrubber may ask a moment later */
    n[1].idle_ms = 0;
    assert_false(restore_points_may_be_idle(n, 2));
    n[1].archived_ms = 0; /* another scrubber may reach the node */
    assert_true(restore_points_may_be_idle(n, 2));
}

static void test_gap(void **state) {
    struct restore_points_node n[] = {
        {.zone = "a", .archived_ms = 75000, .restorable_from_ms = 70000},
        {.zone = "b", .archived_ms = 30000}, /* its backlog begins in the other node's gap */
    };
    (void)state;
    assert_int_equal(restore_points_compute(n, 2), ARCHIVE_HELD_MS);
    n[1].archived_ms = 70000;
    assert_int_equal(restore_points_compute(n, 2), 70000);
    n[1].archived_ms = 0;
    assert_int_equal(restore_points_compute(n, 2), 0);
}

/* Replace `all` with the positions of a round in which the nodes report groups first to 3. */
static void report_groups(struct archive_positions *all, uint64_t first, uint64_t point_ms,
                          uint64_t now_ms) {
    struct archive_positions next;
    struct tc_buf reported = {0}, object = {0};
    for (uint64_t id = first; id <= 3; id++)
        archive_position_encode(&(struct archive_position){.group_id = id, .index = 7}, &reported);
    OK(archive_positions_merge(tc_buf_slice(&reported), &next));
    archive_positions_mark_removed(&next, all, point_ms, now_ms);
    archive_positions_encode(&next, false, &object);
    archive_positions_deinit(all);
    OK(archive_positions_decode(tc_buf_slice(&object), all));
    archive_positions_deinit(&next);
    tc_buf_deinit(&object);
    tc_buf_deinit(&reported);
}

static void test_removed_groups(void **state) {
    (void)state;
    struct archive_positions all = {0};
    report_groups(&all, 1, 1000, 5000);
    report_groups(&all, 3, 3000, 7000);
    assert_true(archive_positions_is_removed(&all, 2));
    assert_null(archive_positions_find(&all, 2));
    assert_false(archive_positions_is_removed(&all, 3));
    report_groups(&all, 2, 6000, 9000); /* group 2 was only unreachable */
    assert_int_equal(archive_positions_find(&all, 2)->index, 7);
    assert_true(archive_positions_is_removed(&all, 1));
    report_groups(&all, 2, 8000, 11000); /* a catalog that lists group 1 now shows a loss */
    assert_false(archive_positions_is_removed(&all, 1));
    assert_int_equal(all.count, 2);
    archive_positions_deinit(&all);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_nodes),          cmocka_unit_test(test_unknown_zones),
        cmocka_unit_test(test_idle),           cmocka_unit_test(test_gap),
        cmocka_unit_test(test_removed_groups), cmocka_unit_test(test_objects),
        cmocka_unit_test(test_positions),      cmocka_unit_test(test_reached_positions),
        cmocka_unit_test(test_partial_rewind)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
