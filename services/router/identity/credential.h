/* A credential: an access key or a session, resolved against one view. It is immutable and
 * reference-counted, so many requests can share it. The module does no I/O. */
#ifndef TC_ROUTER_IDENTITY_CREDENTIAL_H
#define TC_ROUTER_IDENTITY_CREDENTIAL_H

#include "iam/sts/token.h"
#include "router/identity/view.h"

enum {
    /* An older view may lack new keys, so it cannot tell that a key is invalid. */
    IDENTITY_FRESH_MS = 10000,
};

enum identity_verdict {
    IDENTITY_VALID,
    IDENTITY_INVALID,
    IDENTITY_EXPIRED,
    IDENTITY_UNDECIDED, /* this router cannot tell yet, so the client should retry */
};

/* What a request presents, and when. */
struct identity_claim {
    struct tc_slice key_id;
    struct tc_slice token;
    uint64_t now_ms; /* cluster time */
    uint64_t view_age_ms;
};

struct identity_credential {
    _Atomic int refs;
    struct tc_slice key_id;
    struct tc_slice token; /* empty for an access key */
    struct tc_slice secret;
    uint64_t expires_ms;
    struct iam_caller *caller;
    struct tc_arena arena;
};

/* Return true if the id has the form of those that IAM or STS issue. */
bool identity_key_is_issued(struct tc_slice key_id);
/* *ret_credential is set only with IDENTITY_VALID. */
enum identity_verdict identity_credential_new(const struct identity_view *view,
                                              const struct identity_claim *claim,
                                              struct identity_credential **ret_credential);
/* NULL is a no-op. */
void identity_credential_unref(struct identity_credential *c);

#endif
