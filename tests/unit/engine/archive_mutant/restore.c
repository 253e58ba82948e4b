/* The cluster is restored while the archiver keeps running. */
#include "leader.h"

#include "base/mutant.h"
#include "engine/archive/tails.h"
#include "engine/archive/timeline.h"

enum {
    CLUSTER = 11,
    GROUP = 7,
};

static tc_err write_some(struct leader *l, struct intake *in, int count) {
    for (int i = 0; i < count; i++) {
        leader_write(l);
        TC_TRY(leader_archive(l, in));
    }
    return TC_OK;
}

/* If `marks` is set, each restore starts a new timeline. The CLI of older releases does not do
 * that. */
static bool survives_three_restores(uint32_t format_level, bool marks) {
    struct archive a = archive_new(1);
    struct intake *in = archiver_new(&a);
    struct leader l = leader_new(GROUP, CLUSTER);
    bool archived = true;
    l.format_level = format_level;
    OK(write_some(&l, in, 8));
    for (uint64_t round = 1; round <= 3 && archived; round++) {
        leader_restore(&l, &a, l.last - 5);
        if (marks)
            OK(archive_timeline_begin(a.store, round));
        (void)intake_maintain(in, 0);
        archived = write_some(&l, in, 8) == TC_OK && archive_ends_at(&a, &l, l.last);
    }
    intake_free(in);
    archive_free(&a);
    return archived;
}

static void test_archiving_continues_after_restores(void **state) {
    (void)state;
    for (uint32_t level = 1; level <= 3; level++)
        for (int marks = 0; marks < 2; marks++) {
            assert_true(survives_three_restores(level, marks));
            tc_mutant = "archiver-keeps-stale-cache";
            assert_false(survives_three_restores(level, marks));
            tc_mutant = NULL;
        }
}

static void test_entries_of_the_old_timeline_are_not_acknowledged(void **state) {
    (void)state;
    struct archive a = archive_new(1);
    struct intake *in = archiver_new(&a);
    struct leader l = leader_new(GROUP, CLUSTER);
    struct intake_reply reply;
    OK(write_some(&l, in, 4));
    struct leader old = l;
    leader_write(&old);
    OK(leader_offer(&old, in, old.last, &reply));
    assert_true(reply.waits);
    leader_restore(&l, &a, 3);
    OK(archive_timeline_begin(a.store, 1));
    assert_int_equal(intake_flush(in, 0), TC_ESTALE);
    assert_true(archive_ends_at(&a, &l, l.last));
    intake_free(in);
    archive_free(&a);
}

/* The archive is replaced by an older copy, under an archiver and a reader that keep running. */
static void test_restore_from_an_older_copy(void **state) {
    (void)state;
    struct archive a = archive_new(1);
    struct intake *in = archiver_new(&a);
    struct archive_tails *reader = archive_tails_new(a.store);
    struct archive_manifest m = {0};
    struct leader l = leader_new(GROUP, CLUSTER);
    uint64_t chain = 0;
    OK(write_some(&l, in, 9)); /* a segment and eight bundles */
    OK(archive_log_load(a.store, reader, GROUP, &m));
    archive_manifest_deinit(&m);
    for (uint64_t number = 4; number <= 8; number++) {
        char key[ARCHIVE_OBJECT_KEY_BYTES];
        archive_bundle_key(number, key);
        OK(objstore_remove(a.store, key));
    }
    leader_restore(&l, &a, 5);
    OK(archive_timeline_begin(a.store, 1));
    OK(write_some(&l, in, 2));
    assert_true(archive_ends_at(&a, &l, l.last));
    assert_int_equal(intake_counters(in)->restores_seen, 1);
    OK(archive_log_load(a.store, reader, GROUP, &m));
    assert_int_equal(archive_manifest_last(&m, &chain), l.last);
    assert_int_equal(reader->damaged, 0);
    archive_manifest_deinit(&m);
    archive_tails_free(reader);
    intake_free(in);
    archive_free(&a);
}

/* Deleting an old manifest version may fail. It must not bring the discarded entries back. */
static void test_leftover_version_of_the_old_timeline(void **state) {
    (void)state;
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct tc_buf leftover = {0};
    struct archive a = archive_new(1);
    struct intake *in = archiver_new(&a);
    struct leader l = leader_new(GROUP, CLUSTER);
    l.format_level = 1;
    OK(write_some(&l, in, 12));
    archive_manifest_key(GROUP, 12, key);
    OK(objstore_get(a.store, key, &leftover));
    leader_restore(&l, &a, 3);
    OK(write_some(&l, in, 3));
    OK(objstore_put(a.store, key, tc_buf_slice(&leftover)));
    assert_true(archive_ends_at(&a, &l, l.last));
    tc_buf_deinit(&leftover);
    intake_free(in);
    archive_free(&a);
}

static void test_rejections_are_reported(void **state) {
    (void)state;
    struct archive a = archive_new(1);
    struct intake *in = archiver_new(&a);
    struct leader l = leader_new(GROUP, CLUSTER);
    struct intake_reply reply;
    OK(write_some(&l, in, 2));
    struct leader other = l;
    OK(write_some(&l, in, 2));
    OK(leader_offer(&l, in, 3, &reply)); /* a retry of what is archived */
    assert_string_equal(reply.rejection, "");
    leader_write(&l);
    leader_write(&l);
    OK(leader_offer(&l, in, 3, &reply)); /* the leader continues from the reply */
    assert_string_equal(reply.rejection, "");
    OK(leader_offer(&l, in, l.last, &reply));
    assert_non_null(strstr(reply.rejection, "entries 7 to 7 of group 7 were rejected"));
    for (int i = 0; i < 3; i++) { /* a diverged log that is shorter, as long, and longer */
        leader_write(&other);
        OK(leader_offer(&other, in, 4, &reply));
        assert_non_null(strstr(reply.rejection, "were rejected"));
        assert_int_equal(leader_archive(&other, in), TC_ESTALE);
        assert_non_null(strstr(other.rejection, "is not in the log of its leader storage-a"));
    }
    OK(leader_archive(&l, in));
    assert_string_equal(l.rejection, "");
    intake_free(in);
    archive_free(&a);
}

int restore_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_archiving_continues_after_restores),
        cmocka_unit_test(test_entries_of_the_old_timeline_are_not_acknowledged),
        cmocka_unit_test(test_restore_from_an_older_copy),
        cmocka_unit_test(test_leftover_version_of_the_old_timeline),
        cmocka_unit_test(test_rejections_are_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
