/* One blocking HTTP request on its own connection, for the rare calls to credential providers and
 * key services. Because these calls carry secrets, they use no proxy and follow no redirect. */
#ifndef TC_OBJSTORE_HTTP_CALL_H
#define TC_OBJSTORE_HTTP_CALL_H

#include "base/buf.h"
#include "http/client/exchange.h"

enum {
    OBJSTORE_HTTP_TIMEOUT_MS = 5000,
    OBJSTORE_HTTP_BODY_BYTES_MAX = 32768,
};

/* Send a POST, or a GET if the body is empty, with the headers of `x`. The caller closes `x`.
 * `ret_body` must be empty. It is allocated once, so wiping it leaves no copy of the response. */
void objstore_http_call(struct http_exchange *x, const char *url, const char *ca_file,
                        struct tc_slice body, struct tc_buf *ret_body);
/* Return true if the text is one line of printable ASCII, which is safe as a header's value. */
bool objstore_http_is_printable(struct tc_slice text);
/* Append ": " and a server's text, shortened and made safe for logs and terminals. */
void objstore_http_quote(struct tc_buf *why, struct tc_slice text);

#endif
