/* Key sets and their sources, shared by the files of this module. */
#ifndef TC_IAM_WEBID_WEBID_PRIVATE_H
#define TC_IAM_WEBID_WEBID_PRIVATE_H

#include "core/json/json_node.h"
#include "iam/webid/webid.h"

#include <openssl/types.h>

enum {
    WEBID__KEYS_MAX = 100, /* of one issuer, as in IAM */
    WEBID__DOCUMENT_BYTES_MAX = 512 * 1024,
};

static inline enum webid_result webid__reject(struct webid_diag *diag, enum webid_result result,
                                              const char *message) {
    diag->message = message;
    return result;
}

/* token.c */
/* Remove white space and a byte order mark from the content of a file. */
struct tc_slice webid__trim(struct tc_slice text);
/* Return true if the text is not empty and has no control characters. */
bool webid__is_printable(struct tc_slice text);
/* Decode base64url without padding. */
bool webid__decode(struct tc_slice text, struct tc_arena *arena, struct tc_slice *ret_bytes);

/* keys.c. A zeroed set is empty. */
struct webid_keys {
    struct webid_key {
        struct tc_buf id;
        enum webid_algorithm algorithm;
        EVP_PKEY *public_key;
    } items[WEBID__KEYS_MAX];
    size_t count;
};
/* Replace `keys` with those of a JWKS document (RFC 7517), skipping weak keys and those for other
 * algorithms or uses. If the document is not a key set, return false and change nothing. */
bool webid__keys_replace(struct webid_keys *keys, struct tc_slice document);
void webid__keys_deinit(struct webid_keys *keys);
bool webid__keys_verify(const struct webid_keys *keys, const struct webid_token *token);

/* source.c. The settings are those of webid_new, and are NULL if not given. */
struct webid_source {
    const char *issuer;
    const char *keys_file;
    const char *keys_url;
    const char *ca_file;
    const char *token_file;
    struct tc_buf thumbprints; /* from the latest webid_expected */
};
/* Parse one entry of the list, and check its files. The result points into `entry`. */
TC_MUST_USE tc_err webid__source_parse(char *entry, struct webid_source *ret_source,
                                       struct webid_diag *diag);
/* Read or fetch the document with the keys. This blocks. */
TC_MUST_USE tc_err webid__source_read(const struct webid_source *source, struct tc_buf *out,
                                      struct webid_diag *diag);
/* Replace the keys with those of the document. They are unchanged if it is not a key set. */
TC_MUST_USE tc_err webid__source_apply(const struct webid_source *source, struct tc_slice document,
                                       struct webid_keys *keys, struct webid_diag *diag);
/* Set diag->problem and return TC_EINVAL. */
TC_MUST_USE tc_err webid__problem(struct webid_diag *diag, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* fetch.c: get the key set over HTTPS. `bearer_token` may be empty. */
TC_MUST_USE tc_err webid__fetch(const struct webid_source *source, struct tc_slice bearer_token,
                                struct tc_buf *out, struct webid_diag *diag);

#endif
