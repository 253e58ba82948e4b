#include "server_private.h"

#include "core/json/json.h"
#include "proto/arena.h"

#include <stdio.h>

#define SECURITY_HEADERS                                                                           \
    "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; "           \
    "img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; "                    \
    "frame-ancestors 'none'\r\n"                                                                   \
    "Cross-Origin-Opener-Policy: same-origin\r\n"                                                  \
    "Cross-Origin-Resource-Policy: same-origin\r\n"                                                \
    "Referrer-Policy: same-origin\r\n"                                                             \
    "X-Content-Type-Options: nosniff\r\n"

const char *job_header(const struct job *j, const char *name) {
    struct tc_slice value;
    if (!http_head_get(j->http->head, tc_slice_str(name), &value))
        return NULL;
    return proto_arena_text(j->arena, value);
}

void job_fail(struct job *j, struct failure failure) {
    struct tc_buf *out = &j->http->answer;
    j->http->status = failure.status;
    j->media_type = JSON_TYPE;
    tc_buf_clear(out);
    json_begin(out);
    json_add_text(out, "__type", failure.type);
    json_add_text(out, "message", failure.message);
    json_close(out, "}");
}

void job_respond(struct job *j) {
    char status[sizeof "4294967295"];
    snprintf(status, sizeof status, "%u", j->http->status);
    daemon_metric_add_in(j->server->config.metrics->requests_total, j->endpoint, status, 1);
    tc_buf_printf(&j->http->headers, "Content-Type: %s\r\n" SECURITY_HEADERS, j->media_type);
    http_respond(j->http);
}
