/* Tests of the encryption of an existing archive, under crashes and concurrent writers. */
#include "world.h"

#include "source_dir.h"

#include <stdio.h>

#define TRIMMED  "groups/1/log"
#define REPLACED "timeline/current"
#define KEPT     "backups/plan"
#define TEXT     "a text that is longer than a header"

static void begin_plain(uint64_t seed) {
    world_reset(seed);
    struct objstore *o = world_process(OLD_KEY);
    OK(put_text(o, TRIMMED, "log"));
    OK(put_text(o, REPLACED, ""));
    OK(put_text(o, KEPT, TEXT));
    expect_text(world.raw, KEPT, TEXT);
}

static void expect_encrypted(const char *key, const char *text) {
    assert_int_not_equal(generation_of(key), 0);
    expect_text(world_process(OLD_KEY), key, text);
}

static void test_every_page_of_the_archive_and_nothing_else(void **state) {
    (void)state;
    char key[32];
    begin_plain(1);
    for (int i = 0; i < OBJSTORE_LIST_COUNT_MAX + 2; i++) {
        snprintf(key, sizeof key, "bundles/%04d", i);
        OK(put_text(world.raw, key, TEXT));
    }
    OK(put_text(world.raw, "other/groups/1/log", "another cluster's"));
    OK(enable_and_migrate(world_process(OLD_KEY)));
    expect_encrypted(key, TEXT);
    expect_text(world.raw, "other/groups/1/log", "another cluster's");
}

static void test_every_documented_prefix(void **state) {
    (void)state;
    FILE *page = fopen(TC_SOURCE_DIR "/docs/internals/formats/archive.md", "r");
    assert_non_null(page);
    char line[512], prefix[32], key[64];
    unsigned count = 0;
    while (fgets(line, sizeof line, page) && strncmp(line, "## ", 3) != 0) {
        if (sscanf(line, "| `%31[a-z-]", prefix) != 1 || strcmp(prefix, "keys") == 0 ||
            strcmp(prefix, "probe") == 0)
            continue; /* key rings and probes hold no data */
        snprintf(key, sizeof key, "%s/object", prefix);
        begin_plain(++count);
        OK(put_text(world.raw, key, TEXT));
        OK(enable_and_migrate(world_process(OLD_KEY)));
        expect_encrypted(key, TEXT);
    }
    fclose(page);
    assert_true(count >= 16);
}

static void test_an_archive_in_migration_has_both_forms(void **state) {
    (void)state;
    begin_plain(1);
    struct objstore *keyless = world_process(NO_KEY), *o = world_archiver(OLD_KEY);
    expect_text(keyless, KEPT, TEXT);
    OK(put_text(o, "bundles/1", "new"));
    OK(put_text(o, KEPT, TEXT));
    assert_true(generation_of(KEPT) == 0 && !current_status().is_complete);
    expect_encrypted("bundles/1", "new");
    world_wait(OBJSTORE_KEYS_LEASE_MS);
    FAILS(put_text(keyless, "bundles/2", "plain"), TC_EKEY);
    FAILS(try_get(world.raw, "bundles/2"), TC_ENOTFOUND);
}

static void test_a_damaged_object_is_named(void **state) {
    (void)state;
    begin_plain(1);
    struct objstore *o = world_process(OLD_KEY);
    OK(sim_fs_flip(world.disk, "a/" KEPT, 3, 0));
    FAILS(enable_and_migrate(o), TC_ECORRUPT);
    assert_non_null(strstr(objstore_error_text(o, TC_ECORRUPT), KEPT));
    assert_false(current_status().is_complete);
    expect_encrypted(TRIMMED, "log");
}

static void test_every_crash(void **state) {
    (void)state;
    tc_err err = TC_EIO;
    for (uint64_t calls = 0; err != TC_OK; calls++) {
        begin_plain(calls);
        sim_fs_crash_after(world.disk, calls);
        err = enable_and_migrate(world_process(OLD_KEY));
        assert_true(err == TC_OK || sim_fs_is_down(world.disk));
        sim_fs_crash(world.disk);
        expect_text(world_process(OLD_KEY), KEPT, TEXT);
        if (err != TC_OK)
            OK(enable_and_migrate(world_thread()));
        assert_true(current_status().is_complete);
        expect_encrypted(TRIMMED, "log");
        expect_encrypted(REPLACED, "");
        expect_encrypted(KEPT, TEXT);
    }
}

static void trim_and_replace(void) {
    struct objstore *o = world_process(OLD_KEY);
    OK(put_text(o, "groups/1/next", "next"));
    OK(objstore_remove(o, TRIMMED));
    OK(objstore_remove(o, REPLACED));
    OK(put_text(o, REPLACED, "newer"));
}

static void test_a_concurrent_removal_is_never_undone(void **state) {
    (void)state;
    for (unsigned calls = 0;; calls++) {
        begin_plain(calls);
        world_interrupt(calls, trim_and_replace);
        OK(enable_and_migrate(world_process(OLD_KEY)));
        if (!world_was_interrupted())
            break;
        FAILS(try_get(world.raw, TRIMMED), TC_ENOTFOUND);
        expect_encrypted(REPLACED, "newer");
        expect_encrypted("groups/1/next", "next");
    }
}

static void migrate_everything(void) {
    OK(enable_and_migrate(world_process(OLD_KEY)));
}

static void test_calls_that_outlast_the_migration(void **state) {
    (void)state;
    for (unsigned calls = 0;; calls++) {
        begin_plain(calls);
        struct objstore *slow = world_process(OLD_KEY);
        world_interrupt(calls, migrate_everything);
        expect_text(slow, KEPT, TEXT);
        OK(put_text(slow, "bundles/1", "late"));
        OK(put_text(slow, KEPT, TEXT));
        if (!world_was_interrupted())
            break;
        expect_encrypted("bundles/1", "late");
    }
}

int migration_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_page_of_the_archive_and_nothing_else),
        cmocka_unit_test(test_every_documented_prefix),
        cmocka_unit_test(test_an_archive_in_migration_has_both_forms),
        cmocka_unit_test(test_a_damaged_object_is_named),
        cmocka_unit_test(test_every_crash),
        cmocka_unit_test(test_a_concurrent_removal_is_never_undone),
        cmocka_unit_test(test_calls_that_outlast_the_migration),
    };
    return cmocka_run_group_tests_name("migration", tests, NULL, NULL);
}
