/* One blocking HTTP request on its own connection, for the rare calls to credential providers and
 * key services. Because these calls carry secrets, they use no proxy and follow no redirect. */
#ifndef TC_OBJSTORE_HTTP_CALL_H
#define TC_OBJSTORE_HTTP_CALL_H

#include "base/buf.h"

enum {
    OBJSTORE_HTTP_TIMEOUT_MS = 5000,
    OBJSTORE_HTTP_BODY_BYTES_MAX = 32768,
    OBJSTORE_HTTP_ERROR_BYTES = 256,
};

struct objstore_http_request {
    const char *url;
    const char *ca_file; /* empty: the system's authorities */
    struct curl_slist *headers;
    struct tc_slice body; /* the method is GET if this is empty, and otherwise POST */
};

struct objstore_http_result {
    long status;    /* 0 if there is no complete response; `error` then has the reason */
    int64_t date_s; /* the server's clock; negative if the response has no date */
    char error[OBJSTORE_HTTP_ERROR_BYTES];
};

/* `ret_body` must be empty. It is allocated once, so wiping it leaves no copy of the response. */
struct objstore_http_result objstore_http_call(const struct objstore_http_request *request,
                                               struct tc_buf *ret_body);
/* Return true if the text is one line of printable ASCII, which is safe as a header's value. */
bool objstore_http_is_printable(struct tc_slice text);
/* Append ": " and a server's text, shortened and made safe for logs and terminals. */
void objstore_http_quote(struct tc_buf *why, struct tc_slice text);

#endif
