/* Failed changes to the identity ring. Replacing it by mistake would destroy every access key. */
#include "fixture.h"

#include "iam/admin/admin.h"

static struct system_record head; /* the only record, because there are no identities */
static tc_err read_error;
static bool has_rival; /* another program creates the ring just before the next write */
static struct crypto_root *root;
static struct tc_buf why;

tc_err __wrap_catalog_read_between(struct catalog *s, const char *kind, struct tc_slice first,
                                   struct tc_slice last, struct tc_arena *arena,
                                   struct catalog_records *ret_records) {
    (void)s, (void)kind, (void)first, (void)last, (void)arena;
    if (read_error == TC_OK)
        *ret_records = (struct catalog_records){.at = &head, .count = head.version != 0};
    return read_error;
}

tc_err __wrap_catalog_write(struct catalog *s, const struct system_record *r, uint64_t expected) {
    if (has_rival) {
        has_rival = false;
        assert_int_equal(identity_admin_create(s, root, &why), TC_OK);
    }
    if (expected != head.version)
        return TC_ESTALE;
    head = *r;
    head.data = tc_arena_dup(&fx.arena, r->data);
    return TC_OK;
}

static tc_err unreachable_key(const struct crypto_root_key *k, struct tc_slice wrapped,
                              struct crypto_key *ret_key, struct tc_buf *ret_why) {
    (void)k, (void)wrapped, (void)ret_key, (void)ret_why;
    return TC_EUNAVAILABLE;
}

static void test_an_outage_does_not_replace_the_ring(void **state) {
    (void)state;
    assert_int_equal(identity_admin_create(NULL, root, &why), TC_OK);
    const uint64_t version = head.version;
    read_error = TC_EUNAVAILABLE;
    assert_int_equal(identity_admin_create(NULL, root, &why), TC_EUNAVAILABLE);
    assert_true(tc_slice_has_prefix(tc_buf_slice(&why), TC_SLICE_LIT("cannot read the identity")));
    read_error = TC_OK;

    /* The first key could wrap a new ring, but the second may still unwrap the old one. */
    const struct crypto_root both = {{crypto_root_development()->keys[0], root->keys[0]}, 2};
    root->keys[0]->unwrap = unreachable_key;
    assert_int_equal(identity_admin_reset(NULL, &both, &why), TC_EUNAVAILABLE);
    assert_int_equal(head.version, version);
}

static void test_the_second_creator_keeps_the_first_ring(void **state) {
    struct crypto_ring_info info;
    (void)state;
    has_rival = true;
    assert_int_equal(identity_admin_create(NULL, crypto_root_development(), &why), TC_OK);
    assert_int_equal(identity_admin_inspect(NULL, &info, &why), TC_OK);
    assert_string_equal(info.wrapped_by, root->keys[0]->name);
}

static int start(void **state) {
    head = (struct system_record){0};
    read_error = TC_OK;
    root = crypto_root_seeded(1);
    return set_up(state);
}

static int stop(void **state) {
    crypto_root_free(root);
    tc_buf_deinit(&why);
    return tear_down(state);
}

int ring_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_an_outage_does_not_replace_the_ring, start, stop),
        cmocka_unit_test_setup_teardown(test_the_second_creator_keeps_the_first_ring, start, stop),
    };
    return cmocka_run_group_tests_name("ring", tests, NULL, NULL);
}
