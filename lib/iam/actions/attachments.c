/* The uses of managed policies: attached to an identity, or as its permissions boundary. */
#include "iam/actions/op.h"

static const size_t attached_count_max[IAM_KIND_COUNT] = {
    [IAM_USER] = 20, [IAM_GROUP] = 10, [IAM_ROLE] = 20};

/* Return the index of a policy among the attached ones, or -1. */
static ptrdiff_t attachment(const Tercet__Pb__IamEntity *r, const struct iam_entity *policy) {
    return iam__index_of(r->attached_ids, r->n_attached_ids, policy->record->id);
}

bool iam__attach(struct iam__op *op) {
    const struct iam_entity *policy = iam__require(op, IAM_POLICY, "PolicyArn");
    if (!policy)
        return false;
    if (attachment(op->edit, policy) < 0)
        IAM__APPEND(op, attached_ids, policy->record->id);
    return iam__check_quota(op, iam__titled(op, "PoliciesPer", ""), op->edit->n_attached_ids,
                            attached_count_max[op->kind]);
}

bool iam__detach(struct iam__op *op) {
    const char *arn = iam__get(op, "PolicyArn");
    const struct iam_entity *policy = iam__look_up(op, IAM_POLICY, arn);
    ptrdiff_t at = policy ? attachment(op->edit, policy) : -1;
    if (at < 0)
        return iam__not_found(op, "attached policy", arn);
    IAM__REMOVE(op, attached_ids, at);
    return true;
}

static void write_attached(struct iam__op *op, const void *item) {
    const struct iam_entity *policy = item;
    iam_reply_text(op->reply, "PolicyName", policy->record->name);
    iam_reply_text(op->reply, "PolicyArn", policy->arn);
}

bool iam__list_attached(struct iam__op *op) {
    const Tercet__Pb__IamEntity *r = op->subject->record;
    for (size_t i = 0; i < r->n_attached_ids; i++)
        iam__add_entity(op, iam_find_id(op->account, tc_slice_str(r->attached_ids[i])));
    return iam__write_page(op, "AttachedPolicies", write_attached);
}

bool iam__put_boundary(struct iam__op *op) {
    const struct iam_entity *policy = iam__require(op, IAM_POLICY, "PermissionsBoundary");
    if (policy)
        op->edit->boundary_id = policy->record->id;
    return policy != NULL;
}

bool iam__delete_boundary(struct iam__op *op) {
    if (op->edit->boundary_id[0] == 0)
        return iam_reply_fail(op->reply, IAM_NO_SUCH_ENTITY,
                              "The %s %s has no permissions boundary.", iam__kinds[op->kind].type,
                              op->edit->name);
    op->edit->boundary_id = (char *)"";
    return true;
}

bool iam__usage_matches(const struct iam__op *op, bool is_attached, bool is_boundary) {
    return (is_attached && !iam__get_is(op, "PolicyUsageFilter", "PermissionsBoundary")) ||
           (is_boundary && !iam__get_is(op, "PolicyUsageFilter", "PermissionsPolicy"));
}

static void add_rows_of_kind(struct iam__op *op, enum iam_kind kind) {
    struct iam_entities all = iam_list(op->account, kind);
    for (size_t i = 0; i < all.count; i++) {
        const struct iam_entity *e = all.items[i];
        bool is_attached = attachment(e->record, op->subject) >= 0;
        bool is_boundary = strcmp(e->record->boundary_id, op->subject->record->id) == 0;
        if (iam__usage_matches(op, is_attached, is_boundary) && iam__has_path_prefix(op, e))
            iam__add_row(op, iam__format(op->arena, "%s/%s", iam__kinds[kind].type, e->sort_key),
                         e);
    }
}

bool iam__list_policy_entities(struct iam__op *op) {
    for (enum iam_kind kind = IAM_USER; kind <= IAM_ROLE; kind++)
        if (!iam__get(op, "EntityFilter") ||
            iam__get_is(op, "EntityFilter", iam__kinds[kind].title))
            add_rows_of_kind(op, kind);
    struct iam__rows page = iam__page(op);
    for (enum iam_kind kind = IAM_USER; kind <= IAM_ROLE; kind++) {
        const char *element = iam__format(op->arena, "Policy%ss", iam__kinds[kind].title);
        iam_reply_open(op->reply, element);
        for (size_t i = 0; i < page.count; i++) {
            const struct iam_entity *e = page.rows[i].item;
            if (e->kind == kind)
                iam__write_member(op, iam__write_name, e);
        }
        iam_reply_close(op->reply, element);
    }
    return true;
}
