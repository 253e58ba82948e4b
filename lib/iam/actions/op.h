/* One IAM action in progress. This header is private to lib/iam/actions.
 *
 * run.c finds the action in table.c, validates its parameters, finds its subject and authorizes the
 * caller. The action's handler then writes the reply and edits a copy of the subject's record. A
 * function that returns false or NULL has failed the reply, unless its comment says otherwise.
 */
#ifndef TC_IAM_OP_H
#define TC_IAM_OP_H

#include "iam/actions.h"
#include "iam/iam_private.h"

#define IAM__URL_SCHEME "https://"

enum {
    IAM__PAGE_ROWS_DEFAULT = 100,
    IAM__TAG_COUNT_MAX = 50,
    IAM__CLIENT_ID_COUNT_MAX = 100,
    IAM__SESSION_S_DEFAULT = 3600,
};

enum iam__flag {
    IAM__EDITS = 1 << 0,     /* changes or deletes the subject */
    IAM__CREATES = 1 << 1,   /* the subject must not exist */
    IAM__LISTS = 1 << 2,     /* has no subject; is authorized on the path prefix, or on "*" */
    IAM__SIMULATES = 1 << 3, /* has no subject; the handler authorizes the caller */
    IAM__SELF = 1 << 4,      /* without UserName, the subject is the caller */
    IAM__PAGED = 1 << 5,     /* accepts Marker and MaxItems */
    IAM__BOUNDARY = 1 << 6,  /* has the context key iam:PermissionsBoundary */
};

struct iam__op;
typedef bool iam__handler(struct iam__op *op);

struct iam__action {
    const char *name; /* "*" stands for the title of each of the kinds */
    unsigned kinds;   /* a bit for each enum iam_kind */
    unsigned flags;
    iam__handler *handle;
    /* Parameters, separated by spaces, apart from the one that names the subject. */
    const char *required;
    const char *optional;
    const char *element; /* the XML element of the list, if several actions share a handler */
};

struct iam__op {
    const struct iam_call *call;
    const struct iam_account *account;
    const struct iam__action *action;
    enum iam_kind kind;               /* IAM_KIND_COUNT if the action concerns no kind */
    const char *arn;                  /* of the subject, even if it does not exist */
    const struct iam_entity *subject; /* NULL if it does not exist */
    Tercet__Pb__IamEntity *edit;      /* the record to store; set it to NULL to delete it */
    struct iam_entity *edited;        /* see iam__edited */
    struct tc_buf rows;               /* the list that iam__page divides */
    size_t page_rows_max;             /* if not 0, a limit in addition to MaxItems */
    struct iam_reply *reply;
    struct tc_arena *arena;
};

/* Append to and remove from a repeated field of op->edit. */
#define IAM__APPEND(op, field, item)                                                               \
    ((op)->edit->field =                                                                           \
         proto_arena_grow((op)->arena, (op)->edit->field, (op)->edit->n_##field, sizeof(void *)),  \
     (op)->edit->field[(op)->edit->n_##field++] = (item))
#define IAM__REMOVE(op, field, index)                                                              \
    ((op)->edit->field[index] = (op)->edit->field[--(op)->edit->n_##field])

/* table.c: return NULL, without failing anything, if there is no such action. */
const struct iam__action *iam__action_find(const char *name, enum iam_kind *ret_kind);

/* parameters.c. The getters return NULL or `fallback` for an absent parameter. Their results are
 * not const only because protobuf-c's fields are not. */
const char *iam__subject_parameter(const struct iam__op *op);
bool iam__validate(struct iam__op *op);
char *iam__get(const struct iam__op *op, const char *name);
char *iam__get_or(const struct iam__op *op, const char *name, const char *fallback);
char *iam__get_member(const struct iam__op *op, const char *list, size_t index, const char *field);
size_t iam__get_count(const struct iam__op *op, const char *list);
struct policy_values iam__get_values(const struct iam__op *op, const char *list, const char *field);
uint32_t iam__get_number(const struct iam__op *op, const char *name, uint32_t fallback);
bool iam__get_is(const struct iam__op *op, const char *name, const char *value);

/* authorize.c: require iam:ACTION on `arn`. A denial names the resource as `shown`, which must come
 * from the request, because the path in an ARN would reveal that the entity exists. */
bool iam__authorize(struct iam__op *op, const char *action, const char *arn, const char *shown);

/* op.c */
bool iam__not_found(struct iam__op *op, const char *what, const char *name);
/* Fail with LimitExceeded if `amount` exceeds `max`. */
bool iam__check_quota(struct iam__op *op, const char *quota, size_t amount, size_t max);
/* Return the entity with the name or ARN in a parameter. */
const struct iam_entity *iam__require(struct iam__op *op, enum iam_kind kind,
                                      const char *parameter);
/* Like iam__require, but from the name or ARN itself, and without failing the reply. */
const struct iam_entity *iam__look_up(const struct iam__op *op, enum iam_kind kind,
                                      const char *name);
const struct policy *iam__compile(struct iam__op *op, const char *document, enum policy_kind kind);
/* Return a parameter without its byte order mark, which SDKs could not parse in a reply. */
char *iam__get_document(const struct iam__op *op, const char *name);
/* Return the size that quotas count, which excludes white space. */
size_t iam__document_size(const char *document);
/* Return the title of the action's kind between two other words, as in "NewUserName". */
const char *iam__titled(const struct iam__op *op, const char *before, const char *after);
/* Return `prefix` followed by random characters. The alphabet's length is a power of two. */
char *iam__random_text(struct iam__op *op, const char *prefix, size_t len, const char *alphabet);
char *iam__random_id(struct iam__op *op, const char *prefix, size_t len);
/* Return the index of `text`, or -1. */
ptrdiff_t iam__index_of(char *const *texts, size_t count, const char *text);

/* page.c. Add all rows of a list, in any order, and then write the requested page. */
struct iam__row {
    const char *key; /* unique; determines the order */
    const void *item;
};

struct iam__rows {
    const struct iam__row *rows;
    size_t count;
};

typedef void iam__write_fn(struct iam__op *op, const void *item);

void iam__add_row(struct iam__op *op, const char *key, const void *item);
bool iam__has_path_prefix(const struct iam__op *op, const struct iam_entity *entity);
/* Add a row for an entity, unless it is NULL or outside the request's PathPrefix. */
void iam__add_entity(struct iam__op *op, const struct iam_entity *entity);
/* Write IsTruncated and Marker, and return the rows of the page. */
struct iam__rows iam__page(struct iam__op *op);
void iam__write_member(struct iam__op *op, iam__write_fn *write, const void *item);
/* Write the page as a list, and return true. If `write` is NULL, the members are the keys. */
bool iam__write_page(struct iam__op *op, const char *element, iam__write_fn *write);

/* entities.c: what users, groups and roles have in common */
iam__handler iam__create, iam__describe, iam__list, iam__rename, iam__delete;
iam__handler iam__list_nothing, iam__no_login_profile;
bool iam__check_name_free(struct iam__op *op, const char *name);
bool iam__delete_conflict(struct iam__op *op, const char *remedy);
/* Write an entity's name and id, or everything that lists show of it. */
iam__write_fn iam__write_name, iam__write_summary;

/* run.c: return op->edit as an entity. Call it only after the last edit. */
const struct iam_entity *iam__edited(struct iam__op *op);

/* roles.c */
iam__handler iam__create_role, iam__update_role, iam__update_role_description, iam__update_trust;
void iam__write_role_settings(struct iam__op *op, const struct iam_entity *role);

/* groups.c */
iam__handler iam__get_group, iam__delete_group, iam__list_user_groups;
iam__handler iam__add_member, iam__remove_member;

/* keys.c */
iam__handler iam__create_key, iam__update_key, iam__delete_key, iam__list_keys;

/* documents.c: inline policies and the versions of managed policies */
iam__handler iam__put_inline, iam__get_inline, iam__delete_document, iam__list_inline;
iam__handler iam__create_version, iam__get_version, iam__list_versions;
iam__handler iam__set_default_version;
const Tercet__Pb__IamDocument *iam__add_version(struct iam__op *op);

/* policies.c */
iam__handler iam__create_policy, iam__get_policy, iam__delete_policy, iam__list_policies;

/* attachments.c */
iam__handler iam__attach, iam__detach, iam__list_attached, iam__list_policy_entities;
iam__handler iam__put_boundary, iam__delete_boundary;
/* Return true if the request's PolicyUsageFilter admits one of these uses of a policy. */
bool iam__usage_matches(const struct iam__op *op, bool is_attached, bool is_boundary);

/* tags.c */
iam__handler iam__tag, iam__untag, iam__list_tags;
void iam__write_tags(struct iam__op *op, const Tercet__Pb__IamEntity *record);

/* providers.c */
iam__handler iam__create_provider, iam__get_provider, iam__list_providers;
iam__handler iam__add_client_id, iam__remove_client_id, iam__set_thumbprints;

/* impersonate.c: like iam_caller_simulate. It sets the subject. */
struct iam_caller *iam__impersonate(struct iam__op *op, const char *principal);

/* simulate.c */
iam__handler iam__simulate_principal, iam__simulate_custom;

#endif
