#include "shell_request.h"

#include "base/assert.h"
#include "core/json/json_fields.h"
#include "core/json/json_view.h"
#include "http/sigv4/sigv4.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

void request_open(struct probe *p) {
    const struct canary_options *o = p->config.options;
    const char *scheme = strstr(p->config.router, "://") ? "" : o->https ? "https://" : "http://";
    const char *ca =
        p->config.is_balancer && o->load_balancer_ca[0] ? o->load_balancer_ca : o->https_ca;
    snprintf(p->url, sizeof p->url, "%s%s/", scheme, p->config.router);
    p->connection = (struct client_connection){
        .target = {.endpoint = p->url,
                   .region = o->region,
                   .means_endpoint = true,
                   .ca = ca[0] ? ca : NULL,
                   .key_id = o->access_key,
                   .secret = o->secret_key},
        .http.request = {.response = &p->answer,
                         .response_bytes_max = REQUEST_ANSWER_BYTES_MAX,
                         .timeout_ms = o->timeout_ms},
    };
}

void request_close(struct probe *p) {
    client_connection_close(&p->connection);
}

bool request_finds_unready(struct probe *p) {
    char url[sizeof p->url + sizeof "readyz"];
    snprintf(url, sizeof url, "%sreadyz", p->url);
    struct http_exchange check = {.request = {.method = "GET",
                                              .url = url,
                                              .response = &p->answer,
                                              .response_bytes_max = REQUEST_ANSWER_BYTES_MAX,
                                              .timeout_ms = p->config.options->timeout_ms,
                                              .trust.ca_file = p->connection.target.ca}};
    const bool is_unready = http_exchange_run(&check)->status == 503;
    http_exchange_close(&check);
    return is_unready;
}

/* Copy text for use in a log line and in JSON, keeping only printable ASCII other than quotes
 * and backslashes. */
static void set_text(struct request_result *r, struct tc_slice text) {
    size_t len = text.len < sizeof r->text - 1 ? text.len : sizeof r->text - 1;
    for (size_t i = 0; i < len; i++) {
        uint8_t c = text.data[i];
        bool plain = c >= ' ' && c < 0x7f && c != '"' && c != '\\';
        r->text[i] = plain ? (char)c : '\'';
    }
    r->text[len] = '\0';
}

/* Take the outcome from an error response. It becomes a metric label, so it must be all letters. */
static void read_error(const struct probe *p, struct request_result *r) {
    const struct client_fault fault = client_fault_parse(tc_buf_slice(&p->answer));
    bool is_label = fault.name[0] != '\0';
    for (const char *c = fault.name; *c; c++)
        is_label = is_label && isalpha((unsigned char)*c);
    snprintf(r->outcome, sizeof r->outcome, "%s", is_label ? fault.name : "http");
    set_text(r, tc_slice_str(fault.text));
}

static void classify_result(struct probe *p, const struct http_result *http,
                            struct request_result *r) {
    r->http_status = http->head_status;
    if (http->err == TC_ETIMEOUT)
        snprintf(r->outcome, sizeof r->outcome, "timeout");
    else if (http->err != TC_OK)
        snprintf(r->outcome, sizeof r->outcome, "unreachable");
    else if (r->http_status != 200)
        read_error(p, r);
    if (http->err != TC_OK)
        set_text(r, tc_slice_str(http->problem));
}

static struct request_result send_once(struct probe *p, const char *operation) {
    struct request_result r = {.operation = operation};
    uint64_t now_s = (uint64_t)((int64_t)time(NULL) + p->ahead_s);
    if (client_connection_prepare(&p->connection, p->signer, operation, tc_buf_slice(&p->body),
                                  now_s) != TC_OK) {
        snprintf(r.outcome, sizeof r.outcome, "unsigned");
        return r;
    }
    uint64_t start_ns = daemon_now_ns();
    const struct http_result *http = http_exchange_run(&p->connection.http);
    r.took_ns = daemon_now_ns() - start_ns;
    classify_result(p, http, &r);
    return r;
}

/* Sign with the router's clock from here on. Returns false if the request was rejected for
 * another reason than its time. */
static bool follow_clock(struct probe *p, const struct request_result *r) {
    if (strcmp(r->outcome, "InvalidSignatureException") != 0)
        return false;
    int64_t theirs_s = http_parse_date(http_exchange_response_header(&p->connection.http, "Date"));
    int64_t ahead_s = theirs_s - (int64_t)time(NULL);
    if (theirs_s < 0 || llabs(ahead_s - p->ahead_s) < SIGV4_RESIGN_SKEW_S)
        return false;
    p->ahead_s = ahead_s;
    return true;
}

struct request_result request_send(struct probe *p, const char *operation) {
    struct request_result r = send_once(p, operation);
    return follow_clock(p, &r) ? send_once(p, operation) : r;
}

tc_err request_counter(struct probe *p, uint64_t *ret_value) {
    struct tc_slice item = TC_SLICE_EMPTY;
    const struct json_field fields[] = {{"Item", .raw = &item}, {0}};
    if (json_fields_read(tc_buf_slice(&p->answer), &p->arena, fields) != TC_OK)
        return TC_EINVAL;
    const struct tc_slice digits =
        json_view_text(json_view_get(json_view_get(item, "n"), "N"), &p->arena);
    if (item.len > 0 && (digits.len == 0 || digits.len > 18)) /* a missing item counts as 0 */
        return TC_EINVAL;
    uint64_t v = 0;
    for (size_t i = 0; i < digits.len; i++) {
        if (digits.data[i] < '0' || digits.data[i] > '9')
            return TC_EINVAL;
        v = v * 10 + (uint64_t)(digits.data[i] - '0');
    }
    *ret_value = v;
    return TC_OK;
}
