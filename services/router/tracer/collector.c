#include "router/tracer/collector.h"

#include "base/assert.h"
#include "http/apiclient/connection.h"
#include "http/server/http_parser.h"
#include "telemetry/tracing/otlp.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    RESPONSE_BYTES_MAX = 1 << 20,
    HEADERS_BYTES_MAX = 16384,
};

struct collector {
    struct client_connection connection;
    struct tc_buf response;
    char *url;
    struct curl_slist *headers;
};

static bool part_is(CURLU *url, CURLUPart part, const char *expected) {
    char *text = NULL;
    const bool same = curl_url_get(url, part, &text, 0) == CURLUE_OK && strcmp(text, expected) == 0;
    curl_free(text);
    return same;
}

/* A URL without a path gets the default path of OTLP. */
static bool set_url(struct collector *c, const char *text) {
    CURLU *url = curl_url();
    bool ok = curl_url_set(url, CURLUPART_URL, text, 0) == CURLUE_OK &&
              (part_is(url, CURLUPART_SCHEME, "http") || part_is(url, CURLUPART_SCHEME, "https"));
    if (ok && part_is(url, CURLUPART_PATH, "/"))
        ok = curl_url_set(url, CURLUPART_PATH, "/v1/traces", 0) == CURLUE_OK;
    ok = ok && curl_url_get(url, CURLUPART_URL, &c->url, 0) == CURLUE_OK;
    curl_url_cleanup(url);
    return ok;
}

static void add_header(struct collector *c, struct tc_slice line) {
    struct tc_buf text = {0};
    tc_buf_append_slice(&text, line);
    tc_buf_append_u8(&text, 0);
    c->headers = curl_slist_append(c->headers, (const char *)text.data);
    TC_ASSERT(c->headers != NULL);
    tc_buf_deinit(&text);
}

/* Let the HTTP parser judge the line, as the only header of a request. */
static bool is_header(struct tc_slice line) {
    struct tc_buf request = {0};
    struct http_head head;
    tc_buf_append_str(&request, "GET / HTTP/1.0\r\n");
    tc_buf_append_slice(&request, line);
    tc_buf_append_str(&request, "\r\n\r\n");
    const bool valid = http_head_parse(tc_buf_slice(&request), &head) == 0;
    tc_buf_deinit(&request);
    return valid;
}

static bool add_headers(struct collector *c, struct tc_slice text) {
    const struct tc_slice bom = TC_SLICE_LIT("\xef\xbb\xbf");
    if (tc_slice_has_prefix(text, bom))
        text = tc_slice_from(text, bom.len);
    while (text.len > 0) {
        struct tc_slice line = tc_slice_cut(&text, '\n');
        if (line.len > 0 && line.data[line.len - 1] == '\r')
            line.len--;
        line = http_trim_blanks(line);
        if (line.len == 0 || line.data[0] == '#')
            continue;
        if (!is_header(line))
            return false;
        add_header(c, line);
    }
    return true;
}

/* Return the problem, or NULL. It never quotes the file, which may contain secrets. */
static const char *load_headers(struct collector *c, const char *path) {
    char text[HEADERS_BYTES_MAX + 1];
    FILE *file = fopen(path, "r");
    if (file == NULL)
        return "--otlp-headers-file: cannot open the file; check its path and permissions";
    const size_t len = fread(text, 1, sizeof text, file);
    const bool failed = ferror(file) != 0;
    (void)fclose(file);
    if (failed || len > HEADERS_BYTES_MAX)
        return "--otlp-headers-file: must be a readable file of at most 16 KiB";
    if (!add_headers(c, tc_slice(text, len)))
        return "--otlp-headers-file: each line must have the form NAME: VALUE, in UTF-8";
    return NULL;
}

static const char *configure(struct collector *c, const struct collector_config *config) {
    if (!set_url(c, config->url))
        return "--otlp-endpoint: must be an http or https URL, such as "
               "http://127.0.0.1:4318/v1/traces";
    if (config->ca_file[0] && access(config->ca_file, R_OK) != 0)
        return "--otlp-ca: cannot read the file; check its path and permissions";
    c->connection = (struct client_connection){
        .target = {.endpoint = c->url, .ca = config->ca_file[0] ? config->ca_file : NULL},
        .response = &c->response,
        .response_bytes_max = RESPONSE_BYTES_MAX,
        .timeout_ms = COLLECTOR_TIMEOUT_MS};
    add_header(c, TC_SLICE_LIT("Content-Type: application/x-protobuf"));
    add_header(c, TC_SLICE_LIT("Expect:"));
    return config->headers_file[0] ? load_headers(c, config->headers_file) : NULL;
}

tc_err collector_new(const struct collector_config *config, struct collector **ret_collector,
                     struct tc_buf *ret_problem) {
    struct collector *c = calloc(1, sizeof *c);
    TC_ASSERT(c != NULL);
    const char *problem = configure(c, config);
    if (problem) {
        tc_buf_append_str(ret_problem, problem);
        collector_free(c);
        return TC_EINVAL;
    }
    *ret_collector = c;
    return TC_OK;
}

void collector_free(struct collector *c) {
    if (c == NULL)
        return;
    client_connection_close(&c->connection);
    tc_buf_deinit(&c->response);
    curl_free(c->url);
    curl_slist_free_all(c->headers);
    free(c);
}

static CURLcode post(struct collector *c, struct tc_slice body) {
    if (c->connection.curl == NULL && client_connection_open(&c->connection) != TC_OK)
        return CURLE_OUT_OF_MEMORY;
    CURL *curl = c->connection.curl;
    tc_buf_clear(&c->response);
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, c->headers);
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, (const char *)body.data);
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE, (long)body.len);
    return curl_easy_perform(curl);
}

struct collector_result collector_send(struct collector *c, struct tc_slice request) {
    const CURLcode code = post(c, request);
    if (code != CURLE_OK)
        return (struct collector_result){.problem = curl_easy_strerror(code), .may_retry = true};
    struct collector_result r = {0};
    curl_easy_getinfo(c->connection.curl, CURLINFO_RESPONSE_CODE, &r.status);
    if (r.status / 100 == 2) {
        r.rejected_count = tracing_otlp_rejected(tc_buf_slice(&c->response));
        return r;
    }
    curl_off_t after_s = 0;
    curl_easy_getinfo(c->connection.curl, CURLINFO_RETRY_AFTER, &after_s);
    r.retry_after_s = after_s > 0 ? (uint64_t)after_s : 0;
    r.problem = "the collector returned an error";
    /* OTLP forbids retries after any other status. */
    r.may_retry = r.status == 429 || r.status == 502 || r.status == 503 || r.status == 504;
    return r;
}
