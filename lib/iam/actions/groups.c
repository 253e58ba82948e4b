/* Group membership. It is stored in the user's record, where each request needs it. */
#include "iam/actions/op.h"

enum {
    GROUPS_PER_USER_MAX = 10,
};

/* Return the index of the subject among the user's groups, or -1. */
static ptrdiff_t membership(const struct iam__op *op, const Tercet__Pb__IamEntity *user) {
    return iam__index_of(user->group_ids, user->n_group_ids, op->subject->record->id);
}

static void add_member_rows(struct iam__op *op) {
    struct iam_entities users = iam_list(op->account, IAM_USER);
    for (size_t i = 0; i < users.count; i++)
        if (membership(op, users.items[i]->record) >= 0)
            iam__add_entity(op, users.items[i]);
}

bool iam__get_group(struct iam__op *op) {
    add_member_rows(op);
    return iam__describe(op) && iam__write_page(op, "Users", iam__write_summary);
}

bool iam__delete_group(struct iam__op *op) {
    add_member_rows(op);
    return op->rows.len > 0 ? iam__delete_conflict(op, "remove users from group") : iam__delete(op);
}

bool iam__list_user_groups(struct iam__op *op) {
    const Tercet__Pb__IamEntity *user = op->subject->record;
    for (size_t i = 0; i < user->n_group_ids; i++)
        iam__add_entity(op, iam_find_id(op->account, tc_slice_str(user->group_ids[i])));
    return iam__write_page(op, "Groups", iam__write_summary);
}

static bool edit_user(struct iam__op *op) {
    const struct iam_entity *user = iam__require(op, IAM_USER, "UserName");
    if (user)
        op->edit = proto_arena_copy(op->arena, &user->record->base);
    return user != NULL;
}

bool iam__add_member(struct iam__op *op) {
    if (!edit_user(op))
        return false;
    if (membership(op, op->edit) < 0)
        IAM__APPEND(op, group_ids, op->subject->record->id);
    return iam__check_quota(op, "GroupsPerUser", op->edit->n_group_ids, GROUPS_PER_USER_MAX);
}

bool iam__remove_member(struct iam__op *op) {
    if (!edit_user(op))
        return false;
    ptrdiff_t at = membership(op, op->edit);
    if (at >= 0)
        IAM__REMOVE(op, group_ids, at);
    return true;
}
