/* Tests how a cluster restore and an archive copy treat damaged state and archive errors. */
#include "cluster/admin/directory.h"
#include "restore/copy/copy.h"
#include "restore/plan/pins.h"
#include "restore/recovery/restore_parts.h"
#include "restore/recovery/restore_point.h"
#include "restore/recovery/restore_proof.h"
#include "restore/restore_points/restore_points.h"
#include "rig.h"
#include "store_fault.h"

#include <stdlib.h>
#include <unistd.h>

#define OK(call) assert_int_equal((call), TC_OK)

/* A crash can shorten the file, or leave zeros in place of its end. Return false if nothing was
 * lost. */
static bool resume_torn_progress(const char *directory, long kept_bytes, bool has_zeros) {
    struct restore_state s;
    char path[TC_FS_PATH_MAX + 16];
    assert_true(restore_state_open(directory, &s) && restore_state_begin(&s, directory, "a", 1234));
    const bool has_begun = kept_bytes >= ftell(s.file);
    assert_true(restore_state_add(&s, 7, &(struct restore_done){10, 20, 30}));
    const bool has_group = kept_bytes >= ftell(s.file);
    s.session_id = 56;
    assert_true(restore_state_save(&s));
    const long size_bytes = ftell(s.file);
    snprintf(path, sizeof path, "%s/progress", s.dir);
    restore_state_close(&s);
    assert_true(truncate(path, kept_bytes) == 0 && (!has_zeros || truncate(path, size_bytes) == 0));
    for (int run = 0; run < 2; run++) {
        assert_true(restore_state_open(directory, &s));
        assert_int_equal(s.at_ms, has_begun ? 1234 : 0);
        assert_int_equal(s.groups.count, has_group);
        assert_int_equal(s.session_id, kept_bytes == size_bytes ? 56 : 0);
        assert_int_equal(s.is_rewinding, has_begun && run == 1);
        assert_true(!has_begun || restore_state_end(&s));
        restore_state_close(&s);
    }
    return kept_bytes < size_bytes;
}

static void a_torn_progress_line_is_ignored_and_hides_no_later_one(void **state) {
    (void)state;
    char directory[] = "progress-XXXXXX";
    assert_non_null(mkdtemp(directory));
    for (long kept = 0; resume_torn_progress(directory, kept, /* has_zeros= */ false); kept++)
        resume_torn_progress(directory, kept, /* has_zeros= */ true);
    directory_remove_tree(directory);
}

static void an_unreadable_session_is_not_taken_for_a_lost_one(void **state) {
    struct objstore *store = ((struct rig *)*state)->archive.store;
    struct restore_session s = {.id = 5, .at_ms = 1000, .part_count = 2};
    OK(restore_session_put(store, &s));
    for (struct store_fault f = {.last_kind = STORE_FAULT_MISSING}; store_fault_next(&f);) {
        store_fault_begin(&f, store);
        const tc_err err = restore_session_get(store, &s);
        store_fault_end(&f);
        STORE_FAULT_CHECK(&f, (err != TC_OK) == (f.is_hit && f.kind == STORE_FAULT_REFUSED));
        STORE_FAULT_CHECK(&f, s.id == (f.is_hit ? 0 : 5));
    }
}

/* Archive the log, and store a restore point that has only its position. */
static void put_point(struct rig *r, struct fake_archive_log *l) {
    struct archive_position at = {.group_id = l->group_id, .index = l->at.index};
    fake_archive_archive(&r->archive, l);
    OK(restore_points_put(r->archive.store, r->archive.now_ms,
                          &(struct archive_positions){.at = &at, .count = 1},
                          &(struct restore_points_stored){0}));
}

static void count_errors(void *user, bool is_error, const char *text) {
    (void)text;
    *(int *)user += is_error;
}

/* Choose the restore point and verify the system group. A failure gives RESTORE_UNCHECKED. */
static enum restore_verdict verify(struct rig *r) {
    int errors = 0;
    const struct recovery_reporter reporter = {.message = count_errors, .user = &errors};
    const struct scrub_env *e = &r->archive.env;
    const struct offline_node n = {
        .archive_url = "a", .archive = e->store, .tails = e->tails, .reporter = &reporter};
    struct restore_groups g = {.archive = e->store, .tails = e->tails, .fs = e->fs, .dir = e->dir};
    struct restore_proof p = {.node = &n, .groups = &g};
    archive_tails_clear(e->tails);
    const bool is_done = restore_point_choose(&n, /* until_ms= */ 0, &g.at_ms) &&
                         restore_proof_load(&p) && restore_proof_check(&p);
    restore_groups_deinit(&g);
    assert_int_equal(errors, !is_done);
    return is_done ? p.verdict : RESTORE_UNCHECKED;
}

static void an_unreadable_archive_gets_no_verdict(void **state) {
    struct rig *r = *state;
    r->archive.now_ms += 60000; /* late enough for an estimated restore point */
    record_table(r, TABLE, 7);
    put_point(r, r->system);
    for (struct store_fault f = {.last_kind = STORE_FAULT_REFUSED}; store_fault_next(&f);) {
        store_fault_begin(&f, r->archive.store);
        const enum restore_verdict verdict = verify(r);
        store_fault_end(&f);
        STORE_FAULT_CHECK(&f, verdict == (f.is_hit ? RESTORE_UNCHECKED : RESTORE_COMPLETE));
    }
}

static void a_missing_position_or_a_damaged_point_is_no_proof(void **state) {
    struct rig *r = *state;
    fake_archive_archive(&r->archive, r->system);
    put_point(r, r->group);
    assert_int_equal(verify(r), RESTORE_PROOF_MISSING);
    r->archive.now_ms++;
    put_point(r, r->system);
    assert_int_equal(verify(r), RESTORE_COMPLETE);
    OK(objstore_put(r->archive.store, "moments/00000000000000009000", TC_SLICE_LIT("damaged")));
    assert_int_equal(verify(r), RESTORE_PROOF_MISSING);
}

/* Copy the archive to an empty target. A NULL defect means that the copy must succeed. */
static void expect_copy(struct rig *r, const char *defect) {
    struct fake_archive target;
    uint64_t ms = 0;
    fake_archive_init(&target);
    struct archive_copy c = {.source = r->archive.store, .target = target.store, .run_id = 1};
    assert_int_equal(archive_copy_run(&c), defect ? TC_ECORRUPT : TC_OK);
    tc_buf_append_u8(&c.defects, 0);
    assert_true(defect == NULL || strstr((const char *)c.defects.data, defect));
    assert_int_equal(restore_points_newest(target.store, &ms), defect ? TC_ENOTFOUND : TC_OK);
    archive_copy_deinit(&c);
    fake_archive_deinit(&target);
}

static void a_copy_needs_the_whole_log_of_every_ancestor(void **state) {
    struct rig *r = *state;
    struct fake_archive_log *halves[2];
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    fake_archive_archive(&r->archive, r->group);
    fake_archive_split(&r->archive, r->group, key_of('b'), halves);
    put(r, halves[0], 'a', "1");
    fake_archive_seal(&r->archive, halves[0], halves[1]);
    struct fake_archive_log *merged = fake_archive_merge(&r->archive, halves[0], halves[1]);
    put(r, merged, 'a', "2");
    put_point(r, merged);
    expect_copy(r, "group 702 has no snapshot or log"); /* the split is not archived yet */
    fake_archive_archive(&r->archive, r->group);
    expect_copy(r, /* defect= */ NULL);
    archive_manifest_key(halves[1]->group_id, halves[1]->manifest.version, key);
    OK(objstore_remove(r->archive.store, key));
    expect_copy(r, "group 702 has no snapshot or log");
}

static const struct objstore_ops *plain_ops;
static bool is_key_foreign;

bool __wrap_objstore_met_foreign_key(struct objstore *o) {
    (void)o;
    return is_key_foreign;
}

static tc_err get_without_plan_key(struct objstore *o, const char *key, struct tc_buf *out) {
    return strncmp(key, "backups/", 8) == 0 ? TC_EKEY : plain_ops->get(o, key, out);
}

static void only_a_backup_plan_with_an_unknown_key_counts_as_damaged(void **state) {
    struct rig *r = *state;
    struct objstore *store = r->archive.store;
    struct objstore_ops keyless = *store->ops;
    struct pins pins = {0};
    put_point(r, r->system);
    OK(objstore_put(store, "backups/b-00000000", TC_SLICE_LIT("damaged")));
    expect_copy(r, "backups/b-00000000 is missing or damaged");
    plain_ops = store->ops;
    keyless.get = get_without_plan_key;
    store->ops = &keyless;
    assert_int_equal(pins_refresh(&pins, store), TC_EKEY); /* the key may come back */
    is_key_foreign = true;
    expect_copy(r, objstore_error_text(store, TC_EKEY));
    OK(pins_refresh(&pins, store));
    assert_false(pins_has_plan(&pins, "backups/b-00000000"));
    OK(objstore_put(store, "backups/undo-5-00000000", TC_SLICE_LIT("encrypted")));
    assert_int_equal(pins_refresh(&pins, store), TC_EKEY);
    is_key_foreign = false;
    store->ops = plain_ops;
    pins_deinit(&pins);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int recovery_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_torn_progress_line_is_ignored_and_hides_no_later_one),
        TEST(an_unreadable_session_is_not_taken_for_a_lost_one),
        TEST(an_unreadable_archive_gets_no_verdict),
        TEST(a_missing_position_or_a_damaged_point_is_no_proof),
        BOTH(a_copy_needs_the_whole_log_of_every_ancestor),
        TEST(only_a_backup_plan_with_an_unknown_key_counts_as_damaged),
    };
    return cmocka_run_group_tests_name("recovery", tests, NULL, NULL);
}
