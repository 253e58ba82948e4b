#include "http/client/url.h"

#include "base/assert.h"

#include <curl/curl.h>
#include <strings.h>

/* Returns NULL if the URL is invalid. The caller frees the result with curl_free. */
static char *url_part(const char *url, CURLUPart part) {
    CURLU *parsed = curl_url();
    char *text = NULL;
    if (parsed && curl_url_set(parsed, CURLUPART_URL, url, 0) == CURLUE_OK)
        (void)curl_url_get(parsed, part, &text, CURLU_DEFAULT_PORT);
    curl_url_cleanup(parsed);
    return text;
}

static bool part_is(const char *url, CURLUPart part, const char *expected) {
    char *text = url_part(url, part);
    const bool same = text && expected && strcasecmp(text, expected) == 0;
    curl_free(text);
    return same;
}

bool http_url_host(const char *url, char *ret_host, size_t host_bytes) {
    char *host = url_part(url, CURLUPART_HOST);
    const bool valid = host && (size_t)snprintf(ret_host, host_bytes, "%s", host) < host_bytes;
    curl_free(host);
    return valid;
}

bool http_url_same_server(const char *url, const char *other_url) {
    char *host = url_part(other_url, CURLUPART_HOST), *port = url_part(other_url, CURLUPART_PORT);
    const bool same = part_is(url, CURLUPART_HOST, host) && part_is(url, CURLUPART_PORT, port);
    curl_free(host);
    curl_free(port);
    return same;
}

bool http_url_complete(const char *url, const char *default_path, struct tc_buf *out) {
    CURLU *parsed = curl_url();
    char *text = NULL;
    bool ok = curl_url_set(parsed, CURLUPART_URL, url, 0) == CURLUE_OK &&
              (part_is(url, CURLUPART_SCHEME, "http") || part_is(url, CURLUPART_SCHEME, "https"));
    if (ok && part_is(url, CURLUPART_PATH, "/"))
        ok = curl_url_set(parsed, CURLUPART_PATH, default_path, 0) == CURLUE_OK;
    ok = ok && curl_url_get(parsed, CURLUPART_URL, &text, 0) == CURLUE_OK;
    if (ok)
        tc_buf_append(out, text, strlen(text) + 1);
    curl_free(text);
    curl_url_cleanup(parsed);
    return ok;
}

void http_url_escape(struct tc_slice text, struct tc_buf *out) {
    TC_ASSERT(text.len > 0);
    char *encoded = curl_easy_escape(NULL, (const char *)text.data, (int)text.len);
    TC_ASSERT(encoded != NULL);
    tc_buf_append_str(out, encoded);
    explicit_bzero(encoded, strlen(encoded));
    curl_free(encoded);
}
