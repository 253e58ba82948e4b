/* Small steps that the handlers of several actions share. */
#include "iam/actions/op.h"

bool iam__not_found(struct iam__op *op, const char *what, const char *name) {
    return iam_reply_fail(op->reply, IAM_NO_SUCH_ENTITY, "The %s with name %s cannot be found.",
                          what, name);
}

bool iam__check_quota(struct iam__op *op, const char *quota, size_t amount, size_t max) {
    return amount <= max || iam_reply_fail(op->reply, IAM_LIMIT_EXCEEDED,
                                           "Cannot exceed quota for %s: %zu", quota, max);
}

const struct iam_entity *iam__look_up(const struct iam__op *op, enum iam_kind kind,
                                      const char *name) {
    return iam__kinds[kind].is_named_by_arn ? iam_find_arn(op->account, kind, tc_slice_str(name))
                                            : iam_find_name(op->account, kind, tc_slice_str(name));
}

const struct iam_entity *iam__require(struct iam__op *op, enum iam_kind kind,
                                      const char *parameter) {
    const char *name = iam__get(op, parameter);
    const struct iam_entity *entity = iam__look_up(op, kind, name);
    if (entity)
        return entity;
    iam__not_found(op, iam__kinds[kind].type, name);
    if (tc_slice_has_prefix(tc_slice_str(name), TC_SLICE_LIT(IAM_AWS_ARN_PREFIX)))
        tc_buf_append_str(&op->reply->text, " Tercet has only the AWS-managed policies that "
                                            "`aws iam list-policies --scope AWS` shows.");
    return NULL;
}

const struct policy *iam__compile(struct iam__op *op, const char *document, enum policy_kind kind) {
    const struct policy *policy;
    struct policy_diag diag = {0};
    if (policy_compile(tc_slice_str(document), kind, op->arena, &policy, &diag) == TC_OK)
        return policy;
    iam_reply_fail(op->reply, IAM_MALFORMED_POLICY, "%s", diag.message);
    return NULL;
}

char *iam__get_document(const struct iam__op *op, const char *name) {
    const struct tc_slice mark = TC_SLICE_LIT("\uFEFF");
    char *document = iam__get(op, name);
    return tc_slice_has_prefix(tc_slice_str(document), mark) ? document + mark.len : document;
}

size_t iam__document_size(const char *document) {
    struct tc_buf compact = {0};
    policy_append_compact(&compact, tc_slice_str(document));
    size_t size = compact.len;
    tc_buf_deinit(&compact);
    return size;
}

const char *iam__titled(const struct iam__op *op, const char *before, const char *after) {
    return iam__format(op->arena, "%s%s%s", before, iam__kinds[op->kind].title, after);
}

char *iam__random_text(struct iam__op *op, const char *prefix, size_t len, const char *alphabet) {
    char *text = tc_arena_calloc(op->arena, len + 1, 1);
    char *at = stpcpy(text, prefix);
    crypto_random_fill(op->call->random, at, len - strlen(prefix));
    for (; at < text + len; at++)
        *at = alphabet[(uint8_t)*at % strlen(alphabet)];
    return text;
}

char *iam__random_id(struct iam__op *op, const char *prefix, size_t len) {
    return iam__random_text(op, prefix, len, "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567");
}

ptrdiff_t iam__index_of(char *const *texts, size_t count, const char *text) {
    for (size_t i = 0; i < count; i++)
        if (strcmp(texts[i], text) == 0)
            return (ptrdiff_t)i;
    return -1;
}
