/* The Principal and NotPrincipal elements. */
#include "base/assert.h"
#include "base/bytes.h"
#include "core/policy/policy_private.h"

#define INVALID_PRINCIPAL "Invalid principal in policy: %"

enum {
    ACCOUNT_DIGITS = 12,
};

enum principal_type {
    PRINCIPAL_EVERYONE,
    PRINCIPAL_ACCOUNT,
    PRINCIPAL_IDENTITY, /* a user, role or session, by ARN or by unique id */
    PRINCIPAL_FEDERATED,
    PRINCIPAL_SERVICE, /* templates name AWS services, but no caller is one */
};

struct policy_principal {
    enum principal_type type;
    struct tc_slice name;
    struct tc_slice account; /* empty if the name has none */
    struct tc_slice raw;     /* the JSON string within the policy's document */
};

/* ---- compiling */

static bool is_account(struct tc_slice text) {
    for (size_t i = 0; i < text.len; i++)
        if (!policy__is_digit(text.data[i]))
            return false;
    return text.len == ACCOUNT_DIGITS;
}

static bool classify_aws(struct policy_principal *p) {
    struct tc_slice rest = p->name;
    if (is_account(rest)) {
        p->type = PRINCIPAL_ACCOUNT;
        p->account = rest;
        return true;
    }
    p->type = PRINCIPAL_IDENTITY;
    const bool is_session = tc_slice_skip(&rest, "arn:aws:sts::");
    if (!is_session && !tc_slice_skip(&rest, "arn:aws:iam::"))
        return tc_slice_skip(&rest, "AIDA") || tc_slice_skip(&rest, "AROA");
    p->account = tc_slice_cut(&rest, ':');
    if (!is_account(p->account))
        return false;
    if (is_session)
        return tc_slice_skip(&rest, "assumed-role/") && tc_slice_has_byte(rest, '/');
    if (tc_slice_eq(rest, TC_SLICE_LIT("root")))
        p->type = PRINCIPAL_ACCOUNT;
    return p->type == PRINCIPAL_ACCOUNT || tc_slice_skip(&rest, "user/") ||
           tc_slice_skip(&rest, "role/");
}

static bool classify(struct tc_slice group, struct policy_principal *p) {
    const bool is_aws = tc_slice_eq(group, TC_SLICE_LIT("AWS"));
    if (p->name.len == 0 || tc_slice_has_byte(p->name, '*')) {
        p->type = PRINCIPAL_EVERYONE;
        return is_aws && p->name.len == 1;
    }
    if (is_aws)
        return classify_aws(p);
    p->type = tc_slice_eq(group, TC_SLICE_LIT("Service")) ? PRINCIPAL_SERVICE : PRINCIPAL_FEDERATED;
    return p->type == PRINCIPAL_SERVICE || tc_slice_eq(group, TC_SLICE_LIT("Federated"));
}

static tc_err add(struct policy_compiler *c, struct tc_slice group, const struct json_node *list,
                  struct policy_principals *principals) {
    TC_TRY(policy__check_strings(c, list));
    JSON_NODE_EACH(item, list) {
        struct policy_principal *p = &principals->items[principals->count++];
        p->raw = item->raw;
        TC_TRY(policy__copy(c, item->text, &p->name));
        if (!classify(group, p))
            return policy__reject(c->diag, INVALID_PRINCIPAL, p->raw);
    }
    return TC_OK;
}

tc_err policy__compile_principals(struct policy_compiler *c, const struct json_node *element,
                                  struct policy_principals *principals) {
    const bool is_star = c->kind == POLICY_RESOURCE && json_node_is(element, "*");
    if (!is_star && (element->type != JSON_OBJECT || element->count == 0))
        return policy__reject(c->diag, INVALID_PRINCIPAL, element->raw);
    size_t count = is_star;
    for (const struct json_node *list = element->first; list; list = list->next)
        count += json_node_list_count(list);
    principals->items = tc_arena_calloc(c->arena, count, sizeof *principals->items);
    if (principals->items == NULL)
        return TC_ENOMEM;
    if (is_star)
        TC_TRY(add(c, TC_SLICE_LIT("AWS"), element, principals));
    for (const struct json_node *list = element->first; list; list = list->next)
        TC_TRY(add(c, list->key, list, principals));
    TC_ASSERT(principals->count == count && count > 0);
    return TC_OK;
}

/* ---- matching */

static enum policy_reach reach_of(const struct policy_principal *p,
                                  const struct policy_caller *caller, bool deny) {
    if (p->type == PRINCIPAL_EVERYONE && deny)
        return POLICY__CALLER;
    /* The holder of a web identity token is not an AWS principal, so not even "*" allows it. */
    if ((caller->type == POLICY_CALLER_FEDERATED) != (p->type == PRINCIPAL_FEDERATED))
        return POLICY__NOT_NAMED;
    struct tc_slice id = caller->id;
    switch (p->type) {
    case PRINCIPAL_EVERYONE:
        return POLICY__CALLER;
    case PRINCIPAL_ACCOUNT:
        if (tc_slice_eq(p->account, caller->account))
            return caller->type == POLICY_CALLER_ROOT ? POLICY__CALLER : POLICY__ACCOUNT;
        break;
    case PRINCIPAL_IDENTITY:
        if (tc_slice_eq(p->name, caller->arn) || tc_slice_eq(p->name, id))
            return POLICY__CALLER;
        if (caller->type == POLICY_CALLER_SESSION && (tc_slice_eq(p->name, caller->role_arn) ||
                                                      tc_slice_eq(p->name, tc_slice_cut(&id, ':'))))
            return POLICY__ROLE;
        break;
    case PRINCIPAL_FEDERATED:
        if (tc_slice_eq(p->name, caller->arn))
            return POLICY__CALLER;
        break;
    case PRINCIPAL_SERVICE:
        break;
    }
    return POLICY__NOT_NAMED;
}

enum policy_reach policy__reach(const struct policy_statement *statement,
                                const struct policy_caller *caller, bool has_boundary) {
    const struct policy_principals *principals = &statement->principals;
    if (principals->count == 0)
        return POLICY__CALLER;
    enum policy_reach best = POLICY__NOT_NAMED;
    for (size_t i = 0; i < principals->count; i++) {
        const enum policy_reach reach = reach_of(&principals->items[i], caller, statement->deny);
        best = reach > best ? reach : best;
    }
    if (!principals->negated)
        return best;
    /* Naming the account exempts only its root user. IAM never exempts a caller with a boundary. */
    return best >= POLICY__ROLE && !has_boundary ? POLICY__NOT_NAMED : POLICY__CALLER;
}

/* ---- rewriting */

static bool append_mapped(struct tc_buf *out, struct tc_slice name, policy_principal_fn map,
                          void *user) {
    struct tc_buf mapped = {0};
    const bool valid = map(user, name, &mapped);
    if (valid)
        json_put_string(out, tc_buf_slice(&mapped));
    tc_buf_deinit(&mapped);
    return valid;
}

tc_err policy_map_principals(const struct policy *policy, struct tc_slice account,
                             policy_principal_fn map, void *user, struct tc_buf *out,
                             struct policy_diag *ret_diag) {
    const uint8_t *copied = policy->document.data;
    for (size_t i = 0; i < policy->count; i++) {
        const struct policy_principals *principals = &policy->statements[i].principals;
        for (size_t j = 0; j < principals->count; j++) {
            const struct policy_principal *p = &principals->items[j];
            if (p->account.len > 0 && !tc_slice_eq(p->account, account))
                return policy__reject(ret_diag, INVALID_PRINCIPAL " is in another account.",
                                      p->raw);
            if (p->type != PRINCIPAL_IDENTITY)
                continue;
            TC_ASSERT(copied <= p->raw.data);
            tc_buf_append(out, copied, (size_t)(p->raw.data - copied));
            copied = tc_slice_end(p->raw);
            if (!append_mapped(out, p->name, map, user))
                return policy__reject(ret_diag, INVALID_PRINCIPAL " does not exist.", p->raw);
        }
    }
    tc_buf_append(out, copied, (size_t)(tc_slice_end(policy->document) - copied));
    return TC_OK;
}
