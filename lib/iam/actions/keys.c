/* A user's access keys. Only the reply to CreateAccessKey contains a secret. */
#include "iam/actions/op.h"

#define SECRET_ALPHABET "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"

enum {
    KEYS_PER_USER_MAX = 2,
};

static void write_key(struct iam__op *op, const void *item) {
    const Tercet__Pb__IamAccessKey *key = item;
    iam_reply_text(op->reply, "UserName", op->subject->record->name);
    iam_reply_text(op->reply, "AccessKeyId", key->id);
    iam_reply_text(op->reply, "Status", key->is_active ? "Active" : "Inactive");
    iam_reply_time(op->reply, "CreateDate", key->created_ms);
}

bool iam__create_key(struct iam__op *op) {
    if (!iam__check_quota(op, "AccessKeysPerUser", op->edit->n_keys + 1, KEYS_PER_USER_MAX))
        return false;
    if (!op->call->ring)
        return iam_reply_fail(op->reply, IAM_SERVICE_UNAVAILABLE,
                              "This router cannot encrypt a new secret. Check its --root-key and "
                              "the key service, and try again.");
    Tercet__Pb__IamAccessKey *key =
        proto_arena_new(op->arena, &tercet__pb__iam_access_key__descriptor);
    key->id = iam__random_id(op, IAM_KEY_PREFIX, IAM_KEY_ID_CHARS);
    key->is_active = true;
    key->created_ms = op->call->origin.now_ms;
    char *secret = iam__random_text(op, "", IAM_SECRET_CHARS, SECRET_ALPHABET);
    struct tc_buf blob = {0};
    iam__secret_encrypt(op->call->ring, op->call->random, op->edit->id, key->id, secret, &blob);
    key->encrypted_secret = proto_bytes(tc_arena_dup(op->arena, tc_buf_slice(&blob)));
    tc_buf_deinit(&blob);
    IAM__APPEND(op, keys, key);

    iam_reply_open(op->reply, "AccessKey");
    write_key(op, key);
    iam_reply_text(op->reply, "SecretAccessKey", secret);
    iam_reply_close(op->reply, "AccessKey");
    explicit_bzero(secret, IAM_SECRET_CHARS);
    return true;
}

/* Return the index of the request's key, or fail and return -1. */
static ptrdiff_t require_key(struct iam__op *op) {
    for (size_t i = 0; i < op->edit->n_keys; i++)
        if (iam__get_is(op, "AccessKeyId", op->edit->keys[i]->id))
            return (ptrdiff_t)i;
    iam_reply_fail(op->reply, IAM_NO_SUCH_ENTITY, "The Access Key with id %s cannot be found.",
                   iam__get(op, "AccessKeyId"));
    return -1;
}

bool iam__update_key(struct iam__op *op) {
    ptrdiff_t at = require_key(op);
    if (at >= 0)
        op->edit->keys[at]->is_active = iam__get_is(op, "Status", "Active");
    return at >= 0;
}

bool iam__delete_key(struct iam__op *op) {
    ptrdiff_t at = require_key(op);
    if (at >= 0)
        IAM__REMOVE(op, keys, at);
    return at >= 0;
}

bool iam__list_keys(struct iam__op *op) {
    const Tercet__Pb__IamEntity *user = op->subject->record;
    for (size_t i = 0; i < user->n_keys; i++)
        iam__add_row(op, user->keys[i]->id, user->keys[i]);
    return iam__write_page(op, "AccessKeyMetadata", write_key);
}
