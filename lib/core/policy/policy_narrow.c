/* Reduces policies to the statements that can apply to one action on one resource. */
#include "core/policy/policy_private.h"

struct narrowing {
    struct policy_request request;
    uint64_t steps;
    bool used_variable;
    struct tc_arena *arena;
};

static struct policy_values note_variable(void *user, struct tc_slice key) {
    struct narrowing *n = user;
    (void)key;
    n->used_variable = true;
    return (struct policy_values){0};
}

/* Return false if the statement cannot apply. Otherwise drop the tests that it always passes. */
static bool narrow_statement(struct narrowing *n, struct policy_statement *s) {
    static const struct policy_patterns everything = {.negated = true};
    if (!policy__covers_action(s, &n->request))
        return false;
    s->actions = everything;
    n->used_variable = false;
    const bool is_covered = policy__covers_resource(s, &n->request);
    if (n->used_variable) /* the result depends on each request's context */
        return true;
    s->resources = everything;
    return is_covered;
}

/* Return the number of remaining statements, and store them unless `out` is NULL. */
static size_t narrow_statements(struct narrowing *n, const struct policy *policy,
                                struct policy_statement *out) {
    size_t count = 0;
    for (size_t i = 0; policy && i < policy->count; i++) {
        struct policy_statement s = policy->statements[i];
        if (!narrow_statement(n, &s) || policy__is_exhausted(&n->request))
            continue;
        if (out)
            out[count] = s;
        count++;
    }
    return count;
}

/* The list keeps its length, because an empty boundary or session list would impose no limit. */
static tc_err narrow_list(struct narrowing *n, struct policy_list *list) {
    struct policy_ref *refs = tc_arena_calloc(n->arena, list->count, sizeof *refs);
    if (refs == NULL)
        return TC_ENOMEM;
    for (size_t i = 0; i < list->count; i++) {
        const struct policy *whole = list->items[i].policy;
        const size_t count = narrow_statements(n, whole, NULL);
        if (count == 0)
            continue;
        struct policy *part = tc_arena_alloc(n->arena, sizeof *part);
        struct policy_statement *statements = tc_arena_calloc(n->arena, count, sizeof *statements);
        if (part == NULL || statements == NULL)
            return TC_ENOMEM;
        *part =
            (struct policy){whole->document, statements, narrow_statements(n, whole, statements)};
        refs[i] = (struct policy_ref){part, list->items[i].name};
    }
    list->items = refs;
    return TC_OK;
}

struct policy_set policy_narrow(const struct policy_set *set, struct tc_slice action,
                                struct tc_slice resource, struct tc_arena *arena) {
    struct narrowing n = {
        .request = {.action = action,
                    .resource = resource,
                    .context = note_variable,
                    .user = &n,
                    .steps = &n.steps},
        .arena = arena,
    };
    struct policy_set result = *set;
    const bool fits = narrow_list(&n, &result.identity) == TC_OK &&
                      narrow_list(&n, &result.boundary) == TC_OK &&
                      narrow_list(&n, &result.session) == TC_OK;
    return fits && !policy__is_exhausted(&n.request) ? result : *set;
}
