/* The structure of a policy document. Where IAM reports only "Syntax errors in policy.", a second
 * sentence names the error. */
#include "base/assert.h"
#include "base/bytes.h"
#include "core/policy/policy_private.h"

static const char *const document_elements[] = {"Version", "Id", "Statement", NULL};
static const char *const statement_elements[] = {
    "Sid",       "Effect",   "Principal",   "NotPrincipal", "Action",
    "NotAction", "Resource", "NotResource", "Condition",    NULL};

static tc_err reject(struct policy_compiler *c, const char *message) {
    return policy__reject(c->diag, message, TC_SLICE_EMPTY);
}

/* Converts ascending addresses within a document to positions. */
struct cursor {
    const uint8_t *at;
    struct policy_position position;
};

static struct cursor cursor_begin(struct tc_slice document) {
    return (struct cursor){.at = document.data, .position = {.line = 1, .column = 1}};
}

static struct policy_position advance(struct cursor *cursor, const uint8_t *to) {
    struct policy_position *p = &cursor->position;
    for (; cursor->at != to; cursor->at++) {
        if (*cursor->at == '\n')
            *p = (struct policy_position){.line = p->line + 1, .column = 1};
        else if ((*cursor->at & 0xc0) != 0x80)
            p->column++;
    }
    return *p;
}

static tc_err check_elements(struct policy_compiler *c, const struct json_node *object,
                             const char *const *known) {
    if (object->type != JSON_OBJECT)
        return policy__reject(c->diag, "Syntax errors in policy. Expected an object: %",
                              object->raw);
    for (const struct json_node *element = object->first; element; element = element->next) {
        const char *const *name = known;
        while (*name && !tc_slice_eq(element->key, tc_slice_str(*name)))
            name++;
        if (*name == NULL)
            return policy__reject(c->diag, "Syntax errors in policy. Unknown field %",
                                  element->key);
    }
    return TC_OK;
}

/* Find an element such as NotAction or its plain form. *ret_element is NULL if both are absent. */
static tc_err find_either(struct policy_compiler *c, const struct json_node *statement,
                          const char *negated_name, const struct json_node **ret_element,
                          bool *ret_negated) {
    const struct json_node *plain = json_node_get(statement, negated_name + strlen("Not"));
    const struct json_node *negated = json_node_get(statement, negated_name);
    *ret_element = plain ? plain : negated;
    *ret_negated = negated != NULL;
    if (plain && negated)
        return policy__reject(
            c->diag, "Syntax errors in policy. A statement cannot have both % and its negation.",
            plain->key);
    return TC_OK;
}

/* ---- actions and resources */

static bool is_word(struct tc_slice text, const char *symbols) {
    for (size_t i = 0; i < text.len; i++)
        if (!policy__is_alphanumeric(text.data[i]) &&
            !tc_slice_has_byte(tc_slice_str(symbols), text.data[i]))
            return false;
    return text.len > 0;
}

static tc_err check_action(struct policy_compiler *c, struct tc_slice action) {
    if (!tc_slice_has_byte(action, ':'))
        return reject(c,
                      "Actions/Conditions must be prefaced by a vendor, e.g., iam, sdb, ec2, etc.");
    struct tc_slice name = action;
    const struct tc_slice vendor = tc_slice_cut(&name, ':');
    if (tc_slice_has_byte(name, ':'))
        return reject(c, "Actions/Condition can contain only one colon.");
    if (!is_word(vendor, "-."))
        return policy__reject(c->diag, "Vendor % is not valid", vendor);
    if (!is_word(name, "*?-_"))
        return policy__reject(c->diag, "Action \"%\" is not valid", action);
    if (c->kind == POLICY_TRUST && !tc_ascii_eq(vendor, TC_SLICE_LIT("sts")))
        return reject(c, "AssumeRole policy may only specify STS AssumeRole actions.");
    return TC_OK;
}

static tc_err check_resource(struct policy_compiler *c, struct tc_slice resource) {
    if (tc_slice_has_prefix(resource, TC_SLICE_LIT("arn:")))
        return TC_OK;
    return policy__reject(c->diag, "Resource % must be in ARN format or \"*\".", resource);
}

static const struct pattern_element {
    const char *negated_name;
    const char *if_missing;
    unsigned flags;
    tc_err (*check)(struct policy_compiler *c, struct tc_slice text);
} action_element = {
    .negated_name = "NotAction",
    .if_missing = "Policy statement must contain actions.",
    .flags = POLICY__WILDCARDS | POLICY__IGNORE_CASE,
    .check = check_action,
};
static const struct pattern_element resource_element = {
    .negated_name = "NotResource",
    .if_missing = "Policy statement must contain resources.",
    .flags = POLICY__WILDCARDS | POLICY__VARIABLES | POLICY__ARN,
    .check = check_resource,
};

static tc_err compile_patterns(struct policy_compiler *c, const struct json_node *statement,
                               const struct pattern_element *element,
                               struct policy_patterns *patterns) {
    const struct json_node *list;
    TC_TRY(find_either(c, statement, element->negated_name, &list, &patterns->negated));
    if (list == NULL || json_node_list_count(list) == 0)
        return reject(c, element->if_missing);
    TC_TRY(policy__check_strings(c, list));
    patterns->items =
        tc_arena_calloc(c->arena, json_node_list_count(list), sizeof *patterns->items);
    if (patterns->items == NULL)
        return TC_ENOMEM;
    JSON_NODE_EACH(item, list) {
        struct policy_pattern *pattern = &patterns->items[patterns->count++];
        if (!json_node_is(item, "*"))
            TC_TRY(element->check(c, item->text));
        TC_TRY(policy__compile_pattern(c, item->text, element->flags, pattern));
    }
    return TC_OK;
}

/* ---- statements */

static tc_err compile_resources(struct policy_compiler *c, const struct json_node *statement,
                                struct policy_statement *s) {
    if (c->kind != POLICY_TRUST)
        return compile_patterns(c, statement, &resource_element, &s->resources);
    if (json_node_get(statement, "Resource") || json_node_get(statement, "NotResource"))
        return reject(c, "Has prohibited field Resource");
    s->resources.negated = true; /* excludes nothing */
    return TC_OK;
}

static tc_err compile_principals(struct policy_compiler *c, const struct json_node *statement,
                                 struct policy_statement *s) {
    const struct json_node *element;
    TC_TRY(find_either(c, statement, "NotPrincipal", &element, &s->principals.negated));
    if (c->kind != POLICY_RESOURCE && c->kind != POLICY_TRUST)
        return element ? reject(c, "Policy document should not specify a principal.") : TC_OK;
    if (element == NULL)
        return reject(c, "Missing required field Principal");
    if (s->principals.negated && c->kind == POLICY_TRUST)
        return reject(c, "Has prohibited field NotPrincipal");
    if (s->principals.negated && !s->deny)
        return reject(c, "NotPrincipal can be used only with the effect Deny.");
    return policy__compile_principals(c, element, &s->principals);
}

/* `policy` holds the statements before this one. */
static tc_err compile_sid(struct policy_compiler *c, const struct policy *policy,
                          const struct json_node *sid, struct policy_statement *s) {
    if (sid == NULL || json_node_is(sid, ""))
        return TC_OK;
    if (sid->type != JSON_STRING)
        return reject(c, "Syntax errors in policy. Sid must be a string.");
    if (c->kind != POLICY_RESOURCE && !is_word(sid->text, ""))
        return reject(c, "Statement IDs (SID) must be alpha-numeric. Check that your input "
                         "satisfies the regular expression [0-9A-Za-z]*");
    for (size_t i = 0; i < policy->count; i++)
        if (tc_slice_eq(policy->statements[i].info.sid, sid->text))
            return reject(c, "Statement IDs (SID) in a single policy must be unique.");
    return policy__copy(c, sid->text, &s->info.sid);
}

static tc_err compile_statement(struct policy_compiler *c, const struct policy *policy,
                                const struct json_node *statement, struct policy_statement *s) {
    TC_TRY(check_elements(c, statement, statement_elements));
    TC_TRY(compile_sid(c, policy, json_node_get(statement, "Sid"), s));
    const struct json_node *effect = json_node_get(statement, "Effect");
    s->deny = json_node_is(effect, "Deny");
    if (!s->deny && !json_node_is(effect, "Allow"))
        return reject(c, "Syntax errors in policy. Effect must be Allow or Deny.");
    TC_TRY(compile_principals(c, statement, s));
    TC_TRY(compile_patterns(c, statement, &action_element, &s->actions));
    TC_TRY(compile_resources(c, statement, s));
    const struct json_node *condition = json_node_get(statement, "Condition");
    return condition ? policy__compile_conditions(c, condition, &s->conditions) : TC_OK;
}

/* ---- documents */

static tc_err compile_document(struct policy_compiler *c, const struct json_node *root,
                               struct policy *policy) {
    TC_TRY(check_elements(c, root, document_elements));
    const struct json_node *version = json_node_get(root, "Version");
    c->has_variables = json_node_is(version, "2012-10-17");
    if (version && !c->has_variables && !json_node_is(version, "2008-10-17"))
        return reject(c, "Syntax errors in policy. Version must be 2012-10-17 or 2008-10-17.");
    const struct json_node *id = json_node_get(root, "Id");
    if (id && id->type != JSON_STRING)
        return reject(c, "Syntax errors in policy. Id must be a string.");
    const struct json_node *list = json_node_get(root, "Statement");
    if (list == NULL || json_node_list_count(list) == 0)
        return reject(c, "Syntax errors in policy. Missing required field Statement");
    policy->statements =
        tc_arena_calloc(c->arena, json_node_list_count(list), sizeof *policy->statements);
    if (policy->statements == NULL)
        return TC_ENOMEM;
    struct cursor cursor = cursor_begin(policy->document);
    JSON_NODE_EACH(statement, list) {
        struct policy_statement *s = &policy->statements[policy->count];
        TC_TRY(compile_statement(c, policy, statement, s));
        s->info.index = (uint32_t)policy->count++;
        s->info.text = statement->raw;
        s->info.start = advance(&cursor, statement->raw.data);
        s->info.end = advance(&cursor, tc_slice_end(statement->raw) - 1);
    }
    return TC_OK;
}

static tc_err reject_json(struct policy_compiler *c, tc_err err, struct tc_slice document,
                          size_t offset) {
    TC_ASSERT(offset <= document.len);
    struct cursor cursor = cursor_begin(document);
    const struct policy_position at = advance(&cursor, tc_slice_from(document, offset).data);
    const char *fault = err == TC_EEXISTS  ? "Duplicate key"
                        : err == TC_ELIMIT ? "Too many keys or levels"
                                           : "Invalid JSON";
    struct tc_buf text = {0};
    tc_buf_printf(&text, "%s at line %u, column %u", fault, at.line, at.column);
    err = policy__reject(c->diag, "Syntax errors in policy. %.", tc_buf_slice(&text));
    tc_buf_deinit(&text);
    return err;
}

tc_err policy_compile(struct tc_slice document, enum policy_kind kind, struct tc_arena *arena,
                      const struct policy **ret_policy, struct policy_diag *ret_diag) {
    struct policy_compiler c = {.kind = kind, .arena = arena, .diag = ret_diag};
    if (ret_diag)
        *ret_diag = (struct policy_diag){"The policy is too large."};
    if (document.len > POLICY_DOCUMENT_BYTES_MAX)
        return TC_EINVAL;
    struct policy *policy = tc_arena_calloc(arena, 1, sizeof *policy);
    if (policy == NULL)
        return TC_ENOMEM;
    TC_TRY(policy__copy(&c, document, &policy->document));
    struct tc_arena scratch = {0};
    const struct json_node *root;
    size_t offset;
    tc_err err = json_node_parse(policy->document, &scratch, &root, &offset);
    if (err == TC_OK)
        err = compile_document(&c, root, policy);
    else if (err != TC_ENOMEM)
        err = reject_json(&c, err, document, offset);
    tc_arena_deinit(&scratch);
    if (err == TC_OK)
        *ret_policy = policy;
    return err;
}
