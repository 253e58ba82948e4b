/* Documents are written with ' for " and ` for '. The comparison in tests/policy_oracle
 * covers the common cases at random, so these are mostly the edges. */
#include "base/prng.h"
#include "core/policy/policy.h"

#include <fnmatch.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#define ACCOUNT     "000000000000"
#define IAM         "arn:aws:iam::" ACCOUNT ":"
#define TABLE       "arn:aws:dynamodb:r:" ACCOUNT ":table/"
#define DOCUMENT(s) "{'Version':'2012-10-17','Statement':[{" s "}]}"
#define ALLOW       "'Effect':'Allow','Action':'*'"
#define DENY        "'Effect':'Deny','Action':'*'"
#define ALLOW_ALL   ALLOW ",'Resource':'*'"
#define DENY_ALL    DENY ",'Resource':'*'"
#define WHEN(c)     DOCUMENT(ALLOW_ALL ",'Condition':{" c "}")

static struct tc_arena arena;
static struct tc_buf out;
static struct policy_caller caller;
static struct policy_request request;
static const char *context; /* the values of a:k, separated by "|"; NULL if it is absent */
static unsigned lookups;

static struct policy_values look_up(void *user, struct tc_slice key) {
    static struct tc_slice values[4], star = {(const uint8_t *)"*", 1};
    (void)user;
    lookups++;
    if (tc_slice_eq(key, TC_SLICE_LIT("a:star")))
        return (struct policy_values){&star, 1};
    if (context == NULL || !tc_slice_eq(key, TC_SLICE_LIT("a:k")))
        return (struct policy_values){0};
    size_t count = 0;
    for (struct tc_slice rest = tc_slice_str(context); count == 0 || rest.len > 0;)
        values[count++] = tc_slice_cut(&rest, '|');
    return (struct policy_values){values, count};
}

static int reset(void **state) {
    (void)state;
    tc_arena_deinit(&arena);
    tc_buf_deinit(&out);
    caller = (struct policy_caller){.account = TC_SLICE_LIT(ACCOUNT),
                                    .arn = TC_SLICE_LIT(IAM "user/u"),
                                    .id = TC_SLICE_LIT("AIDA1")};
    request = (struct policy_request){.caller = &caller,
                                      .action = TC_SLICE_LIT("dynamodb:GetItem"),
                                      .resource = TC_SLICE_LIT(TABLE "t"),
                                      .context = look_up};
    context = NULL;
    lookups = 0;
    return 0;
}

static struct tc_slice json(const char *text) {
    char *copy = tc_arena_calloc(&arena, strlen(text) + 1, 1);
    for (size_t i = 0; text[i]; i++)
        copy[i] = (char)(text[i] == '\'' ? '"' : text[i] == '`' ? '\'' : text[i]);
    return tc_slice_str(copy);
}

static const char *output(void) {
    *tc_buf_reserve(&out, 1) = 0;
    tc_buf_clear(&out);
    return (const char *)out.data;
}

__attribute__((format(printf, 2, 3))) static struct policy_list compile(enum policy_kind kind,
                                                                        const char *fmt, ...) {
    char *text;
    va_list args;
    va_start(args, fmt);
    assert_true(vasprintf(&text, fmt, args) > 0);
    va_end(args);
    struct policy_ref *ref = tc_arena_calloc(&arena, 1, sizeof *ref);
    struct policy_diag diag;
    if (policy_compile(json(text), kind, &arena, &ref->policy, &diag) != TC_OK)
        fail_msg("%s: %s", text, diag.message);
    free(text);
    return (struct policy_list){ref, 1};
}

static enum policy_verdict verdict(const struct policy_set *set) {
    return policy_evaluate(set, &request).verdict;
}

#define APPLIES(...)                                                                               \
    (verdict(&(struct policy_set){.identity = compile(POLICY_IDENTITY, __VA_ARGS__)}) !=           \
     POLICY_IMPLICIT_DENY)

static void malformed_documents_are_rejected(void **state) {
    static const struct {
        enum policy_kind kind;
        const char *document, *message;
    } rows[] = {
        {POLICY_IDENTITY, "", "Invalid JSON at line 1, column 1"},
        {POLICY_IDENTITY, "{\r\n 'é':x}", "Invalid JSON at line 2, column 6"},
        {POLICY_IDENTITY, "[]", "Expected an object"},
        {POLICY_IDENTITY, "{'Statement':[]}", "Missing required field Statement"},
        {POLICY_IDENTITY, "{'Version':'2012-10-18'}", "Version must be"},
        {POLICY_IDENTITY, DOCUMENT(DENY_ALL ",'\\u0045ffect':'Allow'"), "Duplicate key"},
        {POLICY_IDENTITY, DOCUMENT(ALLOW_ALL ",'Con\\u001bdition':{}"), "Unknown field Con dition"},
        {POLICY_IDENTITY, DOCUMENT("'Effect':'allow'"), "Effect must be"},
        {POLICY_IDENTITY, DOCUMENT("'Effect':'Allow','NotAction':[]"), "must contain actions"},
        {POLICY_IDENTITY, DOCUMENT("'Effect':'Deny','Action':'Scan'"), "prefaced by a vendor"},
        {POLICY_IDENTITY, DOCUMENT("'Effect':'Deny','Action':'a: Scan'"), "is not valid"},
        {POLICY_IDENTITY, DOCUMENT(ALLOW_ALL ",'NotAction':'*'"), "both Action"},
        {POLICY_IDENTITY, DOCUMENT(ALLOW), "must contain resources"},
        {POLICY_IDENTITY, DOCUMENT(ALLOW ",'Resource':[['*']]"), "one or more strings"},
        {POLICY_IDENTITY, DOCUMENT(ALLOW ",'Resource':'t'"), "Resource t must be in ARN format"},
        {POLICY_IDENTITY, DOCUMENT(DENY ",'Resource':'arn:aws:dynamodb:*:table/t'"), "a field"},
        {POLICY_IDENTITY, DOCUMENT(ALLOW_ALL ",'Sid':'a b'"), "alpha-numeric"},
        {POLICY_IDENTITY, DOCUMENT(ALLOW_ALL ",'Sid':'a'},{'Sid':'a'"), "unique"},
        {POLICY_IDENTITY, WHEN("'StringEqual':{}"), "Invalid Condition type: StringEqual"},
        {POLICY_IDENTITY, WHEN("'NullIfExists':{}"), "Invalid Condition type"},
        {POLICY_IDENTITY, WHEN("'Bool':{'a:k':true,'A:K':false}"), "Duplicate key: A:K"},
        {POLICY_IDENTITY, WHEN("'Bool':{'k':true}"), "prefaced by a vendor"},
        {POLICY_IDENTITY, WHEN("'Bool':{'a:k':'yes'}"), "is invalid"},
        {POLICY_IDENTITY, WHEN("'StringEquals':{'a:k':null}"), "is invalid"},
        {POLICY_IDENTITY, WHEN("'StringEquals':{'a:k':'${a:k'}"), "Invalid variable"},
        {POLICY_IDENTITY, WHEN("'NumericEquals':{'a:k':'${a:k}'}"), "is invalid"},
        {POLICY_IDENTITY, WHEN("'DateEquals':{'a:k':'2023-02-29'}"), "is invalid"},
        {POLICY_IDENTITY, WHEN("'IpAddress':{'a:k':'10.0.0.0/33'}"), "is invalid"},
        {POLICY_IDENTITY, WHEN("'BinaryEquals':{'a:k':'QQ'}"), "is invalid"},
        {POLICY_SESSION, DOCUMENT(ALLOW_ALL ",'Principal':'*'"), "should not specify a principal"},
        {POLICY_RESOURCE, DOCUMENT(ALLOW_ALL), "Missing required field Principal"},
        {POLICY_RESOURCE, DOCUMENT(ALLOW_ALL ",'Principal':{}"), "Invalid principal"},
        {POLICY_RESOURCE, DOCUMENT(ALLOW_ALL ",'Principal':{'AWS':[]}"), "one or more strings"},
        {POLICY_RESOURCE, DOCUMENT(DENY ",'Principal':{'AWS':'" IAM "user/*'}"), "Invalid"},
        {POLICY_RESOURCE, DOCUMENT(DENY ",'Principal':{'AWS':'" IAM "group/g'}"), "Invalid"},
        {POLICY_RESOURCE, DOCUMENT(ALLOW_ALL ",'NotPrincipal':'*'"), "only with the effect Deny"},
        {POLICY_TRUST, DOCUMENT(ALLOW ",'Principal':'*'"), "Invalid principal"},
        {POLICY_TRUST, DOCUMENT(ALLOW_ALL ",'Principal':{'AWS':'*'}"), "prohibited field Resource"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct policy *policy;
        struct policy_diag diag;
        if (policy_compile(json(rows[i].document), rows[i].kind, &arena, &policy, &diag) !=
                TC_EINVAL ||
            !strstr(diag.message, rows[i].message))
            fail_msg("%s: %s", rows[i].document, diag.message);
    }
}

static void conditions_compare_values(void **state) {
    static const struct {
        const char *name, *operand, *values;
        bool holds;
    } rows[] = {
        {"StringEquals", "'*'", "x", false},
        {"StringEquals", "''", "", true},
        {"StringEquals", "'x'", NULL, false},
        {"StringNotEquals", "'x'", NULL, true},
        {"StringEquals", "'${a:absent}'", "", false},
        {"StringNotEquals", "'${a:absent}'", "", true},
        {"StringEquals", "'${a:absent, `x, y`}'", "x, y", true},
        {"StringLike", "'${A:Star}'", "x", false},
        {"StringLike", "'${A:Star}'", "*", true},
        {"StringLike", "'${*}${?}${$}'", "*?$", true},
        {"StringLike", "'${?}'", "x", false},
        {"StringLike", "'?'", "€", true},
        {"StringLike", "'*?\?'", "€", false},
        {"StringLike", "'a*'", "a\nb", true},
        {"StringEquals", "'x'", "x|y", false},
        {"StringEquals", "['x','y']", "x|y", true},
        {"ForAllValues:StringEquals", "'x'", NULL, true},
        {"ForAllValues:StringEquals", "'${a:k}'", "x|x", false},
        {"ForAnyValue:StringNotEquals", "'x'", NULL, false},
        {"ForAnyValue:StringEqualsIfExists", "'x'", NULL, false},
        {"NumericEquals", "1e2", "100.0", true},
        {"NumericEquals", "9007199254740993", "9007199254740992", false},
        {"NumericLessThan", "1", "x", false},
        {"NumericNotEquals", "1", "x", true},
        {"DateEquals", "'2024-02-29T23:30-00:30'", "2024-03", true},
        {"DateEquals", "86400", "1970-01-02T00:00:00Z", true},
        {"DateLessThan", "'2024-01-01T00:00:00.5Z'", "2024-01-01T00:00:00.4999Z", true},
        {"IpAddress", "'10.0.0.1/9'", "10.127.0.0", true},
        {"IpAddress", "'10.0.0.1/9'", "10.128.0.0", false},
        {"IpAddress", "'::/0'", "10.0.0.1", false},
        {"IpAddress", "'1::a00:1'", "1:0::10.0.0.1", true},
        {"ArnLike", "'arn:aws:*:r:1:x'", "arn:aws:s:q:r:1:x", false},
        {"ArnLike", "'arn:aws:s:*'", "arn:aws:s:r:1:x:y", true},
        {"ArnEquals", "'${a:k}'", "arn:aws:s:r:1:x", true},
        {"BinaryEquals", "'QQ=='", "QQ==", true},
        {"BinaryEquals", "'QQ=='", "qQ==", false},
        {"Null", "false", "", true},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        context = rows[i].values;
        if (APPLIES(WHEN("'%s':{'A:k':%s}"), rows[i].name, rows[i].operand) != rows[i].holds)
            fail_msg("row %zu: %s %s", i, rows[i].name, rows[i].operand);
    }
    context = "y|x";
    assert_true(APPLIES(DOCUMENT(DENY_ALL ",'Condition':{'StringEquals':{'a:k':'x'}}")));
    context = "t";
    assert_true(APPLIES(DOCUMENT(ALLOW ",'Resource':'" TABLE "${a:k}'")));
    assert_false(APPLIES("{'Statement':{" ALLOW ",'Resource':'" TABLE "${a:k}'}}"));
    assert_true(APPLIES(DOCUMENT(DENY ",'NotResource':'" TABLE "${a:absent}*'")));
    assert_false(APPLIES(DOCUMENT(ALLOW ",'NotResource':'" TABLE "${a:absent}*'")));
}

static void wildcards_agree_with_fnmatch_and_are_not_exponential(void **state) {
    static char pattern[201], value[2001];
    struct tc_prng prng = tc_prng(1);
    (void)state;
    context = value;
    for (int round = 0; round < 10000; round++) {
        for (int i = 0; i < 8; i++) { /* the terminator may be drawn too */
            pattern[i] = "aabb**?"[tc_prng_below(&prng, 8)];
            value[i] = "aaaabbb"[tc_prng_below(&prng, 8)];
        }
        if (APPLIES(WHEN("'StringLike':{'a:k':'%s'}"), pattern) != !fnmatch(pattern, value, 0))
            fail_msg("%s on %s", pattern, value);
        tc_arena_reset(&arena);
    }
    memset(value, 'a', sizeof value - 1);
    for (size_t i = 0; i < sizeof pattern - 1; i++)
        pattern[i] = "a*"[i % 2];
    assert_false(APPLIES(WHEN("'StringLike':{'a:k':'%sb'}"), pattern));
}

static void a_prefix_stands_for_all_its_resources(void **state) {
    static const struct {
        const char *pattern;
        bool every, some;
    } rows[] = {
        {"b/*", true, true},      {"b/dir/*", true, true},     {"b/dir/", false, true},
        {"b/dir/?", false, true}, {"b/dir/x/*", false, true},  {"*.csv", false, true},
        {"b/dir", false, false},  {"b/other/*", false, false},
    };
    (void)state;
    request.resource = TC_SLICE_LIT("arn:aws:s3:::b/dir/*");
    request.is_prefix = true;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
#define COVERS(element) APPLIES(DOCUMENT(element ":'arn:aws:s3:::%s'"), rows[i].pattern)
        assert_int_equal(COVERS(ALLOW ",'Resource'"), rows[i].every);
        assert_int_equal(COVERS(DENY ",'Resource'"), rows[i].some);
        assert_int_equal(COVERS(ALLOW ",'NotResource'"), !rows[i].some);
        assert_int_equal(COVERS(DENY ",'NotResource'"), !rows[i].every);
    }
}

static void a_grant_depends_on_what_it_names(void **state) {
    (void)state;
    caller.type = POLICY_CALLER_SESSION;
    caller.id = TC_SLICE_LIT("AROA1:s");
#define GRANT(who) compile(POLICY_RESOURCE, DOCUMENT(ALLOW_ALL ",'Principal':{'AWS':" who "}"))
    struct policy_set set = {.resource = GRANT("['" ACCOUNT "','AROA','AROA1:t']")};
    assert_int_equal(verdict(&set), POLICY_IMPLICIT_DENY);
    set.resource = GRANT("'AROA1'");
    assert_int_equal(verdict(&set), POLICY_ALLOW);
    set.session = (struct policy_list){&(struct policy_ref){.name = "deleted"}, 1};
    assert_int_equal(verdict(&set), POLICY_IMPLICIT_DENY);
    assert_int_equal(policy_evaluate(&set, &request).kind, POLICY_SESSION);
    set.resource = GRANT("'AROA1:s'");
    assert_int_equal(verdict(&set), POLICY_ALLOW);
}

static void not_principal_exempts_only_those_named(void **state) {
    (void)state;
    struct policy_set set = {.identity = compile(POLICY_IDENTITY, DOCUMENT(ALLOW_ALL))};
    set.resource = compile(POLICY_RESOURCE,
                           DOCUMENT(DENY_ALL ",'NotPrincipal':{'AWS':['AIDA1','" IAM "root']}"));
    assert_int_equal(verdict(&set), POLICY_ALLOW);
    set.boundary = set.identity;
    assert_int_equal(verdict(&set), POLICY_EXPLICIT_DENY);
    set.boundary.count = 0;
    caller.id = TC_SLICE_LIT("AIDA2");
    assert_int_equal(verdict(&set), POLICY_EXPLICIT_DENY);
    caller.type = POLICY_CALLER_ROOT;
    set.identity.count = 0;
    assert_int_equal(verdict(&set), POLICY_ALLOW);
}

static void a_token_needs_trust_in_its_provider(void **state) {
    (void)state;
    caller = (struct policy_caller){.type = POLICY_CALLER_FEDERATED,
                                    .account = caller.account,
                                    .arn = TC_SLICE_LIT(IAM "oidc-provider/p")};
#define TRUST(statements) &(struct policy_set){.trust = compile(POLICY_TRUST, DOCUMENT(statements))}
#define PROVIDER(name)    ",'Principal':{'Federated':'" IAM "oidc-provider/" name "'}"
#define EVERYONE          ",'Principal':{'AWS':'*'}"
    assert_int_equal(verdict(TRUST(ALLOW PROVIDER("p"))), POLICY_ALLOW);
    assert_int_equal(verdict(TRUST(ALLOW PROVIDER("q"))), POLICY_IMPLICIT_DENY);
    assert_int_equal(verdict(TRUST(ALLOW EVERYONE)), POLICY_IMPLICIT_DENY);
    assert_int_equal(verdict(TRUST(ALLOW PROVIDER("p") "},{" DENY EVERYONE)), POLICY_EXPLICIT_DENY);
}

static bool to_id(void *user, struct tc_slice principal, struct tc_buf *id) {
    (void)user;
    tc_buf_append_str(id, "AIDA1");
    return tc_slice_eq(principal, caller.arn);
}

static void principals_are_rewritten_in_place(void **state) {
    struct policy_diag diag;
    (void)state;
#define MAP(who)                                                                                   \
    policy_map_principals(GRANT(who).items->policy, caller.account, to_id, NULL, &out, &diag)
    assert_int_equal(MAP("['*', '" IAM "user\\/u' ]"), TC_OK);
    assert_string_equal(
        output(),
        (const char *)json(DOCUMENT(ALLOW_ALL ",'Principal':{'AWS':['*', 'AIDA1' ]}")).data);
    assert_int_equal(MAP("'" IAM "user/v'"), TC_EINVAL);
    assert_non_null(strstr(diag.message, "user/v\" does not exist"));
    assert_int_equal(MAP("'111111111111'"), TC_EINVAL);
    assert_non_null(strstr(diag.message, "another account"));
}

static void a_decision_names_its_statement(void **state) {
    (void)state;
    const struct policy_set set = {
        .identity =
            compile(POLICY_IDENTITY,
                    DOCUMENT(ALLOW ",'Resource':'" TABLE "x','Condition':{'Bool':{'a:K':true}}},\n"
                                   " {'Sid':'No'," DENY_ALL "\n"))};
    const struct policy_decision decision = policy_evaluate(&set, &request);
    assert_int_equal(lookups, 0);
    assert_ptr_equal(decision.ref, set.identity.items);
    assert_true(tc_slice_eq(decision.statement->sid, TC_SLICE_LIT("No")));
    assert_true(decision.statement->start.line == 2 && decision.statement->start.column == 2);
    assert_true(decision.statement->end.line == 3 && decision.statement->index == 1);
    policy_append_denial(&out, &request, &decision);
    assert_string_equal(output(),
                        "User: " IAM
                        "user/u is not authorized to perform: dynamodb:GetItem on resource: " TABLE
                        "t with an explicit deny in an identity-based policy");
    request.resource = TC_SLICE_LIT(TABLE "x");
    const struct policy_explanation e = policy_explain(&set, decision.ref->policy, 0, &request);
    assert_int_equal(e.mismatch, POLICY_MISMATCH_CONDITION);
    assert_true(tc_slice_eq(e.condition_key, TC_SLICE_LIT("a:K")));
}

static void an_unguarded_for_all_values_is_reported(void **state) {
    (void)state;
#define FOR_ALL        "'ForAllValues:StringEquals':{'a:k':'x'}"
#define WARNINGS(text) policy_append_warnings(&out, compile(POLICY_IDENTITY, text).items->policy)
    assert_int_equal(WARNINGS(WHEN(FOR_ALL)), 1);
    assert_non_null(strstr(output(), "\"Null\": {\"a:k\": \"false\"}"));
    assert_int_equal(WARNINGS(WHEN(FOR_ALL ",'Null':{'a:k':true,'a:j':false}")), 1);
    assert_int_equal(WARNINGS(WHEN(FOR_ALL ",'Null':{'A:K':false}")), 0);
    assert_int_equal(WARNINGS(DOCUMENT(DENY_ALL ",'Condition':{" FOR_ALL "}")), 0);
}

static void every_allocation_may_fail(void **state) {
    (void)state;
    const struct tc_slice document = json(DOCUMENT(
        ALLOW_ALL ",'Sid':'a','Principal':'*','Condition':{'StringLike':{'a:k':'${a:k}*'}}"));
    tc_err err = TC_ENOMEM;
    for (size_t bytes = 16; err == TC_ENOMEM; bytes += 16) {
        struct tc_arena small = {.max_bytes = bytes};
        const struct policy *policy;
        err = policy_compile(document, POLICY_RESOURCE, &small, &policy, NULL);
        tc_arena_deinit(&small);
    }
    assert_int_equal(err, TC_OK);
}

/* The Deny does not match, but finding that out takes about 250,000 steps. */
static void requests_are_denied_once_their_steps_are_used_up(void **state) {
    (void)state;
    char wildcards[501] = "", value[751] = "";
    memset(wildcards, '?', sizeof wildcards - 1);
    context = memset(value, 'a', sizeof value - 1);
    const struct policy_set set = {
        .identity = compile(
            POLICY_IDENTITY,
            DOCUMENT(ALLOW_ALL "},{" DENY_ALL ",'Condition':{'StringLike':{'a:k':'*%sb*'}}"),
            wildcards)};
    uint64_t steps = 0;
    request.steps = &steps;
    int allowed = 0;
    while (allowed < 100 && verdict(&set) == POLICY_ALLOW)
        allowed++;
    assert_in_range(allowed, 30, 50);
    assert_in_range(steps, POLICY_STEPS_MAX, POLICY_STEPS_MAX + 100);
    assert_true(policy_evaluate(&set, &request).is_too_costly);
    assert_int_equal(policy_explain(&set, set.identity.items[0].policy, 1, &request).mismatch,
                     POLICY_MISMATCH_UNKNOWN);
    request.steps = NULL;
    assert_int_equal(verdict(&set), POLICY_ALLOW);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(malformed_documents_are_rejected, reset),
        cmocka_unit_test_setup(conditions_compare_values, reset),
        cmocka_unit_test_setup(wildcards_agree_with_fnmatch_and_are_not_exponential, reset),
        cmocka_unit_test_setup(a_prefix_stands_for_all_its_resources, reset),
        cmocka_unit_test_setup(a_grant_depends_on_what_it_names, reset),
        cmocka_unit_test_setup(not_principal_exempts_only_those_named, reset),
        cmocka_unit_test_setup(a_token_needs_trust_in_its_provider, reset),
        cmocka_unit_test_setup(principals_are_rewritten_in_place, reset),
        cmocka_unit_test_setup(a_decision_names_its_statement, reset),
        cmocka_unit_test_setup(an_unguarded_for_all_values_is_reported, reset),
        cmocka_unit_test_setup(requests_are_denied_once_their_steps_are_used_up, reset),
        cmocka_unit_test_setup(every_allocation_may_fail, reset),
    };
    return cmocka_run_group_tests(tests, NULL, reset);
}
