/* Explains decisions on behalf of another principal, for `tercet access explain`.
 *
 * Each decision for a caller whose `explanation` is set appends a JSON object to that buffer. The
 * objects are separated by commas:
 *
 *   {"Action": "dynamodb:GetItem", "Resource": ARN,
 *    "Decision": "allowed", "explicitDeny" or "implicitDeny",
 *    "PolicyType": the type of the deciding policy, or of the policies that lack an Allow,
 *    "Statements": [{"PolicyType", "Policy", "Number", "Sid", "Line", "Effect", "Text",
 *                    "Result": "decides", "matches", or the reason why it does not match}],
 *    "Context": [{"Key", "Values", "AnyValue" (only if true; see policy_any_value)}],
 *    "Warnings": [{"Policy", "Message"}]}
 *
 * Statements has those that cover the action, and Context has the keys that they looked up. The
 * module does no I/O.
 */
#ifndef TC_IAM_EXPLAIN_H
#define TC_IAM_EXPLAIN_H

#include "iam/caller.h"
#include "iam/reply.h"

/* Return a caller for another principal, if `asker` may simulate that principal. Otherwise fail the
 * reply and return NULL.
 *   principal  the ARN of a user, group, role or session or of the root user, or a short form:
 *              "user/NAME", "group/NAME", "role/NAME" or "root" */
struct iam_caller *iam_caller_simulate(const struct iam_caller *asker,
                                       const struct iam_origin *origin, struct tc_slice principal,
                                       struct iam_reply *reply);

#endif
