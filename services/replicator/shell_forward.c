/* Sends a management request that another region has forwarded to this region's router. */
#include "shell.h"

#include "base/minmax.h"
#include "http/apiclient/connection.h"
#include "replicator/rules/forward.h"

#include <curl/curl.h>

enum {
    RESPONSE_BYTES_MAX = 4 << 20,
    TIMEOUT_MS_MAX = 15000,
};

/* libcurl sends "Name;" as a header with an empty value. */
static struct curl_slist *add_header(struct curl_slist *headers, const char *name,
                                     const char *value) {
    struct tc_buf line = {0};
    tc_buf_printf(&line, "%s%s%s", name, value[0] ? ": " : ";", value);
    tc_buf_append_u8(&line, 0);
    headers = curl_slist_append(headers, (const char *)line.data);
    TC_ASSERT(headers != NULL);
    tc_buf_deinit(&line);
    return headers;
}

static CURLcode post(struct client_connection *c, const char *from,
                     const Tercet__Pb__RegionForward *request, long *ret_status) {
    if (client_connection_open(c) != TC_OK)
        return CURLE_OUT_OF_MEMORY;
    struct curl_slist *headers = add_header(NULL, FORWARD_ORIGIN_HEADER, from);
    for (size_t i = 0; i < request->n_headers; i++)
        if (forward_keeps_header(request->headers[i]->key))
            headers = add_header(headers, request->headers[i]->key, request->headers[i]->value);
    curl_easy_setopt(c->curl, CURLOPT_PROXY, "");
    /* The client's Accept-Encoding may be signed, so it stays, and libcurl decodes the response. */
    curl_easy_setopt(c->curl, CURLOPT_ACCEPT_ENCODING, "identity");
    curl_easy_setopt(c->curl, CURLOPT_HTTPHEADER, headers);
    curl_easy_setopt(c->curl, CURLOPT_POSTFIELDS, (const char *)request->body.data);
    curl_easy_setopt(c->curl, CURLOPT_POSTFIELDSIZE, (long)request->body.len);
    const CURLcode code = curl_easy_perform(c->curl);
    curl_easy_getinfo(c->curl, CURLINFO_RESPONSE_CODE, ret_status);
    client_connection_close(c);
    curl_slist_free_all(headers);
    return code;
}

tc_err shell_forward(struct global_task *t, const char *from,
                     const Tercet__Pb__RegionRequest *request, uint64_t deadline_ms,
                     Tercet__Pb__RegionReply *reply) {
    struct shell *s = shell_of(t);
    const struct replicator_options *o = &s->options;
    const char *problem = forward_check(request->forward, request->table);
    const uint64_t now_ms = shell_now_ms();
    if (problem)
        return shell_fail(t, TC_EINVAL, "the request cannot be forwarded, because %s", problem);
    if (now_ms >= deadline_ms)
        return shell_fail(t, TC_EUNAVAILABLE, "the request timed out before it was forwarded");

    struct tc_buf url = {0}, body = {0};
    const bool has_slash = o->endpoint[strlen(o->endpoint) - 1] == '/';
    tc_buf_printf(&url, "%s%s", o->endpoint, request->forward->target + has_slash);
    tc_buf_append_u8(&url, 0);
    struct client_connection connection = {
        .target = {.endpoint = (const char *)url.data, .ca = o->https_ca[0] ? o->https_ca : NULL},
        .response = &body,
        .response_bytes_max = RESPONSE_BYTES_MAX,
        .timeout_ms = min_u64(deadline_ms - now_ms, TIMEOUT_MS_MAX)};
    long status = 0;
    pthread_mutex_unlock(&s->lock);
    const CURLcode code = post(&connection, from, request->forward, &status);
    pthread_mutex_lock(&s->lock);

    reply->forward = proto_arena_new(&t->arena, &tercet__pb__region_forward__descriptor);
    reply->forward->status = (uint32_t)status;
    reply->forward->body = proto_bytes(tc_arena_dup(&t->arena, tc_buf_slice(&body)));
    tc_buf_deinit(&url);
    tc_buf_deinit(&body);
    if (code == CURLE_OK)
        return TC_OK;
    if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE)
        return shell_fail(t, TC_EUNAVAILABLE,
                          "its router's certificate cannot be verified; check its replicator's "
                          "--endpoint and --https-ca");
    const bool unsent = code == CURLE_COULDNT_RESOLVE_HOST || code == CURLE_COULDNT_CONNECT ||
                        code == CURLE_SSL_CONNECT_ERROR;
    return shell_fail(t, unsent ? TC_EUNAVAILABLE : TC_EUNKNOWN,
                      "its router did not respond (%s); check its replicator's --endpoint",
                      curl_easy_strerror(code));
}
