/* Combines the statements of all policies into a decision. The steps are listed in policy.h. */
#include "base/assert.h"
#include "core/policy/policy_private.h"

static bool covers(const struct policy_patterns *patterns, struct tc_slice value,
                   const struct policy_request *request) {
    for (size_t i = 0; i < patterns->count; i++)
        if (policy__pattern_matches(&patterns->items[i], value, request))
            return !patterns->negated;
    return patterns->negated;
}

bool policy__covers_action(const struct policy_statement *s, const struct policy_request *request) {
    return covers(&s->actions, request->action, request);
}

bool policy__covers_resource(const struct policy_statement *s,
                             const struct policy_request *request) {
    const struct policy_patterns *patterns = &s->resources;
    /* A variable without a value must not widen an Allow by canceling its exception. */
    for (size_t i = 0; patterns->negated && !s->deny && i < patterns->count; i++)
        if (policy__pattern_lacks_value(&patterns->items[i], request))
            return false;
    if (!request->is_prefix)
        return covers(patterns, request->resource, request);
    TC_ASSERT(request->resource.len > 0);
    const struct tc_slice prefix = tc_slice(request->resource.data, request->resource.len - 1);
    const bool match_restricts = s->deny != patterns->negated;
    for (size_t i = 0; i < patterns->count; i++)
        if (match_restricts ? policy__pattern_matches_some(&patterns->items[i], prefix, request)
                            : policy__pattern_matches_every(&patterns->items[i], prefix, request))
            return !patterns->negated;
    return patterns->negated;
}

static enum policy_mismatch match(const struct policy_set *set, const struct policy_statement *s,
                                  const struct policy_request *request,
                                  struct policy_explanation *explanation,
                                  enum policy_reach *ret_reach) {
    if (!policy__covers_action(s, request))
        return POLICY_MISMATCH_ACTION;
    *ret_reach = policy__reach(s, request->caller, set->boundary.count > 0);
    if (*ret_reach == POLICY__NOT_NAMED)
        return POLICY_MISMATCH_PRINCIPAL;
    if (!policy__covers_resource(s, request))
        return POLICY_MISMATCH_RESOURCE;
    if (!policy__conditions_hold(s, request, explanation))
        return POLICY_MISMATCH_CONDITION;
    return POLICY_MATCHES;
}

/* What the policies of one kind say: the first Deny, or else the Allow that reaches furthest. */
struct finding {
    struct policy_decision decision;
    enum policy_reach reach;
};

static struct finding search(const struct policy_set *set, const struct policy_list *list,
                             enum policy_kind kind, const struct policy_request *request) {
    struct finding best = {.decision = {.verdict = POLICY_IMPLICIT_DENY, .kind = kind}};
    for (size_t i = 0; i < list->count; i++) {
        const struct policy_ref *ref = &list->items[i];
        for (size_t j = 0; ref->policy && j < ref->policy->count; j++) {
            const struct policy_statement *s = &ref->policy->statements[j];
            if (!s->deny && best.reach == POLICY__CALLER)
                continue;
            struct policy_explanation unused;
            enum policy_reach reach;
            if (match(set, s, request, &unused, &reach) != POLICY_MATCHES)
                continue;
            if (s->deny)
                return (struct finding){{POLICY_EXPLICIT_DENY, kind, ref, .statement = &s->info},
                                        reach};
            if (reach > best.reach)
                best = (struct finding){{POLICY_ALLOW, kind, ref, .statement = &s->info}, reach};
        }
    }
    return best;
}

static struct policy_decision decide(const struct policy_set *set,
                                     const struct policy_request *request) {
    const struct finding found[] = {
        [POLICY_IDENTITY] = search(set, &set->identity, POLICY_IDENTITY, request),
        [POLICY_BOUNDARY] = search(set, &set->boundary, POLICY_BOUNDARY, request),
        [POLICY_SESSION] = search(set, &set->session, POLICY_SESSION, request),
        [POLICY_RESOURCE] = search(set, &set->resource, POLICY_RESOURCE, request),
        [POLICY_TRUST] = search(set, &set->trust, POLICY_TRUST, request),
    };
    for (size_t i = 0; i < sizeof found / sizeof found[0]; i++)
        if (found[i].decision.verdict == POLICY_EXPLICIT_DENY)
            return found[i].decision;

    const bool needs_trust = set->trust.count > 0;
    const struct finding *target = &found[needs_trust ? POLICY_TRUST : POLICY_RESOURCE];
    if (needs_trust && target->decision.verdict != POLICY_ALLOW)
        return target->decision;
    if (request->caller->type == POLICY_CALLER_ROOT)
        return (struct policy_decision){.verdict = POLICY_ALLOW};
    if (target->reach == POLICY__CALLER)
        return target->decision;

    const struct finding *grant = target->reach == POLICY__ROLE ? target : &found[POLICY_IDENTITY];
    if (grant->decision.verdict != POLICY_ALLOW)
        return grant->decision;
    if (set->boundary.count > 0 && found[POLICY_BOUNDARY].decision.verdict != POLICY_ALLOW)
        return found[POLICY_BOUNDARY].decision;
    if (set->session.count > 0 && found[POLICY_SESSION].decision.verdict != POLICY_ALLOW)
        return found[POLICY_SESSION].decision;
    return grant->decision;
}

static struct policy_request with_counter(const struct policy_request *request,
                                          uint64_t *own_steps) {
    struct policy_request counted = *request;
    if (counted.steps == NULL)
        counted.steps = own_steps;
    return counted;
}

struct policy_decision policy_evaluate(const struct policy_set *set,
                                       const struct policy_request *request) {
    uint64_t own_steps = 0;
    const struct policy_request counted = with_counter(request, &own_steps);
    const struct policy_decision decision = decide(set, &counted);
    if (policy__is_exhausted(&counted)) /* a Deny may have been missed */
        return (struct policy_decision){.verdict = POLICY_IMPLICIT_DENY, .is_too_costly = true};
    return decision;
}

size_t policy_statement_count(const struct policy *policy) {
    return policy->count;
}

struct policy_explanation policy_explain(const struct policy_set *set, const struct policy *policy,
                                         size_t index, const struct policy_request *request) {
    TC_ASSERT(index < policy->count);
    const struct policy_statement *s = &policy->statements[index];
    struct policy_explanation explanation = {.statement = &s->info, .deny = s->deny};
    enum policy_reach reach;
    uint64_t own_steps = 0;
    const struct policy_request counted = with_counter(request, &own_steps);
    explanation.mismatch = match(set, s, &counted, &explanation, &reach);
    if (policy__is_exhausted(&counted))
        explanation.mismatch = POLICY_MISMATCH_UNKNOWN;
    return explanation;
}
