/* Tests of the bundle format, and of archivers that share one sequence of bundles. */
#include "world.h"

#include <stdio.h>

static struct archive_segment make_piece(const struct world *w, uint64_t group_id, uint64_t first,
                                         uint64_t last, struct tc_buf *entries) {
    tc_buf_clear(entries);
    world_entries(w, group_id, first, last, entries);
    return (struct archive_segment){.group_id = group_id,
                                    .first = first,
                                    .last = last,
                                    .chain_before = w->logs[group_id].chain[first - 1],
                                    .chain_after = w->logs[group_id].chain[last],
                                    .first_ms = first,
                                    .last_ms = last,
                                    .entries = tc_buf_slice(entries)};
}

static void test_round_trip(void **state) {
    (void)state;
    struct world *w = world_new(1);
    struct tc_buf entries = {0}, pieces = {0}, object = {0}, scratch = {0};
    struct archive_segment s;
    for (uint64_t id = 2; id <= 6; id += 2) {
        s = make_piece(w, id, id, 3 * id, &entries);
        archive_piece_encode(&s, &pieces);
    }
    struct archive_bundle b = {
        .number = 9, .floor = 4, .wall_ms = 77, .piece_count = 3, .pieces = tc_buf_slice(&pieces)};
    for (int compress = 0; compress < 2; compress++) {
        struct archive_bundle again;
        tc_buf_clear(&object);
        OK(archive_bundle_encode(&b, compress, &object));
        OK(archive_bundle_decode(tc_buf_slice(&object), &scratch, &again));
        assert_true(again.number == 9 && again.floor == 4 && again.wall_ms == 77);
        struct tc_slice rest = again.pieces;
        for (uint64_t id = 2; id <= 6; id += 2) {
            assert_true(archive_piece_next(&rest, &s));
            assert_true(s.group_id == id && s.first == id && s.last == 3 * id &&
                        s.last_ms == 3 * id);
            OK(archive_entries_check(&s, NULL));
        }
        assert_false(archive_piece_next(&rest, &s));
        for (size_t i = 0; i < object.len; i++) {
            object.data[i] ^= 4;
            assert_int_equal(archive_bundle_decode(tc_buf_slice(&object), &scratch, &again),
                             TC_ECORRUPT);
            object.data[i] ^= 4;
        }
    }
    tc_buf_deinit(&entries);
    tc_buf_deinit(&pieces);
    tc_buf_deinit(&object);
    tc_buf_deinit(&scratch);
    world_free(w);
}

static void test_rejects_invalid_bundles(void **state) {
    (void)state;
    struct world *w = world_new(1);
    struct tc_buf entries = {0}, pieces = {0}, object = {0};
    struct archive_segment s = make_piece(w, 5, 1, 3, &entries);
    archive_piece_encode(&s, &pieces);
    struct archive_bundle b = {
        .number = 9, .floor = 9, .piece_count = 1, .pieces = tc_buf_slice(&pieces)};
    OK(archive_bundle_encode(&b, false, &object));
    b.floor = 10; /* above the bundle's own number */
    assert_int_equal(archive_bundle_encode(&b, false, &object), TC_ECORRUPT);
    b.floor = 9;
    b.piece_count = 2;
    assert_int_equal(archive_bundle_encode(&b, false, &object), TC_ECORRUPT);
    archive_piece_encode(&s, &pieces); /* the same group twice */
    b.pieces = tc_buf_slice(&pieces);
    assert_int_equal(archive_bundle_encode(&b, false, &object), TC_ECORRUPT);
    tc_buf_clear(&pieces);
    s.group_id = 6; /* entries of another group's log */
    archive_piece_encode(&s, &pieces);
    b.pieces = tc_buf_slice(&pieces);
    b.piece_count = 1;
    assert_int_equal(archive_bundle_encode(&b, false, &object), TC_ECORRUPT);
    tc_buf_deinit(&entries);
    tc_buf_deinit(&pieces);
    tc_buf_deinit(&object);
    world_free(w);
}

/* A group's first upload becomes a segment, because the group needs a manifest. Later uploads are
 * bundled and acknowledged once the bundle is stored. Readers, a new archiver and a lagging replica
 * all find them. */
static void test_responds_after_the_bundle(void **state) {
    (void)state;
    struct world *w = world_new(2);
    bool waits;
    for (uint64_t id = 1; id <= 3; id++) {
        OK(world_offer(w, 0, id, 5, &waits));
        assert_false(waits);
        OK(world_offer(w, 0, id, 4, &waits));
        assert_true(waits && w->logs[id].acked == 5);
    }
    OK(world_flush(w, 0));
    assert_int_equal(intake_counters(w->in[0])->bundles, 1);
    assert_int_equal(intake_counters(w->in[0])->bundled_runs, 3);
    world_restart(w, 0);
    for (uint64_t id = 1; id <= 3; id++) {
        struct tc_buf page = {0}, expected = {0};
        assert_int_equal(w->logs[id].acked, 9);
        world_check(w, id);
        OK(world_offer(w, 0, id, 0, &waits));
        OK(intake_read(w->in[0], id, 7, 20, &page));
        world_entries(w, id, 7, 9, &expected);
        assert_true(tc_slice_eq(tc_buf_slice(&page), tc_buf_slice(&expected)));
        tc_buf_deinit(&page);
        tc_buf_deinit(&expected);
    }
    world_free(w);
}

/* One of two archivers stalls while the other runs for hours, so its next bundle number is free
 * again. */
static void test_slow_archiver(void **state) {
    (void)state;
    struct world *w = world_new(3);
    bool waits;
    OK(world_offer(w, 0, 1, 2, &waits));
    OK(world_offer(w, 0, 2, 2, &waits));
    OK(world_offer(w, 1, 2, 2, &waits));
    assert_true(waits); /* it stalls here */
    for (int i = 0; i < 400; i++) {
        OK(world_offer(w, 0, 1, 1, &waits));
        OK(world_flush(w, 0));
        w->now_ms += 60000;
        while (world_maintain(w, 0)) {
        }
    }
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct tc_buf first = {0};
    archive_bundle_key(1, key);
    assert_int_equal(objstore_get(w->honest, key, &first), TC_ENOTFOUND);
    assert_int_equal(world_flush(w, 1), TC_ESTALE);
    assert_int_equal(w->logs[2].acked, 2);
    assert_int_equal(objstore_get(w->honest, key, &first), TC_ENOTFOUND);
    OK(world_offer(w, 1, 2, 2, &waits));
    OK(world_flush(w, 1));
    assert_int_equal(w->logs[2].acked, 4);
    world_check(w, 1);
    world_check(w, 2);
    world_free(w);
}

static uint64_t floor_of_bundle(struct world *w, uint64_t number) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct tc_buf object = {0}, scratch = {0};
    struct archive_bundle b;
    archive_bundle_key(number, key);
    OK(objstore_get(w->honest, key, &object));
    OK(archive_bundle_decode(tc_buf_slice(&object), &scratch, &b));
    tc_buf_deinit(&object);
    tc_buf_deinit(&scratch);
    return b.floor;
}

static bool has_bundle(struct world *w, uint64_t number) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct tc_buf object = {0};
    archive_bundle_key(number, key);
    tc_err err = objstore_get(w->honest, key, &object);
    tc_buf_deinit(&object);
    return err == TC_OK;
}

/* Each minute adds a bundle. Maintenance gets few steps, so that a tail is always due. */
static void test_obsolete_bundles_last_an_hour(void **state) {
    (void)state;
    struct world *w = world_new(3);
    uint64_t floors[400] = {0};
    bool waits;
    intake_hold_bytes(w->in[0], 1);
    for (uint64_t minute = 0; minute < sizeof floors / sizeof *floors; minute++) {
        for (uint64_t id = 1; id <= 4; id++)
            OK(world_offer(w, 0, id, 1, &waits));
        OK(world_flush(w, 0));
        floors[minute] = minute > 0 ? floor_of_bundle(w, minute) : 0;
        for (int step = 0; step < 3; step++)
            (void)world_maintain(w, 0);
        if (minute > 70) {
            assert_true(floors[minute - 63] > 1);
            assert_false(has_bundle(w, floors[minute - 63] - 1));
            assert_true(has_bundle(w, floors[minute - 60]));
        }
        w->now_ms += 60000;
    }
    world_check(w, 1);
    world_free(w);
}

/* One archiver turns the oldest tail into a segment, while the other still holds it. The bundles
 * below the higher floor will be deleted, so no later bundle may claim that they are needed. */
static void test_floor_never_falls(void **state) {
    (void)state;
    struct world *w = world_new(5);
    bool waits;
    for (uint64_t id = 1; id <= 3; id++)
        OK(world_offer(w, 0, id, 2, &waits));
    for (size_t i = 0; i < 2; i++) {
        OK(world_offer(w, i, 1 + i, 2, &waits));
        OK(world_flush(w, i));
    }
    intake_hold_bytes(w->in[0], 1);
    while (world_maintain(w, 0)) {
    }
    for (size_t i = 0; i < 2; i++) {
        OK(world_offer(w, i, 3 - i, 2, &waits));
        OK(world_flush(w, i));
    }
    assert_int_equal(floor_of_bundle(w, 3), 2);
    assert_int_equal(floor_of_bundle(w, 4), 2);
    for (uint64_t id = 1; id <= 3; id++)
        world_check(w, id);
    world_free(w);
}

/* A bundle is damaged, and the only other copy was in the archiver's memory. Only its groups are
 * blocked. The bundle is kept so that it can be repaired, after which archiving continues. */
static void test_damaged_bundle(void **state) {
    (void)state;
    struct world *w = world_new(4);
    char path[ARCHIVE_OBJECT_KEY_BYTES + 2] = "s/";
    bool waits;
    for (uint64_t id = 1; id <= 2; id++)
        OK(world_offer(w, 0, id, 3, &waits));
    OK(world_offer(w, 0, 1, 3, &waits));
    OK(world_flush(w, 0));
    OK(world_offer(w, 0, 2, 3, &waits));
    OK(world_flush(w, 0));
    archive_bundle_key(1, path + 2);
    OK(sim_fs_flip(w->disk, path, 100, 1));
    world_check(w, 2);
    world_restart(w, 0);
    assert_int_equal(world_offer(w, 0, 1, 1, &waits), TC_EUNAVAILABLE);
    assert_int_equal(intake_counters(w->in[0])->bundles_damaged, 1);
    for (int i = 0; i < 400; i++) {
        OK(world_offer(w, 0, 2, 1, &waits));
        OK(world_flush(w, 0));
        w->now_ms += 60000;
        while (world_maintain(w, 0)) {
        }
    }
    assert_true(intake_counters(w->in[0])->trims_failed > 0);
    OK(sim_fs_flip(w->disk, path, 100, 1));
    world_restart(w, 0);
    OK(world_offer(w, 0, 1, 1, &waits));
    OK(world_flush(w, 0));
    assert_int_equal(w->logs[1].acked, 7);
    world_check(w, 1);
    world_check(w, 2);
    world_free(w);
}

/* Two or three archivers run for hours on a store with stale listings, and are killed between any
 * two calls. */
static void run_random(uint64_t seed) {
    struct world *w = world_new(seed);
    struct tc_prng *p = &w->prng;
    bool late = tc_prng_chance(p, 1, 2), waits;
    for (int step = 0; step < 2500; step++) {
        size_t i = seed % 2 ? tc_prng_chance(p, 1, 4) : tc_prng_below(p, WORLD_ARCHIVERS);
        struct gate *g = &w->gates[i];
        uint64_t id = 1 + tc_prng_below(p, tc_prng_chance(p, 3, 4) ? 3 : WORLD_GROUPS);
        g->lists_late = late;
        if (seed % 3 == 0)
            intake_delete_after(w->in[i], 0);
        if (tc_prng_chance(p, 1, 40))
            g->left = tc_prng_below(p, 12);
        if (w->logs[id].committed + 20 < WORLD_LOG)
            TC_IGNORE(world_offer(w, i, id, 1 + tc_prng_below(p, 5), &waits));
        if (tc_prng_chance(p, 1, 2))
            TC_IGNORE(world_flush(w, i));
        if (tc_prng_chance(p, 1, 4))
            (void)world_maintain(w, i);
        if (g->left < 12 && tc_prng_chance(p, 1, 3))
            world_restart(w, i);
        w->now_ms += tc_prng_below(p, tc_prng_chance(p, 1, 200) ? 7200000 : 20000);
        if (step % 100 == 99)
            world_check(w, id);
    }
    for (uint64_t id = 1; id <= WORLD_GROUPS; id++)
        world_check(w, id);
    world_free(w);
}

static void test_random(void **state) {
    (void)state;
    const char *seeds = getenv("TERCET_BUNDLE_SEEDS");
    for (uint64_t seed = 1; seed <= (seeds ? strtoull(seeds, NULL, 10) : 5); seed++) {
        if (seeds)
            fprintf(stderr, "seed %d\n", (int)seed);
        run_random(seed);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_round_trip),
        cmocka_unit_test(test_rejects_invalid_bundles),
        cmocka_unit_test(test_responds_after_the_bundle),
        cmocka_unit_test(test_slow_archiver),
        cmocka_unit_test(test_obsolete_bundles_last_an_hour),
        cmocka_unit_test(test_trim_delay_spans_restarts),
        cmocka_unit_test(test_trim_resumes_after_a_wrong_clock),
        cmocka_unit_test(test_failed_trim_is_reported_and_retried),
        cmocka_unit_test(test_idle_archiver_notices_a_repair),
        cmocka_unit_test(test_trim_backlog_does_not_delay_compaction),
        cmocka_unit_test(test_reused_number_with_a_stale_listing),
        cmocka_unit_test(test_leftover_bundle_is_not_acknowledged),
        cmocka_unit_test(test_interrupted_read_acknowledges_nothing),
        cmocka_unit_test(test_floor_never_falls),
        cmocka_unit_test(test_damaged_bundle),
        cmocka_unit_test(test_random),
        cmocka_unit_test(test_interleaved),
        cmocka_unit_test(test_requests),
        cmocka_unit_test(test_forks),
        cmocka_unit_test(test_search_for_the_fork_point),
        cmocka_unit_test(test_fork_of_a_trimmed_log),
        cmocka_unit_test(test_overtaken_bundle_is_kept),
        cmocka_unit_test(test_archivers_take_turns),
        cmocka_unit_test(test_reads_what_another_archived),
        cmocka_unit_test(test_damage_does_not_shorten_a_tail),
        cmocka_unit_test(test_unlisted_group_keeps_its_tail),
        cmocka_unit_test(test_awaited_query_sees_what_another_archived),
        cmocka_unit_test(test_election_guard_sees_what_another_archived),
        cmocka_unit_test(test_election_guard_survives_deleted_bundles),
        cmocka_unit_test(test_compacts_after_another_archiver),
        cmocka_unit_test(test_reader_drops_obsolete_entries),
        cmocka_unit_test(test_reader_keeps_the_end_of_a_long_tail),
        cmocka_unit_test(test_reader_rereads_dropped_entries),
        cmocka_unit_test(test_reader_forgets_ended_groups),
    };
    if (getenv("TERCET_BUNDLE_GROUPS")) /* see test_requests.c */
        cmocka_set_test_filter("test_requests");
    return cmocka_run_group_tests(tests, NULL, NULL);
}
