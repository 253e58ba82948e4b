/* The cluster simulator replaces libcurl (tests/sim/suite/net/curl.c) and rejects options that it
 * does not know, so an option is set only if the request needs it. */
#include "http/client/exchange.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/minmax.h"

#include <curl/curl.h>
#include <limits.h>

static_assert(HTTP_DETAIL_BYTES >= CURL_ERROR_SIZE, "libcurl writes the detail");

struct http_driver {
    CURLM *multi;
};

void http_client_init(void) {
    curl_global_init(CURL_GLOBAL_DEFAULT);
}

void http_client_deinit(void) {
    curl_global_cleanup();
}

/* ---- headers */

static void add_line(struct http_exchange *x, struct tc_slice name, const char *separator,
                     struct tc_slice value) {
    struct tc_buf line = {0};
    TC_ASSERT(x->driver == NULL);
    tc_buf_printf(&line, "%.*s%s%.*s%c", TC_SLICE_ARGS(name), separator, TC_SLICE_ARGS(value), 0);
    x->headers = curl_slist_append(x->headers, (const char *)line.data);
    TC_ASSERT(x->headers != NULL);
    explicit_bzero(line.data, line.len);
    tc_buf_deinit(&line);
}

void http_exchange_add_header(struct http_exchange *x, struct tc_slice name,
                              struct tc_slice value) {
    add_line(x, name, value.len > 0 ? ": " : ":", value);
}

/* libcurl sends "Name;" as a header with an empty value. */
void http_exchange_forward_header(struct http_exchange *x, const char *name, const char *value) {
    add_line(x, tc_slice_str(name), value[0] ? ": " : ";", tc_slice_str(value));
}

void http_exchange_clear_headers(struct http_exchange *x) {
    TC_ASSERT(x->driver == NULL);
    for (struct curl_slist *h = x->headers; h; h = h->next)
        explicit_bzero(h->data, strlen(h->data));
    curl_slist_free_all(x->headers);
    x->headers = NULL;
}

const char *http_exchange_response_header(const struct http_exchange *x, const char *name) {
    struct curl_header *h = NULL;
    return curl_easy_header(x->curl, name, 0, CURLH_HEADER, -1, &h) == CURLHE_OK ? h->value : NULL;
}

int64_t http_parse_date(const char *text) {
    return text ? (int64_t)curl_getdate(text, NULL) : -1;
}

/* ---- libcurl's callbacks */

static size_t receive_body(char *data, size_t size, size_t count, void *user) {
    struct http_exchange *x = user;
    if (size * count > x->request.response_bytes_max - x->request.response->len) {
        x->result.err = TC_ELIMIT;
        return 0;
    }
    tc_buf_append(x->request.response, data, size * count);
    return size * count;
}

static size_t receive_header(char *data, size_t size, size_t count, void *user) {
    const struct http_outgoing *r = user;
    r->on_header(r->user, tc_slice(data, size * count));
    return size * count;
}

static int before_sending(void *user, char *peer, char *local, int peer_port, int local_port) {
    const struct http_outgoing *r = user;
    (void)peer, (void)local, (void)peer_port, (void)local_port;
    return r->may_send(r->user) ? CURL_PREREQFUNC_OK : CURL_PREREQFUNC_ABORT;
}

static int abort_if_canceled(void *user, curl_off_t to_read, curl_off_t read, curl_off_t to_send,
                             curl_off_t sent) {
    const struct http_outgoing *r = user;
    (void)to_read, (void)read, (void)to_send, (void)sent;
    return *r->is_canceled;
}

static CURLcode before_handshake(CURL *curl, void *ssl_ctx, void *user) {
    const struct http_outgoing *r = user;
    (void)curl;
    r->trust.configure_tls(ssl_ctx, r->user);
    return CURLE_OK;
}

/* ---- options */

static void set_message(CURL *curl, const struct http_outgoing *r) {
    const bool is_post = strcmp(r->method, "POST") == 0;
    curl_easy_setopt(curl, CURLOPT_URL, r->url);
    if (is_post || strcmp(r->method, "PUT") == 0) {
        /* Given NULL, libcurl would read the body from standard input. */
        curl_easy_setopt(curl, CURLOPT_POSTFIELDS, r->body.len ? (const char *)r->body.data : "");
        curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)r->body.len);
    }
    if (strcmp(r->method, "HEAD") == 0)
        curl_easy_setopt(curl, CURLOPT_NOBODY, 1L);
    else if (!is_post && strcmp(r->method, "GET") != 0)
        curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, r->method);
    if (r->path_as_is)
        curl_easy_setopt(curl, CURLOPT_PATH_AS_IS, 1L);
    if (r->decodes_response)
        curl_easy_setopt(curl, CURLOPT_ACCEPT_ENCODING, "identity");
    if (r->bearer_token) {
        curl_easy_setopt(curl, CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
        curl_easy_setopt(curl, CURLOPT_XOAUTH2_BEARER, r->bearer_token);
    }
}

static void set_connection(CURL *curl, const struct http_outgoing *r) {
    curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, r->https_only ? "https" : "http,https");
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)r->timeout_ms);
    if (!r->uses_proxy)
        curl_easy_setopt(curl, CURLOPT_PROXY, "");
    if (r->connect_timeout_ms > 0)
        curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, (long)r->connect_timeout_ms);
    if (r->idle_timeout_s > 0) {
        curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
        curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, (long)r->idle_timeout_s);
    }
    if (r->own_connection) {
        curl_easy_setopt(curl, CURLOPT_FRESH_CONNECT, 1L);
        curl_easy_setopt(curl, CURLOPT_FORBID_REUSE, 1L);
    }
}

static void set_trust(CURL *curl, const struct http_trust *t) {
    const bool has_file = t->ca_file && t->ca_file[0], has_pem = t->ca_pem && t->ca_pem[0];
    if (has_file)
        curl_easy_setopt(curl, CURLOPT_CAINFO, t->ca_file);
    if (has_pem) {
        struct curl_blob pem = {(void *)t->ca_pem, strlen(t->ca_pem), CURL_BLOB_COPY};
        curl_easy_setopt(curl, CURLOPT_CAINFO_BLOB, &pem);
    }
    if (t->is_exclusive && (has_file || has_pem))
        curl_easy_setopt(curl, CURLOPT_CAPATH, NULL);
}

static void set_callbacks(CURL *curl, struct http_outgoing *r) {
    if (r->trust.configure_tls) {
        curl_easy_setopt(curl, CURLOPT_SSL_CTX_FUNCTION, before_handshake);
        curl_easy_setopt(curl, CURLOPT_SSL_CTX_DATA, r);
    }
    if (r->may_send) {
        curl_easy_setopt(curl, CURLOPT_PREREQFUNCTION, before_sending);
        curl_easy_setopt(curl, CURLOPT_PREREQDATA, r);
    }
    if (r->on_header) {
        curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, receive_header);
        curl_easy_setopt(curl, CURLOPT_HEADERDATA, r);
    }
    if (r->is_canceled) {
        curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, abort_if_canceled);
        curl_easy_setopt(curl, CURLOPT_XFERINFODATA, r);
        curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
    }
}

/* ---- one exchange */

static void begin(struct http_exchange *x) {
    TC_ASSERT(x->driver == NULL);
    if (x->curl)
        curl_easy_reset(x->curl); /* keeps connections */
    else
        x->curl = curl_easy_init();
    TC_ASSERT(x->curl != NULL);
    x->result = (struct http_result){0};
    tc_buf_clear(x->request.response);
    curl_easy_setopt(x->curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(x->curl, CURLOPT_PRIVATE, x);
    curl_easy_setopt(x->curl, CURLOPT_ERRORBUFFER, x->result.detail);
    curl_easy_setopt(x->curl, CURLOPT_HTTPHEADER, (struct curl_slist *)x->headers);
    curl_easy_setopt(x->curl, CURLOPT_WRITEFUNCTION, receive_body);
    curl_easy_setopt(x->curl, CURLOPT_WRITEDATA, x);
    /* A restarted container may have a new address, and libcurl keeps the old one for a minute. */
    curl_easy_setopt(x->curl, CURLOPT_DNS_CACHE_TIMEOUT, 2L);
    set_message(x->curl, &x->request);
    set_connection(x->curl, &x->request);
    set_trust(x->curl, &x->request.trust);
    set_callbacks(x->curl, &x->request);
}

static tc_err error_of(CURLcode code) {
    switch ((int)code) {
    case CURLE_OK:
        return TC_OK;
    case CURLE_URL_MALFORMAT:
    case CURLE_UNSUPPORTED_PROTOCOL:
        return TC_EINVAL;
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

static void end(struct http_exchange *x, CURLcode code) {
    struct http_result *r = &x->result;
    long head_bytes = 0;
    curl_off_t body_bytes = 0, retry_after_s = 0;
    curl_easy_setopt(x->curl, CURLOPT_ERRORBUFFER, NULL);
    curl_easy_getinfo(x->curl, CURLINFO_RESPONSE_CODE, &r->head_status);
    curl_easy_getinfo(x->curl, CURLINFO_REQUEST_SIZE, &head_bytes);
    curl_easy_getinfo(x->curl, CURLINFO_SIZE_UPLOAD_T, &body_bytes);
    curl_easy_getinfo(x->curl, CURLINFO_RETRY_AFTER, &retry_after_s);
    r->began_head = head_bytes > 0;
    r->began_body = body_bytes > 0;
    r->retry_after_s = retry_after_s > 0 ? (uint64_t)retry_after_s : 0;
    if (r->err == TC_OK)
        r->err = error_of(code);
    if (r->err == TC_OK) {
        r->status = r->head_status;
        return;
    }
    /* If a second transmission was refused, report why the first one failed. */
    const bool refused = code == CURLE_ABORTED_BY_CALLBACK && x->request.may_send;
    r->problem = curl_easy_strerror(refused ? CURLE_GOT_NOTHING : code);
    if (!r->detail[0])
        (void)snprintf(r->detail, sizeof r->detail, "%s", r->problem);
}

const struct http_result *http_exchange_run(struct http_exchange *x) {
    begin(x);
    end(x, curl_easy_perform(x->curl));
    return &x->result;
}

void http_exchange_close(struct http_exchange *x) {
    http_exchange_clear_headers(x);
    curl_easy_cleanup(x->curl);
    x->curl = NULL;
}

/* ---- concurrent exchanges */

struct http_driver *http_driver_new(uint32_t connections_kept) {
    struct http_driver *d = tc_malloc(sizeof *d);
    d->multi = curl_multi_init();
    TC_ASSERT(d->multi != NULL);
    curl_multi_setopt(d->multi, CURLMOPT_MAXCONNECTS, (long)connections_kept);
    return d;
}

void http_driver_free(struct http_driver *d) {
    if (d)
        curl_multi_cleanup(d->multi);
    free(d);
}

void http_driver_start(struct http_driver *d, struct http_exchange *x) {
    begin(x);
    x->driver = d;
    const CURLMcode code = curl_multi_add_handle(d->multi, x->curl);
    TC_ASSERT(code == CURLM_OK);
}

void http_driver_cancel(struct http_driver *d, struct http_exchange *x) {
    if (x->driver == NULL)
        return;
    TC_ASSERT(x->driver == d);
    curl_multi_remove_handle(d->multi, x->curl);
    x->driver = NULL;
}

void http_driver_poll(struct http_driver *d, uint64_t wait_ms) {
    int running = 0, left = 0;
    curl_multi_perform(d->multi, &running);
    for (const CURLMsg *m; (m = curl_multi_info_read(d->multi, &left)) != NULL; wait_ms = 0) {
        struct http_exchange *x = NULL;
        curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, &x);
        end(x, m->data.result);
        http_driver_cancel(d, x);
        x->request.on_done(x->request.user);
    }
    http_driver_wait(d, wait_ms);
}

void http_driver_wait(struct http_driver *d, uint64_t wait_ms) {
    if (wait_ms > 0)
        curl_multi_poll(d->multi, NULL, 0, (int)min_u64(wait_ms, INT_MAX), NULL);
}

void http_driver_wake(struct http_driver *d) {
    curl_multi_wakeup(d->multi);
}
