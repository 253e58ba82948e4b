/* The policy documents of an entity: inline policies, and the versions of a managed policy. */
#include "iam/actions/op.h"

#include <stdlib.h>
#include <strings.h>

enum {
    VERSION_COUNT_MAX = 5,
    VERSION_BYTES_MAX = 6144,
};

/* For all inline policies of an entity together. */
static const size_t inline_bytes_max[IAM_KIND_COUNT] = {
    [IAM_USER] = 2048, [IAM_GROUP] = 5120, [IAM_ROLE] = 10240};

/* Return the index of the subject's document, or -1. */
static ptrdiff_t find_document(const struct iam__op *op, const char *name) {
    const Tercet__Pb__IamEntity *r = op->subject->record;
    for (size_t i = 0; i < r->n_documents; i++)
        if (strcasecmp(r->documents[i]->name, name) == 0)
            return (ptrdiff_t)i;
    return -1;
}

/* Return the index of the request's document, or fail and return -1. */
static ptrdiff_t require_document(struct iam__op *op) {
    bool is_version = op->kind == IAM_POLICY;
    const char *name = iam__get(op, is_version ? "VersionId" : "PolicyName");
    ptrdiff_t at = find_document(op, name);
    if (at < 0)
        iam__not_found(op, is_version ? "policy version" : "inline policy", name);
    return at;
}

static Tercet__Pb__IamDocument *add_document(struct iam__op *op, char *name) {
    Tercet__Pb__IamDocument *d = proto_arena_new(op->arena, &tercet__pb__iam_document__descriptor);
    d->name = name;
    d->text = iam__get_document(op, "PolicyDocument");
    d->created_ms = op->call->origin.now_ms;
    IAM__APPEND(op, documents, d);
    return iam__compile(op, d->text, POLICY_IDENTITY) ? d : NULL;
}

static bool is_default(const struct iam__op *op, const Tercet__Pb__IamDocument *d) {
    return strcmp(d->name, (op->edit ? op->edit : op->subject->record)->default_version) == 0;
}

bool iam__delete_document(struct iam__op *op) {
    ptrdiff_t at = require_document(op);
    if (at < 0)
        return false;
    if (is_default(op, op->edit->documents[at]))
        return iam_reply_fail(op->reply, IAM_DELETE_CONFLICT,
                              "Cannot delete the default version of a policy.");
    IAM__REMOVE(op, documents, at);
    return true;
}

bool iam__put_inline(struct iam__op *op) {
    char *name = iam__get(op, "PolicyName");
    ptrdiff_t old = find_document(op, name);
    if (old >= 0)
        IAM__REMOVE(op, documents, old);
    if (!add_document(op, name))
        return false;
    size_t size = 0;
    for (size_t i = 0; i < op->edit->n_documents; i++)
        size += iam__document_size(op->edit->documents[i]->text);
    return iam__check_quota(op, iam__titled(op, "", "PolicySize"), size,
                            inline_bytes_max[op->kind]);
}

bool iam__get_inline(struct iam__op *op) {
    ptrdiff_t at = require_document(op);
    if (at < 0)
        return false;
    const Tercet__Pb__IamEntity *r = op->subject->record;
    iam_reply_text(op->reply, iam__titled(op, "", "Name"), r->name);
    iam_reply_text(op->reply, "PolicyName", r->documents[at]->name);
    iam_reply_document(op->reply, "PolicyDocument", r->documents[at]->text);
    return true;
}

bool iam__list_inline(struct iam__op *op) {
    const Tercet__Pb__IamEntity *r = op->subject->record;
    for (size_t i = 0; i < r->n_documents; i++)
        iam__add_row(op, r->documents[i]->name, NULL);
    return iam__write_page(op, "PolicyNames", NULL);
}

const Tercet__Pb__IamDocument *iam__add_version(struct iam__op *op) {
    Tercet__Pb__IamEntity *r = op->edit;
    const Tercet__Pb__IamDocument *d =
        add_document(op, iam__format(op->arena, "v%u", ++r->last_version));
    if (!d || !iam__check_quota(op, "PolicySize", iam__document_size(d->text), VERSION_BYTES_MAX) ||
        !iam__check_quota(op, "VersionsPerPolicy", r->n_documents, VERSION_COUNT_MAX))
        return NULL;
    if (r->n_documents == 1 || iam__get_is(op, "SetAsDefault", "true"))
        r->default_version = d->name;
    return d;
}

static void write_version(struct iam__op *op, const void *item) {
    const Tercet__Pb__IamDocument *d = item;
    iam_reply_text(op->reply, "VersionId", d->name);
    iam_reply_bool(op->reply, "IsDefaultVersion", is_default(op, d));
    iam_reply_time(op->reply, "CreateDate", d->created_ms);
}

bool iam__create_version(struct iam__op *op) {
    const Tercet__Pb__IamDocument *d = iam__add_version(op);
    if (!d)
        return false;
    iam_reply_open(op->reply, "PolicyVersion");
    write_version(op, d);
    iam_reply_close(op->reply, "PolicyVersion");
    return true;
}

bool iam__get_version(struct iam__op *op) {
    ptrdiff_t at = require_document(op);
    if (at < 0)
        return false;
    const Tercet__Pb__IamDocument *d = op->subject->record->documents[at];
    iam_reply_open(op->reply, "PolicyVersion");
    write_version(op, d);
    iam_reply_document(op->reply, "Document", d->text);
    iam_reply_close(op->reply, "PolicyVersion");
    return true;
}

bool iam__set_default_version(struct iam__op *op) {
    ptrdiff_t at = require_document(op);
    if (at >= 0)
        op->edit->default_version = op->edit->documents[at]->name;
    return at >= 0;
}

/* The newest version comes first. */
bool iam__list_versions(struct iam__op *op) {
    const Tercet__Pb__IamEntity *r = op->subject->record;
    for (size_t i = 0; i < r->n_documents; i++) {
        const char *name = r->documents[i]->name;
        uint32_t number = (uint32_t)strtoul(name + strspn(name, "v"), NULL, 10);
        iam__add_row(op, iam__format(op->arena, "%010u", UINT32_MAX - number), r->documents[i]);
    }
    return iam__write_page(op, "Versions", write_version);
}
