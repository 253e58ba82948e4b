#include "objstore/http_call.h"

#include "base/assert.h"

enum {
    QUOTED_BYTES_MAX = 300,
};

void objstore_http_call(struct http_exchange *x, const char *url, const char *ca_file,
                        struct tc_slice body, struct tc_buf *ret_body) {
    TC_ASSERT(ret_body->len == 0);
    tc_buf_reserve(ret_body, OBJSTORE_HTTP_BODY_BYTES_MAX);
    x->request = (struct http_outgoing){.method = body.len > 0 ? "POST" : "GET",
                                        .url = url,
                                        .body = body,
                                        .response = ret_body,
                                        .response_bytes_max = OBJSTORE_HTTP_BODY_BYTES_MAX,
                                        .timeout_ms = OBJSTORE_HTTP_TIMEOUT_MS,
                                        .trust.ca_file = ca_file};
    http_exchange_run(x);
}

static bool is_printable(uint8_t c) {
    return c >= ' ' && c <= '~';
}

bool objstore_http_is_printable(struct tc_slice text) {
    for (size_t i = 0; i < text.len; i++)
        if (!is_printable(text.data[i]))
            return false;
    return true;
}

void objstore_http_quote(struct tc_buf *why, struct tc_slice text) {
    if (text.len > 0)
        tc_buf_append_str(why, ": ");
    for (size_t i = 0; i < text.len && i < QUOTED_BYTES_MAX; i++)
        tc_buf_append_u8(why,
                         is_printable(text.data[i]) && text.data[i] != '"' ? text.data[i] : ' ');
}
