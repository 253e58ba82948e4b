#include "iam/sts/sts_private.h"

#include "base/assert.h"

enum {
    /* One for each session tag, and the session name, the external id and the tag keys. */
    REQUEST_KEYS_MAX = STS_CONTEXT_KEYS_MAX + 3,
};

/* An action in progress. */
struct grant {
    const struct sts_call *call;
    struct iam_reply *reply;
    struct sts_report report;
    bool is_web;
    const struct iam_entity *role;
    struct sts_token token;
    char *policy_ids[STS_POLICY_ARNS_MAX];
    struct iam_context_key session_keys[STS_CONTEXT_KEYS_MAX];
    struct iam_context_key request_keys[REQUEST_KEYS_MAX];
    size_t request_key_count;
};

static struct tc_slice parameter(const struct grant *g, const char *name) {
    const char *value = form_get(g->call->form, name);
    return value ? tc_slice_str(value) : TC_SLICE_EMPTY;
}

static struct tc_slice move_to_arena(const struct grant *g, struct tc_buf *text) {
    const struct tc_slice copy = tc_arena_dup(g->call->arena, tc_buf_slice(text));
    tc_buf_deinit(text);
    return copy;
}

static struct tc_slice join(const struct grant *g, const char *a, const char *b, const char *c) {
    struct tc_buf text = {0};
    tc_buf_printf(&text, "%s%s%s", a, b, c);
    return move_to_arena(g, &text);
}

static struct tc_slice caller_arn(const struct iam_caller *caller) {
    return caller ? caller->principal.arn : tc_slice_str(tc_account()->root_arn);
}

/* ---- credentials */

static struct tc_slice random_text(const struct grant *g, const char *prefix, size_t len) {
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
    const size_t fixed = strlen(prefix);
    uint8_t *text = tc_arena_alloc(g->call->arena, len);
    crypto_random_fill(g->call->random, text, len);
    for (size_t i = 0; i < len; i++)
        text[i] = (uint8_t)(i < fixed ? prefix[i] : digits[text[i] % (sizeof digits - 1)]);
    return tc_slice(text, len);
}

static uint32_t duration_s(const struct grant *g, uint32_t default_s) {
    const char *value = form_get(g->call->form, "DurationSeconds");
    uint32_t seconds;
    return value && form_number(value, 0, STS__USER_SESSION_S_MAX, &seconds) ? seconds : default_s;
}

static bool issue_credentials(struct grant *g, const struct iam_entity *entity, uint32_t seconds) {
    const struct sts_call *c = g->call;
    struct sts_token *t = &g->token;
    struct tc_buf buf = {0};
    if (c->ring == NULL)
        return iam_reply_fail(g->reply, IAM_SERVICE_UNAVAILABLE,
                              "The router cannot use its root key; retry the request");
    t->change_count = c->change_count;
    t->session.entity_id = tc_slice_str(entity->record->id);
    t->session.issued_ms = c->origin.now_ms;
    t->expires_ms = (c->origin.now_ms / 1000 + seconds) * 1000;
    t->key_id = random_text(g, STS_KEY_PREFIX, IAM_KEY_ID_CHARS);
    t->secret = random_text(g, "", IAM_SECRET_CHARS);
    sts_token_write(t, c->ring, c->random, &buf);
    const struct tc_slice text = move_to_arena(g, &buf);
    const size_t percent = (text.len * 100 + STS_TOKEN_CHARS_MAX - 1) / STS_TOKEN_CHARS_MAX;
    if (percent > 100)
        return iam_reply_fail(
            g->reply, IAM_PACKED_POLICY_TOO_LARGE,
            "Packed size of session policies and tags consumes %zu%% of allotted space.", percent);
    iam_reply_open(g->reply, "Credentials");
    iam_reply_slice(g->reply, "AccessKeyId", t->key_id);
    iam_reply_slice(g->reply, "SecretAccessKey", t->secret);
    iam_reply_slice(g->reply, "SessionToken", text);
    iam_reply_time(g->reply, "Expiration", t->expires_ms);
    iam_reply_close(g->reply, "Credentials");
    if (entity->kind == IAM_ROLE)
        iam_reply_number(g->reply, "PackedPolicySize", percent);
    g->report.issued_key_id = t->key_id;
    return true;
}

/* ---- context keys */

static void add_request_key(struct grant *g, struct tc_slice name, struct tc_slice value) {
    TC_ASSERT(g->request_key_count < REQUEST_KEYS_MAX);
    g->request_keys[g->request_key_count++] = sts_context_key(g->call->arena, name, value);
}

static void add_session_key(struct grant *g, struct tc_slice name, struct tc_slice value) {
    struct iam_session *s = &g->token.session;
    TC_ASSERT(s->key_count < STS_CONTEXT_KEYS_MAX);
    g->session_keys[s->key_count++] = sts_context_key(g->call->arena, name, value);
    s->keys = g->session_keys;
}

static struct tc_slice claim_key(const struct grant *g, const char *claim) {
    return join(g, g->call->caller->entity->record->name, ":", claim);
}

static void add_claim(struct grant *g, const char *claim, struct tc_slice value) {
    const struct tc_slice name = claim_key(g, claim);
    add_request_key(g, name, value);
    add_session_key(g, name, value);
}

static void add_tags(struct grant *g) {
    const struct form *form = g->call->form;
    const size_t count = form_count(form, "Tags");
    struct tc_slice *keys = tc_arena_calloc(g->call->arena, count, sizeof *keys);
    g->request_keys[g->request_key_count++] =
        (struct iam_context_key){TC_SLICE_LIT("aws:TagKeys"), {keys, count}};
    for (size_t i = 0; i < count; i++) {
        const char *key = form_member(form, "Tags", i, "Key");
        const struct tc_slice value = tc_slice_str(form_member(form, "Tags", i, "Value"));
        keys[i] = tc_slice_str(key);
        add_request_key(g, join(g, "aws:RequestTag", "/", key), value);
        add_session_key(g, join(g, "aws:PrincipalTag", "/", key), value);
    }
}

static void add_context_keys(struct grant *g) {
    add_request_key(g, TC_SLICE_LIT("sts:RoleSessionName"), g->token.session.name);
    if (parameter(g, "ExternalId").len > 0)
        add_request_key(g, TC_SLICE_LIT("sts:ExternalId"), parameter(g, "ExternalId"));
    if (g->is_web) {
        add_claim(g, "sub", g->call->web.subject);
        add_claim(g, "aud", g->call->web.audience);
        g->request_keys[g->request_key_count++] =
            (struct iam_context_key){claim_key(g, "oaud"), g->call->web.original_audiences};
        add_session_key(g, TC_SLICE_LIT("aws:FederatedProvider"), caller_arn(g->call->caller));
    } else {
        add_tags(g);
    }
}

static struct policy_values find_role_tag(void *user, struct tc_slice key) {
    const struct grant *g = user;
    const struct tc_slice prefix = tc_slice_cut(&key, '/');
    const bool is_tag = tc_slice_eq(prefix, TC_SLICE_LIT("aws:resourcetag")) ||
                        tc_slice_eq(prefix, TC_SLICE_LIT("iam:resourcetag"));
    const char *value = is_tag ? iam_entity_tag(g->role, key) : NULL;
    return value ? sts_context_key(g->call->arena, key, tc_slice_str(value)).values
                 : (struct policy_values){0};
}

/* ---- roles */

static bool is_allowed(struct grant *g, const char *action) {
    if (g->role == NULL) {
        g->report.denial = TC_SLICE_LIT("the role does not exist");
        return false;
    }
    const struct iam_request request = {.action = tc_slice_str(action),
                                        .resource = g->report.resource,
                                        .origin = g->call->origin,
                                        .trust_policy = {&g->role->trust, 1},
                                        .keys = g->request_keys,
                                        .key_count = g->request_key_count,
                                        .context = find_role_tag,
                                        .user = g};
    struct tc_buf denial = {0};
    const struct policy_decision decision = iam_decide(g->call->caller, &request, &denial);
    g->report.denial = move_to_arena(g, &denial);
    return decision.verdict == POLICY_ALLOW;
}

static bool authorize(struct grant *g, const char *action) {
    if (is_allowed(g, action))
        return true;
    if (g->is_web)
        return iam_reply_fail(g->reply, IAM_ACCESS_DENIED, "Not authorized to perform %s", action);
    return iam_reply_fail(g->reply, IAM_ACCESS_DENIED,
                          "User: %.*s is not authorized to perform: %s on resource: %.*s",
                          TC_SLICE_ARGS(caller_arn(g->call->caller)), action,
                          TC_SLICE_ARGS(g->report.resource));
}

static bool check_role_duration(struct grant *g, uint32_t seconds) {
    const struct iam_caller *caller = g->call->caller;
    if (caller && caller->principal.type == POLICY_CALLER_SESSION &&
        seconds > STS__CHAINED_SESSION_S_MAX)
        return iam_reply_fail(g->reply, IAM_VALIDATION,
                              "The requested DurationSeconds exceeds the 1 hour session limit for "
                              "roles assumed by role chaining.");
    return seconds <= g->role->record->session_max_s ||
           iam_reply_fail(
               g->reply, IAM_VALIDATION,
               "The requested DurationSeconds exceeds the MaxSessionDuration set for this role.");
}

static bool add_session_policies(struct grant *g) {
    const struct sts_call *c = g->call;
    struct iam_session *s = &g->token.session;
    const struct policy *compiled;
    struct policy_diag diag;
    s->policy = parameter(g, "Policy");
    if (s->policy.len > 0 &&
        policy_compile(s->policy, POLICY_SESSION, c->arena, &compiled, &diag) != TC_OK)
        return iam_reply_fail(g->reply, IAM_MALFORMED_POLICY, "%s", diag.message);
    s->policy_ids = g->policy_ids;
    s->policy_id_count = form_count(c->form, "PolicyArns");
    for (size_t i = 0; i < s->policy_id_count; i++) {
        const char *arn = form_member(c->form, "PolicyArns", i, "arn");
        const struct iam_entity *policy = iam_find_arn(c->account, IAM_POLICY, tc_slice_str(arn));
        if (policy == NULL)
            return iam_reply_fail(g->reply, IAM_MALFORMED_POLICY,
                                  "The session policy %s does not exist.", arn);
        g->policy_ids[i] = policy->record->id;
    }
    return true;
}

static void describe_session(struct grant *g) {
    const char *name = form_get(g->call->form, "RoleSessionName");
    struct tc_buf arn = {0};
    tc_buf_printf(&arn, "%s%s/%s", tc_account()->session_prefix, g->role->record->name, name);
    iam_reply_open(g->reply, "AssumedRoleUser");
    iam_reply_slice(g->reply, "AssumedRoleId", join(g, g->role->record->id, ":", name));
    iam_reply_slice(g->reply, "Arn", move_to_arena(g, &arn));
    iam_reply_close(g->reply, "AssumedRoleUser");
    if (!g->is_web)
        return;
    iam_reply_slice(g->reply, "SubjectFromWebIdentityToken", g->call->web.subject);
    iam_reply_slice(g->reply, "Audience", g->call->web.audience);
    iam_reply_slice(g->reply, "Provider", caller_arn(g->call->caller));
}

/* ---- actions */

static void assume_role(struct grant *g) {
    const uint32_t seconds = duration_s(g, STS__ROLE_SESSION_S_DEFAULT);
    g->report.resource = parameter(g, "RoleArn");
    g->role = iam_find_arn(g->call->account, IAM_ROLE, g->report.resource);
    g->token.session.name = parameter(g, "RoleSessionName");
    add_context_keys(g);
    if (!authorize(g, g->is_web ? "sts:" STS_WEB_IDENTITY : "sts:AssumeRole"))
        return;
    TC_ASSERT(g->role != NULL);
    if (form_count(g->call->form, "Tags") > 0 && !authorize(g, "sts:TagSession"))
        return;
    if (check_role_duration(g, seconds) && add_session_policies(g) &&
        issue_credentials(g, g->role, seconds))
        describe_session(g);
}

/* A session of the root user would outlive the removal of its key from the configuration. */
static void get_session_token(struct grant *g) {
    const struct sts_call *c = g->call;
    g->token.parent_key_id = c->key_id;
    if (c->caller == NULL)
        (void)iam_reply_fail(
            g->reply, IAM_ACCESS_DENIED,
            "Cannot call GetSessionToken as the root user; use the access key of an IAM user");
    else if (tc_slice_has_prefix(c->key_id, TC_SLICE_LIT(STS_KEY_PREFIX)))
        (void)iam_reply_fail(g->reply, IAM_ACCESS_DENIED,
                             "Cannot call GetSessionToken with session credentials");
    else
        (void)issue_credentials(g, c->caller->entity, duration_s(g, STS__USER_SESSION_S_DEFAULT));
}

static void get_caller_identity(const struct iam_caller *caller, struct iam_reply *reply) {
    iam_reply_slice(reply, "Arn", caller_arn(caller));
    iam_reply_slice(reply, "UserId", caller ? caller->principal.id : tc_account_id());
    iam_reply_text(reply, "Account", tc_account()->id);
}

struct sts_report sts_run(const struct sts_call *call, struct iam_reply *reply) {
    const enum sts__action action = sts__action_of(call->form);
    struct grant g = {.call = call, .reply = reply, .is_web = action == STS__WEB_ROLE};
    TC_ASSERT(action != STS__UNKNOWN);
    TC_ASSERT(g.is_web ==
              (call->caller && call->caller->principal.type == POLICY_CALLER_FEDERATED));
    if (action == STS__CALLER_IDENTITY)
        get_caller_identity(call->caller, reply);
    else if (action == STS__SESSION_TOKEN)
        get_session_token(&g);
    else
        assume_role(&g);
    /* NOLINTNEXTLINE(*StackAddressEscape): the report does not point into g */
    return g.report;
}
