/* An immutable snapshot of the account's users, groups, roles, managed policies and OpenID Connect
 * providers, with their policies compiled and the secrets of their access keys decrypted.
 *
 * The module does no I/O. Any thread may read a snapshot and take or drop a reference. A changed
 * snapshot shares the unchanged entities with its predecessor, so applying a change compiles one
 * entity and copies the indexes. Lookups are binary searches. Their results are valid
 * for as long as the snapshot is.
 */
#ifndef TC_IAM_ACCOUNT_H
#define TC_IAM_ACCOUNT_H

#include "iam/entity.h"

struct iam_account;

/* A stored entity. Its name is the unique id, and its data is a packed IamEntity. */
struct iam_record {
    struct tc_slice name;
    struct tc_slice data; /* empty: the entity is deleted */
};

struct iam_entities {
    const struct iam_entity *const *items;
    size_t count;
};

/* Return a snapshot that has only the AWS-managed policies. */
struct iam_account *iam_account_new(void);
/* Create a snapshot of `base` with the records added, replaced or deleted. If a name is repeated,
 * the last record wins. An access key that `ring` (may be NULL) cannot decrypt stays locked until
 * its record is applied again, so an outage of the key service does not delay revocations.
 *   Errors   TC_ECORRUPT  a record is invalid, or two entities have the same name or access key */
TC_MUST_USE tc_err iam_account_apply(const struct iam_account *base,
                                     const struct iam_record *records, size_t count,
                                     const struct crypto_ring *ring,
                                     struct iam_account **ret_account);
size_t iam_account_locked_keys(const struct iam_account *account);
struct iam_account *iam_account_ref(struct iam_account *account);
/* NULL is a no-op. */
void iam_account_unref(struct iam_account *account);

/* These functions return NULL if there is no such entity. Names ignore case, and ARNs do not. The
 * name of a provider is its URL without "https://". Only its ARN or id finds an AWS-managed
 * policy. */
const struct iam_entity *iam_find_id(const struct iam_account *account, struct tc_slice id);
const struct iam_entity *iam_find_name(const struct iam_account *account, enum iam_kind kind,
                                       struct tc_slice name);
const struct iam_entity *iam_find_arn(const struct iam_account *account, enum iam_kind kind,
                                      struct tc_slice arn);
/* Return NULL if the key does not exist or is inactive. */
const struct iam_key *iam_find_key(const struct iam_account *account, struct tc_slice key_id);

/* Return the entities of one kind, in the order of their sort keys. */
struct iam_entities iam_list(const struct iam_account *account, enum iam_kind kind);

/* Append the document of a resource or trust policy in the form in which it is stored, with unique
 * ids in place of the ARNs of users, roles and sessions.
 *   Errors   TC_EINVAL  a principal does not exist; ret_diag says which */
TC_MUST_USE tc_err iam_bind_principals(const struct iam_account *account,
                                       const struct policy *policy, struct tc_buf *out,
                                       struct policy_diag *ret_diag);
/* Append a stored document with the ARNs restored. A deleted principal stays an id.
 *   Errors   TC_EINVAL  the document names another account */
TC_MUST_USE tc_err iam_show_principals(const struct iam_account *account,
                                       const struct policy *policy, struct tc_buf *out);

#endif
