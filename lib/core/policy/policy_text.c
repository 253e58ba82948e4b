/* Text helpers, and the messages for authors and callers. */
#include "base/assert.h"
#include "base/minmax.h"
#include "core/policy/policy_private.h"

enum {
    EXCERPT_BYTES_MAX = 160,
};

tc_err policy__copy(struct policy_compiler *c, struct tc_slice text, struct tc_slice *ret_copy) {
    *ret_copy = tc_arena_dup(c->arena, text);
    return text.len > 0 && ret_copy->data == NULL ? TC_ENOMEM : TC_OK;
}

tc_err policy__copy_lower(struct policy_compiler *c, struct tc_slice text,
                          struct tc_slice *ret_copy) {
    uint8_t *copy = tc_arena_alloc(c->arena, text.len);
    if (copy == NULL)
        return TC_ENOMEM;
    for (size_t i = 0; i < text.len; i++)
        copy[i] = tc_ascii_lower(text.data[i]);
    *ret_copy = tc_slice(copy, text.len);
    return TC_OK;
}

void policy__append_excerpt(struct tc_buf *out, struct tc_slice text) {
    size_t len = min_u64(text.len, EXCERPT_BYTES_MAX);
    while (len < text.len && (text.data[len] & 0xc0) == 0x80)
        len--;
    for (size_t i = 0; i < len; i++)
        tc_buf_append_u8(out, text.data[i] < ' ' || text.data[i] == 0x7f ? ' ' : text.data[i]);
    if (len < text.len)
        tc_buf_append_str(out, "...");
}

tc_err policy__reject(struct policy_diag *diag, const char *message, struct tc_slice text) {
    if (diag == NULL)
        return TC_EINVAL;
    struct tc_buf out = {0};
    struct tc_slice rest = tc_slice_str(message);
    tc_buf_append_slice(&out, tc_slice_cut(&rest, '%'));
    policy__append_excerpt(&out, text);
    tc_buf_append_slice(&out, rest);
    tc_buf_append_u8(&out, 0);
    TC_ASSERT(out.len <= sizeof diag->message);
    memcpy(diag->message, out.data, out.len);
    tc_buf_deinit(&out);
    return TC_EINVAL;
}

tc_err policy__check_strings(struct policy_compiler *c, const struct json_node *list) {
    bool valid = json_node_list_count(list) > 0;
    JSON_NODE_EACH(item, list) {
        valid = valid && item->type == JSON_STRING;
    }
    if (valid)
        return TC_OK;
    return policy__reject(c->diag, "Syntax errors in policy. % must be one or more strings.",
                          list->key);
}

void policy_append_compact(struct tc_buf *out, struct tc_slice document) {
    bool in_string = false, escaped = false;
    for (size_t i = 0; i < document.len; i++) {
        const uint8_t c = document.data[i];
        if (in_string || (c > ' ' && c < 0x80)) /* this also drops a byte order mark */
            tc_buf_append_u8(out, c);
        if (c == '"' && !escaped)
            in_string = !in_string;
        escaped = c == '\\' && !escaped;
    }
}

const char *policy_kind_name(enum policy_kind kind) {
    static const char *const names[] = {
        [POLICY_IDENTITY] = "identity-based policy", [POLICY_BOUNDARY] = "permissions boundary",
        [POLICY_SESSION] = "session policy",         [POLICY_RESOURCE] = "resource-based policy",
        [POLICY_TRUST] = "role trust policy",
    };
    TC_ASSERT(kind <= POLICY_TRUST);
    return names[kind];
}

void policy_append_denial(struct tc_buf *out, const struct policy_request *request,
                          const struct policy_decision *decision) {
    TC_ASSERT(decision->verdict != POLICY_ALLOW);
    const char *kind = policy_kind_name(decision->kind);
    tc_buf_printf(out, "User: %.*s is not authorized to perform: %.*s on resource: %.*s",
                  TC_SLICE_ARGS(request->caller->arn), TC_SLICE_ARGS(request->action),
                  TC_SLICE_ARGS(request->resource));
    if (decision->is_too_costly)
        tc_buf_append_str(out, " because " POLICY_TOO_COSTLY_TEXT);
    else if (decision->verdict == POLICY_EXPLICIT_DENY)
        tc_buf_printf(out, " with an explicit deny in %s %s",
                      decision->kind == POLICY_IDENTITY ? "an" : "a", kind);
    else
        tc_buf_printf(out, " because no %s allows the %.*s action", kind,
                      TC_SLICE_ARGS(request->action));
}

size_t policy_size(const struct policy *policy) {
    struct tc_buf compact = {0};
    policy_append_compact(&compact, policy->document);
    const size_t size = compact.len;
    tc_buf_deinit(&compact);
    return size;
}
