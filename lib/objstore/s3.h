/* s3: one HTTP exchange with an S3 server, and what its answer means. Shared by the files s3*.c
 * and http.c. */
#ifndef TC_OBJSTORE_S3_H
#define TC_OBJSTORE_S3_H

#include "base/assert.h"
#include "base/prng.h"
#include "objstore/credentials.h"
#include "objstore/objstore.h"
#include "objstore/s3_xml.h"
#include "sigv4/sigv4.h"

enum {
    S3_NAME_BYTES_MAX = 256,
    S3_HEADERS_MAX = 9,
    S3_QUERY_BYTES_MAX = 8192, /* a continuation token is in it */
    S3_PATH_BYTES_MAX = 4096,  /* every byte of a key may take three */
    S3_WHY_BYTES_MAX = 768,
};

/* Where a request goes: the operator's endpoint, or where that sends it this once. */
struct s3_target {
    char scheme_host[S3_NAME_BYTES_MAX * 2]; /* http://host:port */
    char host[S3_NAME_BYTES_MAX * 2];        /* the Host header */
    char path[S3_PATH_BYTES_MAX];
    char query[S3_QUERY_BYTES_MAX]; /* encoded; "": none */
    char region[S3_CODE_BYTES];     /* signed for */
};

struct s3_request {
    const char *method;
    const char *key;   /* "": the bucket itself */
    const char *query; /* encoded; "": none */
    struct tc_slice body;
    bool if_absent;
    bool has_range;
    uint64_t range_first;
    uint64_t range_last; /* inclusive */
    size_t answer_bytes_max;
    /* A listing: filled from the answer, which is asked for again when it is none. */
    struct s3_page *page;
    const char *page_prefix;
};

struct s3_answer {
    long status;
    uint64_t content_length;
    char crc32c[16]; /* base64 of the whole object's, as the server gave it; "": none */
    bool composite;  /* the checksum is one of the parts' checksums */
    bool has_etag;   /* every object of S3 has one, and nothing else that answers 200 */
    char location[S3_PATH_BYTES_MAX * 2];
    char bucket_region[S3_CODE_BYTES];
    struct tc_buf body;
    size_t body_bytes_max;
    bool too_long;
    int64_t date_s; /* the server's clock; negative: it does not say */
};

struct objstore_s3 {
    struct objstore store;
    struct sigv4 *sigv4;
    void *curl;
    struct tc_clock *clock;
    int64_t ahead_s; /* the server's clock before ours, once it refused what ours had signed */
    struct tc_prng prng;
    struct archive_credentials credentials;
    bool virtual_host;
    bool shared;
    bool failing; /* the last call ended in vain after all its attempts: the next one tries once */
    uint32_t deadline_ms;
    uint32_t attempts_max;
    char endpoint_host[S3_NAME_BYTES_MAX]; /* as the operator gave it, without port */
    char scheme_host[S3_NAME_BYTES_MAX * 2];
    char host[S3_NAME_BYTES_MAX * 2];
    char bucket[S3_NAME_BYTES_MAX];
    char prefix[S3_NAME_BYTES_MAX];
    char region[S3_CODE_BYTES];
    char ca_file[TC_FS_PATH_MAX];
    char why[S3_WHY_BYTES_MAX]; /* what went wrong last; "": nothing */
};

static inline struct objstore_s3 *s3__self(struct objstore *o) {
    return TC_CONTAINER(o, struct objstore_s3, store);
}

/* ---- s3.c */

/* A prefix of keys: empty, or of their alphabet and not longer. */
bool s3__text_ok(const struct objstore_s3 *s, const char *text);
bool s3__key_ok(const struct objstore_s3 *s, const char *key);

/* ---- s3_list.c: objstore_ops.list */

TC_MUST_USE tc_err s3__list(struct objstore *o, const char *prefix, const char *after,
                            objstore_visit *visit, void *user, bool *ret_more);

/* ---- http.c */

/* One attempt, at most timeout_ms. answer->body is cleared first. s->why says what went wrong.
 *   Errors  TC_EUNAVAILABLE  nothing was done: no connection
 *           TC_ECLOSED, TC_ETIMEOUT  unknown
 *           TC_EAUTH  the server's certificate is not trusted; TC_ELIMIT  answer too long */
TC_MUST_USE tc_err s3__exchange(struct objstore_s3 *s, const struct s3_request *req,
                                const struct s3_target *to, uint64_t timeout_ms,
                                struct s3_answer *answer);
/* Our own clock, Unix seconds. */
int64_t s3__wall_s(const struct objstore_s3 *s);
/* CRC32C of bytes as S3 writes it: base64 of four big-endian bytes. */
void s3__crc32c(struct tc_slice bytes, char ret_text[9]);

/* ---- s3_target.c */

/* Take host (with or without port) of a scheme: both fields of the target that follow from it. */
bool s3__target_host(bool tls, const char *host, size_t len, char ret_scheme_host[512],
                     char ret_host[512]);
/* Of the host in host[:port], which has colons of its own when it is in brackets. */
size_t s3__host_length(const char *host, size_t len);
void s3__target_of(const struct objstore_s3 *s, const struct s3_request *req,
                   struct s3_target *ret);
/* May an endpoint send requests to another host? To itself at any port, to names below it, and
 * within Amazon's S3 from one of its endpoints to any other. Hosts are without port. */
bool s3__may_redirect(const char *endpoint_host, const char *to_host);
/* Follow a redirect. False: it goes where this endpoint must not send anybody, or is none. */
bool s3__target_follow(const struct objstore_s3 *s, const struct s3_answer *a,
                       struct s3_target *to);

/* ---- s3_fault.c */

enum s3_next {
    S3_DONE,
    S3_AGAIN,     /* the same request may succeed soon */
    S3_ELSEWHERE, /* ... at the answer's location, this once */
};

/* What an answer means. The body decides with the status: S3 can report an error inside a 200.
 * s->why says what went wrong and what to do.
 *   Errors  TC_ENOTFOUND  no such object, said so; TC_EEXISTS 412; TC_EEND 416
 *           TC_EAUTH      credentials, permissions, clock, region
 *           TC_EUNAVAILABLE  anything else, be it for a moment or until an operator acts */
TC_MUST_USE tc_err s3__judge(struct objstore_s3 *s, const struct s3_request *req,
                             const struct s3_answer *a, enum s3_next *ret_next);

/* ---- s3_retry.c */

/* With retries, up to the deadline; errors of s3__exchange (TC_ECLOSED becomes TC_EUNAVAILABLE) and
 * of s3__judge. */
TC_MUST_USE tc_err s3__request(struct objstore_s3 *s, const struct s3_request *req,
                               struct s3_answer *answer);

#endif
