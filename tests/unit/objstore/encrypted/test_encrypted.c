/* Tests of the encrypting object store and of its key ring. */
#include "world.h"

#include "base/crc32c.h"

/* Store bytes with a valid checksum, as an accident never would. */
static void forge(const char *key, const char *checked_name, struct tc_buf *stored) {
    stored->len -= sizeof(uint32_t);
    const uint32_t start = tc_crc32c(0, checked_name, strlen(checked_name));
    tc_buf_append_u32(stored, tc_crc32c(start, stored->data, stored->len));
    OK(objstore_replace(world.raw, key, NULL, tc_buf_slice(stored)));
}

static void test_the_store_contract_holds(void **state) {
    (void)state;
    struct objstore *o = begin_encrypted(1);
    struct tc_buf part = {0};
    uint64_t size = 0;
    assert_true(generation_of(A) == 1 && current_status().is_complete);
    OK(objstore_encryption_rotate(o));
    OK(put_text(world_process(OLD_KEY), A, "banana"));
    FAILS(put_text(o, A, "berry"), TC_EEXISTS);
    OK(objstore_probe_if_absent(o));
    OK(objstore_head(o, A, &size));
    assert_int_equal(size, 6);
    OK(objstore_get_range(o, A, 2, 3, &part));
    FAILS(objstore_get_range(o, A, 4, 3, &part), TC_EEND);
    assert_true(tc_slice_eq(tc_buf_slice(&part), TC_SLICE_LIT("nan")));
    FAILS(try_get(o, B), TC_ENOTFOUND);
    OK(put_text(o, B, ""));
    expect_text(o, B, "");
    tc_buf_deinit(&part);
}

static void test_damage_differs_from_tampering(void **state) {
    (void)state;
    struct objstore *o = begin_encrypted(1);
    struct tc_buf stored = {0};
    OK(objstore_get(world.raw, A, &stored));
    for (size_t at = 0; at < stored.len; at++) {
        OK(objstore_replace(world.raw, A, NULL, tc_slice(stored.data, at)));
        FAILS(try_get(o, A), TC_ECORRUPT);
        stored.data[at] ^= 1;
        OK(objstore_replace(world.raw, A, NULL, tc_buf_slice(&stored)));
        FAILS(try_get(o, A), TC_ECORRUPT);
        stored.data[at] ^= 1;
    }
    OK(objstore_put(world.raw, B, tc_buf_slice(&stored)));
    FAILS(try_get(o, B), TC_ECORRUPT);
    assert_null(objstore_access_failure(o));
    forge(B, B, &stored);
    FAILS(try_get(o, B), TC_EKEY);
    FAILS(put_text(o, B, "banana"), TC_EKEY); /* TC_EEXISTS would get it replaced */
    for (size_t at = strlen("TCRYPTO"); at < stored.len - sizeof(uint32_t); at++) {
        stored.data[at] ^= 1;
        forge(A, A, &stored);
        FAILS(try_get(o, A), TC_EKEY);
        stored.data[at] ^= 1;
    }
    tc_buf_deinit(&stored);
}

static void test_plain_objects_are_rejected(void **state) {
    (void)state;
    enum {
        IS_COMPLETE_OFFSET = 32
    };
    struct objstore *o = begin_encrypted(1);
    struct tc_buf ring = {0};
    OK(put_text(world.raw, B, "plain"));
    FAILS(try_get(o, B), TC_ECORRUPT);
    OK(objstore_get(world.raw, RING(1), &ring));
    ring.data[IS_COMPLETE_OFFSET] = 0;
    forge(RING(1), "", &ring);
    FAILS(try_get(world_process(OLD_KEY), B), TC_EKEY);
    tc_buf_deinit(&ring);
}

static void test_a_stray_plain_object_is_not_damage(void **state) {
    (void)state;
    struct objstore *o = begin_encrypted(1);
    OK(put_text(world.raw, B, "TERCSEG1"));
    OK(put_text(world.raw, "bundles/1", "TERCBND1"));
    FAILS(try_get(o, B), TC_EKEY);
    FAILS(put_text(o, B, "other"), TC_EKEY);
    OK(put_text(o, B, "TERCSEG1"));
    expect_text(o, B, "TERCSEG1");
    OK(enable_and_migrate(o));
    expect_text(o, "bundles/1", "TERCBND1");
}

static void do_nothing(void) {}

static void test_an_idle_reader_rarely_checks_the_ring(void **state) {
    (void)state;
    struct objstore *o = begin_encrypted(1);
    for (int round = 1; round <= 2; round++) {
        world_wait(OBJSTORE_KEYS_READ_GRACE_MS);
        world_interrupt(0, do_nothing);
        OK(objstore_encryption_check(o));
        assert_int_equal(world_was_interrupted(), round == 2);
    }
}

static void expect_locked(struct objstore *o) {
    FAILS(try_get(o, A), TC_EKEY);
    FAILS(try_get(o, B), TC_EKEY);
    FAILS(put_text(o, B, "b"), TC_EKEY);
    FAILS(objstore_remove(o, A), TC_EKEY);
    FAILS(objstore_encryption_enable(o), TC_EKEY);
    FAILS(try_get(world.raw, B), TC_ENOTFOUND);
}

static void test_nothing_changes_without_the_key(void **state) {
    (void)state;
    world_reset(1);
    FAILS(put_text(world_archiver(NO_KEY), A, "a"), TC_EKEY);
    FAILS(try_get(world.raw, A), TC_ENOTFOUND);
    begin_encrypted(1);
    expect_locked(world_process(NO_KEY));
    expect_locked(world_archiver(NEW_KEY));
}

static void test_threads_share_one_unwrapping(void **state) {
    (void)state;
    begin_encrypted(1);
    world.unwraps = 0;
    expect_text(world_process(OLD_KEY), A, "banana");
    world_wait(3600000);
    OK(put_text(world_thread(), B, "b"));
    assert_int_equal(world.unwraps, 1);
}

static void test_readers_and_writers_follow_a_rotation(void **state) {
    (void)state;
    struct objstore *writer = begin_encrypted(1), *reader = world_process(OLD_KEY);
    struct objstore *tool = world_process(OLD_KEY);
    expect_text(reader, A, "banana");
    OK(objstore_encryption_rotate(tool));
    OK(put_text(tool, B, "b"));
    expect_text(reader, B, "b");
    world_wait(OBJSTORE_KEYS_LEASE_MS);
    OK(put_text(writer, "groups/c", "c"));
    assert_int_equal(generation_of("groups/c"), 2);
    expect_text(world_process(OLD_KEY), A, "banana");
}

static void test_a_writer_outlives_the_key_service(void **state) {
    (void)state;
    struct objstore *o = begin_encrypted(1);
    OK(objstore_encryption_rotate(world_process(OLD_KEY)));
    world.key_service_is_down = true;
    world.unwraps = 0;
    for (int i = 0; i < 3; i++) {
        world_wait(60000);
        OK(put_text(o, B, "b"));
    }
    assert_true(generation_of(B) == 1 && world.unwraps == 1);
    FAILS(objstore_encryption_check(o), TC_EKEY);
    world.key_service_is_down = false;
    world_wait(60000);
    OK(objstore_encryption_check(o));
}

static void test_the_ring_is_repaired(void **state) {
    (void)state;
    struct objstore *running = begin_encrypted(1);
    uint32_t rewritten = 0;
    OK(objstore_remove(world.raw, RING(1)));
    assert_int_equal(current_status().lost_copies, 1);
    expect_locked(world_process(NO_KEY));
    OK(objstore_encryption_repair(world_process(OLD_KEY), &rewritten));
    assert_true(rewritten == 1 && current_status().lost_copies == 0);

    OK(sim_fs_flip(world.disk, "a/" RING(1), 50, 0));
    expect_text(world_process(OLD_KEY), A, "banana");
    OK(sim_fs_flip(world.disk, "a/" RING_COPY(1), 50, 0));
    expect_locked(world_archiver(OLD_KEY));
    OK(objstore_encryption_repair(running, &rewritten));
    assert_int_equal(rewritten, 2);

    OK(objstore_remove(world.raw, RING(1)));
    OK(objstore_remove(world.raw, RING_COPY(1)));
    expect_locked(world_archiver(OLD_KEY));
    expect_locked(world_process(NO_KEY));
    world_wait(OBJSTORE_KEYS_LEASE_MS);
    OK(put_text(running, B, "b"));
    expect_text(world_process(OLD_KEY), A, "banana");
}

static void expect_only_the_new_key(void) {
    const struct objstore_encryption_status status = current_status();
    assert_true(status.outdated_copies == 0 && status.lost_copies == 0);
    expect_text(world.raw, RING(1), "");
    expect_text(world.raw, RING_COPY(1), "");
    FAILS(try_get(world_process(OLD_KEY), A), TC_EKEY);
    expect_text(world_process(NEW_KEY), A, "banana");
}

static void test_a_rewrap_survives_every_crash(void **state) {
    (void)state;
    tc_err err = TC_EIO;
    for (uint64_t calls = 0; err != TC_OK; calls++) {
        begin_encrypted(calls);
        sim_fs_crash_after(world.disk, calls);
        err = objstore_encryption_rewrap(world_process(BOTH_KEYS));
        assert_true(err == TC_OK || sim_fs_is_down(world.disk));
        sim_fs_crash(world.disk);
        if (err != TC_OK)
            OK(objstore_encryption_rewrap(world_process(BOTH_KEYS)));
        expect_only_the_new_key();
    }
}

static void write_as_other_archiver(void) {
    OK(put_text(world_archiver(OLD_KEY), B, "b"));
}

static void test_two_archivers_agree_on_one_ring(void **state) {
    (void)state;
    for (unsigned calls = 0;; calls++) {
        world_reset(calls);
        world_interrupt(calls, write_as_other_archiver);
        OK(put_text(world_archiver(OLD_KEY), A, "a"));
        if (!world_was_interrupted())
            break;
        expect_text(world_process(OLD_KEY), A, "a");
        expect_text(world_thread(), B, "b");
        assert_true(current_status().is_complete);
    }
}

static void rotate_write_and_rewrap(void) {
    struct objstore *o = world_process(BOTH_KEYS);
    OK(objstore_encryption_rotate(o));
    OK(put_text(o, B, "b"));
    OK(objstore_encryption_rewrap(o));
}

static void test_concurrent_changes_drop_no_generation(void **state) {
    (void)state;
    for (unsigned calls = 0;; calls++) {
        begin_encrypted(calls);
        world_interrupt(calls, rotate_write_and_rewrap);
        OK(objstore_encryption_rotate(world_process(BOTH_KEYS)));
        if (!world_was_interrupted())
            break;
        assert_true(current_status().ring.newest >= 3);
        expect_only_the_new_key();
        expect_text(world_process(NEW_KEY), B, "b");
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_store_contract_holds),
        cmocka_unit_test(test_damage_differs_from_tampering),
        cmocka_unit_test(test_plain_objects_are_rejected),
        cmocka_unit_test(test_a_stray_plain_object_is_not_damage),
        cmocka_unit_test(test_an_idle_reader_rarely_checks_the_ring),
        cmocka_unit_test(test_nothing_changes_without_the_key),
        cmocka_unit_test(test_threads_share_one_unwrapping),
        cmocka_unit_test(test_readers_and_writers_follow_a_rotation),
        cmocka_unit_test(test_a_writer_outlives_the_key_service),
        cmocka_unit_test(test_the_ring_is_repaired),
        cmocka_unit_test(test_a_rewrap_survives_every_crash),
        cmocka_unit_test(test_two_archivers_agree_on_one_ring),
        cmocka_unit_test(test_concurrent_changes_drop_no_generation),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL) + loss_tests() + migration_tests() +
                 thread_tests();
    world_end();
    return failed;
}
