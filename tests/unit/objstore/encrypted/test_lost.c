/* Tests of processes that outlive their encrypted archive, and of the archive that replaces it. */
#include "world.h"

static void test_an_emptied_archive_gets_a_new_ring(void **state) {
    (void)state;
    struct objstore *scrubber = begin_encrypted(1);
    uint32_t rewritten = 0;
    OK(objstore_remove(world.raw, A));
    OK(objstore_remove(world.raw, RING(1)));
    OK(objstore_remove(world.raw, RING_COPY(1)));
    OK(objstore_encryption_repair(scrubber, &rewritten));
    assert_int_equal(rewritten, 0);
    struct objstore *archiver = world_archiver(OLD_KEY);
    OK(put_text(archiver, A, "new"));
    OK(put_text(scrubber, B, "b"));
    expect_text(scrubber, A, "new");
    expect_text(archiver, B, "b");
}

static void lose_archive(void) {
    const char *const keys[] = {A, B, RING(1), RING_COPY(1)};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        OK(objstore_remove(world.raw, keys[i]));
}

static void replace_archive(void) {
    lose_archive();
    OK(put_text(world_archiver(OLD_KEY), A, "new"));
}

static void test_a_put_notices_a_loss_during_its_lease(void **state) {
    (void)state;
    void (*const losses[])(void) = {lose_archive, replace_archive};
    for (size_t i = 0; i < sizeof losses / sizeof *losses; i++) {
        struct objstore *writer = begin_encrypted(1);
        losses[i]();
        OK(put_text(writer, B, "b"));
        expect_text(world_process(OLD_KEY), B, "b");
    }
}

static bool is_put_lost; /* it had arrived in the old archive */

static void replace_archive_during_put(void) {
    is_put_lost = try_get(world.raw, B) == TC_OK;
    replace_archive();
}

static void replace_archive_slowly(void) {
    replace_archive_during_put();
    world_wait(OBJSTORE_KEYS_LEASE_MS);
}

static void interrupt_each_step_of_a_put(void (*replace)(void)) {
    for (unsigned calls = 0;; calls++) {
        struct objstore *writer = begin_encrypted(calls);
        world_interrupt(calls, replace);
        const tc_err err = put_text(writer, B, "b");
        if (!world_was_interrupted())
            break;
        if (err != TC_OK)
            OK(put_text(writer, B, "b"));
        if (err == TC_OK && is_put_lost)
            FAILS(try_get(world.raw, B), TC_ENOTFOUND);
        else
            expect_text(world_process(OLD_KEY), B, "b");
    }
}

static void test_a_put_in_progress_leaves_no_object_with_a_lost_key(void **state) {
    (void)state;
    interrupt_each_step_of_a_put(replace_archive_slowly);
    interrupt_each_step_of_a_put(replace_archive_during_put);
}

/* After a loss, a scrubber holds version 3 of the old ring, and a new archiver holds none. */
static struct objstore *survivor, *newcomer;
static tc_err survivor_err, newcomer_err;

static void survivor_puts(void) {
    survivor_err = put_text(survivor, B, "b");
}

static void survivor_repairs(void) {
    uint32_t rewritten = 0;
    TC_IGNORE(objstore_encryption_repair(survivor, &rewritten));
}

static void survivor_rewraps(void) {
    TC_IGNORE(objstore_encryption_rewrap(survivor));
}

static void newcomer_puts(void) {
    newcomer_err = put_text(newcomer, A, "new");
}

static void lose_rotated_archive(void) {
    const char *const keys[] = {RING(2), RING_COPY(2), RING(3), RING_COPY(3)};
    survivor = begin_encrypted(1);
    OK(objstore_encryption_rotate(survivor));
    OK(objstore_encryption_rotate(survivor));
    lose_archive();
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        OK(objstore_remove(world.raw, keys[i]));
    newcomer = world_archiver(OLD_KEY);
    survivor_err = newcomer_err = TC_EPENDING;
}

static void test_a_lost_ring_and_a_new_one_are_never_both_used(void **state) {
    (void)state;
    void (*const races[][2])(void) = {{survivor_puts, newcomer_puts},
                                      {survivor_repairs, newcomer_puts},
                                      {survivor_rewraps, newcomer_puts},
                                      {newcomer_puts, survivor_puts},
                                      {newcomer_puts, survivor_rewraps}};
    for (size_t i = 0; i < sizeof races / sizeof *races; i++) {
        bool was_interrupted = true;
        for (unsigned calls = 0; was_interrupted; calls++) {
            lose_rotated_archive();
            world_interrupt(calls, races[i][1]);
            races[i][0]();
            was_interrupted = world_was_interrupted();
            if (survivor_err != TC_OK)
                OK(put_text(survivor, B, "b"));
            if (newcomer_err != TC_OK)
                OK(put_text(newcomer, A, "new"));
            expect_text(world_process(OLD_KEY), A, "new");
            expect_text(world_thread(), B, "b");
        }
    }
}

/* Return true if the store began to reject the survivor's requests before its put had finished. */
static bool fail_survivor_after(uint64_t calls) {
    lose_rotated_archive();
    sim_fs_crash_after(world.disk, calls);
    survivor_puts();
    sim_fs_restart(world.disk);
    return survivor_err != TC_OK;
}

static void test_a_repair_finishes_a_claim_on_an_empty_archive(void **state) {
    (void)state;
    unsigned claims = 0;
    for (uint64_t calls = 0; fail_survivor_after(calls); calls++) {
        newcomer_puts();
        claims += newcomer_err == TC_EKEY;
        survivor_repairs();
        OK(put_text(newcomer, A, "new"));
        expect_text(survivor, A, "new");
    }
    assert_true(claims > 0);
}

static void test_the_error_names_the_remedy_for_an_abandoned_claim(void **state) {
    (void)state;
    lose_rotated_archive();
    OK(put_text(world.raw, RING(1), ""));
    FAILS(put_text(newcomer, A, "new"), TC_EKEY);
    assert_non_null(strstr(objstore_error_text(newcomer, TC_EKEY), "empty object " RING(1)));
    OK(objstore_remove(world.raw, RING(1)));
    OK(put_text(newcomer, A, "new"));

    /* The same object in an archive with data is a damaged ring. */
    OK(objstore_replace(world.raw, RING(1), NULL, TC_SLICE_LIT("")));
    OK(objstore_remove(world.raw, RING_COPY(1)));
    struct objstore *reader = world_process(OLD_KEY);
    FAILS(try_get(reader, A), TC_EKEY);
    assert_non_null(strstr(objstore_error_text(reader, TC_EKEY), "restore keys/"));
}

/* A new off-site copy gets only the newest version, so its writer claims version 1 too. */
static void test_a_copy_gets_a_rotated_ring_after_any_failure(void **state) {
    (void)state;
    tc_err err = TC_EIO;
    for (uint64_t calls = 0; err != TC_OK; calls++) {
        struct objstore *archive = begin_encrypted(calls);
        struct tc_buf stored = {0};
        OK(objstore_encryption_rotate(archive));
        OK(objstore_encrypt_bytes(archive, B, TC_SLICE_LIT("b"), &stored));
        struct objstore *copy = world_copy_process(OLD_KEY);
        sim_fs_crash_after(world.disk, calls);
        err = objstore_encryption_share(archive, copy);
        sim_fs_restart(world.disk);
        OK(objstore_encryption_share(archive, world_copy_process(OLD_KEY)));
        OK(objstore_put(world.raw_copy, B, tc_buf_slice(&stored)));
        expect_text(world_copy_process(OLD_KEY), B, "b");
        tc_buf_deinit(&stored);
    }
}

static void test_a_foreign_key_differs_from_an_unavailable_one(void **state) {
    (void)state;
    struct objstore *reader = begin_encrypted(1);
    struct tc_buf stray = {0};
    OK(objstore_encrypt_bytes(reader, B, TC_SLICE_LIT("b"), &stray));
    replace_archive();
    OK(objstore_put(world.raw, B, tc_buf_slice(&stray)));
    expect_text(reader, A, "new");
    FAILS(try_get(reader, B), TC_EKEY);
    assert_true(objstore_met_foreign_key(reader));

    OK(objstore_encryption_rotate(world_process(OLD_KEY)));
    OK(put_text(world_thread(), "groups/c", "c"));
    world.key_service_is_down = true;
    FAILS(try_get(reader, "groups/c"), TC_EKEY);
    assert_false(objstore_met_foreign_key(reader));
    tc_buf_deinit(&stray);
}

int loss_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_emptied_archive_gets_a_new_ring),
        cmocka_unit_test(test_a_put_notices_a_loss_during_its_lease),
        cmocka_unit_test(test_a_put_in_progress_leaves_no_object_with_a_lost_key),
        cmocka_unit_test(test_a_lost_ring_and_a_new_one_are_never_both_used),
        cmocka_unit_test(test_a_repair_finishes_a_claim_on_an_empty_archive),
        cmocka_unit_test(test_the_error_names_the_remedy_for_an_abandoned_claim),
        cmocka_unit_test(test_a_copy_gets_a_rotated_ring_after_any_failure),
        cmocka_unit_test(test_a_foreign_key_differs_from_an_unavailable_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
