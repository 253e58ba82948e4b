/* How commands find the root key. Failures are reported on standard error. */
#ifndef TC_CLI_COMMON_ROOT_KEY_H
#define TC_CLI_COMMON_ROOT_KEY_H

#include "crypto/root.h"

#define CLI_ROOT_KEY_VARIABLE "TERCET_ROOT_KEY"
#define CLI_ROOT_KEY_HELP                                                                          \
    "Root keys, as in the daemons' --root-key. Default: $" CLI_ROOT_KEY_VARIABLE                   \
    ", or the keys that the cluster is configured with."

/* Open the root keys from the first of these sources that is neither NULL nor empty: the value of
 * --root-key, $TERCET_ROOT_KEY, a configuration file, and the directory of a local cluster.
 * *ret_root is NULL if there is no key. Free it with crypto_root_free. */
bool cli_root_key_open(const char *option, const char *config, const char *local_directory,
                       struct crypto_root **ret_root);

/* Append a list of URLs, with each relative path in it made absolute. */
void cli_root_key_make_absolute(const char *urls, struct tc_buf *ret_urls);

/* Create a key file that only the calling user can read. An existing file is never replaced. */
bool cli_root_key_generate(const char *path);

#endif
