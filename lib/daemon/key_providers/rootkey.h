/* Opens root keys by their URLs, as given in --root-key (docs/operating/encryption.md).
 *
 *   file:PATH
 *   aws-kms:ARN[?endpoint=URL][&ca=FILE][&credentials=FILE[&profile=NAME]]
 *   vault:MOUNT/KEY?endpoint=URL[&token-file=FILE][&namespace=NAME][&ca=FILE]
 *   recovery:PATH       a public key, which also wraps every ring, or its private key
 *   development
 *
 * URLs contain no secrets. Files with credentials or tokens are read again for every call.
 * Daemons use daemon/root_key/root_key.h instead of this header.
 */
#ifndef TC_DAEMON_KEY_PROVIDERS_ROOTKEY_H
#define TC_DAEMON_KEY_PROVIDERS_ROOTKEY_H

#include "crypto/root.h"
#include "daemon/key_providers/url.h"

/* Open a comma-separated list of URLs. This reads key files, but calls no key service. If `urls` is
 * NULL or empty, *ret_root is NULL. Free the root with crypto_root_free.
 *
 * Opening any key except the development key excludes the process's memory from core dumps.
 *
 *   Errors   TC_EINVAL  a URL or a file is unusable; ret_why says what to change */
TC_MUST_USE tc_err rootkey_open(const char *urls, struct crypto_root **ret_root,
                                struct tc_buf *ret_why);

/* Open a single key. Returns NULL on failure. */
struct crypto_root_key *rootkey_open_key(const struct rootkey_url *url, struct tc_buf *ret_why);

/* Open only the key at `index` of a list that rootkey_open has accepted. Returns NULL on failure.
 */
struct crypto_root_key *rootkey_reopen(const char *urls, size_t index, struct tc_buf *ret_why);

/* Check that the key can wrap and unwrap. `sample` is empty at first, and carries a wrapped value
 * from one probe to the next, which reveals a key that was replaced under the same name.
 * Errors: those of struct crypto_root_key. */
TC_MUST_USE tc_err rootkey_probe(const struct crypto_root_key *key, struct tc_buf *sample,
                                 struct tc_buf *ret_why);

/* Append the text of a new key file. Free the buffer with crypto_wipe_buf. */
void rootkey_generate(struct tc_buf *ret_text);

#endif
