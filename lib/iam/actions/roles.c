/* The trust policy and the settings of a role. */
#include "iam/actions/op.h"

enum {
    TRUST_POLICY_BYTES_MAX = 4096,
};

static bool set_trust(struct iam__op *op, const char *document) {
    const struct policy *policy = iam__compile(op, document, POLICY_TRUST);
    if (!policy || !iam__check_quota(op, "ACLSizePerRole", iam__document_size(document),
                                     TRUST_POLICY_BYTES_MAX))
        return false;
    struct tc_buf bound = {0};
    struct policy_diag diag = {0};
    tc_err err = iam_bind_principals(op->account, policy, &bound, &diag);
    op->edit->trust_policy = proto_arena_text(op->arena, tc_buf_slice(&bound));
    tc_buf_deinit(&bound);
    return err == TC_OK || iam_reply_fail(op->reply, IAM_MALFORMED_POLICY, "%s", diag.message);
}

void iam__write_role_settings(struct iam__op *op, const struct iam_entity *role) {
    const char *document = role->record->trust_policy;
    struct tc_buf shown = {0};
    if (iam_show_principals(op->account, role->trust.policy, &shown) == TC_OK)
        document = proto_arena_text(op->arena, tc_buf_slice(&shown));
    tc_buf_deinit(&shown);
    iam_reply_document(op->reply, "AssumeRolePolicyDocument", document);
    iam_reply_number(op->reply, "MaxSessionDuration", role->record->session_max_s);
}

bool iam__create_role(struct iam__op *op) {
    op->edit->session_max_s = iam__get_number(op, "MaxSessionDuration", IAM__SESSION_S_DEFAULT);
    return set_trust(op, iam__get_document(op, "AssumeRolePolicyDocument")) && iam__create(op);
}

bool iam__update_role(struct iam__op *op) {
    op->edit->description = iam__get_or(op, "Description", op->edit->description);
    op->edit->session_max_s = iam__get_number(op, "MaxSessionDuration", op->edit->session_max_s);
    return true;
}

bool iam__update_role_description(struct iam__op *op) {
    return iam__update_role(op) && iam__describe(op);
}

bool iam__update_trust(struct iam__op *op) {
    return set_trust(op, iam__get_document(op, "PolicyDocument"));
}
