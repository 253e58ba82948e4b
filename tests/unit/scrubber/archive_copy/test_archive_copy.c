/* Copies an archive in which each round adds one entry to each of two groups. */
#include "base/crc32c.h"
#include "engine/archive/manifest.h"
#include "engine/archive/timeline.h"
#include "env/sim/sim.h"
#include "objstore/encrypted/manage.h"
#include "restore/copy/copy.h"
#include "restore/restore_points/restore_points.h"
#include "store_fault.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define OK(call) assert_int_equal((call), TC_OK)

enum {
    GROUPS = 2,
};

struct side {
    struct sim_fs *disk;
    struct objstore *store;
};

static struct side source, target;
static uint64_t rounds;

static void side_open(struct side *s, uint64_t seed) {
    s->disk = sim_fs_new(seed);
    OK(tc_fs_mkdir(sim_fs_fs(s->disk), "a"));
    OK(objstore_dir_new(sim_fs_fs(s->disk), "a", &s->store));
}

static int close_both(void **state) {
    (void)state;
    objstore_free(source.store);
    objstore_free(target.store);
    sim_fs_free(source.disk);
    sim_fs_free(target.disk);
    return 0;
}

/* The copy does not decode segments, so each holds its own key. */
static const char *segment_key(uint64_t group_id, uint64_t index) {
    static char key[ARCHIVE_OBJECT_KEY_BYTES];
    archive_segment_key(group_id, index, index, /* chain= */ index, key);
    return key;
}

static void add_entry(uint64_t group_id, uint64_t index) {
    const char *key = segment_key(group_id, index);
    struct archive_manifest m = {.group_id = group_id, .sealed = true};
    const struct archive_segment_ref ref = {.first = index,
                                            .last = index,
                                            .chain_before = index - 1,
                                            .chain_after = index,
                                            .crc = tc_crc32c(0, key, strlen(key))};
    if (index > 1)
        OK(archive_manifest_load(source.store, group_id, &m));
    OK(objstore_put(source.store, key, tc_slice_str(key)));
    OK(archive_manifest_add_segment(&m, &ref));
    OK(archive_manifest_store(source.store, &m));
    archive_manifest_deinit(&m);
}

static void add_round(void) {
    struct archive_position at[GROUPS];
    rounds++;
    for (uint64_t i = 0; i < GROUPS; i++) {
        at[i] = (struct archive_position){.group_id = i + 1, .index = rounds};
        add_entry(i + 1, rounds);
    }
    OK(restore_points_put(source.store, /* ms= */ rounds,
                          &(struct archive_positions){.at = at, .count = GROUPS},
                          &(struct restore_points_stored){0}));
}

static tc_err run(struct archive_copy *c) {
    static uint64_t runs;
    c->source = source.store;
    c->target = target.store;
    c->run_id = ++runs << 8;
    const tc_err err = archive_copy_run(c);
    assert_true((err == TC_OK) == (c->why.len == 0));
    archive_copy_deinit(c);
    return err;
}

#define COPY(...) run(&(struct archive_copy){__VA_ARGS__})

/* The target has round 1, and the source has round 2. */
static int open_both(void **state) {
    static uint64_t seed;
    (void)state;
    rounds = 0;
    side_open(&source, 1);
    side_open(&target, ++seed);
    add_round();
    OK(COPY(0));
    add_round();
    return 0;
}

static bool target_has(const char *key) {
    struct tc_buf object = {0};
    const bool has = objstore_get(target.store, key, &object) == TC_OK &&
                     tc_slice_eq(tc_buf_slice(&object), tc_slice_str(key));
    tc_buf_deinit(&object);
    return has;
}

/* Return the round that a restore would find. Every manifest must be of that round. */
static uint64_t restorable_round(void) {
    uint64_t round = 0;
    OK(archive_copy_finish(target.store, /* out_damage= */ NULL));
    OK(restore_points_newest(target.store, &round));
    for (uint64_t group_id = 1; group_id <= GROUPS; group_id++) {
        struct archive_manifest m = {0};
        OK(archive_manifest_load(target.store, group_id, &m));
        assert_int_equal(m.segment_count, round);
        for (uint64_t index = 1; index <= round; index++)
            assert_true(target_has(segment_key(group_id, index)));
        archive_manifest_deinit(&m);
    }
    return round;
}

/* Copy the target without changing it, as a drill does, and return the round of the result. */
static uint64_t rehearsed_round(void) {
    const struct side original = source, copy = target;
    source = copy;
    side_open(&target, 1);
    OK(COPY(0));
    const uint64_t round = restorable_round();
    objstore_free(target.store);
    sim_fs_free(target.disk);
    source = original;
    target = copy;
    return round;
}

static void restart_target(void) {
    sim_fs_crash(target.disk);
    objstore_free(target.store);
    OK(objstore_dir_open(sim_fs_fs(target.disk), "a", /* seed= */ 1, &target.store));
}

static void a_power_failure_at_any_step_leaves_one_of_the_two_points(void **state) {
    uint64_t outcomes[3] = {0};
    for (uint64_t step = 0, finished = 0; !finished; step++) {
        open_both(state);
        sim_fs_crash_after(target.disk, step);
        finished = COPY(.prunes = true) == TC_OK;
        restart_target();
        if (step % 2 == 0 || finished) { /* otherwise the next run cleans up */
            const uint64_t round = rehearsed_round();
            assert_int_equal(restorable_round(), round);
            assert_in_range(round, 1 + finished, 2);
            outcomes[round]++;
        }
        add_round();
        OK(COPY(0));
        assert_int_equal(restorable_round(), 3);
        close_both(state);
    }
    assert_true(outcomes[1] > 1 && outcomes[2] > 1);
}

static void copy_with_faults(const struct side *faulty) {
    for (struct store_fault f = {.last_kind = STORE_FAULT_FLIPPED}; store_fault_next(&f);) {
        open_both(NULL);
        store_fault_begin(&f, faulty->store);
        const tc_err err = COPY(.prunes = true);
        store_fault_end(&f);
        STORE_FAULT_CHECK(&f, err == TC_OK || f.is_hit);
        STORE_FAULT_CHECK(&f, restorable_round() == 2 || err != TC_OK);
        STORE_FAULT_CHECK(&f, COPY(0) == TC_OK && restorable_round() == 2);
        close_both(NULL);
    }
}

static void a_store_fault_leaves_one_of_the_two_points(void **state) {
    (void)state;
    copy_with_faults(&source);
    copy_with_faults(&target);
}

static void only_new_objects_are_copied(void **state) {
    (void)state;
    struct archive_copy c = {0};
    while (rounds < 520) /* the manifests get sealed runs */
        add_round();
    OK(COPY(.prunes = true));
    add_round();
    OK(run(&c));
    assert_int_equal(c.objects, 2 * GROUPS);
    assert_int_equal(restorable_round(), rounds);
}

static void a_missing_object_leaves_the_previous_point(void **state) {
    (void)state;
    OK(objstore_remove(source.store, segment_key(2, 2)));
    assert_int_equal(COPY(.prunes = true, .allows_partial = true), TC_ECORRUPT);
    assert_int_equal(restorable_round(), 1);
}

static void an_ended_group_keeps_its_newer_manifest(void **state) {
    (void)state;
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    uint64_t bytes = 0;
    add_entry(9, 1);
    add_entry(9, 2);
    OK(COPY(0));
    add_round();
    archive_manifest_key(9, 2, key);
    OK(objstore_remove(source.store, key));
    assert_int_equal(COPY(0), TC_ECORRUPT);
    assert_int_equal(restorable_round(), 2);
    assert_int_equal(COPY(.prunes = true, .allows_partial = true), TC_ECORRUPT);
    assert_int_equal(restorable_round(), 3);
    OK(objstore_head(target.store, key, &bytes));
}

static void a_target_with_other_files_is_left_alone(void **state) {
    (void)state;
    objstore_free(target.store);
    sim_fs_free(target.disk);
    side_open(&target, 1);
    OK(objstore_put(target.store, "backups/home.tar", TC_SLICE_LIT("backups/home.tar")));
    assert_int_equal(COPY(.prunes = true), TC_EEXISTS);
    assert_true(target_has("backups/home.tar"));
}

static void a_missing_manifest_leaves_the_previous_point(void **state) {
    (void)state;
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    for (uint64_t version = 2; version > 0; version--) {
        archive_manifest_key(2, version, key);
        OK(objstore_remove(source.store, key));
        assert_int_equal(COPY(.prunes = true, .allows_partial = true), TC_ECORRUPT);
        assert_int_equal(restorable_round(), 1);
    }
}

static void the_copy_keeps_what_the_source_has_lost(void **state) {
    (void)state;
    OK(objstore_remove(source.store, segment_key(1, 1)));
    OK(COPY(.prunes = true, .verifies = true));
    assert_int_equal(restorable_round(), 2);
}

static void a_damaged_restore_point_is_named(void **state) {
    (void)state;
    OK(objstore_put(source.store, "moments/00000000000000000003", TC_SLICE_LIT("damaged")));
    struct archive_copy c = {.source = source.store, .target = target.store, .run_id = 1};
    assert_int_equal(archive_copy_run(&c), TC_ECORRUPT);
    tc_buf_append_u8(&c.why, 0);
    assert_non_null(strstr((const char *)c.why.data, "in moments/ is damaged"));
    archive_copy_deinit(&c);
    assert_int_equal(restorable_round(), 1);
}

/* A gap holds the restore point back until the group has a snapshot. */
static void only_a_gap_before_the_point_is_a_defect(void **state) {
    (void)state;
    struct archive_manifest m = {0};
    OK(archive_manifest_load(source.store, 2, &m));
    OK(archive_manifest_add_gap(&m, /* last= */ 3, /* chain= */ 3));
    OK(archive_manifest_store(source.store, &m));
    archive_manifest_deinit(&m);
    OK(COPY(0));
    assert_int_equal(restorable_round(), 2);
    add_entry(1, ++rounds);
    add_round();
    assert_int_equal(COPY(0), TC_ECORRUPT);
    assert_int_equal(restorable_round(), 2);
}

static void damage_in_a_discarded_history_is_no_defect(void **state) {
    (void)state;
    OK(objstore_put(source.store, "backups/undo-5-00000000", TC_SLICE_LIT("damaged")));
    OK(COPY(0));
    assert_int_equal(restorable_round(), 2);
}

static void a_damaged_update_and_its_interrupted_repair_leave_a_point(void **state) {
    for (uint64_t step = 0, finished = 0; !finished; step++) {
        char key[OBJSTORE_KEY_BYTES_MAX] = "copy/staged/earlier/", *name = key + strlen(key);
        struct tc_buf manifest = {0}, why = {0};
        open_both(state);
        archive_manifest_key(1, 2, name);
        OK(objstore_get(source.store, name, &manifest));
        OK(objstore_put(target.store, key, tc_buf_slice(&manifest)));
        archive_manifest_key(2, 2, name);
        OK(objstore_put(target.store, key, TC_SLICE_LIT("other bytes")));
        OK(objstore_put(target.store, "copy/committed", TC_SLICE_LIT("earlier")));
        assert_int_equal(COPY(0), TC_ECORRUPT);
        sim_fs_crash_after(target.disk, step);
        finished = COPY(.verifies = true) == TC_OK;
        restart_target();
        if (archive_copy_finish(target.store, &why) != TC_OK) {
            assert_non_null(memmem(why.data, why.len, key, strlen(key)));
            OK(objstore_remove(target.store, "copy/committed"));
        }
        assert_in_range(restorable_round(), 1 + finished, 2);
        assert_true(COPY(0) == TC_OK && restorable_round() == 2);
        tc_buf_deinit(&manifest);
        tc_buf_deinit(&why);
        close_both(state);
    }
}

static void verification_repairs_the_copy(void **state) {
    (void)state;
    struct archive_copy c = {.verifies = true};
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    OK(COPY(0));
    archive_manifest_key(1, 2, key);
    OK(objstore_remove(target.store, key));
    OK(objstore_put(target.store, key, TC_SLICE_LIT("other bytes")));
    OK(objstore_remove(target.store, segment_key(1, 1)));
    OK(objstore_put(target.store, segment_key(1, 1), TC_SLICE_LIT("other bytes")));
    OK(run(&c));
    assert_int_equal(c.repaired, 2);
    assert_int_equal(restorable_round(), 2);
}

static void advance_to_day(uint64_t day) {
    struct archive_position at[GROUPS] = {{1, 0, rounds}, {2, 0, rounds}};
    OK(restore_points_put(source.store, day * 86400000,
                          &(struct archive_positions){.at = at, .count = GROUPS},
                          &(struct restore_points_stored){0}));
}

static void a_group_is_pruned_35_days_after_its_manifest(void **state) {
    (void)state;
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    add_entry(9, 1);
    OK(COPY(0));
    archive_manifest_key(9, 1, key);
    OK(objstore_remove(source.store, key));
    for (uint64_t day = 100; day <= 135; day++) {
        advance_to_day(day);
        OK(COPY(.prunes = day < 135));
        assert_true(target_has(segment_key(9, 1)));
    }
    struct archive_copy c = {.prunes = true};
    OK(run(&c));
    assert_int_equal(c.pruned, 3); /* the manifest, the segment and the time of the absence */
    assert_false(target_has(segment_key(9, 1)));
}

static void only_a_copy_of_this_source_is_changed(void **state) {
    (void)state;
    struct objstore *const stores[] = {source.store, target.store};
    for (size_t i = 0; i < 2; i++) {
        OK(archive_timeline_begin(stores[i], 7));
        assert_int_equal(COPY(0), TC_EEXISTS);
        OK(objstore_remove(stores[i], ARCHIVE_TIMELINE_KEY));
    }
    OK(objstore_put(target.store, "identity/owner", TC_SLICE_LIT("one cluster")));
    OK(objstore_put(source.store, "identity/owner", TC_SLICE_LIT("another cluster")));
    assert_int_equal(COPY(0), TC_EEXISTS);
    assert_int_equal(restorable_round(), 1);
    struct archive_copy backward = {.source = target.store, .target = source.store};
    assert_int_equal(archive_copy_run(&backward), TC_EEXISTS);
    archive_copy_deinit(&backward);
}

static void overtake_once(void *user, uint64_t done, uint64_t total) {
    (void)user, (void)total;
    if (done < GROUPS || rounds > 2)
        return;
    add_round();
    OK(COPY(0));
}

static void an_overtaken_run_commits_nothing(void **state) {
    (void)state;
    assert_int_equal(COPY(.prunes = true, .progress = overtake_once), TC_EBUSY);
    assert_int_equal(restorable_round(), 3);
}

/* A second run starts and finishes while the first one is paused before a put. */
static const struct objstore_ops *plain_ops;
static uint64_t puts_until_pause;

static tc_err put_after_pause(struct objstore *o, const char *key, struct tc_slice bytes) {
    if (puts_until_pause-- == 0) {
        o->ops = plain_ops;
        add_round();
        OK(COPY(0));
    }
    return plain_ops->put(o, key, bytes);
}

static void a_paused_run_does_not_undo_a_newer_one(void **state) {
    for (uint64_t step = 0, finished = 0; !finished; step++) {
        open_both(state);
        plain_ops = target.store->ops;
        struct objstore_ops pausing = *plain_ops;
        pausing.put = put_after_pause;
        target.store->ops = &pausing;
        puts_until_pause = step;
        (void)COPY(.prunes = true);
        finished = target.store->ops != plain_ops;
        target.store->ops = plain_ops;
        assert_int_equal(restorable_round(), rounds);
        close_both(state);
    }
}

static void an_unfinished_undo_is_not_copied(void **state) {
    (void)state;
    OK(objstore_put(source.store, "undo/running/7", TC_SLICE_LIT("running")));
    assert_int_equal(COPY(.allows_partial = true), TC_ESTALE);
    assert_int_equal(restorable_round(), 1);
}

static void a_removed_group_need_not_be_archived(void **state) {
    (void)state;
    struct archive_position at[] = {
        {1, 0, 3}, {2, ARCHIVE_GROUP_REMOVED, 9000}, {3, ARCHIVE_GROUP_REMOVED, 9000}};
    add_entry(1, 3);
    add_entry(2, 3);
    OK(restore_points_put(source.store, /* ms= */ 3,
                          &(struct archive_positions){.at = at, .count = 3},
                          &(struct restore_points_stored){0}));
    OK(COPY(0));
    assert_int_equal(restorable_round(), 3);
}

static void skip_pause(void *user, uint32_t ms) {
    (void)user, (void)ms;
}

static uint64_t reads_until_encryption, plain_objects;

static bool encrypt_source_when_due(void *user) {
    const struct archive_copy *c = user;
    if (--reads_until_encryption != 0)
        return true;
    plain_objects = c->objects;
    OK(objstore_encryption_enable(source.store));
    OK(objstore_encryption_migrate(source.store,
                                   &(struct objstore_migration){.pause = skip_pause}));
    return true;
}

static void nothing_decrypted_is_stored_in_plain(void **state) {
    struct sim_clock clock;
    sim_clock_init(&clock, 1, 1);
    for (uint64_t step = 1; plain_objects < 2 * GROUPS; step++) {
        struct objstore_keys *keys =
            objstore_keys_new(crypto_root_development(), crypto_random_system(), &clock.clock);
        struct archive_copy c = {
            .source_keys = keys, .may_continue = encrypt_source_when_due, .user = &c};
        open_both(state);
        source.store = objstore_encrypted_new(source.store, keys);
        reads_until_encryption = step;
        const tc_err err = run(&c);
        assert_int_equal(c.objects, plain_objects);
        assert_true(err == TC_EEXISTS || plain_objects == 2 * GROUPS);
        assert_int_equal(restorable_round(), err == TC_OK ? 2 : 1);
        close_both(state);
        objstore_keys_free(keys);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_both, close_both)

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_power_failure_at_any_step_leaves_one_of_the_two_points),
        cmocka_unit_test(a_store_fault_leaves_one_of_the_two_points),
        cmocka_unit_test(a_paused_run_does_not_undo_a_newer_one),
        cmocka_unit_test(nothing_decrypted_is_stored_in_plain),
        TEST(only_new_objects_are_copied),
        TEST(a_missing_object_leaves_the_previous_point),
        TEST(a_missing_manifest_leaves_the_previous_point),
        TEST(the_copy_keeps_what_the_source_has_lost),
        TEST(a_damaged_restore_point_is_named),
        TEST(an_ended_group_keeps_its_newer_manifest),
        TEST(a_target_with_other_files_is_left_alone),
        TEST(only_a_gap_before_the_point_is_a_defect),
        TEST(damage_in_a_discarded_history_is_no_defect),
        TEST(verification_repairs_the_copy),
        cmocka_unit_test(a_damaged_update_and_its_interrupted_repair_leave_a_point),
        TEST(a_group_is_pruned_35_days_after_its_manifest),
        TEST(only_a_copy_of_this_source_is_changed),
        TEST(an_overtaken_run_commits_nothing),
        TEST(an_unfinished_undo_is_not_copied),
        TEST(a_removed_group_need_not_be_archived),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
