/* URLs are parsed by libcurl, so that a host that was checked is the one that it connects to. The
 * functions return false if a URL is malformed. */
#ifndef TC_HTTP_CLIENT_URL_H
#define TC_HTTP_CLIENT_URL_H

#include "base/buf.h"

/* An IPv6 address keeps its brackets. Also returns false if the host does not fit. */
bool http_url_host(const char *url, char *ret_host, size_t host_bytes);
/* Return true if both URLs lead to the same host and port. */
bool http_url_same_server(const char *url, const char *other_url);
/* Append an http or https URL as a C string, with default_path if its own path is empty or "/". */
bool http_url_complete(const char *url, const char *default_path, struct tc_buf *out);
/* Append percent-encoded text, which must not be empty. The temporary copy is wiped. */
void http_url_escape(struct tc_slice text, struct tc_buf *out);

#endif
