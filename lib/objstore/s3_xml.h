/* s3_xml: parses S3's errors and listings, and finds single values in the responses of STS.
 *
 * The functions use expat and do no I/O. A document is rejected if it is truncated, has another
 * root element, has a DOCTYPE or has an overlong text. No part of a rejected page is returned.
 * Memory: a zeroed struct is valid, and s3_page_deinit frees it.
 */
#ifndef TC_OBJSTORE_S3_XML_H
#define TC_OBJSTORE_S3_XML_H

#include "base/buf.h"
#include "base/err.h"

enum {
    S3_CODE_BYTES = 64,
    S3_TEXT_BYTES = 256,
    S3_TOKEN_BYTES_MAX = 4096, /* for any text in a page; S3 keys have at most 1024 bytes */
};

/* An <Error> document. Missing fields are empty, and long ones are truncated. */
struct s3_error {
    char code[S3_CODE_BYTES];
    char message[S3_TEXT_BYTES];
    char region[S3_CODE_BYTES];
    char endpoint[S3_TEXT_BYTES]; /* in a redirect, the bucket's endpoint */
};

/* Parse the body, and return true if it is a complete <Error> document. */
bool s3_xml_error(struct tc_slice body, struct s3_error *ret_error);

/* Copy the text of the element `name`, at any depth and under any root. Return false unless there
 * is exactly one such element, and its text is not empty and fits. */
bool s3_xml_text(struct tc_slice body, const char *name, char *ret_text, size_t cap);

/* <ListBucketResult> of ListObjectsV2. */
struct s3_page {
    struct tc_buf keys; /* per key: u64 object size, key, NUL, ETag, NUL; see s3_page_next */
    size_t count;
    bool truncated;      /* more pages follow, even if this one is empty */
    struct tc_buf token; /* NUL-terminated continuation token; may be empty */
};

/* Parse a page. Its keys must ascend and begin with `prefix`. ret_page is set only on TC_OK, and
 * the caller must deinit it. On failure `why` describes the problem.
 *   Errors   TC_ECORRUPT  the body is not a listing, or is incomplete or inconsistent */
TC_MUST_USE tc_err s3_xml_page(struct tc_slice body, const char *prefix, struct s3_page *ret_page,
                               char why[S3_TEXT_BYTES]);
/* Return the key at *at and advance. Return false at the end. */
bool s3_page_next(const struct s3_page *p, size_t *at, const char **ret_key, uint64_t *ret_size);
/* Return the ETag, without quotes, of a key from s3_page_next. It may be empty. */
const char *s3_page_etag(const char *key);
void s3_page_deinit(struct s3_page *p);
/* Return true if the prefix has a control character that XML cannot represent. Its listing must be
 * requested with encoding-type=url, and s3_xml_page then decodes the keys. */
bool s3_xml_needs_encoding(const char *prefix);

#endif
