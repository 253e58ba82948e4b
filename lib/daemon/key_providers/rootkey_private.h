/* Private declarations shared by the files of lib/daemon/key_providers. Every function that takes
 * `ret_why` appends the reason for a failure to it. */
#ifndef TC_DAEMON_KEY_PROVIDERS_ROOTKEY_PRIVATE_H
#define TC_DAEMON_KEY_PROVIDERS_ROOTKEY_PRIVATE_H

#include "daemon/key_providers/rootkey.h"
#include "daemon/key_providers/url.h"

/* ---- the providers, which return NULL on failure */

struct crypto_root_key *rootkey__open_file(const struct rootkey_url *url, struct tc_buf *ret_why);
struct crypto_root_key *rootkey__open_recovery(const struct rootkey_url *url,
                                               struct tc_buf *ret_why);
struct crypto_root_key *rootkey__open_kms(const struct rootkey_url *url);
struct crypto_root_key *rootkey__open_vault(const struct rootkey_url *url);

/* ---- file.c */

/* Read a small text file into an empty buffer, which the caller wipes. *ret_text is its content
 * without a byte order mark and surrounding white space. */
bool rootkey__read_text(const char *path, struct tc_buf *storage, struct tc_slice *ret_text,
                        struct tc_buf *ret_why);
/* Decode a key from hexadecimal digits or base64. */
bool rootkey__decode_key(struct tc_slice text, struct crypto_key *ret_key);

#endif
