/* The archiver is killed at any point of a write to a directory, is restarted and acknowledges the
 * entries. Then its machine loses power. */
#include "leader.h"

#include "base/mutant.h"

enum {
    SEEDS = 6,
    CALLS = 40, /* more than the write takes */
};

static void reopen_store(struct archive *a) {
    objstore_free(a->store);
    OK(objstore_dir_new(sim_fs_fs(a->disk), "s", &a->store));
}

/* `earlier` is the number of writes that are archived first. With 0, the directories are new
 * too. */
static bool keeps_acknowledged(uint64_t seed, uint32_t format_level, int earlier, uint64_t calls) {
    struct archive a = archive_new(seed);
    struct intake *in = archiver_new(&a);
    struct leader l = leader_new(7, 11);
    l.format_level = format_level;
    for (int i = 0; i < earlier; i++) {
        leader_write(&l);
        OK(leader_archive(&l, in));
    }
    leader_write(&l);
    sim_fs_crash_after(a.disk, calls);
    TC_IGNORE(leader_archive(&l, in)); /* it fails unless the kill comes after it */
    intake_free(in);
    sim_fs_restart(a.disk);
    reopen_store(&a);
    in = archiver_new(&a);
    OK(leader_archive(&l, in));
    assert_int_equal(l.archived, l.last);
    intake_free(in);
    sim_fs_crash(a.disk);
    reopen_store(&a);
    bool kept = archive_ends_at(&a, &l, l.last);
    archive_free(&a);
    return kept;
}

static unsigned count_losses(uint32_t format_level, int earlier) {
    unsigned losses = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++)
        for (uint64_t calls = 0; calls < CALLS; calls++)
            losses += !keeps_acknowledged(seed, format_level, earlier, calls);
    return losses;
}

static void test_acknowledged_entries_survive(void **state) {
    (void)state;
    for (int earlier = 0; earlier <= 2; earlier++) {
        assert_int_equal(count_losses(/* format_level= */ 1, earlier), 0);
        assert_int_equal(count_losses(/* format_level= */ 3, earlier), 0);
    }
}

static void test_without_the_sync_they_are_lost(void **state) {
    (void)state;
    tc_mutant = "archiver-acks-unsynced-name";
    assert_int_not_equal(count_losses(/* format_level= */ 1, 2), 0); /* a manifest */
    assert_int_not_equal(count_losses(/* format_level= */ 3, 2), 0); /* a bundle */
    tc_mutant = NULL;
}

int durability_tests(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_acknowledged_entries_survive),
                                       cmocka_unit_test(test_without_the_sync_they_are_lost)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
