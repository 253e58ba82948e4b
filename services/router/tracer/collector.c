#include "router/tracer/collector.h"

#include "base/alloc.h"
#include "http/client/exchange.h"
#include "http/client/url.h"
#include "http/server/http_parser.h"
#include "telemetry/tracing/otlp.h"

#include <stdio.h>
#include <unistd.h>

enum {
    RESPONSE_BYTES_MAX = 1 << 20,
    HEADERS_BYTES_MAX = 16384,
};

struct collector {
    struct http_exchange http;
    struct tc_buf url, response;
};

static void add_header(struct collector *c, struct tc_slice line) {
    const struct tc_slice name = tc_slice_cut(&line, ':');
    http_exchange_add_header(&c->http, name, http_trim_blanks(line));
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
    if (!http_url_complete(config->url, "/v1/traces", &c->url))
        return "--otlp-endpoint: must be an http or https URL, such as "
               "http://127.0.0.1:4318/v1/traces";
    if (config->ca_file[0] && access(config->ca_file, R_OK) != 0)
        return "--otlp-ca: cannot read the file; check its path and permissions";
    c->http.request = (struct http_outgoing){.method = "POST",
                                             .url = (const char *)c->url.data,
                                             .response = &c->response,
                                             .response_bytes_max = RESPONSE_BYTES_MAX,
                                             .timeout_ms = COLLECTOR_TIMEOUT_MS,
                                             .trust.ca_file = config->ca_file,
                                             .uses_proxy = true};
    add_header(c, TC_SLICE_LIT("Content-Type: application/x-protobuf"));
    add_header(c, TC_SLICE_LIT("Expect:"));
    return config->headers_file[0] ? load_headers(c, config->headers_file) : NULL;
}

tc_err collector_new(const struct collector_config *config, struct collector **ret_collector,
                     struct tc_buf *ret_problem) {
    struct collector *c = tc_calloc(1, sizeof *c);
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
    http_exchange_close(&c->http);
    tc_buf_deinit(&c->response);
    tc_buf_deinit(&c->url);
    free(c);
}

struct collector_result collector_send(struct collector *c, struct tc_slice request) {
    c->http.request.body = request;
    const struct http_result *http = http_exchange_run(&c->http);
    if (http->err != TC_OK)
        return (struct collector_result){.problem = http->problem, .may_retry = true};
    struct collector_result r = {.status = http->status};
    if (r.status / 100 == 2) {
        r.rejected_count = tracing_otlp_rejected(tc_buf_slice(&c->response));
        return r;
    }
    r.retry_after_s = http->retry_after_s;
    r.problem = "the collector returned an error";
    /* OTLP forbids retries after any other status. */
    r.may_retry = r.status == 429 || r.status == 502 || r.status == 503 || r.status == 504;
    return r;
}
