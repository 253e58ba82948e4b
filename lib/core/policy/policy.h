/* IAM policies: validation, compilation and evaluation within one account.
 *
 * The module does no I/O. A compiled policy is immutable, so any number of threads may evaluate it
 * concurrently. docs/reference/policies.md describes the language.
 *
 * Evaluation follows IAM:
 *    1. A matching Deny in any policy denies the request.
 *    2. A trust policy, if there is one, must allow the request.
 *    3. The root user is allowed.
 *    4. A resource or trust policy that allows the user or the session itself is sufficient.
 *    5. Otherwise an identity policy must allow the request, unless the resource or trust policy
 *       allows the session's role. The boundary and the session policies must also allow it.
 * A statement that names only the account satisfies step 2, but grants nothing.
 */
#ifndef TC_CORE_POLICY_H
#define TC_CORE_POLICY_H

#include "base/arena.h"
#include "base/ascii.h"
#include "base/buf.h"
#include "base/err.h"

enum {
    POLICY_DOCUMENT_BYTES_MAX = 128 * 1024, /* callers apply the lower limit of each kind */
    POLICY_MESSAGE_BYTES = 320,
    POLICY_STEPS_MAX = 10 * 1000 * 1000, /* a step is about one comparison of short texts */
};

/* Identity, boundary and session policies have the same grammar, so a policy that was compiled as
 * one of them can be evaluated as any of them. */
enum policy_kind {
    POLICY_IDENTITY,
    POLICY_BOUNDARY,
    POLICY_SESSION,
    POLICY_RESOURCE,
    POLICY_TRUST,
};

struct policy;

/* A message for the author of a document. It is valid UTF-8, and may quote the document. */
struct policy_diag {
    char message[POLICY_MESSAGE_BYTES];
};

/* Validate and compile a document. The result lives in the arena and does not refer to `document`.
 *    Errors  TC_EINVAL  the document is malformed; ret_diag (may be NULL) says why
 *            TC_ENOMEM  the arena is full */
TC_MUST_USE tc_err policy_compile(struct tc_slice document, enum policy_kind kind,
                                  struct tc_arena *arena, const struct policy **ret_policy,
                                  struct policy_diag *ret_diag);

/* Append a line for each condition that probably allows more than its author intends: a
 * ForAllValues in an Allow statement that also passes if the key is absent. Return their number. */
size_t policy_append_warnings(struct tc_buf *out, const struct policy *policy);

/* Append a valid document without the white space between its tokens. */
void policy_append_compact(struct tc_buf *out, struct tc_slice document);

/* Append the replacement for `principal` to `out`, or return false if the principal is invalid. */
typedef bool (*policy_principal_fn)(void *user, struct tc_slice principal, struct tc_buf *out);

/* Append the document of `policy`, with every user, role and session under "AWS" replaced by `map`.
 * "*" and the account stay as they are.
 *
 * As in IAM, a document is stored with unique ids in place of ARNs, so that a user or role that is
 * created again inherits nothing. It is shown with the ids mapped back where they still exist. The
 * id of a session is "ROLE-ID:SESSION-NAME".
 *    account  the only account that the document may name
 *    Errors   TC_EINVAL  another account is named, or `map` returned false; ret_diag may be NULL */
TC_MUST_USE tc_err policy_map_principals(const struct policy *policy, struct tc_slice account,
                                         policy_principal_fn map, void *user, struct tc_buf *out,
                                         struct policy_diag *ret_diag);

enum policy_caller_type {
    POLICY_CALLER_USER,
    POLICY_CALLER_SESSION,   /* an assumed role */
    POLICY_CALLER_FEDERATED, /* the holder of a web identity token; `arn` is the provider's */
    POLICY_CALLER_ROOT,
};

/* A Principal element matches a caller by ARN or by unique id. */
struct policy_caller {
    enum policy_caller_type type;
    struct tc_slice account;
    struct tc_slice arn;      /* of a session: arn:aws:sts::ACCOUNT:assumed-role/ROLE/NAME */
    struct tc_slice id;       /* aws:userid; of a session: "ROLE-ID:NAME" */
    struct tc_slice role_arn; /* sessions only */
};

/* The values of a context key, as text: numbers in decimal, booleans as "true" or "false", binary
 * in base64, and times in ISO 8601 or as seconds since 1970. */
struct policy_values {
    const struct tc_slice *items;
    size_t count; /* 0: the key is absent */
};

/* As `items`, with a count of 0: the request may involve any value. A condition on the key then
 * holds in a Deny and fails in an Allow, whatever its operator is. */
extern const struct tc_slice policy_any_value;

/* Return true if `text` is valid for an existing condition operator, such as "NumericEquals". */
bool policy_value_fits(const char *condition_operator, struct tc_slice text);

/* Return the values of `key`, which is in lower case, such as "aws:resourcetag/team". The values
 * must stay valid and unchanged until policy_evaluate returns. Only statements whose action and
 * principal match look up keys, and they may look up a key more than once. */
typedef struct policy_values (*policy_context_fn)(void *user, struct tc_slice key);

struct policy_request {
    const struct policy_caller *caller;
    struct tc_slice action;   /* "dynamodb:GetItem" */
    struct tc_slice resource; /* an ARN, or "*" if the action has no resource */
    /* `resource` ends in "*" and stands for all ARNs that begin that way. One pattern of an Allow
     * must cover all of them, and a Deny applies if it may match any. */
    bool is_prefix;
    policy_context_fn context;
    void *user;
    /* Counts the work, so that several calls share POLICY_STEPS_MAX. NULL: each has its own limit.
     */
    uint64_t *steps;
};

struct policy_ref {
    const struct policy *policy; /* NULL matches no request */
    const char *name;            /* identifies the policy to the caller; evaluation ignores it */
};

struct policy_list {
    const struct policy_ref *items;
    size_t count;
};

/* The policies that apply to a request. An empty boundary or session list imposes no limit. */
struct policy_set {
    struct policy_list identity; /* including those of the user's groups */
    struct policy_list boundary;
    struct policy_list session;
    struct policy_list resource;
    struct policy_list trust;
};

enum policy_verdict {
    POLICY_IMPLICIT_DENY,
    POLICY_EXPLICIT_DENY,
    POLICY_ALLOW,
};

/* A place in a document. Both numbers start at 1. */
struct policy_position {
    uint32_t line;
    uint32_t column;
};

struct policy_statement_info {
    uint32_t index;      /* from 0 */
    struct tc_slice sid; /* may be empty */
    struct tc_slice text;
    struct policy_position start;
    struct policy_position end;
};

struct policy_decision {
    enum policy_verdict verdict;
    enum policy_kind kind; /* of the deciding policy, or of the policies that lack an Allow */
    /* Both are NULL for an implicit deny, and when the caller is allowed as the root user. */
    const struct policy_ref *ref;
    const struct policy_statement_info *statement;
    bool is_too_costly; /* an implicit deny, because the evaluation exceeded POLICY_STEPS_MAX */
};

#define POLICY_TOO_COSTLY_TEXT                                                                     \
    "evaluating the policies takes too much work; send a smaller request, or use fewer wildcards " \
    "and values in the policies"

/* Decide a request. Matching a pattern takes at most its length times the length of the value. */
struct policy_decision policy_evaluate(const struct policy_set *set,
                                       const struct policy_request *request);

/* Return a set that decides every request for this action and resource as `set` does, but faster:
 * its identity, boundary and session policies lack the statements that cannot apply. The result
 * refers to `set`'s policies and to the arena. It equals `set` if the arena is too small. It must
 * not be used for a prefix or for an explanation. */
struct policy_set policy_narrow(const struct policy_set *set, struct tc_slice action,
                                struct tc_slice resource, struct tc_arena *arena);

/* Append IAM's message for a denied request: "User: ARN is not authorized to perform: ACTION on
 * resource: ARN because no identity-based policy allows the ACTION action". */
void policy_append_denial(struct tc_buf *out, const struct policy_request *request,
                          const struct policy_decision *decision);
/* Return the name that denials use, such as "identity-based policy" or "permissions boundary". */
const char *policy_kind_name(enum policy_kind kind);

/* The first element of a statement that does not match a request, in the order of the checks. */
enum policy_mismatch {
    POLICY_MATCHES,
    POLICY_MISMATCH_ACTION,
    POLICY_MISMATCH_PRINCIPAL,
    POLICY_MISMATCH_RESOURCE,
    POLICY_MISMATCH_CONDITION,
    POLICY_MISMATCH_UNKNOWN, /* the evaluation exceeded POLICY_STEPS_MAX */
};

struct policy_explanation {
    const struct policy_statement_info *statement;
    bool deny;
    enum policy_mismatch mismatch;
    struct tc_slice condition_operator; /* the condition that failed, as written */
    struct tc_slice condition_key;
};

size_t policy_statement_count(const struct policy *policy);
/* Return the size of the document, without the white space between its tokens. */
size_t policy_size(const struct policy *policy);
/* Report whether one statement of a policy in `set` applies to a request, and if not, why. */
struct policy_explanation policy_explain(const struct policy_set *set, const struct policy *policy,
                                         size_t index, const struct policy_request *request);

#endif
