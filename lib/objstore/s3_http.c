#include "objstore/s3.h"

#include "base/assert.h"
#include "base/crc32c.h"
#include "base/encode.h"
#include "base/minmax.h"

#include <endian.h>
#include <stdio.h>
#include <strings.h>

enum {
    CONNECT_TIMEOUT_MS = 3000,
    IDLE_TIMEOUT_S = 20,
};

void s3__crc32c(struct tc_slice bytes, char ret_text[9]) {
    const uint32_t crc = htobe32(tc_crc32c(0, bytes.data, bytes.len));
    tc_base64_encode(tc_slice(&crc, sizeof crc), ret_text);
    ret_text[8] = 0;
}

int64_t s3__wall_s(const struct objstore_s3 *s) {
    return (int64_t)(tc_clock_wall(s->clock).unix_ns / 1000000000u);
}

static bool header_is(struct tc_slice line, const char *name, struct tc_slice *ret_value) {
    const char *data = (const char *)line.data;
    size_t len = line.len, n = strlen(name);
    if (len <= n || strncasecmp(data, name, n) != 0 || data[n] != ':')
        return false;
    size_t from = n + 1;
    while (from < len && data[from] == ' ')
        from++;
    while (len > from && (data[len - 1] == '\r' || data[len - 1] == '\n'))
        len--;
    *ret_value = tc_slice(data + from, len - from);
    return true;
}

static void copy_header_value(struct tc_slice v, char *to, size_t cap) {
    size_t len = v.len < cap ? v.len : 0; /* a truncated value would be wrong */
    memcpy(to, v.data, len);
    to[len] = 0;
}

static uint64_t parse_number(struct tc_slice v) {
    uint64_t n = 0;
    for (size_t i = 0; i < v.len && v.data[i] >= '0' && v.data[i] <= '9' && n < UINT64_MAX / 20;
         i++)
        n = n * 10 + (uint64_t)(v.data[i] - '0');
    return n;
}

/* The checksum of a multipart upload is computed over the parts' checksums. The server marks this
 * by the checksum type, or by appending the number of parts ("dGVzdA==-3"). */
static void receive_header(void *user, struct tc_slice line) {
    struct s3_response *a = user;
    struct tc_slice v;
    if (header_is(line, "x-amz-checksum-crc32c", &v)) {
        copy_header_value(v, a->crc32c, sizeof a->crc32c);
        a->composite |= v.len > 0 && memchr(v.data, '-', v.len) != NULL;
    }
    if (header_is(line, "x-amz-checksum-type", &v))
        a->composite |= tc_slice_eq(v, TC_SLICE_LIT("COMPOSITE"));
    if (header_is(line, "x-amz-bucket-region", &v))
        copy_header_value(v, a->bucket_region, sizeof a->bucket_region);
    if (header_is(line, "x-amz-server-side-encryption", &v))
        copy_header_value(v, a->encryption, sizeof a->encryption);
    if (header_is(line, "location", &v))
        copy_header_value(v, a->location, sizeof a->location);
    if (header_is(line, "etag", &v)) {
        a->has_etag = v.len > 0;
        copy_header_value(v, a->etag, sizeof a->etag);
    }
    if (header_is(line, "date", &v)) {
        char text[64];
        copy_header_value(v, text, sizeof text);
        a->date_s = http_parse_date(text);
    }
    if (header_is(line, "content-length", &v))
        a->content_length = parse_number(v);
}

struct headers {
    struct sigv4_header list[S3_HEADERS_MAX];
    size_t count;
    char range[64];
    char crc[9];
};

static void add_header(struct headers *h, const char *name, const char *value) {
    TC_ASSERT(h->count < S3_HEADERS_MAX);
    h->list[h->count++] =
        (struct sigv4_header){.name = tc_slice_str(name), .value = tc_slice_str(value)};
}

static void signed_headers(const struct s3_target *to, const struct archive_key *key,
                           const struct s3_request *req, struct headers *h) {
    add_header(h, "host", to->host);
    if (key->token[0])
        add_header(h, "x-amz-security-token", key->token);
    if (strcmp(req->method, "PUT") == 0) {
        s3__crc32c(req->body, h->crc);
        add_header(h, "x-amz-checksum-crc32c", h->crc);
    }
    if (strcmp(req->method, "GET") == 0 && *req->key)
        add_header(h, "x-amz-checksum-mode", "ENABLED");
    if (req->if_absent)
        add_header(h, "if-none-match", "*");
    if (req->if_match)
        add_header(h, "if-match", req->if_match);
    if (req->has_range) {
        snprintf(h->range, sizeof h->range, "bytes=%llu-%llu", (unsigned long long)req->range_first,
                 (unsigned long long)req->range_last);
        add_header(h, "range", h->range);
    }
}

/* S3 rejects the encryption headers on any request but an upload. */
static void add_terms(const struct objstore_s3 *s, const struct s3_request *req,
                      struct headers *h) {
    const char *encryption = strcmp(req->method, "PUT") == 0 ? s3__encryption(s) : NULL;
    if (objstore_term_is_set(s->terms.owner))
        add_header(h, "x-amz-expected-bucket-owner", s->terms.owner);
    if (encryption)
        add_header(h, "x-amz-server-side-encryption", encryption);
    if (encryption && objstore_term_is_set(s->terms.kms_key))
        add_header(h, "x-amz-server-side-encryption-aws-kms-key-id", s->terms.kms_key);
}

static tc_err sign_request(struct objstore_s3 *s, const struct s3_request *req,
                           const struct s3_target *to) {
    const tc_err err = objstore_credentials_refresh(&s->credentials);
    if (err != TC_OK) {
        (void)snprintf(s->why, sizeof s->why, "%s", s->credentials.why);
        return err;
    }
    const struct archive_key *key = &s->credentials.key;
    struct headers h = {0};
    signed_headers(to, key, req, &h);
    add_terms(s, req, &h);
    struct sigv4_request r = {
        .method = tc_slice_str(req->method),
        .path = tc_slice_str(to->path),
        .query = tc_slice_str(to->query),
        .headers = h.list,
        .header_count = h.count,
        .body = req->body,
        .path_style = SIGV4_PATH_AS_SENT,
    };
    struct sigv4_sign_params p = {
        .request = &r,
        .credentials = {.key_id = tc_slice_str(key->id), .secret = tc_slice_str(key->secret)},
        .region = tc_slice_str(to->region),
        .service = TC_SLICE_LIT("s3"),
        .now_s = (uint64_t)(s3__wall_s(s) + s->ahead_s),
        .sign_payload_header = true,
    };
    struct sigv4_signature sig;
    TC_TRY(sigv4_sign(s->sigv4, &p, &sig));
    const char *const others[][2] = {
        {"x-amz-date", sig.amz_date},
        {"x-amz-content-sha256", sig.payload_hash},
        {"Authorization", sig.authorization},
        {"Expect", ""},
        {"Content-Type", req->body.len ? "application/octet-stream" : ""},
    };
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        http_exchange_add_header(&s->http, tc_slice_str(others[i][0]), tc_slice_str(others[i][1]));
    for (size_t i = 0; i < h.count; i++)
        http_exchange_add_header(&s->http, h.list[i].name, h.list[i].value);
    return TC_OK;
}

/* libcurl automatically resends a request if a reused connection fails before the first byte of the
 * response, and Debian 12's version has no option to prevent that. A put must therefore not assume
 * that an existing object is another writer's. */
tc_err s3__exchange(struct objstore_s3 *s, const struct s3_request *req, const struct s3_target *to,
                    uint64_t timeout_ms, struct s3_response *response) {
    tc_buf_clear(&response->body);
    *response = (struct s3_response){.body = response->body, .date_s = -1};
    TC_TRY(sign_request(s, req, to));
    struct tc_buf url = {0};
    tc_buf_printf(&url, "%s%s%s%s", to->scheme_host, to->path, to->query[0] ? "?" : "", to->query);
    tc_buf_append_u8(&url, 0);
    s->http.request = (struct http_outgoing){
        .method = req->method,
        .url = (const char *)url.data,
        .body = req->body,
        .response = &response->body,
        .response_bytes_max = req->response_bytes_max,
        .timeout_ms = timeout_ms,
        .connect_timeout_ms = min_u64(timeout_ms, CONNECT_TIMEOUT_MS),
        .idle_timeout_s = IDLE_TIMEOUT_S,
        .trust.ca_file = s->ca_file,
        .path_as_is = true,
        .on_header = receive_header,
        .user = response,
    };
    const struct http_result *result = http_exchange_run(&s->http);
    http_exchange_clear_headers(&s->http);
    tc_buf_deinit(&url);
    response->status = result->head_status;
    if (response->composite)
        response->crc32c[0] = 0;
    if (result->err != TC_OK)
        (void)snprintf(s->why, sizeof s->why, "no complete response from %.300s: %s",
                       to->scheme_host, result->detail);
    return result->err == TC_EINVAL ? TC_ECLOSED : result->err;
}
