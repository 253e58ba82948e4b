/* Authorizes IAM actions, with IAM's own context keys. */
#include "iam/actions/op.h"

#include "base/bytes.h"

struct check {
    const struct iam__op *op;
    unsigned flags; /* of the checked action, which may differ from the requested one */
};

/* The boundary that the request sets, or else the one that the subject has. */
static const char *boundary_arn(const struct iam__op *op) {
    const struct iam_entity *current =
        op->subject ? iam_find_id(op->account, tc_slice_str(op->subject->record->boundary_id))
                    : NULL;
    return iam__get_or(op, "PermissionsBoundary", current ? current->arn : NULL);
}

static const char *single_value(const struct iam__op *op, unsigned flags, struct tc_slice key) {
    if (tc_slice_eq(key, TC_SLICE_LIT("iam:permissionsboundary")))
        return flags & IAM__BOUNDARY ? boundary_arn(op) : NULL;
    if (tc_slice_eq(key, TC_SLICE_LIT("iam:policyarn")))
        return op->kind != IAM_POLICY ? iam__get(op, "PolicyArn") : NULL;
    if (tc_slice_skip(&key, "aws:resourcetag/") || tc_slice_skip(&key, "iam:resourcetag/"))
        return op->subject ? iam_entity_tag(op->subject, key) : NULL;
    if (tc_slice_skip(&key, "aws:requesttag/")) {
        struct policy_values keys = iam__get_values(op, "Tags", "Key");
        for (size_t i = 0; i < keys.count; i++)
            if (tc_ascii_eq(keys.items[i], key))
                return iam__get_member(op, "Tags", i, "Value");
    }
    return NULL;
}

static struct policy_values look_up(void *user, struct tc_slice key) {
    const struct check *check = user;
    const struct iam__op *op = check->op;
    if (tc_slice_eq(key, TC_SLICE_LIT("aws:tagkeys")))
        return iam__get_count(op, "Tags") > 0 ? iam__get_values(op, "Tags", "Key")
                                              : iam__get_values(op, "TagKeys", NULL);
    const char *value = single_value(op, check->flags, key);
    return value ? iam__single(op->arena, tc_slice_str(value)) : (struct policy_values){0};
}

bool iam__authorize(struct iam__op *op, const char *action, const char *arn, const char *shown) {
    enum iam_kind kind;
    struct check check = {op, iam__action_find(action, &kind)->flags};
    const struct iam_request request = {
        .action = tc_slice_str(iam__format(op->arena, "iam:%s", action)),
        .resource = tc_slice_str(arn),
        .origin = op->call->origin,
        .context = look_up,
        .user = &check,
    };
    struct policy_decision decision = iam_decide(op->call->caller, &request, NULL);
    if (decision.verdict == POLICY_ALLOW)
        return true;
    const struct policy_request denied = {.caller = &op->call->caller->principal,
                                          .action = request.action,
                                          .resource = tc_slice_str(shown)};
    op->reply->error = IAM_ACCESS_DENIED;
    tc_buf_clear(&op->reply->text);
    policy_append_denial(&op->reply->text, &denied, &decision);
    return false;
}
