/* Parses the URL of one root key. rootkey.h lists the forms. */
#ifndef TC_DAEMON_KEY_PROVIDERS_URL_H
#define TC_DAEMON_KEY_PROVIDERS_URL_H

#include "base/buf.h"

#define ROOTKEY_KMS_PREFIX "aws-kms:" /* followed by the ARN, in URLs and in names of keys */

enum {
    ROOTKEY_PART_BYTES = 1024,
    ROOTKEY_DECLARED_NAMES_BYTES_MAX = 4096,
    ROOTKEY_KMS_NAMES_BYTES = ROOTKEY_DECLARED_NAMES_BYTES_MAX + 1 + ROOTKEY_PART_BYTES,
};

enum rootkey_kind {
    ROOTKEY_DEVELOPMENT,
    ROOTKEY_FILE,
    ROOTKEY_RECOVERY,
    ROOTKEY_KMS,
    ROOTKEY_VAULT,
};

/* Absent parts are empty. */
struct rootkey_url {
    enum rootkey_kind kind;
    char key[ROOTKEY_PART_BYTES];      /* the path, the ARN, or MOUNT/KEY */
    char endpoint[ROOTKEY_PART_BYTES]; /* SCHEME://HOST[:PORT] */
    char region[ROOTKEY_PART_BYTES];   /* from the ARN */
    char ca[ROOTKEY_PART_BYTES];
    char credentials[ROOTKEY_PART_BYTES];
    char profile[ROOTKEY_PART_BYTES];
    char token_file[ROOTKEY_PART_BYTES];
    char vault_namespace[ROOTKEY_PART_BYTES];
};

/* Parse the first URL of a comma-separated list, and advance *list past it. On failure, append what
 * to change. The message does not quote the URL, which may be a key that was pasted by mistake. */
bool rootkey_url_next(struct tc_slice *list, struct rootkey_url *ret_url, struct tc_buf *ret_why);

/* List the KMS keys that tables may name (schema/kms_key.h), given the values of --root-key and
 * --kms-key-names. No key is opened. */
void rootkey_url_kms_names(const char *urls, const char *declared,
                           char ret_names[ROOTKEY_KMS_NAMES_BYTES]);

#endif
