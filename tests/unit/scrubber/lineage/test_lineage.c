/* Tests that any restore point of a table with frequent splits and merges can be read back. */
#include "family.h"

#include "engine/archive/snapshot.h"

#include "base/probe.h"
#include "engine/archive/trim.h"
#include "restore/plan/pins.h"
#include "restore/plan/plan.h"
#include "scrub/run/unused.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    SEEDS = 10,
    POINTS = 12,
};

static tc_err collect_value(void *user, struct tc_slice key, struct tc_slice value) {
    uint32_t *values = user, n = key.data[FAMILY_KEY_BYTES - 1];
    assert_int_equal(key.len, FAMILY_KEY_BYTES);
    assert_int_equal(value.len, sizeof *values);
    assert_int_equal(values[n], 0); /* each key is visited once */
    memcpy(&values[n], value.data, value.len);
    return TC_OK;
}

static tc_err open_at(struct family *f, const uint64_t *group_ids, size_t count, uint64_t at_ms,
                      struct lineage **ret_lineage, struct tc_buf *ret_why) {
    const struct lineage_config config = {
        .env = &f->env, .group_ids = group_ids, .group_count = count, .at_ms = at_ms};
    return lineage_open(&config, ret_lineage, ret_why);
}

/* Check the content at at_ms, starting from the groups that the table had at record_ms. */
static void check_restore_point(struct family *f, uint64_t at_ms, uint64_t record_ms) {
    uint64_t group_ids[FAMILY_GROUPS_MAX];
    uint32_t values[FAMILY_KEYS] = {0};
    struct tc_buf why = {0};
    struct lineage *m = NULL;
    struct reference *rows = NULL;
    size_t count = family_groups_at(f, record_ms, group_ids);
    tc_err err = open_at(f, group_ids, count, at_ms, &m, &why);
    if (f->folds)
        family_fold(f);
    while (err == TC_OK && (err = lineage_next(m, &rows, &why)) == TC_OK)
        assert_int_equal(
            reference_rows(rows, TC_SLICE_EMPTY, TC_SLICE_EMPTY, collect_value, values), TC_OK);
    if (err != TC_EEND)
        print_error("%.*s\n", TC_SLICE_ARGS(tc_buf_slice(&why)));
    assert_int_equal(err, TC_EEND);
    assert_memory_equal(values, f->values[at_ms], sizeof values);
    lineage_free(m);
    tc_buf_deinit(&why);
}

static void check_random_points(struct family *f) {
    for (int i = 0; i < POINTS; i++) {
        uint64_t at_ms = 1 + tc_prng_below(&f->rng, FAMILY_STEPS), apart = 0;
        check_restore_point(f, at_ms, at_ms);
        apart = tc_prng_below(&f->rng, 20);
        check_restore_point(f, at_ms, at_ms > apart ? at_ms - apart : 0);
        check_restore_point(f, at_ms, at_ms + apart < FAMILY_STEPS ? at_ms + apart : FAMILY_STEPS);
    }
}

static void any_restore_point_can_be_read(void **state) {
    static struct family f;
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        family_simulate(&f, seed, (uint32_t)(seed % 3) * 4);
        check_random_points(&f);
        family_deinit(&f);
    }
}

static void lose_snapshot(const struct family *f, uint64_t group_id, uint64_t index) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    archive_snapshot_key(group_id, index, key);
    assert_int_equal(objstore_remove(f->store, key), TC_OK);
}

/* The read falls back to the group's earlier log, or to the logs of its parents. */
static void damaged_snapshots_are_bypassed(void **state) {
    static struct family f;
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        family_simulate(&f, seed, 8);
        for (size_t i = 1; i <= f.count; i++)
            for (size_t k = 0; k < f.groups[i].m.snapshot_count; k++)
                if (tc_prng_chance(&f.rng, 1, 2))
                    lose_snapshot(&f, i, f.groups[i].m.snapshots[k].index);
        check_random_points(&f);
        family_deinit(&f);
    }
}

/* A lost segment is reported, even if it belongs to an ancestor. */
static void a_missing_segment_is_reported(void **state) {
    static struct family f;
    struct tc_buf why = {0};
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    uint64_t group_ids[FAMILY_GROUPS_MAX];
    struct lineage *m = NULL;
    struct reference *rows = NULL;
    (void)state;
    family_simulate(&f, 1, 0);
    const struct archive_segment_ref *s = &f.groups[1].m.segments[0];
    archive_segment_key(1, s->first, s->last, s->chain_after, key);
    assert_int_equal(objstore_remove(f.store, key), TC_OK);
    size_t count = family_groups_at(&f, FAMILY_STEPS, group_ids);
    tc_err err = open_at(&f, group_ids, count, FAMILY_STEPS, &m, &why);
    while (err == TC_OK)
        err = lineage_next(m, &rows, &why);
    assert_int_equal(err, TC_ECORRUPT);
    assert_non_null(memmem(why.data, why.len, "missing", 7));
    lineage_free(m);
    tc_buf_deinit(&why);
    family_deinit(&f);
}

/* The archiver turns bundled log into segments during a read. A snapshot then turns out to be
 * damaged, so the reader reloads manifests that have changed. */
static void tails_may_become_segments_during_a_read(void **state) {
    static struct family f;
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        family_simulate(&f, seed, 8);
        for (size_t i = 1; i <= f.count; i++)
            for (size_t k = 0; k < f.groups[i].m.snapshot_count; k++)
                lose_snapshot(&f, i, f.groups[i].m.snapshots[k].index);
        for (int i = 0; i < POINTS; i++) {
            f.folds = tc_prng_chance(&f.rng, 1, 4);
            check_restore_point(&f, 1 + tc_prng_below(&f.rng, FAMILY_STEPS), FAMILY_STEPS);
        }
        family_deinit(&f);
    }
}

static void expect_rows(const struct family *f, struct lineage *m, uint64_t at_ms) {
    uint32_t values[FAMILY_KEYS] = {0};
    struct tc_buf why = {0};
    struct reference *rows = NULL;
    tc_err err = TC_OK;
    while ((err = lineage_next(m, &rows, &why)) == TC_OK)
        assert_int_equal(
            reference_rows(rows, TC_SLICE_EMPTY, TC_SLICE_EMPTY, collect_value, values), TC_OK);
    assert_int_equal(err, TC_EEND);
    assert_memory_equal(values, f->values[at_ms], sizeof values);
}

static void store_plan(struct family *f, uint64_t at_ms, char key[OBJSTORE_KEY_BYTES_MAX + 1]) {
    uint64_t group_ids[FAMILY_GROUPS_MAX];
    struct tc_buf why = {0};
    struct lineage *m = NULL;
    Tercet__Pb__TableDescriptor table = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    Tercet__Pb__RestorePlan *plan = tercet__pb__restore_plan__unpack(NULL, 0, NULL);
    const struct lineage_config config = {.env = &f->env,
                                          .group_ids = group_ids,
                                          .group_count = family_groups_at(f, at_ms, group_ids),
                                          .at_ms = at_ms,
                                          .retained = true};
    assert_int_equal(lineage_open(&config, &m, &why), TC_OK);
    expect_rows(f, m, at_ms);
    lineage_describe(m, plan);
    lineage_free(m);
    table.table_id = 3;
    plan->table = &table;
    plan->at_ms = at_ms;
    assert_int_equal(restore_plan_store(f->store, TC_SLICE_LIT("b"), plan, key), TC_OK);
    plan->table = NULL;
    restore_plan_free(plan);
}

/* This deletes manifests and bundles too. */
static void delete_all_but_pins(const struct family *f, const struct pins *pins) {
    struct tc_buf keys = {0};
    assert_int_equal(unused_list_keys(f->store, "groups/", &keys), TC_OK);
    assert_int_equal(unused_list_keys(f->store, "bundles/", &keys), TC_OK);
    for (const char *key = (char *)keys.data; key < (char *)keys.data + keys.len;
         key += strlen(key) + 1) {
        struct archive_garbage w = {0};
        uint64_t group_id = 0;
        size_t count = 0;
        w.parts = sscanf(key, "groups/%16" SCNx64 "/snapshot/%20" SCNu64, &group_id, &w.first) == 2;
        bool is_data = w.parts || sscanf(key, "groups/%*16[0-9a-f]/log/%20" SCNu64 "-%20" SCNu64,
                                         &w.first, &w.last) == 2;
        const struct archive_extent *extents = pins_of(pins, group_id, &count);
        if (!is_data || !archive_extents_read(extents, count, &w))
            assert_int_equal(objstore_remove(f->store, key), TC_OK);
    }
    tc_buf_deinit(&keys);
}

static void a_plan_needs_nothing_but_what_it_pins(void **state) {
    static struct family f;
    (void)state;
    for (uint64_t seed = 1; seed <= 4 * SEEDS; seed++) {
        char key[OBJSTORE_KEY_BYTES_MAX + 1];
        struct pins pins = {0};
        struct lineage *m = NULL;
        Tercet__Pb__RestorePlan *plan = NULL;
        family_simulate(&f, seed, (uint32_t)(seed % 3) * 4);
        uint64_t at_ms = 1 + tc_prng_below(&f.rng, FAMILY_STEPS);
        store_plan(&f, at_ms, key);
        assert_int_equal(pins_refresh(&pins, f.store), TC_OK);
        assert_true(pins_has_plan(&pins, key));
        delete_all_but_pins(&f, &pins);
        assert_int_equal(restore_plan_load(f.store, key, &plan), TC_OK);
        assert_int_equal(lineage_open_plan(&f.env, plan, &m), TC_OK);
        expect_rows(&f, m, at_ms);
        lineage_free(m);
        restore_plan_free(plan);
        pins_deinit(&pins);
        family_deinit(&f);
    }
}

static bool is_never_needed(void *user, const char *key, uint64_t table_id) {
    (void)user, (void)key, (void)table_id;
    return false;
}

static void a_discarded_history_keeps_all_plans_until_it_expires(void **state) {
    static struct family f;
    char key[OBJSTORE_KEY_BYTES_MAX + 1];
    struct pins pins = {0};
    Tercet__Pb__RestorePlan *plan = NULL;
    uint64_t size = 0;
    (void)state;
    family_simulate(&f, 1, 0);
    store_plan(&f, FAMILY_STEPS, key);
    assert_int_equal(restore_plan_load(f.store, key, &plan), TC_OK);
    assert_int_equal(restore_plan_store(f.store, TC_SLICE_LIT(PINS_UNDO_NAME "5"), plan, key),
                     TC_OK);
    assert_int_equal(objstore_put(f.store, PINS_UNDO_PREFIX "5/1", TC_SLICE_LIT("kept")), TC_OK);
    assert_int_equal(pins_refresh(&pins, f.store), TC_OK);
    for (uint64_t day = 0; day <= PINS_UNDO_DAYS; day++) {
        const struct pins_rules rules = {.is_needed = is_never_needed,
                                         .now_ms = 1 + day * 86400000};
        assert_int_equal(pins_collect(&pins, f.store, &rules), TC_OK);
        assert_int_equal(pins_refresh(&pins, f.store), TC_OK);
        assert_int_equal(pins.plans.count, day < PINS_UNDO_DAYS ? 2 : 0);
        assert_int_equal(objstore_head(f.store, PINS_UNDO_PREFIX "5/1", &size),
                         day < PINS_UNDO_DAYS ? TC_OK : TC_ENOTFOUND);
    }
    restore_plan_free(plan);
    pins_deinit(&pins);
    family_deinit(&f);
}

/* Every group is trimmed as far as the window and one older backup allow. */
static void trimming_keeps_what_restores_read(void **state) {
    static struct family f;
    (void)state;
    for (uint64_t seed = 1; seed <= 2 * SEEDS; seed++) {
        char key[OBJSTORE_KEY_BYTES_MAX + 1];
        family_simulate(&f, seed, 12);
        family_fold(&f);
        uint64_t since_ms = 1 + tc_prng_below(&f.rng, FAMILY_STEPS);
        uint64_t backup_ms = 1 + tc_prng_below(&f.rng, since_ms);
        const struct archive_restore_points moments = {
            .since_ms = since_ms, .at_ms = &backup_ms, .at_count = 1};
        for (size_t i = 1; i <= f.count; i++) {
            struct archive_manifest m = {0};
            assert_int_equal(archive_manifest_load(f.store, i, &m), TC_OK);
            /* An ended group was last trimmed before the entry that ended it was archived. */
            if (f.groups[i].ended_ms == UINT64_MAX && archive_trim(&m, &moments, UINT64_MAX, 1))
                assert_int_equal(archive_manifest_store(f.store, &m), TC_OK);
            archive_manifest_deinit(&m);
        }
        for (int i = 0; i < POINTS / 2; i++) {
            uint64_t at_ms = since_ms + tc_prng_below(&f.rng, FAMILY_STEPS - since_ms + 1);
            check_restore_point(&f, at_ms, i % 2 ? at_ms : FAMILY_STEPS);
        }
        store_plan(&f, backup_ms, key);
        family_deinit(&f);
    }
}

static tc_err ignore_write(void *user, const struct entry_write *w) {
    (void)user, (void)w;
    return TC_OK;
}

static uint64_t follow_from(struct family *f, uint64_t at_ms) {
    uint64_t group_ids[FAMILY_GROUPS_MAX], complete_ms = 0;
    struct tc_buf why = {0};
    struct lineage *m = NULL;
    const size_t count = family_groups_at(f, FAMILY_STEPS, group_ids);
    assert_int_equal(open_at(f, group_ids, count, at_ms, &m, &why), TC_OK);
    assert_int_equal(lineage_follow(m, FAMILY_STEPS, ignore_write, NULL, &complete_ms, &why),
                     TC_OK);
    lineage_free(m);
    tc_buf_deinit(&why);
    return complete_ms;
}

static void delete_bundles(const struct family *f) {
    struct tc_buf keys = {0};
    assert_int_equal(unused_list_keys(f->store, "bundles/", &keys), TC_OK);
    for (size_t at = 0; at < keys.len; at += strlen((char *)keys.data + at) + 1)
        assert_int_equal(objstore_remove(f->store, (char *)keys.data + at), TC_OK);
    tc_buf_deinit(&keys);
}

static void a_parent_log_that_ends_before_its_split_is_incomplete(void **state) {
    static struct family f;
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct archive_manifest m = {0};
        family_simulate(&f, seed, 0);
        family_fold(&f);
        delete_bundles(&f);
        for (uint64_t at_ms = 0; at_ms < FAMILY_STEPS; at_ms += 37)
            assert_int_equal(follow_from(&f, at_ms), FAMILY_STEPS);
        assert_int_equal(archive_manifest_load(f.store, 1, &m), TC_OK);
        while (m.segment_count > 0 &&
               m.segments[m.segment_count - 1].last >= f.groups[2].m.base_index)
            m.segment_count--;
        assert_int_equal(archive_manifest_store(f.store, &m), TC_OK);
        archive_manifest_deinit(&m);
        assert_true(follow_from(&f, 0) <= f.groups[1].ended_ms);
        assert_true(follow_from(&f, f.groups[1].ended_ms - 1) <= f.groups[1].ended_ms);
        family_deinit(&f);
    }
}

static bool stop_reading(void *user, uint64_t bytes) {
    (void)user, (void)bytes;
    return false;
}

static void an_ancestor_that_was_not_read_may_have_a_gap(void **state) {
    static struct family f;
    uint64_t group_ids[FAMILY_GROUPS_MAX], gap_id = 0;
    struct tc_buf why = {0};
    struct lineage *m = NULL;
    (void)state;
    family_simulate(&f, 1, 0);
    family_fold(&f);
    const size_t count = family_groups_at(&f, FAMILY_STEPS, group_ids);
    assert_int_equal(open_at(&f, group_ids, count, FAMILY_STEPS, &m, &why), TC_OK);
    f.env.on_read = stop_reading;
    assert_int_equal(lineage_find_gap(m, &gap_id, &why), TC_ECLOSED);
    f.env.on_read = NULL;
    assert_int_equal(lineage_find_gap(m, &gap_id, &why), TC_OK);
    assert_int_equal(gap_id, 0);
    lineage_free(m);
    tc_buf_deinit(&why);
    family_deinit(&f);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_restore_point_can_be_read),
        cmocka_unit_test(damaged_snapshots_are_bypassed),
        cmocka_unit_test(tails_may_become_segments_during_a_read),
        cmocka_unit_test(a_plan_needs_nothing_but_what_it_pins),
        cmocka_unit_test(a_discarded_history_keeps_all_plans_until_it_expires),
        cmocka_unit_test(trimming_keeps_what_restores_read),
        cmocka_unit_test(a_missing_segment_is_reported),
        cmocka_unit_test(a_parent_log_that_ends_before_its_split_is_incomplete),
        cmocka_unit_test(an_ancestor_that_was_not_read_may_have_a_gap),
    };
    return cmocka_run_group_tests_name("lineage", tests, NULL, NULL);
}
