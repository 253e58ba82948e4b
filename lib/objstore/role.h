/* The temporary key of an IAM role, from STS for a web identity or from a container's agent. This
 * header is private to lib/objstore; other modules use credentials.h.
 *
 * The environment variables mean what they mean to the AWS SDKs. They are listed in
 * docs/operating/object-storage.md.
 */
#ifndef TC_OBJSTORE_ROLE_H
#define TC_OBJSTORE_ROLE_H

#include "base/buf.h"
#include "objstore/credentials.h"

#include <pthread.h>

/* ---- credentials.c */

/* Return an environment variable, or "" if it is not set. */
const char *role__variable(const struct objstore_credentials *c, const char *name);
/* Read a file of secrets into an empty buffer, which the caller wipes even after a failure. */
TC_MUST_USE tc_err role__read_file(struct tc_fs *fs, const char *path, struct tc_buf *ret_text);

/* ---- role_provider.c: the provider's address; no I/O */

enum role_kind {
    ROLE_NONE,
    ROLE_WEB_IDENTITY,
    ROLE_CONTAINER,
};

struct role_provider {
    enum role_kind kind;
    char url[2048];
    char host[256]; /* for messages, because the rest of the URL may be secret */
};

enum role_kind role__kind(const struct objstore_credentials *c);
/* Return NULL, or a description of what is wrong with the variables. `kind` is always set. */
const char *role__provider(const struct objstore_credentials *c, struct role_provider *ret);

/* ---- role_response.c: the provider's response; no I/O */

/* Parse a successful response. Return NULL, or the name of a missing or invalid field. */
const char *role__parse(enum role_kind kind, struct tc_slice body, struct archive_key *ret_key,
                        int64_t *ret_expiration_s);
/* Parse the output of a credential_process in the same way. The token may be absent, and so may the
 * expiration, which is then INT64_MAX. */
const char *role__parse_process(struct tc_slice output, struct archive_key *ret_key,
                                int64_t *ret_expiration_s);
/* Return true if the text contains the secret or a part of it. */
bool role__quotes(struct tc_slice text, struct tc_slice secret);
/* Append the code and message of an error response, unless they quote the request's `token`. */
void role__explain(enum role_kind kind, struct tc_slice body, struct tc_slice token,
                   struct tc_buf *why);

/* ---- role_fetch.c */

enum {
    ROLE_LIFETIME_MAX_S = 7 * 24 * 3600, /* keeps the arithmetic in nanoseconds from overflowing */
};

struct role_session {
    struct archive_key key;
    uint64_t lifetime_s; /* from the time of the response; positive */
};

/* Read the token and make one request. After a failure, `why` has the cause and no secret.
 *   Errors   TC_EAUTH  the variables or the token file are wrong, or the provider denies access
 *            TC_EUNAVAILABLE  any other failure */
TC_MUST_USE tc_err role__fetch(const struct objstore_credentials *c, struct role_session *ret,
                               struct tc_buf *why);

/* ---- role.c: the cache */

/* Any number of threads may share a role. The times are monotonic. */
struct objstore_role {
    pthread_mutex_t lock;
    pthread_cond_t fetched;
    bool fetching;
    struct archive_key key;
    uint64_t expires_ns; /* 0 before the first key */
    uint64_t last_fetch_ns;
    uint64_t next_fetch_ns;
    uint64_t backoff_ns;
    tc_err err; /* the result of the last fetch, which `why` describes */
    char why[OBJSTORE_CREDENTIALS_WHY_BYTES];
    objstore_renewal_reporter *report; /* may be NULL; called with the lock held */
    void *report_user;
    /* NULL: role__fetch. It may also return TC_EBUSY, and is then called again soon. */
    tc_err (*fetch)(const struct objstore_credentials *c, struct role_session *ret,
                    struct tc_buf *why);
    uint64_t rejected_pause_ns; /* between fetches while the key is rejected; 0: the default */
};

#define ROLE_INITIALIZER {.lock = PTHREAD_MUTEX_INITIALIZER, .fetched = PTHREAD_COND_INITIALIZER}

/* Copy the key of c->role to c->key, after renewing it if that is due. `rejected` means that a
 * server has rejected c->key. The errors are those of objstore_credentials_refresh. */
TC_MUST_USE tc_err role__update(struct objstore_credentials *c, bool rejected);

#endif
