/* Session tokens. A token is the session itself, encrypted with the identity ring, so issuing one
 * writes nothing. It names its role by unique id, and the role's current policies apply.
 *
 * The text is the base64 form of these bytes (docs/internals/formats/identities.md):
 *
 *   offset  size
 *        0     1  STS_TOKEN_VERSION
 *        1     4  the number of IAM changes that the issuing router had seen
 *        5     8  the time of issue, in milliseconds since 1970
 *       13        a blob (crypto/cipher.h) of the session, which also authenticates the above
 *
 * The module is pure. Arenas must have no limit.
 */
#ifndef TC_IAM_STS_TOKEN_H
#define TC_IAM_STS_TOKEN_H

#include "iam/caller.h"

#define STS_KEY_PREFIX  "TSIA"
#define STS_TOKEN_LABEL "session token"

enum {
    STS_TOKEN_VERSION = 1,
    STS_TOKEN_HEADER_BYTES = 13,
    STS_TOKEN_CHARS_MAX = 7680, /* many proxies limit a header line to 8 KiB */
    STS_POLICY_ARNS_MAX = 10,
    STS_CONTEXT_KEYS_MAX = 50,
    STS_SESSION_S_MAX = 36 * 3600,
};

struct sts_token {
    uint32_t change_count;
    uint32_t generation; /* of the key that encrypts it; set by sts_token_read */
    uint64_t expires_ms;
    struct tc_slice key_id;
    struct tc_slice secret;
    struct tc_slice parent_key_id; /* a user's session ends when this access key is revoked */
    struct iam_session session;    /* each context key has one value */
};

/* Append the token's text, which may exceed STS_TOKEN_CHARS_MAX. */
void sts_token_write(const struct sts_token *token, const struct crypto_ring *ring,
                     struct crypto_random *random, struct tc_buf *out);
/* Decrypt a token into the arena. It may have expired. `ring` may be NULL.
 *   Errors   TC_EINVAL  the text is not a token
 *            TC_EKEY    the ring does not decrypt it; only change_count and session.issued_ms are
 *                       set, and they are not authenticated */
TC_MUST_USE tc_err sts_token_read(struct tc_slice text, const struct crypto_ring *ring,
                                  struct tc_arena *arena, struct sts_token *ret_token);

/* Return a context key with one value. The slices are not copied. */
struct iam_context_key sts_context_key(struct tc_arena *arena, struct tc_slice name,
                                       struct tc_slice value);

#endif
