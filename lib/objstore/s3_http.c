#include "objstore/s3.h"

#include "base/assert.h"
#include "base/crc32c.h"

#include <curl/curl.h>
#include <stdio.h>
#include <strings.h>

#define IDLE_TIMEOUT_S 20L /* abort a transfer that is idle for this long */

void s3__crc32c(struct tc_slice bytes, char ret_text[9]) {
    static const char DIGITS[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    uint32_t crc = tc_crc32c(0, bytes.data, bytes.len);
    uint64_t bits = (uint64_t)crc << 16; /* 32 bits in 8 digits of 6: the last two are padding */
    for (int i = 0; i < 8; i++)
        ret_text[i] = DIGITS[bits >> (42 - 6 * i) & 63];
    ret_text[6] = ret_text[7] = '=';
    ret_text[8] = 0;
}

int64_t s3__wall_s(const struct objstore_s3 *s) {
    return (int64_t)(tc_clock_wall(s->clock).unix_ns / 1000000000u);
}

static size_t receive_body(char *data, size_t size, size_t count, void *user) {
    struct s3_response *a = user;
    size_t len = size * count;
    if (len > a->body_bytes_max - a->body.len) {
        a->too_long = true;
        return 0;
    }
    tc_buf_append(&a->body, data, len);
    return len;
}

static bool header_is(const char *data, size_t len, const char *name, struct tc_slice *ret_value) {
    size_t n = strlen(name);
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
static size_t receive_header(char *data, size_t size, size_t count, void *user) {
    struct s3_response *a = user;
    size_t len = size * count;
    struct tc_slice v;
    if (header_is(data, len, "x-amz-checksum-crc32c", &v)) {
        copy_header_value(v, a->crc32c, sizeof a->crc32c);
        a->composite |= v.len > 0 && memchr(v.data, '-', v.len) != NULL;
    }
    if (header_is(data, len, "x-amz-checksum-type", &v))
        a->composite |= tc_slice_eq(v, TC_SLICE_LIT("COMPOSITE"));
    if (header_is(data, len, "x-amz-bucket-region", &v))
        copy_header_value(v, a->bucket_region, sizeof a->bucket_region);
    if (header_is(data, len, "x-amz-server-side-encryption", &v))
        copy_header_value(v, a->encryption, sizeof a->encryption);
    if (header_is(data, len, "location", &v))
        copy_header_value(v, a->location, sizeof a->location);
    if (header_is(data, len, "etag", &v)) {
        a->has_etag = v.len > 0;
        copy_header_value(v, a->etag, sizeof a->etag);
    }
    if (header_is(data, len, "date", &v)) {
        char text[64];
        copy_header_value(v, text, sizeof text);
        a->date_s = (int64_t)curl_getdate(text, NULL);
    }
    if (header_is(data, len, "content-length", &v))
        a->content_length = parse_number(v);
    return len;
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

static bool append_curl_header(struct curl_slist **list, const char *name, struct tc_slice value) {
    struct tc_buf line = {0};
    tc_buf_printf(&line, "%s: %.*s", name, TC_SLICE_ARGS(value));
    tc_buf_append_u8(&line, 0);
    struct curl_slist *more = curl_slist_append(*list, (const char *)line.data);
    explicit_bzero(line.data, line.len); /* it may be a session's token */
    tc_buf_deinit(&line);
    if (more == NULL)
        return false;
    *list = more;
    return true;
}

static tc_err sign_request(struct objstore_s3 *s, const struct s3_request *req,
                           const struct s3_target *to, struct curl_slist **list) {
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
    bool ok = append_curl_header(list, "x-amz-date", tc_slice_str(sig.amz_date)) &&
              append_curl_header(list, "x-amz-content-sha256", tc_slice_str(sig.payload_hash)) &&
              append_curl_header(list, "Authorization", tc_slice_str(sig.authorization)) &&
              append_curl_header(list, "Expect", TC_SLICE_EMPTY) &&
              append_curl_header(list, "Content-Type",
                                 req->body.len ? TC_SLICE_LIT("application/octet-stream")
                                               : TC_SLICE_EMPTY);
    for (size_t i = 0; ok && i < h.count; i++) {
        char name[64];
        snprintf(name, sizeof name, "%.*s", TC_SLICE_ARGS(h.list[i].name));
        ok = append_curl_header(list, name, h.list[i].value);
    }
    return ok ? TC_OK : TC_ENOMEM;
}

static tc_err curl_error(CURLcode code) {
    switch ((int)code) {
    case CURLE_OK:
        return TC_OK;
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_CONNECT:
    case CURLE_SSL_CONNECT_ERROR:
        return TC_EUNAVAILABLE;
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
        return TC_EAUTH;
    case CURLE_OPERATION_TIMEDOUT:
        return TC_ETIMEOUT;
    default:
        return TC_ECLOSED;
    }
}

static void set_method(CURL *c, const struct s3_request *req) {
    if (strcmp(req->method, "PUT") == 0) {
        curl_easy_setopt(c, CURLOPT_CUSTOMREQUEST, "PUT");
        curl_easy_setopt(c, CURLOPT_POSTFIELDS, req->body.len ? (const char *)req->body.data : "");
        curl_easy_setopt(c, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)req->body.len);
    } else if (strcmp(req->method, "HEAD") == 0) {
        curl_easy_setopt(c, CURLOPT_NOBODY, 1L);
    } else if (strcmp(req->method, "DELETE") == 0) {
        curl_easy_setopt(c, CURLOPT_CUSTOMREQUEST, "DELETE");
    }
}

/* libcurl automatically resends a request if a reused connection fails before the first byte of the
 * response, and Debian 12's version has no option to prevent that. A put must therefore not assume
 * that an existing object is another writer's. */
static void prepare_request(struct objstore_s3 *s, const struct s3_request *req,
                            uint64_t timeout_ms, struct s3_response *response, const char *url) {
    CURL *c = s->curl;
    curl_easy_reset(c); /* keeps connections */
    curl_easy_setopt(c, CURLOPT_URL, url);
    curl_easy_setopt(c, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(c, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(c, CURLOPT_PROXY, "");
    curl_easy_setopt(c, CURLOPT_PATH_AS_IS, 1L);
    curl_easy_setopt(c, CURLOPT_TIMEOUT_MS, (long)timeout_ms);
    curl_easy_setopt(c, CURLOPT_CONNECTTIMEOUT_MS, (long)(timeout_ms < 3000 ? timeout_ms : 3000));
    curl_easy_setopt(c, CURLOPT_LOW_SPEED_LIMIT, 1L);
    curl_easy_setopt(c, CURLOPT_LOW_SPEED_TIME, IDLE_TIMEOUT_S);
    curl_easy_setopt(c, CURLOPT_WRITEFUNCTION, receive_body);
    curl_easy_setopt(c, CURLOPT_WRITEDATA, response);
    curl_easy_setopt(c, CURLOPT_HEADERFUNCTION, receive_header);
    curl_easy_setopt(c, CURLOPT_HEADERDATA, response);
    if (s->ca_file[0])
        curl_easy_setopt(c, CURLOPT_CAINFO, s->ca_file);
    set_method(c, req);
}

static void reset_response(struct s3_response *a, size_t body_bytes_max) {
    tc_buf_clear(&a->body);
    struct tc_buf body = a->body;
    *a = (struct s3_response){.body = body, .body_bytes_max = body_bytes_max, .date_s = -1};
}

static tc_err perform_request(struct objstore_s3 *s, const struct s3_target *to,
                              struct s3_response *response) {
    char text[CURL_ERROR_SIZE] = "";
    curl_easy_setopt(s->curl, CURLOPT_ERRORBUFFER, text);
    CURLcode code = curl_easy_perform(s->curl);
    curl_easy_setopt(s->curl, CURLOPT_ERRORBUFFER, NULL);
    curl_easy_getinfo(s->curl, CURLINFO_RESPONSE_CODE, &response->status);
    tc_err err = response->too_long ? TC_ELIMIT : curl_error(code);
    if (err != TC_OK)
        (void)snprintf(s->why, sizeof s->why, "no complete response from %.300s: %s",
                       to->scheme_host, text[0] ? text : curl_easy_strerror(code));
    if (response->composite)
        response->crc32c[0] = 0;
    return err;
}

tc_err s3__exchange(struct objstore_s3 *s, const struct s3_request *req, const struct s3_target *to,
                    uint64_t timeout_ms, struct s3_response *response) {
    struct tc_buf url = {0};
    tc_buf_printf(&url, "%s%s%s%s", to->scheme_host, to->path, to->query[0] ? "?" : "", to->query);
    tc_buf_append_u8(&url, 0);
    reset_response(response, req->response_bytes_max);
    prepare_request(s, req, timeout_ms, response, (const char *)url.data);
    struct curl_slist *headers = NULL;
    tc_err err = sign_request(s, req, to, &headers);
    if (err == TC_OK) {
        curl_easy_setopt(s->curl, CURLOPT_HTTPHEADER, headers);
        err = perform_request(s, to, response);
    }
    curl_slist_free_all(headers);
    tc_buf_deinit(&url);
    return err;
}
