/* Tags. Their keys ignore case, as the context keys that expose them do. */
#include "iam/actions/op.h"

#include <strings.h>

#define RESERVED_PREFIX "aws:"

static void remove_tags(struct iam__op *op, struct policy_values keys) {
    for (size_t k = 0; k < keys.count; k++)
        for (size_t i = 0; i < op->edit->n_tags; i++)
            if (tc_ascii_eq(tc_slice_str(op->edit->tags[i]->key), keys.items[k]))
                IAM__REMOVE(op, tags, i);
}

bool iam__tag(struct iam__op *op) {
    struct policy_values keys = iam__get_values(op, "Tags", "Key");
    remove_tags(op, keys);
    for (size_t i = 0; i < keys.count; i++) {
        Tercet__Pb__IamTag *tag = proto_arena_new(op->arena, &tercet__pb__iam_tag__descriptor);
        tag->key = iam__get_member(op, "Tags", i, "Key");
        tag->value = iam__get_member(op, "Tags", i, "Value");
        if (strncasecmp(tag->key, RESERVED_PREFIX, strlen(RESERVED_PREFIX)) == 0)
            return iam_reply_fail(op->reply, IAM_INVALID_INPUT,
                                  "Tag keys that begin with " RESERVED_PREFIX " are reserved.");
        /* Authorization saw only the first value of a repeated key. */
        for (size_t earlier = 0; earlier < i; earlier++)
            if (tc_ascii_eq(keys.items[earlier], keys.items[i]))
                return iam_reply_fail(op->reply, IAM_INVALID_INPUT,
                                      "The tag key %s is repeated. Tag keys ignore case.",
                                      tag->key);
        IAM__APPEND(op, tags, tag);
    }
    return iam__check_quota(op, iam__titled(op, "TagsPer", ""), op->edit->n_tags,
                            IAM__TAG_COUNT_MAX);
}

bool iam__untag(struct iam__op *op) {
    remove_tags(op, iam__get_values(op, "TagKeys", NULL));
    return true;
}

static void write_tag(struct iam__op *op, const void *item) {
    const Tercet__Pb__IamTag *tag = item;
    iam_reply_text(op->reply, "Key", tag->key);
    iam_reply_text(op->reply, "Value", tag->value);
}

void iam__write_tags(struct iam__op *op, const Tercet__Pb__IamEntity *record) {
    if (record->n_tags == 0)
        return;
    iam_reply_open(op->reply, "Tags");
    for (size_t i = 0; i < record->n_tags; i++)
        iam__write_member(op, write_tag, record->tags[i]);
    iam_reply_close(op->reply, "Tags");
}

bool iam__list_tags(struct iam__op *op) {
    const Tercet__Pb__IamEntity *r = op->subject->record;
    for (size_t i = 0; i < r->n_tags; i++)
        iam__add_row(op, r->tags[i]->key, r->tags[i]);
    return iam__write_page(op, "Tags", write_tag);
}
