/* The actions of the IAM API, as functions from a snapshot and a request to a reply and at most one
 * changed record.
 *
 * The module does no I/O. An action validates its parameters, authorizes the caller, and only then
 * reveals whether an entity exists. The change is valid only for the caller's snapshot: commit it
 * with a compare-and-swap on the account's version before sending the reply, and after a lost race
 * run the action again with a new caller.
 */
#ifndef TC_IAM_ACTIONS_H
#define TC_IAM_ACTIONS_H

#include "iam/caller.h"
#include "iam/form.h"
#include "iam/reply.h"

struct iam_call {
    const struct iam_caller *caller; /* never NULL */
    const struct form *form;         /* including Action and Version */
    struct iam_origin origin;
    struct crypto_random *random;
    const struct crypto_ring *ring; /* if NULL, CreateAccessKey fails with ServiceUnavailable */
};

struct iam_outcome {
    struct iam_reply reply;
    struct iam_record change; /* the name is empty if there is nothing to write */
    const char *resource;     /* the ARN for the audit log; empty if the request is invalid */
    struct tc_arena arena;
};

bool iam_action_exists(const char *action);
/* Return true if the action exists and may change the account. */
bool iam_action_writes(const char *action);

void iam_run(const struct iam_call *call, struct iam_outcome *ret_outcome);
void iam_outcome_deinit(struct iam_outcome *outcome);

#endif
