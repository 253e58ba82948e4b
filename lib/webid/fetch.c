/* Fetches an issuer's keys as in OpenID Connect Discovery 1.0. Only HTTPS is used, and redirects
 * are not followed. */
#include "webid/webid_private.h"

#include <curl/curl.h>
#include <strings.h>

enum {
    HTTP_OK = 200,
};

struct fetch {
    const struct webid_source *source;
    const char *bearer_token; /* may be NULL */
    struct tc_buf *body;
    struct webid_diag *diag;
};

/* Returns NULL if the URL is invalid. The caller frees the result with curl_free. */
static char *url_part(const char *url, CURLUPart part) {
    CURLU *parsed = curl_url();
    char *text = NULL;
    if (parsed && curl_url_set(parsed, CURLUPART_URL, url, 0) == CURLUE_OK)
        (void)curl_url_get(parsed, part, &text, CURLU_DEFAULT_PORT);
    curl_url_cleanup(parsed);
    return text;
}

static bool have_same(CURLUPart part, const char *url, const char *other_url) {
    char *a = url_part(url, part), *b = url_part(other_url, part);
    const bool same = a && b && strcasecmp(a, b) == 0;
    curl_free(a);
    curl_free(b);
    return same;
}

/* A discovery document may name any server, but the token goes only to the configured one. */
static bool may_receive_token(const struct webid_source *source, const char *url) {
    const char *configured = source->keys_url ? source->keys_url : source->issuer;
    return have_same(CURLUPART_HOST, url, configured) && have_same(CURLUPART_PORT, url, configured);
}

static size_t receive(char *data, size_t size, size_t count, void *user) {
    struct tc_buf *body = user;
    if (size * count > WEBID__DOCUMENT_BYTES_MAX - body->len)
        return 0;
    tc_buf_append(body, data, size * count);
    return size * count;
}

static void configure(CURL *curl, const struct fetch *f, const char *url) {
    curl_easy_setopt(curl, CURLOPT_URL, url);
    curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "https");
    curl_easy_setopt(curl, CURLOPT_PROXY, "");
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_USERAGENT, "tercet");
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)WEBID_FETCH_TIMEOUT_MS);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, receive);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, f->body);
    if (f->source->ca_file) {
        curl_easy_setopt(curl, CURLOPT_CAINFO, f->source->ca_file);
        curl_easy_setopt(curl, CURLOPT_CAPATH, NULL);
    }
    if (f->bearer_token && may_receive_token(f->source, url)) {
        curl_easy_setopt(curl, CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
        curl_easy_setopt(curl, CURLOPT_XOAUTH2_BEARER, f->bearer_token);
    }
}

/* Replace f->body with the document at `url`. */
static tc_err get(const struct fetch *f, const char *url) {
    CURL *curl = curl_easy_init();
    if (curl == NULL)
        return webid__problem(f->diag, "cannot fetch %s: out of memory", url);
    char detail[CURL_ERROR_SIZE] = "";
    long status = 0;
    tc_buf_clear(f->body);
    configure(curl, f, url);
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, detail);
    const CURLcode code = curl_easy_perform(curl);
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    curl_easy_cleanup(curl);
    if (code == CURLE_WRITE_ERROR)
        return webid__problem(f->diag, "%s has more than %d bytes", url, WEBID__DOCUMENT_BYTES_MAX);
    if (code != CURLE_OK)
        return webid__problem(f->diag, "cannot fetch %s: %s", url,
                              *detail ? detail : curl_easy_strerror(code));
    if (status == HTTP_OK)
        return TC_OK;
    const bool withheld = f->bearer_token && !may_receive_token(f->source, url);
    return webid__problem(f->diag, "%s returned HTTP status %ld%s", url, status,
                          withheld ? "; set keys-url to send the bearer token to this server" : "");
}

/* Replace the buffer's content with a C string, and return that string. */
static const char *set_string(struct tc_buf *buf, struct tc_slice text, const char *suffix) {
    tc_buf_clear(buf);
    tc_buf_append_slice(buf, text);
    tc_buf_append(buf, suffix, strlen(suffix) + 1);
    return (const char *)buf->data;
}

static tc_err discover_and_get(const struct fetch *f, struct tc_arena *arena, struct tc_buf *url) {
    const char *issuer = f->source->issuer;
    struct tc_slice base = tc_slice_str(issuer);
    base.len -= base.data[base.len - 1] == '/';
    TC_TRY(get(f, set_string(url, base, "/.well-known/openid-configuration")));
    const struct json_node *root;
    if (json_node_parse(tc_buf_slice(f->body), arena, &root, NULL) != TC_OK ||
        !webid__is_printable(json_node_string(root, "jwks_uri")))
        return webid__problem(f->diag, "the discovery document of %s has no valid jwks_uri",
                              issuer);
    if (!json_node_is(json_node_get(root, "issuer"), issuer))
        return webid__problem(f->diag, "the discovery document of %s names another issuer", issuer);
    return get(f, set_string(url, json_node_string(root, "jwks_uri"), ""));
}

tc_err webid__fetch(const struct webid_source *source, struct tc_slice bearer_token,
                    struct tc_buf *out, struct webid_diag *diag) {
    struct tc_arena arena = {0};
    struct tc_buf token = {0}, url = {0};
    const struct fetch f = {
        .source = source,
        .bearer_token = bearer_token.len > 0 ? set_string(&token, bearer_token, "") : NULL,
        .body = out,
        .diag = diag,
    };
    const tc_err err =
        source->keys_url ? get(&f, source->keys_url) : discover_and_get(&f, &arena, &url);
    tc_buf_deinit(&url);
    tc_buf_deinit(&token);
    tc_arena_deinit(&arena);
    return err;
}
