/* The cases that depend on time or on a router's lag: sessions, rings and the copies in memds. */
#include "iam/actions.h"
#include "iam/mirror/mirror.h"
#include "proto/arena.h"
#include "router/identity/credential.h"
#include "router/identity/fair_queue.h"
#include "router/identity/key_service.h"

#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define OK(expr)    assert_int_equal((expr), TC_OK)
#define NOW_MS      UINT64_C(1800000000000)
#define SESSION_KEY STS_KEY_PREFIX "AAAAAAAAAAAAAAAA"

enum {
    SESSION_MS = 900000,
};

static struct fixture {
    struct crypto_random_seeded seeded;
    struct crypto_ring *ring; /* the newest; the builder's may be older */
    struct registry registry;
    struct identity_builder builder;
    struct identity_view *view;
    struct tc_arena arena;
    struct tc_buf token;
} f;

static tc_err accept_write(void *user, const struct system_record *record, uint64_t expected) {
    (void)user, (void)record, (void)expected;
    return TC_OK;
}

static void rebuild(void) {
    identity_view_unref(f.view);
    OK(identity_builder_build(&f.builder, &f.registry, &f.view));
}

static void unwrap_ring(void) {
    identity_builder_set_ring(&f.builder, &f.registry, crypto_ring_copy(f.ring));
    rebuild();
}

/* Commit an action as another router would, and return the changed entity. */
static const Tercet__Pb__IamEntity *run(const char *action, const char *argument) {
    struct iam_caller *root = iam_caller_new(f.view->account, NULL);
    struct iam_outcome outcome;
    struct tc_buf text = {0};
    struct form form;
    const char *reason;
    tc_buf_printf(&text, "Version=" IAM_API_VERSION "&UserName=u&Action=%s%s", action, argument);
    OK(form_parse(tc_buf_slice(&text), &f.arena, &form, &reason));
    iam_run(&(struct iam_call){root, &form, {.now_ms = NOW_MS}, &f.seeded.random, f.ring},
            &outcome);
    assert_int_equal(outcome.reply.error, IAM_OK);
    OK(registry_put(&f.registry, outcome.change.name, outcome.change.data));
    const void *entity =
        proto_arena_unpack(&f.arena, &tercet__pb__iam_entity__descriptor, outcome.change.data);
    iam_outcome_deinit(&outcome);
    iam_caller_free(root);
    tc_buf_deinit(&text);
    return entity;
}

static struct identity_claim issue_session(const Tercet__Pb__IamEntity *user) {
    const struct sts_token token = {
        .change_count = registry_change_count(f.registry.head->version),
        .expires_ms = NOW_MS + SESSION_MS,
        .key_id = TC_SLICE_LIT(SESSION_KEY),
        .secret = TC_SLICE_LIT("secret"),
        .session = {.entity_id = tc_slice_str(user->id), .issued_ms = NOW_MS}};
    sts_token_write(&token, f.ring, &f.seeded.random, &f.token);
    return (struct identity_claim){.key_id = token.key_id, .token = tc_buf_slice(&f.token)};
}

static enum identity_verdict verdict(struct identity_claim claim, uint64_t later_ms,
                                     uint64_t view_age_ms) {
    struct identity_credential *c = NULL;
    claim.now_ms = NOW_MS + later_ms;
    claim.view_age_ms = view_age_ms;
    const enum identity_verdict result = identity_credential_new(f.view, &claim, &c);
    identity_credential_unref(c);
    return result;
}

static int set_up(void **state) {
    (void)state;
    f = (struct fixture){0};
    f.ring = crypto_ring_new(CRYPTO_RING_IDENTITY, crypto_random_seeded(&f.seeded, 1));
    registry_init(&f.registry, (struct catalog_io){.write = accept_write}, &f.seeded.random);
    OK(registry_put_ring(&f.registry, TC_SLICE_LIT("first ring")));
    unwrap_ring();
    return 0;
}

static int tear_down(void **state) {
    (void)state;
    identity_view_unref(f.view);
    identity_builder_deinit(&f.builder);
    registry_deinit(&f.registry);
    crypto_ring_free(f.ring);
    tc_arena_deinit(&f.arena);
    tc_buf_deinit(&f.token);
    return 0;
}

static void test_a_session_expires_and_cannot_be_altered(void **state) {
    (void)state;
    const struct identity_claim session = issue_session(run("CreateUser", ""));
    rebuild();
    assert_int_equal(verdict(session, SESSION_MS - 1, 0), IDENTITY_VALID);
    assert_int_equal(verdict(session, SESSION_MS, 0), IDENTITY_EXPIRED);
    for (size_t i = 0; i < f.token.len; i++) {
        f.token.data[i] ^= 0x20;
        assert_int_not_equal(verdict(session, 0, 0), IDENTITY_VALID);
        f.token.data[i] ^= 0x20;
    }
}

static void test_a_router_that_lags_asks_for_a_retry(void **state) {
    (void)state;
    const struct identity_claim session = issue_session(run("CreateUser", ""));
    assert_int_equal(verdict(session, 0, 500), IDENTITY_UNDECIDED);
    assert_int_equal(verdict(session, 60000, 60500), IDENTITY_UNDECIDED);
    assert_int_equal(verdict(session, 60000, 500), IDENTITY_INVALID); /* as after a restore */
    rebuild();
    (void)run("DeleteUser", "");
    rebuild();
    assert_int_equal(verdict(session, 0, 500), IDENTITY_INVALID);
}

static void test_a_ring_that_cannot_be_unwrapped_blocks_only_new_keys(void **state) {
    (void)state;
    const struct identity_claim session = issue_session(run("CreateUser", ""));
    rebuild();
    const char *old_id = run("CreateAccessKey", "")->keys[0]->id;
    const struct identity_claim old_key = {.key_id = tc_slice_str(old_id)};
    OK(crypto_ring_rotate(f.ring, &f.seeded.random));
    OK(registry_put_ring(&f.registry, TC_SLICE_LIT("second ring")));
    rebuild();
    const struct identity_claim new_key = {
        .key_id = tc_slice_str(run("CreateAccessKey", "")->keys[1]->id)};
    rebuild();
    assert_int_equal(verdict(old_key, 0, 0), IDENTITY_VALID);
    assert_int_equal(verdict(new_key, 0, 0), IDENTITY_UNDECIDED);
    (void)run("DeleteAccessKey&AccessKeyId=", old_id);
    rebuild();
    assert_int_equal(verdict(old_key, 0, 0), IDENTITY_INVALID);
    unwrap_ring();
    assert_int_equal(verdict(new_key, 0, 0), IDENTITY_VALID);
    assert_int_equal(verdict(session, 0, 0), IDENTITY_VALID);
}

static void rotate(uint64_t sessions_end_ms) {
    Tercet__Pb__IdentityRetirement retirement = TERCET__PB__IDENTITY_RETIREMENT__INIT;
    retirement.generation = crypto_ring_newest(f.ring);
    retirement.sessions_end_ms = sessions_end_ms;
    OK(crypto_ring_rotate(f.ring, &f.seeded.random));
    OK(registry_put_rotated_ring(&f.registry, TC_SLICE_LIT("rotated ring"), &retirement));
    rebuild();
}

static void test_sessions_end_with_their_generation(void **state) {
    (void)state;
    const Tercet__Pb__IamEntity *user = run("CreateUser", "");
    const struct identity_claim session = issue_session(user);
    rotate(NOW_MS + 1000);
    rotate(NOW_MS + 2000); /* this does not extend the first generation */
    assert_int_equal(verdict(session, 999, 0), IDENTITY_VALID);
    assert_int_equal(verdict(session, 1000, 0), IDENTITY_EXPIRED);
    rotate(0);
    assert_int_equal(verdict(session, 0, 0), IDENTITY_EXPIRED);
    unwrap_ring();
    assert_int_equal(verdict(session, 0, 0), IDENTITY_EXPIRED);
    tc_buf_clear(&f.token);
    assert_int_equal(verdict(issue_session(user), 3000, 0), IDENTITY_VALID);
}

static void test_a_restore_keeps_sessions_revoked(void **state) {
    (void)state;
    const Tercet__Pb__IdentityHead *head = proto_arena_copy(&f.arena, &f.registry.head->base);
    rotate(0);
    const struct system_record restored =
        registry_head_with_ring(head, f.registry.head, &f.seeded.random, &f.arena);
    head = proto_arena_unpack(&f.arena, &tercet__pb__identity_head__descriptor, restored.data);
    assert_int_equal(head->n_retirements, 1);
    assert_int_equal(head->retirements[0]->generation, 1);
}

static struct mirror_stamp read_at(uint64_t version, int64_t ms) {
    return (struct mirror_stamp){.exists = true, .version = version, .confirmed_ms = ms};
}

/* Run an exchange, and return the router's stamp. The clock of memds is a day behind. */
static struct mirror_stamp exchange(struct mirror *memds, struct mirror_stamp stamp,
                                    uint64_t now_ms) {
    struct mirror router = {.stamp = stamp};
    bool with_image = false;
    tc_buf_append_u8(&router.image, (uint8_t)stamp.version);
    do {
        struct tc_buf request = {0}, response = {0};
        mirror_describe(&router, with_image, now_ms, &request);
        OK(mirror_serve(memds, tc_buf_slice(&request), now_ms - 86400000, &response));
        OK(mirror_receive(&router, tc_buf_slice(&response), now_ms, true, &with_image));
        tc_buf_deinit(&request);
        tc_buf_deinit(&response);
    } while (with_image);
    stamp = router.stamp;
    assert_int_equal(router.image.data[0], stamp.version);
    mirror_deinit(&router);
    return stamp;
}

static void test_memds_keeps_the_newest_copy_and_its_age(void **state) {
    (void)state;
    const struct mirror_stamp none = {0};
    const int64_t t = 86400000;
    struct mirror memds = {0};
    assert_false(exchange(&memds, none, t).exists);
    assert_int_equal(exchange(&memds, read_at(7, t - 900), t).version, 7);
    assert_int_equal(exchange(&memds, none, t + 1000).confirmed_ms, t - 900);
    /* A delayed message cannot undo a revocation, but a restore can. */
    assert_int_equal(exchange(&memds, read_at(6, t + 2000), t + 2000).version, 7);
    assert_int_equal(exchange(&memds, read_at(3, t + 60000), t + 60000).version, 3);
    /* A pause of memds looks the same, so a router that knows the revocation keeps it. */
    assert_int_equal(exchange(&memds, read_at(7, t), t + 61000).version, 7);
    assert_int_equal(exchange(&memds, none, t + 61000).version, 3);
    mirror_deinit(&memds);
}

static void test_a_paused_memds_does_not_hide_a_newer_copy(void **state) {
    (void)state;
    const int64_t t = 86400000, now = t + 60000;
    const struct mirror_stamp routers[] = {{0}, read_at(6, t - 1000)};
    for (size_t i = 0; i < sizeof routers / sizeof *routers; i++) {
        struct mirror paused = {0}, current = {0}, empty = {0};
        (void)exchange(&current, read_at(7, t), t);
        (void)exchange(&paused, read_at(6, now), now); /* it was sent before the pause */
        struct mirror_stamp router = exchange(&current, exchange(&paused, routers[i], now), now);
        router = exchange(&empty, exchange(&paused, router, now), now);
        assert_int_equal(router.version, 7);
        assert_int_equal(router.confirmed_ms, t);
        assert_int_equal(current.stamp.version, 7);
        assert_int_equal(empty.stamp.confirmed_ms, current.stamp.confirmed_ms);
        /* A router that has seen a rewind itself still passes it on. */
        router = exchange(&paused, read_at(6, now - 1000), now);
        assert_int_equal(exchange(&current, router, now).version, 6);
        assert_int_equal(current.stamp.version, 6);
        mirror_deinit(&paused);
        mirror_deinit(&current);
        mirror_deinit(&empty);
    }
}

static void test_a_flood_does_not_delay_another_client(void **state) {
    (void)state;
    const struct tc_slice flooder = TC_SLICE_LIT("flooder"), admin = TC_SLICE_LIT("admin");
    struct fair_entry flood[FAIR_QUEUE_SHARED_MAX], urgent[FAIR_QUEUE_RESERVED], extra;
    struct fair_queue q;
    fair_queue_init(&q);
    for (size_t i = 0; i < FAIR_QUEUE_SHARED_MAX; i++)
        OK(fair_queue_push(&q, &flood[i], flooder));
    assert_int_equal(fair_queue_push(&q, &extra, flooder), TC_EBUSY);
    for (size_t i = 0; i < FAIR_QUEUE_RESERVED; i++)
        OK(fair_queue_push(&q, &urgent[i], admin));
    assert_int_equal(fair_queue_push(&q, &extra, admin), TC_EBUSY);
    fair_queue_close(&q);
    assert_int_equal(fair_queue_push(&q, &extra, admin), TC_EUNAVAILABLE);
    for (size_t i = 0; i < FAIR_QUEUE_SHARED_MAX; i++) {
        assert_ptr_equal(fair_queue_pop(&q, UINT64_MAX), &flood[i]);
        if (i < FAIR_QUEUE_RESERVED)
            assert_ptr_equal(fair_queue_pop(&q, UINT64_MAX), &urgent[i]);
    }
    assert_null(fair_queue_pop(&q, UINT64_MAX));
    fair_queue_deinit(&q);
}

static pthread_mutex_t hang = PTHREAD_MUTEX_INITIALIZER;
static struct crypto_root_key working_key;

static tc_err unwrap_after_hang(const struct crypto_root_key *k, struct tc_slice wrapped,
                                struct crypto_key *ret_key, struct tc_buf *ret_why) {
    pthread_mutex_lock(&hang);
    pthread_mutex_unlock(&hang);
    return working_key.unwrap(k, wrapped, ret_key, ret_why);
}

static void test_a_key_service_that_hangs_does_not_block(void **state) {
    (void)state;
    struct crypto_root *root = crypto_root_seeded(1);
    struct identity_key_service *service;
    struct crypto_ring *ring = NULL;
    struct tc_buf wrapped = {0}, why = {0};
    OK(crypto_ring_wrap(f.ring, root, &f.seeded.random, &wrapped, &why));
    working_key = *root->keys[0];
    root->keys[0]->unwrap = unwrap_after_hang;
    OK(identity_key_service_new(root, NULL, &service));
    pthread_mutex_lock(&hang);
    for (int i = 0; i < 1000; i++) /* only the first call waits */
        assert_false(identity_key_service_unwrap(service, tc_buf_slice(&wrapped), &ring));
    pthread_mutex_unlock(&hang);
    while (!identity_key_service_unwrap(service, tc_buf_slice(&wrapped), &ring))
        (void)sched_yield();
    assert_int_equal(crypto_ring_newest(ring), crypto_ring_newest(f.ring));
    identity_key_service_free(service);
    crypto_ring_free(ring);
    crypto_root_free(root);
    tc_buf_deinit(&wrapped);
    tc_buf_deinit(&why);
}

#define WITH_FIXTURE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void) {
    const struct CMUnitTest tests[] = {
        WITH_FIXTURE(test_a_session_expires_and_cannot_be_altered),
        WITH_FIXTURE(test_a_router_that_lags_asks_for_a_retry),
        WITH_FIXTURE(test_a_ring_that_cannot_be_unwrapped_blocks_only_new_keys),
        WITH_FIXTURE(test_sessions_end_with_their_generation),
        WITH_FIXTURE(test_a_restore_keeps_sessions_revoked),
        WITH_FIXTURE(test_a_key_service_that_hangs_does_not_block),
        cmocka_unit_test(test_a_flood_does_not_delay_another_client),
        cmocka_unit_test(test_memds_keeps_the_newest_copy_and_its_age),
        cmocka_unit_test(test_a_paused_memds_does_not_hide_a_newer_copy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
