/* s3_xml: what S3 says in XML: an error, or one page of a listing.
 *
 * Pure; parsed by expat. A document counts only when it is whole: what was cut off, has another
 * root, a document type or too long a text is none. Nothing is given of a page that is not whole.
 * Memory: a zeroed struct is valid; s3_page_deinit frees.
 */
#ifndef TC_OBJSTORE_S3_XML_H
#define TC_OBJSTORE_S3_XML_H

#include "base/buf.h"
#include "base/err.h"

enum {
    S3_CODE_BYTES = 64,
    S3_TEXT_BYTES = 256,
    S3_TOKEN_BYTES_MAX = 4096, /* of any one text of a page; keys are at most 1024 by S3's rules */
};

/* <Error>: texts are "" where it does not say, and cut to their room. */
struct s3_error {
    char code[S3_CODE_BYTES];
    char message[S3_TEXT_BYTES];
    char region[S3_CODE_BYTES];
    char endpoint[S3_TEXT_BYTES]; /* where the bucket is, of a redirect */
};

/* Is body a whole <Error>? */
bool s3_xml_error(struct tc_slice body, struct s3_error *ret_error);

/* <ListBucketResult> of ListObjectsV2. */
struct s3_page {
    struct tc_buf keys; /* each: u64 size, its bytes, a zero; s3_page_next walks them */
    size_t count;
    bool truncated;      /* there is more, however many keys this page has: none, too */
    struct tc_buf token; /* where to go on, zero-ended; empty: not said */
};

/* prefix: what was asked for; every key must begin with it, and keys rise.
 *   ret_page  filled on TC_OK only; deinit it
 *   why       what is wrong, for people; S3_TEXT_BYTES
 *   Errors    TC_ECORRUPT  it is not such a page, not whole, or contradicts itself */
TC_MUST_USE tc_err s3_xml_page(struct tc_slice body, const char *prefix, struct s3_page *ret_page,
                               char why[S3_TEXT_BYTES]);
/* The next key from *at on, which moves behind it; false at the end. */
bool s3_page_next(const struct s3_page *p, size_t *at, const char **ret_key, uint64_t *ret_size);
void s3_page_deinit(struct s3_page *p);

#endif
