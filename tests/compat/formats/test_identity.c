/* The head and a page of the identities, a session token, and the encrypted secrets of a trigger.
 */
#include "golden.h"

#include "iam/registry/registry.h"
#include "iam/sts/token.h"
#include "proto/arena.h"
#include "stream/trigger/secrets.h"

static tc_err accept_write(void *user, const struct system_record *record, uint64_t expected) {
    (void)user, (void)record, (void)expected;
    return TC_OK;
}

static void test_image(void **state) {
    (void)state;
    struct crypto_random_seeded seeded;
    struct registry writer, reader;
    struct tc_buf image = {0};
    registry_init(&writer, (struct catalog_io){.write = accept_write},
                  crypto_random_seeded(&seeded, 1));
    registry_init(&reader, (struct catalog_io){0}, NULL);
    OK(registry_put_ring(&writer, TC_SLICE_LIT("ring")));
    OK(registry_put(&writer, TC_SLICE_LIT("a"), TC_SLICE_LIT("first")));
    OK(registry_put(&writer, TC_SLICE_LIT("b"), TC_SLICE_LIT("second")));
    registry_export(&writer, &image);
    golden_same("identity/image-v1", tc_buf_slice(&image));
    OK(registry_import(&reader, tc_buf_slice(&image)));
    assert_int_equal(registry_change_count(reader.head->version), 3);
    assert_int_equal(registry_page(&reader, 0)->n_records, 2);
    registry_deinit(&writer);
    registry_deinit(&reader);
    tc_buf_deinit(&image);
}

static void test_retirement(void **state) {
    (void)state;
    Tercet__Pb__IdentityRetirement retirement = TERCET__PB__IDENTITY_RETIREMENT__INIT;
    Tercet__Pb__IdentityRetirement *retirements = &retirement;
    Tercet__Pb__IdentityHead head = TERCET__PB__IDENTITY_HEAD__INIT;
    struct tc_arena arena = {0};
    retirement.generation = 2;
    retirement.sessions_end_ms = 1000;
    head.retirements = &retirements;
    head.n_retirements = 1;
    golden_same("identity/retirement-v1", proto_arena_pack(&arena, &head.base));
    tc_arena_deinit(&arena);
}

static void test_session_token(void **state) {
    (void)state;
    struct crypto_random_seeded seeded;
    struct crypto_ring *ring =
        crypto_ring_new(CRYPTO_RING_IDENTITY, crypto_random_seeded(&seeded, 1));
    struct tc_arena arena = {0};
    struct tc_buf text = {0};
    char *policy_id = proto_arena_text(&arena, TC_SLICE_LIT("policy"));
    const struct iam_context_key key =
        sts_context_key(&arena, TC_SLICE_LIT("issuer:sub"), TC_SLICE_LIT("pod"));
    struct sts_token token = {.change_count = 3,
                              .expires_ms = 2000,
                              .key_id = TC_SLICE_LIT("id"),
                              .secret = TC_SLICE_LIT("secret"),
                              .parent_key_id = TC_SLICE_LIT("parent"),
                              .session = {.entity_id = TC_SLICE_LIT("role"),
                                          .name = TC_SLICE_LIT("job"),
                                          .issued_ms = 1000,
                                          .policy = TC_SLICE_LIT("{}"),
                                          .policy_ids = &policy_id,
                                          .policy_id_count = 1,
                                          .keys = &key,
                                          .key_count = 1}};
    sts_token_write(&token, ring, &seeded.random, &text);
    golden_same("identity/session-token-v1", tc_buf_slice(&text));
    OK(sts_token_read(tc_buf_slice(&text), ring, &arena, &token));
    assert_int_equal(token.expires_ms, 2000);
    assert_true(tc_slice_eq(token.session.keys[0].values.items[0], TC_SLICE_LIT("pod")));
    tc_buf_deinit(&text);
    tc_arena_deinit(&arena);
    crypto_ring_free(ring);
}

static void test_trigger_secrets(void **state) {
    (void)state;
    struct crypto_random_seeded seeded;
    struct crypto_ring *ring =
        crypto_ring_new(CRYPTO_RING_IDENTITY, crypto_random_seeded(&seeded, 1));
    struct tc_arena arena = {0};
    Tercet__Pb__TriggerRecord d = TERCET__PB__TRIGGER_RECORD__INIT;
    char secret[] = "planted", endpoint[] = "https://a", *properties[] = {secret};
    d.id = 7;
    d.endpoint = endpoint;
    d.signing_secret = d.kinesis_key_id = d.kinesis_secret = secret;
    d.kafka_properties = properties;
    d.n_kafka_properties = 1;
    const struct tc_slice plain = proto_arena_pack(&arena, &d.base);
    trigger_secrets_encrypt(&d, ring, &seeded.random, &arena);
    const struct tc_slice stored = proto_arena_pack(&arena, &d.base);
    golden_same("identity/trigger-secrets-v1", stored);
    assert_null(memmem(stored.data, stored.len, secret, strlen(secret)));
    d.endpoint = secret;
    assert_int_equal(trigger_secrets_decrypt(&d, ring, &arena), TC_EKEY);
    d.endpoint = endpoint;
    OK(trigger_secrets_decrypt(&d, ring, &arena));
    assert_true(tc_slice_eq(proto_arena_pack(&arena, &d.base), plain));
    tc_arena_deinit(&arena);
    crypto_ring_free(ring);
}

int identity_formats(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_image), cmocka_unit_test(test_retirement),
        cmocka_unit_test(test_session_token), cmocka_unit_test(test_trigger_secrets)};
    return cmocka_run_group_tests_name("identity formats", tests, NULL, NULL);
}
