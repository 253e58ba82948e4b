/* Web identity: verification of OpenID Connect tokens, and a cache of their issuers' keys.
 *
 * A token is a JWT (RFC 7519) that is signed with RS256 or ES256. The caller parses it, finds the
 * registered provider whose URL is the token's issuer, and verifies the token for that provider.
 * Keys are therefore fetched only from registered issuers, and never from a URL in a token.
 *
 * The signatures are checked by OpenSSL directly. Debian's libjwt cannot read key sets, and cjose,
 * José and Rhonabwy would expose a second JSON parser and many unwanted algorithms to
 * unauthenticated clients in order to save two calls.
 */
#ifndef TC_IAM_WEBID_WEBID_H
#define TC_IAM_WEBID_WEBID_H

#include "base/arena.h"
#include "base/err.h"

enum {
    WEBID_TOKEN_BYTES_MAX = 20000,
    WEBID_AUDIENCES_MAX = 16,
    WEBID_CLOCK_SKEW_S = 60, /* a token may begin this far in the future */
    WEBID_MESSAGE_BYTES = 512,
};

/* The comments name the error codes of STS. */
enum webid_result {
    WEBID_OK,
    WEBID_INVALID,     /* InvalidIdentityToken */
    WEBID_EXPIRED,     /* ExpiredTokenException */
    WEBID_UNREACHABLE, /* IDPCommunicationError */
};

struct webid_diag {
    const char *message; /* a constant for the client; set unless the result is WEBID_OK */
    /* For the operator's log: why loading the keys failed during this call, or empty. It may be set
     * with WEBID_OK, because cached keys remain in use. */
    char problem[WEBID_MESSAGE_BYTES];
};

enum webid_algorithm {
    WEBID_RS256,
    WEBID_ES256,
};

/* No field can be trusted until webid_verify has succeeded. The claims have no control
 * characters. */
struct webid_token {
    struct tc_slice issuer; /* with "https://" */
    struct tc_slice subject;
    struct tc_slice audiences[WEBID_AUDIENCES_MAX];
    size_t audience_count;
    struct tc_slice authorized_party; /* azp; may be empty */
    uint64_t not_before_s;
    uint64_t expires_s;
    enum webid_algorithm algorithm;
    struct tc_slice key_id; /* may be empty */
    struct tc_slice signed_part;
    struct tc_slice signature;
};

/* Parse a token, ignoring white space around it. The result points into `text` and the arena. */
TC_MUST_USE enum webid_result webid_parse(struct tc_slice text, struct tc_arena *arena,
                                          struct webid_token *ret_token,
                                          struct webid_diag *ret_diag);

/* The keys of all issuers. Any number of threads may use one instance. */
struct webid;

/* `sources` says how to get the keys of issuers that need more than public discovery. It is empty,
 * or a comma-separated list of ISSUER-URL;NAME=VALUE;... with these names:
 *    keys-file   a file with the key set (JWKS); the issuer is never contacted
 *    keys-url    where to fetch the key set, instead of discovering its URL
 *    ca-file     the certificate authorities to trust, instead of the system's
 *    token-file  a bearer token; sent only to the host and port of the issuer or of keys-url
 * Files are read again for each refresh.
 *    Errors  TC_EINVAL  the list or one of its files is unusable; see ret_diag->problem */
TC_MUST_USE tc_err webid_new(const char *sources, struct webid **ret_webid,
                             struct webid_diag *ret_diag);
void webid_free(struct webid *webid);

/* What a token must match. */
struct webid_expected {
    struct tc_slice issuer;           /* the registered provider's URL, with "https://" */
    const struct tc_slice *audiences; /* its client ids */
    size_t audience_count;
    /* SHA-1 digests in hex, without separators. If the issuer's server presents such a certificate,
     * it is trusted like a certificate authority, unless ca-file or token-file is set. */
    struct tc_slice thumbprints;
    uint64_t wall_s; /* seconds since 1970 */
    uint64_t now_ns; /* monotonic */
};

enum {
    WEBID_REFRESH_S = 300,
    WEBID_RETRY_S = 10,
    WEBID_KEYS_AGE_MAX_S = 24 * 3600,
    WEBID_FETCH_TIMEOUT_MS = 2000, /* for each of at most two requests */
};

/* Check the token's issuer, audience, lifetime and signature, and return the audience that matched.
 * As in AWS STS, an authorized party takes the place of the token's audiences.
 *
 * The call loads the issuer's keys if they are older than WEBID_REFRESH_S or do not verify the
 * token, but at most once in WEBID_RETRY_S for each issuer. Loading blocks, so do not call
 * this on a thread that serves other requests. The cached keys remain in use while another thread
 * loads, and if loading fails, until they are WEBID_KEYS_AGE_MAX_S old. */
TC_MUST_USE enum webid_result webid_verify(struct webid *webid, const struct webid_token *token,
                                           const struct webid_expected *expected,
                                           struct tc_slice *ret_audience,
                                           struct webid_diag *ret_diag);

#endif
