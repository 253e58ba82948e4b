#include "iam/explain.h"

#include "base/map.h"
#include "core/json/json.h"
#include "iam/iam_private.h"

/* Records the keys that an evaluation looks up. */
struct recorder {
    struct iam__evaluation *evaluation;
    struct tc_map seen;
    struct tc_buf keys; /* an array of struct iam_context_key */
};

static struct policy_values record_key(void *user, struct tc_slice name) {
    struct recorder *r = user;
    struct iam__evaluation *e = r->evaluation;
    struct policy_values values = e->request.context(e->request.user, name);
    if (!tc_map_put(&r->seen, name, r)) {
        struct iam_context_key key = {tc_arena_dup(&e->arena, name), values};
        tc_buf_append(&r->keys, &key, sizeof key);
    }
    return values;
}

static void examine(const struct policy_set *set, enum policy_kind kind, struct policy_list list,
                    const struct policy_request *request, struct tc_buf *findings) {
    for (size_t i = 0; i < list.count; i++) {
        const struct policy_ref *ref = &list.items[i];
        for (size_t s = 0; ref->policy && s < policy_statement_count(ref->policy); s++) {
            struct iam__finding f = {kind, ref, policy_explain(set, ref->policy, s, request)};
            if (f.explanation.mismatch != POLICY_MISMATCH_ACTION)
                tc_buf_append(findings, &f, sizeof f);
        }
    }
}

struct iam__report iam__report(struct iam__evaluation *e) {
    struct recorder recorder = {.evaluation = e};
    struct policy_request request = e->request;
    /* A report must not use up the steps of the decision that it describes. */
    const uint64_t steps_before = request.steps ? *request.steps : 0;
    uint64_t steps = steps_before;
    request.steps = &steps;
    request.context = record_key;
    request.user = &recorder;
    struct tc_buf findings = {0};
    examine(&e->set, POLICY_IDENTITY, e->set.identity, &request, &findings);
    examine(&e->set, POLICY_BOUNDARY, e->set.boundary, &request, &findings);
    examine(&e->set, POLICY_SESSION, e->set.session, &request, &findings);
    examine(&e->set, POLICY_RESOURCE, e->set.resource, &request, &findings);
    examine(&e->set, POLICY_TRUST, e->set.trust, &request, &findings);
    steps = steps_before;
    struct iam__report report = {.decision = policy_evaluate(&e->set, &request)};
    report.findings = (void *)tc_arena_dup(&e->arena, tc_buf_slice(&findings)).data;
    report.finding_count = findings.len / sizeof *report.findings;
    report.keys = (void *)tc_arena_dup(&e->arena, tc_buf_slice(&recorder.keys)).data;
    report.key_count = recorder.keys.len / sizeof *report.keys;
    tc_buf_deinit(&findings);
    tc_buf_deinit(&recorder.keys);
    tc_map_deinit(&recorder.seen);
    return report;
}

const char *iam__verdict_name(enum policy_verdict verdict) {
    static const char *const names[] = {[POLICY_IMPLICIT_DENY] = "implicitDeny",
                                        [POLICY_EXPLICIT_DENY] = "explicitDeny",
                                        [POLICY_ALLOW] = "allowed"};
    return names[verdict];
}

static void put_text(struct tc_buf *out, const char *name, const char *text) {
    json_add_text(out, name, text ? text : "");
}

static const char *result_text(const struct iam__finding *f, const struct policy_decision *decision,
                               struct tc_arena *arena) {
    const struct policy_explanation *x = &f->explanation;
    if (x->mismatch == POLICY_MISMATCH_UNKNOWN)
        return "not evaluated, because the work limit was reached";
    if (x->mismatch == POLICY_MISMATCH_PRINCIPAL)
        return "the principal does not match";
    if (x->mismatch == POLICY_MISMATCH_RESOURCE)
        return "the resource does not match";
    if (x->mismatch == POLICY_MISMATCH_CONDITION)
        return iam__format(arena, "the condition %.*s on %.*s is false",
                           TC_SLICE_ARGS(x->condition_operator), TC_SLICE_ARGS(x->condition_key));
    return f->ref == decision->ref && x->statement == decision->statement ? "decides" : "matches";
}

static void put_statement(struct tc_buf *out, const struct iam__finding *f, const char *result) {
    const struct policy_statement_info *statement = f->explanation.statement;
    struct tc_buf text = {0};
    policy_append_compact(&text, statement->text);
    json_add_object(out, NULL);
    put_text(out, "PolicyType", policy_kind_name(f->kind));
    put_text(out, "Policy", f->ref->name);
    tc_buf_printf(out, ",\"Number\":%u,\"Line\":%u", statement->index + 1, statement->start.line);
    json_add_string(out, "Sid", statement->sid);
    put_text(out, "Effect", f->explanation.deny ? "Deny" : "Allow");
    json_add_string(out, "Text", tc_buf_slice(&text));
    put_text(out, "Result", result);
    json_close(out, "}");
    tc_buf_deinit(&text);
}

static void put_key(struct tc_buf *out, const struct iam_context_key *key) {
    json_add_object(out, NULL);
    json_add_string(out, "Key", key->name);
    if (key->values.items == &policy_any_value)
        json_add_bool(out, "AnyValue", true);
    tc_buf_append_str(out, ",\"Values\":[");
    for (size_t i = 0; i < key->values.count; i++)
        json_add_string(out, NULL, key->values.items[i]);
    json_close(out, "]}");
}

static void put_warnings(struct tc_buf *out, const struct policy_ref *ref) {
    struct tc_buf lines = {0};
    policy_append_warnings(&lines, ref->policy);
    for (struct tc_slice rest = tc_buf_slice(&lines); rest.len > 0;) {
        json_add_object(out, NULL);
        put_text(out, "Policy", ref->name);
        json_add_string(out, "Message", tc_slice_cut(&rest, '\n'));
        json_close(out, "}");
    }
    tc_buf_deinit(&lines);
}

void iam__explain(struct tc_buf *out, struct iam__evaluation *e) {
    struct iam__report r = iam__report(e);
    json_add_object(out, NULL);
    json_add_string(out, "Action", e->request.action);
    json_add_string(out, "Resource", e->request.resource);
    put_text(out, "Decision", iam__verdict_name(r.decision.verdict));
    put_text(out, "PolicyType", policy_kind_name(r.decision.kind));
    if (r.decision.is_too_costly)
        put_text(out, "Reason", POLICY_TOO_COSTLY_TEXT);
    tc_buf_append_str(out, ",\"Statements\":[");
    for (size_t i = 0; i < r.finding_count; i++)
        put_statement(out, &r.findings[i], result_text(&r.findings[i], &r.decision, &e->arena));
    tc_buf_append_str(out, "],\"Context\":[");
    for (size_t i = 0; i < r.key_count; i++)
        put_key(out, &r.keys[i]);
    tc_buf_append_str(out, "],\"Warnings\":[");
    for (size_t i = 0; i < r.finding_count; i++)
        if (i == 0 || r.findings[i].ref != r.findings[i - 1].ref)
            put_warnings(out, r.findings[i].ref);
    json_close(out, "]}");
}
