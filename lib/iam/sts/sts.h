/* The actions of the STS API: GetCallerIdentity, GetSessionToken, AssumeRole and
 * AssumeRoleWithWebIdentity.
 *
 * The module is pure. Actions read one snapshot and store nothing, so sessions can be renewed while
 * the system tables and the key service are unavailable.
 */
#ifndef TC_IAM_STS_STS_H
#define TC_IAM_STS_STS_H

#include "iam/form.h"
#include "iam/reply.h"
#include "iam/sts/token.h"

#define STS_GET_CALLER_IDENTITY "GetCallerIdentity"
#define STS_WEB_IDENTITY        "AssumeRoleWithWebIdentity"

/* The claims of a verified web identity token. */
struct sts_web_identity {
    struct tc_slice subject;
    struct tc_slice audience; /* the client id that matched: azp, or else one of aud */
    struct policy_values original_audiences; /* aud */
};

struct sts_call {
    const struct form *form; /* must have an Action */
    struct tc_arena *arena;  /* without a limit */
    struct iam_origin origin;
    const struct iam_caller *caller; /* NULL for the root user; the provider of a web identity */
    struct tc_slice key_id;          /* that signed the request */
    struct sts_web_identity web;
    /* GetCallerIdentity does not need the following fields. */
    const struct iam_account *account;
    uint32_t change_count;
    const struct crypto_ring *ring; /* NULL if it is unavailable */
    struct crypto_random *random;
};

/* What the audit log needs. The slices point into the call's arena, and may be empty. */
struct sts_report {
    struct tc_slice resource;
    struct tc_slice issued_key_id;
    struct tc_slice denial; /* more detailed than the reply, which hides whether a role exists */
};

/* Validate the action and its parameters. On failure, fail the reply and return false. */
bool sts_check(const struct form *form, struct iam_reply *reply);
/* Run an action that has passed sts_check. */
struct sts_report sts_run(const struct sts_call *call, struct iam_reply *reply);

#endif
