/* What the providers for key services share: one HTTP POST with JSON in both directions. This
 * header is private to lib/daemon/key_providers.
 *
 * Calls are rare, so each has its own connection, and a key has no mutable state.
 */
#ifndef TC_DAEMON_KEY_PROVIDERS_SERVICE_H
#define TC_DAEMON_KEY_PROVIDERS_SERVICE_H

#include "base/arena.h"
#include "daemon/key_providers/rootkey_private.h"
#include "http/client/exchange.h"

enum {
    ROOTKEY__HTTP_OK = 200,
    ROOTKEY__HTTP_BAD_REQUEST = 400,
};

/* Allocate a key that remembers its URL. The caller sets the name, `wrap` and `unwrap`. */
struct crypto_root_key *rootkey__service_new(const struct rootkey_url *url);
const struct rootkey_url *rootkey__service_url(const struct crypto_root_key *k);

struct rootkey__call {
    const struct rootkey_url *url;
    struct tc_buf *why; /* receives the reason for a failure */
    struct http_exchange http;
    struct tc_buf request;
    struct tc_buf response;
    long status;
    struct tc_arena arena; /* strings of the response that contained escapes */
};

struct rootkey__call rootkey__call_begin(const struct crypto_root_key *k, struct tc_buf *ret_why);
/* Wipe and free the call's memory. */
void rootkey__call_end(struct rootkey__call *c);

/* These two return TC_EUNAVAILABLE on failure. A response with any status is a success. */
TC_MUST_USE tc_err rootkey__call_header(struct rootkey__call *c, struct tc_slice name,
                                        struct tc_slice value);
TC_MUST_USE tc_err rootkey__call_post(struct rootkey__call *c, const char *path);

/* Return the string at a path such as "data.plaintext" in the response, or the first string of an
 * array there. The result is empty if there is none. */
struct tc_slice rootkey__call_string(struct rootkey__call *c, const char *path);
/* Decode the key at `path`. Errors: TC_EUNAVAILABLE. */
TC_MUST_USE tc_err rootkey__call_key(struct rootkey__call *c, const char *path,
                                     struct crypto_key *ret_key);
/* Append the wrapped key at `path`. It stays text, because it is only ever sent back.
 * Errors: TC_EUNAVAILABLE. */
TC_MUST_USE tc_err rootkey__call_wrapped(struct rootkey__call *c, const char *path,
                                         struct tc_buf *ret_wrapped);
/* Explain an error response by its status and the strings at `paths`, which ends with NULL. */
void rootkey__call_explain(struct rootkey__call *c, const char *const *paths);

#endif
