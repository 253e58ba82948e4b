/* The input is a policy document, and optionally a NUL and the value of every context key. A
 * document that compiles must give the same verdict after it has been rewritten for storage. */
#include "base/assert.h"
#include "base/utf8.h"
#include "core/policy/policy.h"
#include "core/policy/policy_value.h"

#include <arpa/inet.h>

#define ACCOUNT "000000000000"

static struct policy_values look_up(void *user, struct tc_slice key) {
    return (struct policy_values){.items = user, .count = key.len % 3};
}

static enum policy_verdict decide(const struct policy *policy, enum policy_kind kind,
                                  struct tc_slice value) {
    const struct policy_caller caller = {
        .type = (enum policy_caller_type)(value.len % (POLICY_CALLER_ROOT + 1)),
        .account = TC_SLICE_LIT(ACCOUNT),
        .arn = TC_SLICE_LIT("arn:aws:iam::" ACCOUNT ":user/u"),
        .id = TC_SLICE_LIT("AROA1:s"),
    };
    struct tc_slice values[] = {value, TC_SLICE_LIT("1")};
    const struct policy_request request = {
        .caller = &caller,
        .action = tc_slice_str(kind == POLICY_TRUST ? "sts:AssumeRole" : "dynamodb:GetItem"),
        .resource = value,
        .is_prefix = value.len > 0 && value.data[value.len - 1] == '*',
        .context = look_up,
        .user = values,
    };
    const struct policy_ref ref = {.policy = policy};
    const struct policy_set set = {.identity = {&ref, kind == POLICY_IDENTITY},
                                   .resource = {&ref, kind == POLICY_RESOURCE},
                                   .trust = {&ref, kind == POLICY_TRUST}};
    bool denied = false;
    for (size_t i = 0; i < policy_statement_count(policy); i++) {
        const struct policy_explanation e = policy_explain(&set, policy, i, &request);
        denied |= e.deny && e.mismatch == POLICY_MATCHES;
    }
    const struct policy_decision decision = policy_evaluate(&set, &request);
    const enum policy_verdict verdict = decision.verdict;
    TC_ASSERT(decision.is_too_costly || denied == (verdict == POLICY_EXPLICIT_DENY));
    struct tc_arena arena = {0};
    const struct policy_set narrowed = policy_narrow(&set, request.action, value, &arena);
    TC_ASSERT(request.is_prefix || decision.is_too_costly ||
              policy_evaluate(&narrowed, &request).verdict == verdict);
    tc_arena_deinit(&arena);
    return verdict;
}

static bool keep(void *user, struct tc_slice principal, struct tc_buf *out) {
    (void)user;
    tc_buf_append_slice(out, principal);
    return true;
}

static void check_policy(struct tc_slice document, enum policy_kind kind, struct tc_slice value) {
    struct tc_arena arena = {0};
    struct tc_buf warnings = {0}, mapped = {0}, compact = {0};
    struct policy_diag diag;
    const struct policy *policy, *again;
    if (policy_compile(document, kind, &arena, &policy, &diag) == TC_OK &&
        policy_map_principals(policy, TC_SLICE_LIT(ACCOUNT), keep, NULL, &mapped, &diag) == TC_OK) {
        (void)policy_append_warnings(&warnings, policy);
        TC_ASSERT(tc_utf8_valid(tc_buf_slice(&warnings)));
        policy_append_compact(&compact, tc_buf_slice(&mapped));
        TC_ASSERT(policy_compile(tc_buf_slice(&compact), kind, &arena, &again, NULL) == TC_OK);
        TC_ASSERT(decide(policy, kind, value) == decide(again, kind, value));
    } else {
        TC_ASSERT(diag.message[0] != '\0' && tc_utf8_valid(tc_slice_str(diag.message)));
    }
    tc_buf_deinit(&compact);
    tc_buf_deinit(&mapped);
    tc_buf_deinit(&warnings);
    tc_arena_deinit(&arena);
}

/* The pure address parser must agree with the C library. */
static void check_address(struct tc_slice value) {
    char text[64] = "";
    const struct tc_slice address = tc_slice_cut(&value, '/');
    if (address.len == 0 || address.len >= sizeof text)
        return;
    memcpy(text, address.data, address.len);
    uint8_t bytes[16] = {0};
    struct policy_network network;
    const bool valid = inet_pton(strchr(text, ':') ? AF_INET6 : AF_INET, text, bytes) == 1;
    TC_ASSERT(policy_network_parse(tc_slice_str(text), &network) == valid);
    TC_ASSERT(!valid || memcmp(bytes, network.bytes, sizeof bytes) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct tc_slice value = tc_slice(data, size);
    const struct tc_slice document = tc_slice_cut(&value, 0);
    check_policy(document, POLICY_IDENTITY, value);
    check_policy(document, POLICY_RESOURCE, value);
    check_policy(document, POLICY_TRUST, value);
    check_address(value);
    return 0;
}
