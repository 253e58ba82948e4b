/* Managed policies. Their versions are in documents.c. */
#include "iam/actions/op.h"

#include "base/map.h"
#include "base/minmax.h"

struct usage {
    const struct iam_entity *policy;
    size_t attachment_count;
    size_t boundary_count;
};

static void count_uses(const struct tc_map *by_id, const Tercet__Pb__IamEntity *r) {
    struct usage *usage = tc_map_get(by_id, tc_slice_str(r->boundary_id));
    if (usage)
        usage->boundary_count++;
    for (size_t i = 0; i < r->n_attached_ids; i++) {
        usage = tc_map_get(by_id, tc_slice_str(r->attached_ids[i]));
        if (usage)
            usage->attachment_count++;
    }
}

/* Return the usage of each of the policies, from one pass over the account. */
static const struct usage *measure(struct iam__op *op, struct iam_entities policies) {
    struct usage *usages = tc_arena_calloc(op->arena, policies.count, sizeof *usages);
    struct tc_map by_id = {0};
    for (size_t i = 0; i < policies.count; i++) {
        usages[i].policy = policies.items[i];
        tc_map_put(&by_id, tc_slice_str(policies.items[i]->record->id), &usages[i]);
    }
    for (enum iam_kind kind = IAM_USER; kind <= IAM_ROLE; kind++) {
        struct iam_entities all = iam_list(op->account, kind);
        for (size_t i = 0; i < all.count; i++)
            count_uses(&by_id, all.items[i]->record);
    }
    tc_map_deinit(&by_id);
    return usages;
}

static const struct usage *measure_subject(struct iam__op *op) {
    return measure(op, (struct iam_entities){&op->subject, 1});
}

static void write_policy(struct iam__op *op, const void *item) {
    const struct usage *usage = item;
    const Tercet__Pb__IamEntity *r = usage->policy->record;
    uint64_t updated_ms = 0;
    for (size_t i = 0; i < r->n_documents; i++)
        updated_ms = max_u64(updated_ms, r->documents[i]->created_ms);
    iam__write_summary(op, usage->policy);
    iam_reply_time(op->reply, "UpdateDate", updated_ms);
    iam_reply_text(op->reply, "DefaultVersionId", r->default_version);
    iam_reply_bool(op->reply, "IsAttachable", true);
    iam_reply_number(op->reply, "AttachmentCount", usage->attachment_count);
    iam_reply_number(op->reply, "PermissionsBoundaryUsageCount", usage->boundary_count);
}

static bool describe(struct iam__op *op, const struct usage *usage) {
    iam_reply_open(op->reply, "Policy");
    write_policy(op, usage);
    iam__write_tags(op, usage->policy->record);
    iam_reply_close(op->reply, "Policy");
    return true;
}

bool iam__create_policy(struct iam__op *op) {
    return iam__add_version(op) && iam__edited(op) &&
           describe(op, &(struct usage){.policy = op->edited});
}

bool iam__get_policy(struct iam__op *op) {
    return describe(op, measure_subject(op));
}

bool iam__delete_policy(struct iam__op *op) {
    const struct usage *usage = measure_subject(op);
    if (usage->attachment_count > 0)
        return iam__delete_conflict(op, "detach the policy from all users, groups and roles");
    if (usage->boundary_count > 0)
        return iam__delete_conflict(op, "stop using the policy as a permissions boundary");
    if (op->edit->n_documents > 1)
        return iam__delete_conflict(op, "delete all versions but the default version");
    op->edit = NULL;
    return true;
}

bool iam__list_policies(struct iam__op *op) {
    struct iam_entities all = iam_list(op->account, IAM_POLICY);
    const struct usage *usages = measure(op, all);
    bool only_used = iam__get_is(op, "OnlyAttached", "true") || iam__get(op, "PolicyUsageFilter");
    for (const struct usage *u = usages; u < usages + all.count; u++) {
        if (iam__get_is(op, "Scope", u->policy->is_aws_managed ? "Local" : "AWS") ||
            !iam__has_path_prefix(op, u->policy))
            continue;
        if (!only_used || iam__usage_matches(op, u->attachment_count > 0, u->boundary_count > 0))
            iam__add_row(op, u->policy->sort_key, u);
    }
    return iam__write_page(op, "Policies", write_policy);
}
