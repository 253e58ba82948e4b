#include "shell_http.h"

#include "http/sigv4/sigv4.h"

#include <stdio.h>

enum {
    CONNECTIONS_KEPT = 128,
};

void http_init(struct http *h) {
    *h = (struct http){.driver = http_driver_new(CONNECTIONS_KEPT), .signer = sigv4_new()};
}

void http_deinit(struct http *h) {
    http_driver_free(h->driver);
    sigv4_free(h->signer);
}

void http_poll(struct http *h, uint64_t wait_ms) {
    http_driver_poll(h->driver, wait_ms);
}

void http_wake(struct http *h) {
    http_driver_wake(h->driver);
}

void http_add_header(struct http_call *call, const char *name, const char *value) {
    client_connection_add_header(&call->connection, name, tc_slice_str(value));
}

static void finish_call(void *user) {
    struct http_call *call = user;
    call->done = true;
    call->status = call->connection.http.result.status;
}

void http_start(struct http *h, struct http_call *call) {
    struct http_exchange *x = &call->connection.http;
    x->request.body = tc_buf_slice(&call->body);
    x->request.response = &call->response;
    x->request.on_done = finish_call;
    x->request.user = call;
    http_driver_start(h->driver, x);
}

void http_reset(struct http *h, struct http_call *call) {
    http_driver_cancel(h->driver, &call->connection.http);
    client_connection_close(&call->connection);
    tc_buf_deinit(&call->body);
    tc_buf_deinit(&call->response);
    *call = (struct http_call){0};
}

struct http_problem http_problem(const struct http_call *call) {
    struct http_problem p = {"the response is too large"};
    const struct http_result *result = &call->connection.http.result;
    if (result->err == TC_OK) {
        const struct client_fault fault = client_fault_parse(tc_buf_slice(&call->response));
        snprintf(p.text, sizeof p.text, "HTTP %ld%s%s", call->status, fault.name[0] ? " " : "",
                 fault.name);
    } else if (result->err != TC_ELIMIT) {
        snprintf(p.text, sizeof p.text, "%s", result->problem);
    }
    return p;
}
