/* The authenticated caller of a request, and the decision whether it may perform an action.
 *
 * The module does no I/O. A caller holds a reference to its snapshot
 * and copies its other arguments. Several threads may make decisions for it at the same time.
 */
#ifndef TC_IAM_CALLER_H
#define TC_IAM_CALLER_H

#include "iam/account.h"

/* A context key and its values. The name ignores case. */
struct iam_context_key {
    struct tc_slice name;
    struct policy_values values;
};

struct iam_caller {
    struct iam_account *account;
    struct policy_caller principal;     /* its slices are NUL-terminated */
    const struct iam_entity *entity;    /* the user, role or provider; NULL for the root user */
    struct policy_set policies;         /* identity, boundary and session */
    const struct iam_context_key *keys; /* of a session */
    size_t key_count;
    uint64_t issued_ms; /* of a session */
    /* If set, every decision appends a description of itself here (explain.h). */
    struct tc_buf *explanation;
    struct iam_narrowed *narrowed; /* NULL unless narrowing is enabled */
    struct tc_arena arena;
};

/* What a session token says about its holder. */
struct iam_session {
    struct tc_slice entity_id; /* of a role or a user */
    struct tc_slice name;      /* RoleSessionName; empty for a user */
    uint64_t issued_ms;
    struct tc_slice policy;  /* the inline session policy; may be empty */
    char *const *policy_ids; /* managed session policies; a deleted one allows nothing */
    size_t policy_id_count;
    /* For example ISSUER:sub, aws:FederatedProvider and aws:PrincipalTag/KEY. These keys take
     * precedence over all others. */
    const struct iam_context_key *keys;
    size_t key_count;
};

/* `entity` is a user, or NULL for the root user, or the provider of a web identity token. */
struct iam_caller *iam_caller_new(struct iam_account *account, const struct iam_entity *entity);
/* Return NULL if the entity has been deleted or the session policy is malformed. */
struct iam_caller *iam_caller_new_session(struct iam_account *account,
                                          const struct iam_session *session);
/* Make repeated decisions about the same action and resource faster. Conditions are still evaluated
 * for every request. The caller's policies must not be changed afterwards. */
void iam_caller_enable_narrowing(struct iam_caller *caller);
/* NULL is a no-op. */
void iam_caller_free(struct iam_caller *caller);

/* When and how a request arrived. An empty slice makes its context key absent. */
struct iam_origin {
    uint64_t now_ms; /* wall clock */
    struct tc_slice source_ip;
    bool is_secure;
    struct tc_slice region;
    struct tc_slice user_agent;
};

struct iam_request {
    struct tc_slice action;   /* "dynamodb:GetItem" */
    struct tc_slice resource; /* an ARN, or "*" */
    bool is_prefix;           /* as in struct policy_request */
    struct iam_origin origin;
    struct policy_list resource_policy;
    struct policy_list trust_policy;
    /* The keys of the service, and aws:ResourceTag/KEY, aws:RequestTag/KEY and aws:TagKeys, come
     * from this list or from the function. Both are optional. */
    const struct iam_context_key *keys;
    size_t key_count;
    policy_context_fn context;
    void *user;
    uint64_t *steps; /* as in struct policy_request */
};

/* Decide a request, adding the global aws:* keys of the caller and the origin to its context.
 *   caller   NULL means the root user
 *   denial   receives IAM's message if the request is denied; may be NULL */
struct policy_decision iam_decide(const struct iam_caller *caller,
                                  const struct iam_request *request, struct tc_buf *denial);

#endif
