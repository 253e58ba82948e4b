#include "fixture.h"

#include "iam/iam_private.h"

#include <stdio.h>
#include <stdlib.h>

struct fixture fx;

int set_up(void **state) {
    (void)state;
    fx = (struct fixture){.account = iam_account_new()};
    fx.ring = crypto_ring_new(CRYPTO_RING_IDENTITY, crypto_random_seeded(&fx.random, 1));
    return 0;
}

int tear_down(void **state) {
    (void)state;
    iam_account_unref(fx.account);
    crypto_ring_free(fx.ring);
    tc_arena_deinit(&fx.arena);
    return 0;
}

const struct iam_entity *entity(enum iam_kind kind, const char *name) {
    const struct iam_entity *found = iam_find_name(fx.account, kind, tc_slice_str(name));
    assert_non_null(found);
    return found;
}

const char *element(const char *name) {
    const char *at = strstr(fx.reply, iam__format(&fx.arena, "<%s>", name));
    if (!at)
        return NULL;
    at = strchr(at, '>') + 1;
    return proto_arena_text(&fx.arena, tc_slice(at, strcspn(at, "<")));
}

enum iam_error run(const char *fmt, ...) {
    char *request;
    va_list args;
    va_start(args, fmt);
    assert_true(vasprintf(&request, fmt, args) >= 0);
    va_end(args);
    const char *body = iam__format(&fx.arena, "Version=" IAM_API_VERSION "&Action=%s", request);
    free(request);
    struct form form;
    assert_int_equal(form_parse(tc_slice_str(body), &fx.arena, &form, &fx.reply), TC_OK);

    struct iam_account *old = fx.account;
    struct iam_caller *caller = iam_caller_new(old, fx.caller ? entity(IAM_USER, fx.caller) : NULL);
    struct iam_outcome outcome;
    iam_run(
        &(struct iam_call){caller, &form, {.now_ms = 1700000000000}, &fx.random.random, fx.ring},
        &outcome);
    enum iam_error error = outcome.reply.error;
    fx.reply = proto_arena_text(&fx.arena, tc_buf_slice(&outcome.reply.text));
    fx.change.name = tc_arena_dup(&fx.arena, outcome.change.name);
    fx.change.data = tc_arena_dup(&fx.arena, outcome.change.data);
    iam_outcome_deinit(&outcome);
    iam_caller_free(caller);
    if (fx.change.name.len > 0) {
        assert_true(error == IAM_OK && iam_action_writes(form_get(&form, "Action")));
        assert_int_equal(iam_account_apply(old, &fx.change, 1, fx.ring, &fx.account), TC_OK);
        iam_account_unref(old);
    }
    return error;
}

int main(void) {
    return protocol_tests() + account_tests() + caller_tests() + action_tests() + ring_tests();
}
