#include "objstore/http_call.h"

#include "base/assert.h"

#include <curl/curl.h>

enum {
    QUOTED_BYTES_MAX = 300,
};

_Static_assert(OBJSTORE_HTTP_ERROR_BYTES >= CURL_ERROR_SIZE, "libcurl writes the error text");

static size_t receive(char *bytes, size_t size, size_t count, void *user) {
    struct tc_buf *body = user;
    if (size * count > OBJSTORE_HTTP_BODY_BYTES_MAX - body->len)
        return 0;
    tc_buf_append(body, bytes, size * count);
    return size * count;
}

struct objstore_http_result objstore_http_call(const struct objstore_http_request *request,
                                               struct tc_buf *ret_body) {
    struct objstore_http_result result = {.date_s = -1};
    struct curl_header *date = NULL;
    CURL *curl = curl_easy_init();
    TC_ASSERT(curl != NULL && ret_body->len == 0);
    tc_buf_reserve(ret_body, OBJSTORE_HTTP_BODY_BYTES_MAX);
    curl_easy_setopt(curl, CURLOPT_URL, request->url);
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_PROXY, "");
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)OBJSTORE_HTTP_TIMEOUT_MS);
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, request->headers);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, receive);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, ret_body);
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, result.error);
    if (request->body.len > 0) {
        curl_easy_setopt(curl, CURLOPT_POSTFIELDS, (const char *)request->body.data);
        curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE, (long)request->body.len);
    }
    if (request->ca_file[0])
        curl_easy_setopt(curl, CURLOPT_CAINFO, request->ca_file);
    const CURLcode code = curl_easy_perform(curl);
    if (code == CURLE_OK)
        curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &result.status);
    else if (!result.error[0])
        snprintf(result.error, sizeof result.error, "%s", curl_easy_strerror(code));
    if (code == CURLE_OK && curl_easy_header(curl, "Date", 0, CURLH_HEADER, -1, &date) == CURLHE_OK)
        result.date_s = curl_getdate(date->value, NULL);
    curl_easy_cleanup(curl);
    return result;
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
