/* Tests backups, their restore plans, and transactions whose primary table has no history. */
#include "core/index/index_aux.h"
#include "engine/archive/trim.h"
#include "restore/copy/copy_private.h"
#include "restore/plan/plan.h"
#include "restore/recovery/restore_private.h"
#include "rig.h"
#include "scrub/run/unused.h"
#include "store_fault.h"

#include <inttypes.h>
#include <stdio.h>

struct backup {
    Tercet__Pb__BackupRecord record;
    Tercet__Pb__TableDescriptor table;
    uint64_t group_id;
    char plan[OBJSTORE_KEY_BYTES_MAX + 1];
};

static void take_backup(struct rig *r, struct backup *b) {
    *b =
        (struct backup){TERCET__PB__BACKUP_RECORD__INIT, TERCET__PB__TABLE_DESCRIPTOR__INIT, 7, ""};
    b->table.table_id = TABLE;
    b->table.group_ids = &b->group_id;
    b->table.n_group_ids = 1;
    b->record.table = &b->table;
    b->record.plan = b->plan;
    b->record.at_ms = r->archive.now_ms++;
}

static tc_err plan_backup(struct rig *r, struct backup *b) {
    Tercet__Pb__RestorePlan *plan = NULL;
    tc_buf_clear(&r->why);
    TC_TRY(restore_history_plan_backup(&r->archive.env, &r->archive.nodes, &b->record, NULL, NULL,
                                       &plan, &r->why));
    assert_int_equal(restore_plan_store(r->archive.store, TC_SLICE_LIT("b"), plan, b->plan), TC_OK);
    b->record.items = plan->items;
    b->record.checksum = plan->checksum;
    restore_plan_free(plan);
    return TC_OK;
}

static tc_err read_backup(struct rig *r, const struct backup *b) {
    struct restore_history *history = NULL;
    tc_buf_clear(&r->why);
    r->seen[0] = 0;
    tc_err err = restore_history_open_backup(&r->archive.env, &r->archive.nodes, &b->record,
                                             &history, &r->why);
    if (err == TC_OK)
        err = restore_history_items(history, TABLE, visit, r, &r->why);
    restore_history_close(history);
    return err;
}

static void expect_backup(struct rig *r, const struct backup *b, const char *items) {
    assert_int_equal(read_backup(r, b), TC_OK);
    assert_string_equal(r->seen, items);
}

static void delete_objects(struct rig *r, uint64_t group_id, const char *below) {
    char prefix[64];
    struct tc_buf keys = {0};
    snprintf(prefix, sizeof prefix, "groups/%016" PRIx64 "/%s", group_id, below);
    assert_int_equal(unused_list_keys(r->archive.store, prefix, &keys), TC_OK);
    for (size_t at = 0; at < keys.len; at += strlen((char *)keys.data + at) + 1)
        assert_int_equal(objstore_remove(r->archive.store, (char *)keys.data + at), TC_OK);
    tc_buf_deinit(&keys);
}

static void lose_history(struct rig *r, struct fake_archive_log *l) {
    l->held = false;
    delete_objects(r, l->group_id, "");
}

/* Append the entry that releases a lock. A NULL item means that the transaction was aborted. */
static void release_lock(struct rig *r, struct fake_archive_log *l, char name, const char *item) {
    struct tc_buf row = {0}, body = {0};
    index_lock_key(key_of(name), &row);
    const struct entry_mutation m[] = {
        {.op = ENTRY_DELETE, .key = tc_buf_slice(&row)},
        {.op = ENTRY_PUT, .key = key_of(name), .item = tc_slice_str(item ? item : "")}};
    entry_write_encode(&(struct entry_write){.hlc_ns = r->archive.now_ms * 1000000}, m,
                       item ? 2 : 1, &body);
    fake_archive_append(&r->archive, l, PAXOS_WRITE, tc_buf_slice(&body));
    tc_buf_deinit(&row);
    tc_buf_deinit(&body);
}

static void a_planned_backup_needs_no_other_table_manifest_or_node(void **state) {
    struct rig *r = *state;
    struct backup b;
    put(r, r->group, 'a', "1");
    fake_archive_archive(&r->archive, r->group);
    lock(r, 'a', "2", 5);
    lock(r, 'd', "2", 6);
    decide(r, "a", 5);
    take_backup(r, &b);
    assert_int_equal(plan_backup(r, &b), TC_OK);
    lose_history(r, r->system);
    lose_history(r, r->other);
    delete_objects(r, 7, "manifest/");
    r->archive.unreachable = r->archive.wiped = true;
    expect_backup(r, &b, "a=2 ");
    assert_int_equal(b.record.items, 1);
}

static void damage_is_reported(void **state) {
    struct rig *r = *state;
    struct backup b;
    put(r, r->group, 'a', "1");
    take_backup(r, &b);
    assert_int_equal(plan_backup(r, &b), TC_OK);
    b.record.checksum++;
    assert_int_equal(read_backup(r, &b), TC_ECORRUPT);
    assert_int_equal(plan_backup(r, &b), TC_ECORRUPT); /* a new plan must yield the same items */
    b.record.checksum--;
    struct tc_buf object = {0};
    Tercet__Pb__RestorePlan *plan = NULL;
    assert_int_equal(objstore_get(r->archive.store, b.plan, &object), TC_OK);
    assert_int_equal(objstore_put(r->archive.store, "backups/c-00000000", tc_buf_slice(&object)),
                     TC_OK);
    assert_int_equal(restore_plan_load(r->archive.store, "backups/c-00000000", &plan), TC_ECORRUPT);
    tc_buf_deinit(&object);
    assert_int_equal(objstore_remove(r->archive.store, b.plan), TC_OK);
    assert_int_equal(read_backup(r, &b), TC_ECORRUPT);
    assert_int_equal(plan_backup(r, &b), TC_OK);
    expect_backup(r, &b, "a=1 ");
    delete_objects(r, 7, "log/");
    assert_int_equal(read_backup(r, &b), TC_ECORRUPT);
    assert_non_null(memmem(r->why.data, r->why.len, "/log/", 5));
}

/* The table has a split, a merge and a lock whose outcome is in another table. */
static void write_varied_history(struct rig *r) {
    struct fake_archive_log *halves[2];
    put(r, r->group, 'a', "1");
    fake_archive_archive(&r->archive, r->group);
    put(r, r->group, 'b', "1");
    fake_archive_split(&r->archive, r->group, key_of('m'), halves);
    fake_archive_archive(&r->archive, r->group);
    put(r, halves[1], 'x', "1");
    fake_archive_seal(&r->archive, halves[0], halves[1]);
    r->group = fake_archive_merge(&r->archive, halves[0], halves[1]);
    lock(r, 'a', "2", 5);
    put(r, r->other, 'o', "1");
    fake_archive_archive(&r->archive, r->other);
    decide(r, "a", 5);
}

static void read_with_fault(struct rig *r, struct store_fault *f, bool has_plan) {
    struct backup b;
    const char *items = "b=1 x=1 a=2 ";
    write_varied_history(r);
    take_backup(r, &b);
    for (size_t i = 0; i < r->archive.count; i++) {
        if (!r->archive.logs[i].held)
            continue;
        fake_archive_mark(&r->archive, &r->archive.logs[i]);
        fake_archive_archive(&r->archive, &r->archive.logs[i]);
    }
    if (has_plan)
        assert_int_equal(plan_backup(r, &b), TC_OK);
    store_fault_begin(f, r->archive.store);
    const tc_err err = has_plan ? read_backup(r, &b) : read_at(r, b.record.at_ms, TABLE);
    store_fault_end(f);
    STORE_FAULT_CHECK(f, err != TC_OK || strcmp(r->seen, items) == 0);
    STORE_FAULT_CHECK(f, err == TC_OK || (f->is_hit && r->why.len > 0));
    /* An outage must not be reported as damage, which is permanent. */
    if (f->kind == STORE_FAULT_REFUSED && f->is_hit)
        STORE_FAULT_CHECK(f, err == TC_EUNAVAILABLE);
}

static void a_store_fault_never_yields_other_items(void **state) {
    const struct rig *r = *state;
    int (*const set_up_again)(void **) = r->archive.bundled ? setup_bundled : setup;
    for (int has_plan = 0; has_plan <= 1; has_plan++)
        for (struct store_fault f = {.last_kind = STORE_FAULT_FLIPPED}; store_fault_next(&f);) {
            read_with_fault(*state, &f, has_plan);
            teardown(state);
            set_up_again(state);
        }
}

/* Release 3817545 trims a backup's log to the segment of its last write, and does not retain the
 * system tables of its time. */
static void a_backup_that_was_trimmed_to_its_last_write_is_planned(void **state) {
    struct rig *r = *state;
    struct backup b;
    struct archive_manifest *m = &r->group->manifest;
    put(r, r->group, 'a', "1");
    fake_archive_archive(&r->archive, r->group);
    take_backup(r, &b);
    uint64_t later_ms = put(r, r->group, 'a', "2");
    fake_archive_archive(&r->archive, r->group);
    const struct archive_snapshot_ref snapshot = {.index = r->group->at.index,
                                                  .chain = r->group->at.chain,
                                                  .wall_ms = later_ms,
                                                  .part_count = 1};
    assert_int_equal(archive_manifest_add_snapshot(m, &snapshot), TC_OK);
    const struct archive_restore_points kept = {
        .since_ms = put(r, r->group, 'a', "3"), .at_ms = &b.record.at_ms, .at_count = 1};
    fake_archive_archive(&r->archive, r->group);
    assert_true(archive_trim(m, &kept, UINT64_MAX, 1));
    assert_int_equal(archive_manifest_store(r->archive.store, m), TC_OK);
    /* For a point that was not retained, nothing proves that the trimmed log held no earlier write.
     */
    assert_int_equal(read_at(r, b.record.at_ms, TABLE), TC_ENOTFOUND);
    lose_history(r, r->system);
    assert_int_equal(plan_backup(r, &b), TC_OK);
    expect_backup(r, &b, "a=1 ");
}

static void the_tables_own_log_shows_a_commit_and_an_abort(void **state) {
    struct rig *r = *state;
    struct fake_archive_log *halves[2];
    put(r, r->group, 'd', "1");
    lock(r, 'a', "2", 5);
    lock(r, 'x', "2", 5);
    lock(r, 'd', "2", 6);
    uint64_t at_ms = decide(r, "ax", 5);
    release_lock(r, r->group, 'a', "2");
    fake_archive_split(&r->archive, r->group, key_of('m'), halves);
    fake_archive_archive(&r->archive, r->group);
    r->archive.now_ms += 60000; /* the coordinator has died */
    release_lock(r, halves[1], 'x', "2");
    release_lock(r, halves[0], 'd', NULL);
    lose_history(r, r->other);
    assert_int_equal(read_at(r, at_ms, TABLE), TC_OK);
    assert_true(strlen(r->seen) == 12 && strstr(r->seen, "a=2") && strstr(r->seen, "x=2") &&
                strstr(r->seen, "d=1"));
}

static void a_transaction_that_was_still_locking_is_left_out(void **state) {
    struct rig *r = *state;
    put(r, r->group, 'a', "1");
    lock(r, 'a', "2", 5);
    uint64_t at_ms = r->archive.now_ms++;
    lock(r, 'b', "2", 5);
    release_lock(r, r->group, 'a', "2");
    release_lock(r, r->group, 'b', "2");
    lose_history(r, r->other);
    expect(r, at_ms, TABLE, "a=1 ");
}

static void tables_that_are_restored_to_one_point_agree(void **state) {
    struct rig *r = *state;
    struct fake_archive_log *first = r->group,
                            *third = fake_archive_log_new(&r->archive, 9, OTHER + 1);
    record_table(r, OTHER + 1, 9);
    put(r, first, 'a', "1");
    lock(r, 'a', "2", 5);
    uint64_t at_ms = r->archive.now_ms++;
    r->group = third;
    lock(r, 'b', "2", 5);
    release_lock(r, first, 'a', "2");
    release_lock(r, third, 'b', "2");
    fake_archive_archive(&r->archive, third);
    lose_history(r, r->other);
    expect(r, at_ms, TABLE, "a=1 ");
    expect(r, at_ms, OTHER + 1, "");
}

static void a_write_that_is_assumed_is_reported_with_the_item_before(void **state) {
    struct rig *r = *state;
    struct restore_history *history = NULL;
    put(r, r->group, 'a', "1");
    lock(r, 'a', "2", 5);
    uint64_t at_ms = r->archive.now_ms++;
    release_lock(r, r->group, 'a', "2");
    lose_history(r, r->other);
    assert_int_equal(
        restore_history_open(&r->archive.env, &r->archive.nodes, at_ms, &history, &r->why), TC_OK);
    restore_history_watch_alternatives(history, visit, r);
    assert_int_equal(restore_history_items(history, TABLE, visit, r, &r->why), TC_OK);
    assert_string_equal(r->seen, "a=1 a=2 ");
    restore_history_close(history);
}

static void a_damaged_table_record_is_not_a_deleted_table(void **state) {
    struct rig *r = *state;
    char name[8];
    snprintf(name, sizeof name, "t%u", (unsigned)OTHER);
    put_record(r, &(struct system_record){TC_SLICE_LIT(SYSTEM_KIND_TABLE), tc_slice_str(name), 2,
                                          TC_SLICE_LIT("\xff")});
    put(r, r->group, 'a', "1");
    lock(r, 'a', "2", 5);
    uint64_t at_ms = decide(r, "a", 5);
    r->archive.now_ms++;
    release_lock(r, r->group, 'a', "2");
    expect(r, at_ms, TABLE, "a=2 ");
    assert_int_equal(read_at(r, at_ms, OTHER), TC_ECORRUPT);
}

/* The fake archive has no encryption layer. */
const char *__wrap_objstore_access_failure(struct objstore *o) {
    (void)o;
    return NULL;
}

static void append_message(void *user, bool is_error, const char *text) {
    (void)is_error;
    tc_buf_append_str(user, text);
}

static void a_cluster_restore_reports_damaged_table_records(void **state) {
    struct rig *r = *state;
    struct tc_buf key = {0}, item = {0};
    const struct system_record row = {TC_SLICE_LIT(SYSTEM_KIND_TABLE), TC_SLICE_LIT("t101"), 2,
                                      TC_SLICE_EMPTY};
    system_key(&key, SYSTEM_KIND_TABLE, row.name);
    system_item(&item, &row);
    *(char *)memchr(item.data, 'v', item.len) = 'w'; /* the row loses its version */
    fake_archive_put(&r->archive, r->system, tc_buf_slice(&key), tc_buf_slice(&item));
    tc_buf_deinit(&key);
    tc_buf_deinit(&item);
    const tc_err read_err = read_at(r, r->archive.now_ms - 1, OTHER);
    put_record(r, &(struct system_record){TC_SLICE_LIT(SYSTEM_KIND_TABLE), TC_SLICE_LIT("t100"), 2,
                                          TC_SLICE_LIT("\xff")});
    assert_int_equal(read_at(r, r->archive.now_ms - 1, TABLE), TC_ECORRUPT);
    const struct scrub_env *env = &r->archive.env;
    const struct recovery_reporter reporter = {.message = append_message, .user = &r->why};
    struct cluster_restore j = {
        .node = {.archive = env->store, .tails = env->tails, .reporter = &reporter},
        .state.at_ms = UINT64_MAX,
        .part_count = 1};
    restore__begin_attempt(&j);
    j.groups.fs = env->fs;
    j.groups.dir = env->dir;
    assert_true(restore__read_catalog(&j) && restore__load_tables(&j, /* part= */ 0));
    assert_int_equal(j.lost_groups, 1);
    assert_true(tc_slice_eq(tc_buf_slice(&j.incomplete), TC_SLICE_LIT("t100, (name unknown)")));
    assert_int_equal(read_err, TC_ECORRUPT);
    restore_groups_deinit(&j.groups);
    tc_buf_deinit(&j.incomplete);
}

static void an_outcome_that_no_log_shows_is_not_guessed(void **state) {
    struct rig *r = *state;
    lock(r, 'a', "2", 5);
    uint64_t at_ms = decide(r, "a", 5);
    lose_history(r, r->other);
    assert_int_equal(read_at(r, at_ms, TABLE), TC_ENOTFOUND);
    assert_non_null(memmem(r->why.data, r->why.len, "transaction", 11));
}

/* A table without point-in-time recovery is deleted without waiting for the archive. */
static void an_outcome_that_was_deleted_unarchived_still_counts(void **state) {
    struct rig *r = *state;
    put(r, r->other, 'h', "1");
    fake_archive_archive(&r->archive, r->other);
    lock(r, 'a', "2", 5);
    lock(r, 'b', "2", 5);
    decide(r, "ab", 5);
    release_lock(r, r->group, 'a', "2");
    uint64_t at_ms = r->archive.now_ms++;
    release_lock(r, r->group, 'b', "2");
    r->other->held = false;
    expect(r, at_ms, TABLE, "a=2 b=2 ");
}

static void a_lock_that_outlives_its_primary_does_not_prevent_a_restore(void **state) {
    struct rig *r = *state;
    put(r, r->other, 'h', "1");
    fake_archive_archive(&r->archive, r->other);
    put(r, r->group, 'a', "1");
    lock(r, 'a', "2", 5);
    r->other->held = false;
    expect(r, r->archive.now_ms, TABLE, "a=1 ");
}

/* The primary's log ends before the restore point, but only because it waits for a merge. */
static void a_sealed_primary_is_not_taken_for_a_deleted_one(void **state) {
    struct rig *r = *state;
    struct fake_archive_log *halves[2];
    fake_archive_split(&r->archive, r->other, key_of('b'), halves);
    tc_buf_append_slice(&halves[0]->manifest.end, key_of('b'));
    tc_buf_append_slice(&halves[1]->manifest.start, key_of('b'));
    fake_archive_archive(&r->archive, r->other);
    put(r, r->group, 'a', "1");
    lock(r, 'a', "2", 5);
    fake_archive_seal(&r->archive, halves[0], halves[1]);
    uint64_t at_ms = r->archive.now_ms++;
    r->other = fake_archive_merge(&r->archive, halves[0], halves[1]);
    fake_archive_archive(&r->archive, halves[0]);
    fake_archive_archive(&r->archive, halves[1]);
    decide(r, "a", 5);
    release_lock(r, r->group, 'a', "2");
    expect(r, at_ms, TABLE, "a=1 ");
}

static void a_damaged_backup_record_hides_no_retired_group_from_a_copy(void **state) {
    struct rig *r = *state;
    put_record(r, &(struct system_record){TC_SLICE_LIT(SYSTEM_KIND_BACKUP), TC_SLICE_LIT("b"), 1,
                                          TC_SLICE_LIT("\xff")});
    fake_archive_archive(&r->archive, r->system);
    struct archive_copy c = {.scratch_fs = r->archive.env.fs,
                             .scratch_dir = r->archive.env.dir,
                             .point_ms = r->archive.now_ms};
    struct copy_pass p = {.copy = &c, .source = r->archive.store};
    assert_false(copy__is_unused_plan(&p, "backups/b-00000000"));
    assert_false(copy__is_retired(&p, 7));
    assert_true(copy__is_retired(&p, 9));
    tc_map_deinit(&p.listed);
}

int backup_tests(void) {
    const struct CMUnitTest tests[] = {
        BOTH(a_planned_backup_needs_no_other_table_manifest_or_node),
        BOTH(a_store_fault_never_yields_other_items),
        BOTH(damage_is_reported),
        cmocka_unit_test_setup_teardown(a_backup_that_was_trimmed_to_its_last_write_is_planned,
                                        setup, teardown),
        BOTH(the_tables_own_log_shows_a_commit_and_an_abort),
        BOTH(a_transaction_that_was_still_locking_is_left_out),
        BOTH(tables_that_are_restored_to_one_point_agree),
        BOTH(a_write_that_is_assumed_is_reported_with_the_item_before),
        BOTH(an_outcome_that_was_deleted_unarchived_still_counts),
        BOTH(a_lock_that_outlives_its_primary_does_not_prevent_a_restore),
        BOTH(a_sealed_primary_is_not_taken_for_a_deleted_one),
        BOTH(a_damaged_table_record_is_not_a_deleted_table),
        BOTH(a_cluster_restore_reports_damaged_table_records),
        BOTH(a_damaged_backup_record_hides_no_retired_group_from_a_copy),
        BOTH(an_outcome_that_no_log_shows_is_not_guessed),
    };
    return cmocka_run_group_tests_name("backups", tests, NULL, NULL);
}
