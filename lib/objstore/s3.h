/* Internals of the S3 object store, shared by the s3*.c files: HTTP requests, the interpretation of
 * responses, redirects and retries. */
#ifndef TC_OBJSTORE_S3_H
#define TC_OBJSTORE_S3_H

#include "base/assert.h"
#include "base/prng.h"
#include "http/client/exchange.h"
#include "http/sigv4/sigv4.h"
#include "objstore/credentials.h"
#include "objstore/objstore.h"
#include "objstore/s3_xml.h"
#include "objstore/terms.h"

enum {
    S3_NAME_BYTES_MAX = 256,
    S3_HEADERS_MAX = 9,
    S3_QUERY_BYTES_MAX = 8192, /* includes a continuation token */
    S3_PATH_BYTES_MAX = 4096,  /* percent-encoding can triple a key's length */
    S3_WHY_BYTES_MAX = 768,
};

/* The destination of a request: the configured endpoint, or the target of a temporary redirect. */
struct s3_target {
    char scheme_host[S3_NAME_BYTES_MAX * 2]; /* http://host:port */
    char host[S3_NAME_BYTES_MAX * 2];        /* the Host header */
    char path[S3_PATH_BYTES_MAX];
    char query[S3_QUERY_BYTES_MAX]; /* encoded; "": none */
    char region[S3_CODE_BYTES];     /* the region in the signature */
};

struct s3_request {
    const char *method;
    const char *key;   /* "": the bucket itself */
    const char *query; /* encoded; "": none */
    struct tc_slice body;
    bool if_absent;
    const char *if_match; /* an ETag; may be NULL */
    bool has_range;
    uint64_t range_first;
    uint64_t range_last; /* inclusive */
    size_t response_bytes_max;
    /* For a listing: receives the parsed page. The request is retried if the page is invalid. */
    struct s3_page *page;
    const char *page_prefix;
};

struct s3_response {
    long status;
    uint64_t content_length;
    char crc32c[16]; /* the object's checksum in base64, from the server; may be empty */
    bool composite;  /* the checksum covers the checksums of a multipart upload's parts */
    bool has_etag;   /* S3 sends an ETag for every object, unlike other servers that return 200 */
    char etag[S3_NAME_BYTES_MAX];
    char location[S3_PATH_BYTES_MAX * 2];
    char bucket_region[S3_CODE_BYTES];
    char encryption[S3_CODE_BYTES]; /* the server-side encryption that was applied; may be empty */
    struct tc_buf body;
    int64_t date_s; /* the server's clock; negative if the response has no date */
};

struct objstore_s3 {
    struct objstore store;
    struct sigv4 *sigv4;
    struct http_exchange http;
    struct tc_clock *clock;
    int64_t ahead_s; /* how far the server's clock is ahead; set after it rejected a signature */
    struct tc_prng prng;
    struct objstore_credentials credentials;
    struct objstore_terms terms;
    const char *listed_etag;           /* see objstore_listed_etag */
    char read_etag[S3_NAME_BYTES_MAX]; /* see objstore_read_etag */
    bool virtual_host;
    bool shared;
    bool honors_if_match; /* the server has passed that test */
    bool failing;         /* the last call failed transiently, so the next makes only one attempt */
    bool has_worked;      /* a request has succeeded */
    uint32_t deadline_ms;
    uint32_t attempts_max;
    char endpoint_host[S3_NAME_BYTES_MAX]; /* as configured, without the port */
    char scheme_host[S3_NAME_BYTES_MAX * 2];
    char host[S3_NAME_BYTES_MAX * 2];
    char bucket[S3_NAME_BYTES_MAX];
    char prefix[S3_NAME_BYTES_MAX];
    char region[S3_CODE_BYTES];
    char ca_file[TC_FS_PATH_MAX];
    char why[S3_WHY_BYTES_MAX]; /* description of the last failure; may be empty */
};

static inline struct objstore_s3 *s3__self(struct objstore *o) {
    return TC_CONTAINER(o, struct objstore_s3, store);
}

/* ---- s3.c */

/* Return true if the text is a valid key prefix. It may be empty. */
bool s3__text_ok(const struct objstore_s3 *s, const char *text);
bool s3__key_ok(const struct objstore_s3 *s, const char *key);
/* Return S3's name for the encryption that uploads must request, or NULL if there is none. */
const char *s3__encryption(const struct objstore_s3 *s);
/* Return TC_EINVAL, and set s->why, if the terms cannot be sent as headers. */
TC_MUST_USE tc_err s3__check_terms(struct objstore_s3 *s);

/* ---- s3_list.c: objstore_ops.list */

TC_MUST_USE tc_err s3__list(struct objstore *o, const char *prefix, const char *after,
                            objstore_visit *visit, void *user, bool *ret_more);

/* ---- s3_http.c */

/* Make one attempt, of at most timeout_ms. Clears response->body first, and sets s->why on failure.
 *   Errors   TC_EUNAVAILABLE  no connection or no credentials, so the request had no effect
 *            TC_ECLOSED, TC_ETIMEOUT  the outcome is unknown
 *            TC_EAUTH  the server's certificate is not trusted, or the role is denied
 *            TC_ELIMIT  the response is too long */
TC_MUST_USE tc_err s3__exchange(struct objstore_s3 *s, const struct s3_request *req,
                                const struct s3_target *to, uint64_t timeout_ms,
                                struct s3_response *response);
/* Return the local wall clock in Unix seconds. */
int64_t s3__wall_s(const struct objstore_s3 *s);
/* Format the CRC32C of the bytes as S3 does: base64 of four big-endian bytes. */
void s3__crc32c(struct tc_slice bytes, char ret_text[9]);

/* ---- s3_endpoint.c */

/* Format a target's scheme_host and host fields from host[:port]. Return false if it is invalid. */
bool s3__target_host(bool tls, const char *host, size_t len, char ret_scheme_host[512],
                     char ret_host[512]);
/* Return the length of the host in host[:port]. A bracketed IPv6 address contains colons itself. */
size_t s3__host_length(const char *host, size_t len);
void s3__target_of(const struct objstore_s3 *s, const struct s3_request *req,
                   struct s3_target *ret);
/* Return true if the endpoint may redirect to `to_host`. A redirect may go to the same host on any
 * port, to a subdomain, or from one Amazon S3 endpoint to another. Both hosts are given without a
 * port. */
bool s3__may_redirect(const char *endpoint_host, const char *to_host);
/* Update the target from a redirect. Return false if the location is invalid or not allowed. */
bool s3__target_follow(const struct objstore_s3 *s, const struct s3_response *a,
                       struct s3_target *to);

/* ---- s3_errors.c */

enum s3_next {
    S3_DONE,
    S3_RETRY,       /* retry the same request */
    S3_RETRY_LATER, /* the failure is transient, but outlasts the retries of one call */
    S3_REDIRECT,    /* repeat this request at the response's location */
};

/* Enumerate the error codes that have a classification. Returns NULL after the last one. */
const char *s3__known_code(size_t i);
/* Classify a response by its status and its body, because S3 can report an error with status 200.
 * On failure s->why says what went wrong and what to do.
 *   Errors   TC_ENOTFOUND  the server reports that the object does not exist
 *            TC_EEXISTS  a condition failed (status 412); TC_EEND  status 416
 *            TC_EAUTH  wrong credentials, permissions or clock
 *            TC_EUNAVAILABLE  any other failure, transient or not */
TC_MUST_USE tc_err s3__classify_response(struct objstore_s3 *s, const struct s3_request *req,
                                         const struct s3_response *a, enum s3_next *ret_next);

/* ---- s3_retry.c */

/* Send a request, and retry until the deadline.
 *   Errors   those of s3__exchange and of s3__classify_response. TC_ECLOSED becomes
 *            TC_EUNAVAILABLE, and so does TC_EAUTH except as described in objstore.h */
TC_MUST_USE tc_err s3__request(struct objstore_s3 *s, const struct s3_request *req,
                               struct s3_response *response);

#endif
