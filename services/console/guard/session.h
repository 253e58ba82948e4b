/* Sessions, which the browser stores in two parts. Neither part is of any use alone.
 *
 *   cookie      an encrypted blob (crypto/cipher.h), in base64, of the expiry time, the key id and
 *               the secret. Scripts cannot read it, but browsers send it to every port of the host.
 *   CSRF token  random text, a period, and the STS session token if there is one, because that may
 *               be too long for a cookie. It is the blob's authenticated context.
 *
 * The module is pure. Strings are allocated in the arena, which must have no limit. */
#ifndef TC_CONSOLE_GUARD_SESSION_H
#define TC_CONSOLE_GUARD_SESSION_H

#include "base/arena.h"
#include "crypto/ring.h"
#include "http/server/http_parser.h"

struct session {
    const char *key_id;
    const char *secret;
    const char *token; /* of temporary credentials, or NULL */
    uint64_t expires_ms;
};

/* Read the body of a sign-in request. Returns NULL, or a sentence that says what is wrong. */
const char *session_parse_credentials(struct tc_slice body, struct tc_arena *arena,
                                      struct session *ret_session);
/* Write the two parts to empty buffers. */
void session_encrypt(const struct session *s, const struct crypto_ring *ring,
                     struct crypto_random *random, struct tc_buf *ret_cookie,
                     struct tc_buf *ret_csrf_token);
/* Return true if the request has both parts of a session that has not expired. */
bool session_of_request(const struct http_head *head, const struct crypto_ring *ring,
                        uint64_t now_ms, struct tc_arena *arena, struct session *ret_session);
/* Return true if `keys` is a valid list (http/sigv4/key_list.h) that has the session's key. The
 * time taken does not depend on how much of a secret matches. */
bool session_is_listed(const struct session *s, struct tc_slice keys);
/* Append the Set-Cookie line for the response to `head`. An empty `cookie` deletes it. */
void session_set_cookie(const struct http_head *head, struct tc_slice cookie, bool is_secure,
                        struct tc_buf *headers);

#endif
