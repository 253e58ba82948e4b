#include "objstore/s3.h"

#include "base/assert.h"
#include "base/utf8.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    ERROR_BYTES_MAX = 64 * 1024,
};

const char *s3__encryption(const struct objstore_s3 *s) {
    if (!objstore_term_is_set(s->terms.encryption))
        return NULL;
    return strcmp(s->terms.encryption, "KMS") == 0 ? "aws:kms" : "AES256";
}

static bool is_header_value(const char *text) {
    for (; text && *text; text++)
        if (*text <= ' ' || *text > '~')
            return false;
    return true;
}

tc_err s3__check_terms(struct objstore_s3 *s) {
    if (is_header_value(s->terms.owner) && is_header_value(s->terms.kms_key))
        return TC_OK;
    (void)snprintf(s->why, sizeof s->why, "the bucket owner or KMS key ID has invalid characters");
    return TC_EINVAL;
}

/* Some servers ignore the encryption header. Do not leave the unencrypted object behind. */
static tc_err reject_unencrypted(struct objstore_s3 *s, const char *key) {
    const tc_err err = objstore_remove(&s->store, key);
    (void)snprintf(
        s->why, sizeof s->why,
        OBJSTORE_CANNOT_ENCRYPT ": the server accepted an object without confirming %s%s",
        s->terms.encryption, err == TC_OK ? "" : ", and the object could not be removed");
    return TC_EUNSUPPORTED;
}

static tc_err s3_put(struct objstore *o, const char *key, struct tc_slice bytes) {
    struct objstore_s3 *s = s3__self(o);
    if (!s3__key_ok(s, key))
        return TC_EINVAL;
    if (bytes.len > OBJSTORE_OBJECT_BYTES_MAX)
        return TC_ELIMIT;
    struct s3_request req = {.method = "PUT",
                             .key = key,
                             .query = "",
                             .body = bytes,
                             .if_absent = !s->shared,
                             .response_bytes_max = ERROR_BYTES_MAX};
    struct s3_response response = {0};
    tc_err err = s3__request(s, &req, &response);
    tc_buf_deinit(&response.body);
    const char *encryption = s3__encryption(s);
    if (err == TC_OK && encryption && strcmp(response.encryption, encryption) != 0)
        return reject_unencrypted(s, key);
    return err == TC_EEXISTS ? objstore__compare_existing(o, key, bytes) : err;
}

static tc_err request_object(struct objstore_s3 *s, const struct s3_request *req,
                             struct s3_response *response) {
    if (!s3__key_ok(s, req->key))
        return TC_EINVAL;
    TC_TRY(s3__request(s, req, response));
    const char *quote = strchr(response->etag, '"'), *etag = quote ? quote + 1 : response->etag;
    const size_t len = strcspn(etag, "\"");
    memcpy(s->read_etag, etag, len);
    s->read_etag[len] = 0;
    return TC_OK;
}

static tc_err s3_get(struct objstore *o, const char *key, struct tc_buf *out) {
    struct s3_request req = {
        .method = "GET", .key = key, .query = "", .response_bytes_max = OBJSTORE_OBJECT_BYTES_MAX};
    struct s3_response response = {0};
    tc_err err = request_object(s3__self(o), &req, &response);
    char crc[9];
    s3__crc32c(tc_buf_slice(&response.body), crc);
    if (err == TC_OK && response.crc32c[0] && strcmp(response.crc32c, crc) != 0)
        err = TC_ECORRUPT;
    if (err == TC_OK)
        tc_buf_append_slice(out, tc_buf_slice(&response.body));
    tc_buf_deinit(&response.body);
    return err;
}

static tc_err get_range(struct objstore *o, const char *key, uint64_t offset, size_t len,
                        struct tc_buf *out) {
    if (len == 0)
        return TC_OK;
    const uint64_t max = s3__self(o)->shared ? INT64_MAX : OBJSTORE_OBJECT_BYTES_MAX;
    if (offset > max || len > max - offset)
        return TC_EEND;
    struct s3_request req = {.method = "GET",
                             .key = key,
                             .query = "",
                             .has_range = true,
                             .range_first = offset,
                             .range_last = offset + len - 1,
                             .response_bytes_max = OBJSTORE_OBJECT_BYTES_MAX};
    struct s3_response response = {0};
    tc_err err = request_object(s3__self(o), &req, &response);
    if (err == TC_OK && (response.status != 206 || response.body.len != len))
        err = response.status == 206 ? TC_EEND : TC_EINTERNAL;
    if (err == TC_OK)
        tc_buf_append_slice(out, tc_buf_slice(&response.body));
    tc_buf_deinit(&response.body);
    return err;
}

/* A response to HEAD has no body, and therefore no error code. A GET reveals the cause. */
static tc_err explain_failed_head(struct objstore_s3 *s, const char *key, long status) {
    struct tc_buf first = {0};
    const tc_err err = get_range(&s->store, key, 0, 1, &first);
    tc_buf_deinit(&first);
    if (err != TC_OK && err != TC_EEND)
        return err;
    (void)snprintf(s->why, sizeof s->why,
                   "HEAD returned %ld for an object that GET can read: if this persists, check any "
                   "proxy in front of the server",
                   status);
    s->failing = true;
    return TC_EUNAVAILABLE;
}

static tc_err s3_head(struct objstore *o, const char *key, uint64_t *ret_size_bytes) {
    struct s3_request req = {
        .method = "HEAD", .key = key, .query = "", .response_bytes_max = ERROR_BYTES_MAX};
    struct s3_response response = {0};
    tc_err err = request_object(s3__self(o), &req, &response);
    if (err == TC_OK)
        *ret_size_bytes = response.content_length;
    tc_buf_deinit(&response.body);
    const bool is_ambiguous =
        (response.status >= 300 && response.status < 500) || response.status == 501;
    return is_ambiguous ? explain_failed_head(s3__self(o), key, response.status) : err;
}

static tc_err remove_object(struct objstore *o, const char *key) {
    struct s3_request req = {
        .method = "DELETE", .key = key, .query = "", .response_bytes_max = ERROR_BYTES_MAX};
    struct s3_response response = {0};
    tc_err err = request_object(s3__self(o), &req, &response);
    tc_buf_deinit(&response.body);
    return err == TC_ENOTFOUND ? TC_OK : err;
}

/* ---- replacement */

static tc_err overwrite(struct objstore_s3 *s, const char *key, const char *if_match,
                        struct tc_slice bytes) {
    struct s3_request req = {.method = "PUT",
                             .key = key,
                             .query = "",
                             .body = bytes,
                             .if_match = if_match,
                             .response_bytes_max = ERROR_BYTES_MAX};
    struct s3_response response = {0};
    tc_err err = request_object(s, &req, &response);
    tc_buf_deinit(&response.body);
    return err == TC_EEXISTS || err == TC_ENOTFOUND ? TC_ESTALE : err;
}

static tc_err expect_mismatch(struct objstore_s3 *s, const char *key) {
    tc_err err = overwrite(s, key, "\"00000000000000000000000000000000\"", TC_SLICE_LIT("2"));
    return err == TC_ESTALE ? TC_OK : err == TC_OK ? TC_EUNSUPPORTED : err;
}

/* A server may ignore If-Match altogether, or only for an object that does not exist. */
static tc_err probe_if_match(struct objstore_s3 *s) {
    static const char KEY[] = "probe/if-match";
    if (s->honors_if_match)
        return TC_OK;
    TC_TRY(overwrite(s, KEY, /* if_match= */ NULL, TC_SLICE_LIT("1")));
    TC_TRY(expect_mismatch(s, KEY));
    TC_TRY(remove_object(&s->store, KEY));
    TC_TRY(expect_mismatch(s, KEY));
    s->honors_if_match = true;
    return TC_OK;
}

static tc_err replace_object(struct objstore *o, const char *key, const struct tc_slice *expected,
                             struct tc_slice bytes) {
    struct objstore_s3 *s = s3__self(o);
    if (bytes.len > OBJSTORE_OBJECT_BYTES_MAX)
        return TC_ELIMIT;
    if (expected == NULL)
        return overwrite(s, key, /* if_match= */ NULL, bytes);
    TC_TRY(probe_if_match(s));
    struct s3_request req = {
        .method = "GET", .key = key, .query = "", .response_bytes_max = OBJSTORE_OBJECT_BYTES_MAX};
    struct s3_response current = {0};
    tc_err err = request_object(s, &req, &current);
    bool is_expected = tc_slice_eq(tc_buf_slice(&current.body), *expected);
    tc_buf_deinit(&current.body);
    if (err == TC_ENOTFOUND || (err == TC_OK && !is_expected))
        return TC_ESTALE;
    TC_TRY(err);
    if (current.etag[0] == 0 || !is_header_value(current.etag))
        return TC_EUNSUPPORTED;
    return overwrite(s, key, current.etag, bytes);
}

/* ---- keys */

bool s3__text_ok(const struct objstore_s3 *s, const char *text) {
    if (s->shared)
        return strlen(text) <= OBJSTORE_SHARED_KEY_BYTES_MAX && tc_utf8_valid(tc_slice_str(text));
    for (const char *c = text; *c; c++)
        if (!strchr("._-/", *c) &&
            !((*c >= 'a' && *c <= 'z') || (*c >= 'A' && *c <= 'Z') || (*c >= '0' && *c <= '9')))
            return false;
    return strlen(text) <= OBJSTORE_KEY_BYTES_MAX;
}

bool s3__key_ok(const struct objstore_s3 *s, const char *key) {
    return s->shared ? *key && s3__text_ok(s, key) : objstore_key_ok(key);
}

/* ---- opening and closing */

static void free_store(struct objstore *o) {
    struct objstore_s3 *s = s3__self(o);
    http_exchange_close(&s->http);
    sigv4_free(s->sigv4);
    objstore_credentials_wipe(&s->credentials);
    free(s);
}

static const char *s3_why(struct objstore *o) {
    return s3__self(o)->why;
}

static bool s3_is_transient(struct objstore *o) {
    return s3__self(o)->failing;
}

static const struct objstore_ops S3_OPS = {
    .put = s3_put,
    .get = s3_get,
    .get_range = get_range,
    .head = s3_head,
    .list = s3__list,
    .remove = remove_object,
    .free = free_store,
    .why = s3_why,
    .transient = s3_is_transient,
    .replace = replace_object,
};

bool objstore_require(struct objstore *o, const struct objstore_terms *terms) {
    if (o->ops == &S3_OPS)
        s3__self(o)->terms = *terms;
    return o->ops == &S3_OPS;
}

const char *objstore_listed_etag(struct objstore *o) {
    return o->ops == &S3_OPS ? s3__self(o)->listed_etag : NULL;
}

const char *objstore_read_etag(struct objstore *o) {
    return o->ops == &S3_OPS ? s3__self(o)->read_etag : NULL;
}

static bool copy_string(char *to, size_t cap, const char *from) {
    const char *text = from ? from : "";
    if (strlen(text) >= cap)
        return false;
    memcpy(to, text, strlen(text) + 1);
    return true;
}

/* Split the endpoint and, for virtual hosts, put the bucket before the host. */
static bool set_host(struct objstore_s3 *s, const struct objstore_s3_config *c) {
    bool tls = strncmp(c->endpoint, "https://", 8) == 0;
    if (!tls && strncmp(c->endpoint, "http://", 7) != 0)
        return false;
    const char *host = c->endpoint + (tls ? 8 : 7);
    size_t len = strcspn(host, "/");
    if (len == 0 || len >= S3_NAME_BYTES_MAX || (host[len] == '/' && host[len + 1]))
        return false;
    char full_host[S3_NAME_BYTES_MAX * 2];
    (void)snprintf(full_host, sizeof full_host, "%s%s%.*s", c->virtual_host ? s->bucket : "",
                   c->virtual_host ? "." : "", (int)len, host);
    (void)snprintf(s->endpoint_host, sizeof s->endpoint_host, "%.*s",
                   (int)s3__host_length(host, len), host);
    return s3__target_host(tls, full_host, strlen(full_host), s->scheme_host, s->host);
}

static bool apply_config(struct objstore_s3 *s, const struct objstore_s3_config *c) {
    bool fits = copy_string(s->bucket, 64, c->bucket) &&
                copy_string(s->prefix, sizeof s->prefix, c->prefix) &&
                copy_string(s->region, sizeof s->region, c->region) &&
                copy_string(s->ca_file, sizeof s->ca_file, c->ca_file);
    s->shared = c->shared;
    if (!fits || !s3__text_ok(s, s->prefix) || !objstore_key_ok(s->bucket) ||
        strchr(s->bucket, '/') || !*s->region ||
        (!*c->credentials->key.id && !c->credentials->role))
        return false;
    s->credentials = *c->credentials;
    s->virtual_host = c->virtual_host;
    s->deadline_ms = c->deadline_ms ? c->deadline_ms : 30000;
    s->attempts_max = c->attempts_max ? c->attempts_max : 6;
    s->prng = tc_prng(c->seed);
    s->clock = c->clock;
    return set_host(s, c);
}

tc_err objstore_s3_new(const struct objstore_s3_config *config, struct objstore **ret_store) {
    struct objstore_s3 *s = calloc(1, sizeof *s);
    if (s == NULL)
        return TC_ENOMEM;
    s->store.ops = &S3_OPS;
    if (!apply_config(s, config)) {
        free(s);
        return TC_EINVAL;
    }
    s->sigv4 = sigv4_new();
    *ret_store = &s->store;
    return TC_OK;
}
