#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/prng.h"
#include "env/posix/posix.h"
#include "transfer/tally.h"

#include <stdlib.h>
#include <unistd.h>

static struct posix_fs fs;

static struct tc_slice bytes_of(const uint32_t *n) {
    return tc_slice((const uint8_t *)n, sizeof *n);
}

/* Compare with a model that remembers the last put of every key. */
static void check_against_model(uint32_t key_count, uint32_t put_count, size_t keys_max) {
    char dir[] = "/tmp/tercet-tally-XXXXXX";
    struct tc_prng prng = tc_prng(key_count);
    struct transfer_checksum expected = {0}, got;
    uint32_t *last = calloc(key_count, sizeof *last);
    assert_non_null(mkdtemp(dir));
    struct transfer_tally *t = transfer_tally_new(&fs.fs, dir, keys_max);
    for (uint32_t value = 1; value <= put_count; value++) {
        const uint32_t key = (uint32_t)tc_prng_below(&prng, key_count);
        last[key] = value;
        assert_int_equal(transfer_tally_put(t, bytes_of(&key), bytes_of(&value)), TC_OK);
    }
    for (uint32_t key = 0; key < key_count; key++)
        if (last[key])
            transfer_checksum_add(&expected, bytes_of(&key), bytes_of(&last[key]));
    assert_int_equal(transfer_tally_finish(t, NULL, NULL, &got), TC_OK);
    assert_true(transfer_checksum_eq(&got, &expected));
    transfer_tally_free(t);
    free(last);
    assert_int_equal(rmdir(dir), 0); /* no scratch file is left */
}

static void the_last_put_of_a_key_wins(void **state) {
    (void)state;
    check_against_model(1, 0, 0);
    check_against_model(1, 1000, 2);
    check_against_model(500, 2000, 0);         /* in memory */
    check_against_model(40000, 100000, 16384); /* one level of files, written in several chunks */
    check_against_model(3000, 9000, 32);       /* several levels */
}

static bool request_stop(void *user) {
    (void)user;
    return false;
}

static void failures_are_reported(void **state) {
    (void)state;
    char dir[] = "/tmp/tercet-tally-XXXXXX";
    const uint32_t keys[] = {1, 2};
    struct transfer_checksum got;
    assert_non_null(mkdtemp(dir));
    struct transfer_tally *t = transfer_tally_new(&fs.fs, dir, 2);
    for (size_t i = 0; i < 2; i++)
        assert_int_equal(transfer_tally_put(t, bytes_of(&keys[i]), bytes_of(&keys[i])), TC_OK);
    assert_int_equal(transfer_tally_finish(t, request_stop, NULL, &got), TC_ECLOSED);
    transfer_tally_free(t);
    assert_int_equal(rmdir(dir), 0);
    t = transfer_tally_new(&fs.fs, dir, 2);
    assert_int_equal(transfer_tally_put(t, bytes_of(&keys[0]), bytes_of(&keys[0])), TC_OK);
    assert_int_equal(transfer_tally_put(t, bytes_of(&keys[1]), bytes_of(&keys[1])), TC_ENOTFOUND);
    transfer_tally_free(t);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_last_put_of_a_key_wins),
        cmocka_unit_test(failures_are_reported),
    };
    posix_fs_init(&fs);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
