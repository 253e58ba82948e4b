/* Tests retries against a failing bucket, and the detection of truncated or corrupt files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "transfer/io/place.h"
#include "transfer/layout.h"

#define CONTENT "0123456789"

/* A fake store that returns the same object for every key. */
static struct fake {
    struct objstore store;
    int failures; /* number of upcoming requests that fail */
    tc_err err;
    size_t readable; /* bytes that range requests can read */
    uint64_t size;   /* size that HEAD reports */
    uint32_t delays[32];
    size_t delay_count, delays_max;
} fake;

static tc_err inject_failure(void) {
    return fake.failures-- > 0 ? fake.err : TC_OK;
}

static tc_err fake_put(struct objstore *o, const char *key, struct tc_slice bytes) {
    (void)o, (void)key, (void)bytes;
    return inject_failure();
}

static tc_err get_range(struct objstore *o, const char *key, uint64_t offset, size_t len,
                        struct tc_buf *out) {
    (void)o, (void)key;
    TC_TRY(inject_failure());
    if (offset + len > fake.readable)
        return TC_EEND;
    tc_buf_append(out, &CONTENT[offset], len);
    return TC_OK;
}

static tc_err fake_head(struct objstore *o, const char *key, uint64_t *ret_bytes) {
    (void)o, (void)key;
    *ret_bytes = fake.size;
    return inject_failure();
}

static tc_err fake_list(struct objstore *o, const char *prefix, const char *after,
                        objstore_visit *visit, void *user, bool *ret_more) {
    (void)o, (void)prefix, (void)after;
    TC_TRY(inject_failure());
    visit(user, "file", fake.size);
    *ret_more = false;
    return TC_OK;
}

static void fake_free(struct objstore *o) {
    (void)o;
}

static bool note_delay(void *user, uint32_t delay_ms, const char *why) {
    (void)user;
    assert_true(why[0] && fake.delay_count < 32);
    fake.delays[fake.delay_count++] = delay_ms;
    return fake.delay_count < fake.delays_max;
}

static int setup(void **state) {
    static const struct objstore_ops OPS = {.put = fake_put,
                                            .get_range = get_range,
                                            .head = fake_head,
                                            .list = fake_list,
                                            .free = fake_free};
    fake = (struct fake){
        .store = {&OPS}, .err = TC_EUNAVAILABLE, .readable = 10, .size = 10, .delays_max = 32};
    struct transfer_place *p = transfer_place_store(&fake.store);
    p->retry = (struct transfer_retry){.budget_ms = 30000, .wait = note_delay};
    *state = p;
    return 0;
}

static int teardown(void **state) {
    transfer_place_free(*state);
    return 0;
}

static void count_listed_file(void *user, const char *name, uint64_t bytes) {
    (void)name, (void)bytes;
    ++*(int *)user;
}

static void every_request_is_retried(void **state) {
    struct transfer_place *p = *state;
    struct tc_buf out = {0};
    uint64_t bytes = 0;
    int files = 0;
    fake.failures = 3;
    assert_int_equal(transfer_place_read(p, "file", 2, 3, &out), TC_OK);
    assert_true(tc_slice_eq(tc_buf_slice(&out), TC_SLICE_LIT("234")));
    fake.failures = 1;
    assert_int_equal(transfer_place_size(p, "file", &bytes), TC_OK);
    fake.failures = 1;
    assert_int_equal(transfer_place_write(p, "file", TC_SLICE_EMPTY), TC_OK);
    fake.failures = 1;
    assert_int_equal(transfer_place_list(p, "", count_listed_file, &files), TC_OK);
    assert_int_equal(files, 1);
    assert_false(p->transient);
    static const uint32_t EXPECTED[] = {100, 200, 400, 100, 100, 100, 0};
    assert_memory_equal(fake.delays, EXPECTED, sizeof EXPECTED);
    tc_buf_deinit(&out);
}

static void retries_end(void **state) {
    struct transfer_place *p = *state;
    fake.failures = 1000;
    assert_int_equal(transfer_place_write(p, "file", TC_SLICE_EMPTY), TC_EUNAVAILABLE);
    assert_true(p->transient);
    assert_int_equal(fake.delay_count, 9);
    assert_int_equal(fake.delays[8], 10000);
    fake.delays_max = 10; /* the owner cancels after 10 delays */
    assert_int_equal(transfer_place_write(p, "file", TC_SLICE_EMPTY), TC_EUNAVAILABLE);
    assert_true(p->transient);
    fake.err = TC_EAUTH;
    assert_int_equal(transfer_place_write(p, "file", TC_SLICE_EMPTY), TC_EAUTH);
    assert_false(p->transient);
    assert_int_equal(fake.delay_count, 10);
}

/* If `shrink` is set, the object shrinks to 6 bytes after the first chunk is read. */
static tc_err read_file(struct transfer_place *p, const char *md5, bool shrink, const char *why) {
    struct transfer_source *s = transfer_file_new(p, "file", 4);
    uint8_t piece[4];
    size_t len = 1;
    tc_err err = TC_OK;
    transfer_file_expect_md5(s, md5);
    while (err == TC_OK && len > 0) {
        err = transfer_source_read(s, piece, sizeof piece, &len);
        if (shrink)
            fake.size = fake.readable = 6;
    }
    assert_non_null(strstr(transfer_source_why(s, err), why));
    assert_int_equal(transfer_source_read(s, piece, sizeof piece, &len), err);
    transfer_file_free(s);
    return err;
}

static void a_damaged_file_is_an_error(void **state) {
    char md5[TRANSFER_MD5_BYTES];
    transfer_md5(TC_SLICE_LIT(CONTENT), md5);
    assert_int_equal(read_file(*state, md5, false, ""), TC_OK);
    transfer_md5(TC_SLICE_LIT("other"), md5);
    assert_int_equal(read_file(*state, md5, false, "MD5"), TC_ECORRUPT);
    fake.readable = 6; /* the server reports 10 bytes and delivers fewer */
    assert_int_equal(read_file(*state, "", false, "only 4 of its 10 bytes"), TC_ECORRUPT);
    fake.readable = 10;
    assert_int_equal(read_file(*state, "", true, "only 6 of its 10 bytes"), TC_ECORRUPT);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(every_request_is_retried, setup, teardown),
        cmocka_unit_test_setup_teardown(retries_end, setup, teardown),
        cmocka_unit_test_setup_teardown(a_damaged_file_is_an_error, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
