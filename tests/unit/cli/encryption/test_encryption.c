/* Any one unfinished or unknown part keeps `tercet encryption` from reporting success. */
#include "cli/encryption/state.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static char new_key[] = "file:new", old_key[] = "file:old", none[] = "", outage[] = "timed out";
static Tercet__Pb__StoreEncryption reports[2];
static struct encryption_store stores[2];
static struct encryption_state s;

static void finish_everything(void) {
    const struct crypto_ring_info ring = {.oldest = 1, .newest = 2, .wrapped_by = "file:new"};
    for (size_t i = 0; i < 2; i++) {
        reports[i] = (Tercet__Pb__StoreEncryption){.root_key = new_key,
                                                   .wrapped_by = new_key,
                                                   .generation = 2,
                                                   .oldest_generation = 2,
                                                   .rewraps = 1,
                                                   .problem = none};
        stores[i] = (struct encryption_store){i ? "b" : "a", &reports[i]};
    }
    s = (struct encryption_state){
        .generation = 2,
        .rewraps = 1,
        .stores = stores,
        .store_count = 2,
        .has_archive = true,
        .archive = {.is_enabled = true, .is_complete = true, .ring = ring},
        .identities = ring};
}

static void expect_pending(enum encryption_scope scope, const char *text) {
    struct tc_buf list = {0};
    encryption_list_pending(&s, scope, &list);
    assert_true(list.len > 0 && strstr((const char *)list.data, text));
    finish_everything();
    tc_buf_deinit(&list);
    encryption_list_pending(&s, ENCRYPTION_EVERYTHING, &list);
    assert_true(list.len == 0 && encryption_is_everywhere(&s));
}

static void reports_plain_and_old_data(void **state) {
    (void)state;
    finish_everything();
    stores[1].report = NULL;
    assert_false(encryption_is_everywhere(&s));
    expect_pending(ENCRYPTION_STORE_DATA, "b is unreachable");
    reports[1].oldest_generation = 0;
    assert_false(encryption_is_everywhere(&s));
    expect_pending(ENCRYPTION_STORE_DATA, "b is rewriting plain data");
    s.archive.is_complete = false;
    assert_false(encryption_is_everywhere(&s));
    expect_pending(ENCRYPTION_ARCHIVE_DATA, "plain objects");
    reports[1].oldest_generation = 1;
    expect_pending(ENCRYPTION_STORE_DATA, "an old key");
    s.generation = 3;
    expect_pending(ENCRYPTION_STORE_DATA, "generation 3");
}

static void reports_what_needs_the_old_root_key(void **state) {
    (void)state;
    finish_everything();
    reports[1].wrapped_by = old_key;
    expect_pending(ENCRYPTION_STORE_KEYS, "wrapped by file:old");
    reports[1].root_key = old_key;
    expect_pending(ENCRYPTION_STORE_KEYS, "another --root-key");
    reports[1].rewraps = 0;
    expect_pending(ENCRYPTION_STORE_KEYS, "yet to wrap");
    reports[1].problem = outage;
    expect_pending(ENCRYPTION_STORE_KEYS, outage);
    memcpy(s.identities.wrapped_by, old_key, sizeof old_key);
    expect_pending(ENCRYPTION_SHARED_KEYS, "the identities");
    memcpy(s.archive.ring.wrapped_by, old_key, sizeof old_key);
    expect_pending(ENCRYPTION_SHARED_KEYS, "the archive");
    s.archive.outdated_copies = 1;
    expect_pending(ENCRYPTION_SHARED_KEYS, "1 outdated");
    memcpy(s.archive_problem, outage, sizeof outage);
    expect_pending(ENCRYPTION_SHARED_KEYS, outage);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reports_plain_and_old_data),
        cmocka_unit_test(reports_what_needs_the_old_root_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
