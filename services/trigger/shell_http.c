#include "shell_http.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "http/sigv4/sigv4.h"

#include <limits.h>

enum {
    CONNECTIONS_KEPT = 128,
};

void http_init(struct http *h) {
    *h = (struct http){.multi = curl_multi_init(), .signer = sigv4_new()};
    TC_ASSERT(h->multi != NULL);
    curl_multi_setopt(h->multi, CURLMOPT_MAXCONNECTS, (long)CONNECTIONS_KEPT);
}

void http_deinit(struct http *h) {
    curl_multi_cleanup(h->multi);
    sigv4_free(h->signer);
}

void http_poll(struct http *h, uint64_t wait_ms) {
    int running = 0, left = 0;
    curl_multi_perform(h->multi, &running);
    for (const CURLMsg *m; (m = curl_multi_info_read(h->multi, &left)) != NULL; wait_ms = 0) {
        struct http_call *call = NULL;
        curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, &call);
        call->done = true;
        call->code = m->data.result;
        if (call->code == CURLE_OK)
            curl_easy_getinfo(m->easy_handle, CURLINFO_RESPONSE_CODE, &call->status);
    }
    if (wait_ms > 0)
        curl_multi_poll(h->multi, NULL, 0, (int)min_u64(wait_ms, INT_MAX), NULL);
}

void http_wake(struct http *h) {
    curl_multi_wakeup(h->multi);
}

void http_open(struct http_call *call, struct client_connection settings) {
    TC_ASSERT(call->connection.curl == NULL);
    call->connection = settings;
    call->connection.response = &call->response;
    tc_err err = client_connection_open(&call->connection);
    TC_ASSERT(err == TC_OK);
    curl_easy_setopt(call->connection.curl, CURLOPT_PRIVATE, call);
    curl_easy_setopt(call->connection.curl, CURLOPT_POSTFIELDS, (const char *)call->body.data);
    curl_easy_setopt(call->connection.curl, CURLOPT_POSTFIELDSIZE, (long)call->body.len);
}

void http_add_header(struct http_call *call, const char *name, const char *value) {
    struct tc_buf line = {0};
    tc_buf_printf(&line, "%s: %s", name, value);
    tc_buf_append_u8(&line, 0);
    call->headers = curl_slist_append(call->headers, (const char *)line.data);
    TC_ASSERT(call->headers != NULL);
    curl_easy_setopt(call->connection.curl, CURLOPT_HTTPHEADER, call->headers);
    tc_buf_deinit(&line);
}

void http_start(struct http *h, struct http_call *call) {
    CURLMcode code = curl_multi_add_handle(h->multi, call->connection.curl);
    TC_ASSERT(code == CURLM_OK);
}

void http_reset(struct http *h, struct http_call *call) {
    if (call->connection.curl)
        curl_multi_remove_handle(h->multi, call->connection.curl);
    client_connection_close(&call->connection);
    curl_slist_free_all(call->headers);
    tc_buf_deinit(&call->body);
    tc_buf_deinit(&call->response);
    *call = (struct http_call){0};
}

struct http_problem http_problem(const struct http_call *call) {
    struct http_problem p = {"the response is too large"};
    if (call->code == CURLE_OK) {
        const struct client_fault fault = client_fault_parse(tc_buf_slice(&call->response));
        snprintf(p.text, sizeof p.text, "HTTP %ld%s%s", call->status, fault.name[0] ? " " : "",
                 fault.name);
    } else if (call->code != CURLE_WRITE_ERROR) {
        snprintf(p.text, sizeof p.text, "%s", curl_easy_strerror(call->code));
    }
    return p;
}
