/* OpenID Connect providers: the issuers whose tokens STS accepts, and their audiences. */
#include "iam/actions/op.h"

static void add_client_id(struct iam__op *op, char *id) {
    if (iam__index_of(op->edit->client_ids, op->edit->n_client_ids, id) < 0)
        IAM__APPEND(op, client_ids, id);
}

bool iam__add_client_id(struct iam__op *op) {
    add_client_id(op, iam__get(op, "ClientID"));
    return iam__check_quota(op, "ClientIdsPerOpenIdConnectProvider", op->edit->n_client_ids,
                            IAM__CLIENT_ID_COUNT_MAX);
}

bool iam__remove_client_id(struct iam__op *op) {
    ptrdiff_t at =
        iam__index_of(op->edit->client_ids, op->edit->n_client_ids, iam__get(op, "ClientID"));
    if (at >= 0)
        IAM__REMOVE(op, client_ids, at);
    return true;
}

bool iam__set_thumbprints(struct iam__op *op) {
    op->edit->n_thumbprints = 0;
    for (size_t i = 0, count = iam__get_count(op, "ThumbprintList"); i < count; i++) {
        char *thumbprint = iam__get_member(op, "ThumbprintList", i, NULL);
        if (thumbprint[strspn(thumbprint, "0123456789abcdefABCDEF")] != '\0')
            return iam_reply_fail(op->reply, IAM_INVALID_INPUT,
                                  "A thumbprint must be a certificate's SHA-1 digest in hex.");
        IAM__APPEND(op, thumbprints, thumbprint);
    }
    return true;
}

bool iam__create_provider(struct iam__op *op) {
    for (size_t i = 0, count = iam__get_count(op, "ClientIDList"); i < count; i++)
        add_client_id(op, iam__get_member(op, "ClientIDList", i, NULL));
    iam_reply_text(op->reply, "OpenIDConnectProviderArn", op->arn);
    iam__write_tags(op, op->edit);
    return iam__set_thumbprints(op);
}

static void write_texts(struct iam__op *op, const char *element, char *const *texts, size_t count) {
    iam_reply_open(op->reply, element);
    for (size_t i = 0; i < count; i++)
        iam_reply_text(op->reply, "member", texts[i]);
    iam_reply_close(op->reply, element);
}

bool iam__get_provider(struct iam__op *op) {
    const Tercet__Pb__IamEntity *r = op->subject->record;
    iam_reply_text(op->reply, "Url", r->name);
    iam_reply_time(op->reply, "CreateDate", r->created_ms);
    write_texts(op, "ClientIDList", r->client_ids, r->n_client_ids);
    write_texts(op, "ThumbprintList", r->thumbprints, r->n_thumbprints);
    iam__write_tags(op, r);
    return true;
}

static void write_arn(struct iam__op *op, const void *arn) {
    iam_reply_text(op->reply, "Arn", arn);
}

bool iam__list_providers(struct iam__op *op) {
    struct iam_entities all = iam_list(op->account, IAM_PROVIDER);
    iam_reply_open(op->reply, "OpenIDConnectProviderList");
    for (size_t i = 0; i < all.count; i++)
        iam__write_member(op, write_arn, all.items[i]->arn);
    iam_reply_close(op->reply, "OpenIDConnectProviderList");
    return true;
}
