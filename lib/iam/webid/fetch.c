/* Fetches an issuer's keys as in OpenID Connect Discovery 1.0. Only HTTPS is used, and redirects
 * are not followed. */
#include "iam/webid/webid_private.h"

#include "http/client/exchange.h"
#include "http/client/url.h"

#include <openssl/ssl.h>
#include <strings.h>

enum {
    HTTP_OK = 200,
    THUMBPRINT_CHARS = 2 * SHA_DIGEST_LENGTH,
};

struct fetch {
    const struct webid_source *source;
    const char *bearer_token; /* may be NULL */
    struct tc_buf *body;
    struct webid_diag *diag;
};

/* A discovery document may name any server, but the token goes only to the configured one. */
static bool may_receive_token(const struct webid_source *source, const char *url) {
    return http_url_same_server(url, source->keys_url ? source->keys_url : source->issuer);
}

static bool has_thumbprint(const X509 *certificate, const struct tc_buf *thumbprints) {
    uint8_t digest[SHA_DIGEST_LENGTH];
    char hex[THUMBPRINT_CHARS + 1];
    if (!X509_digest(certificate, EVP_sha1(), digest, NULL) ||
        !OPENSSL_buf2hexstr_ex(hex, sizeof hex, NULL, digest, sizeof digest, '\0'))
        return false;
    for (size_t at = 0; at + THUMBPRINT_CHARS <= thumbprints->len; at += THUMBPRINT_CHARS)
        if (strncasecmp(hex, (const char *)thumbprints->data + at, THUMBPRINT_CHARS) == 0)
            return true;
    return false;
}

/* Anyone can present a certificate, so the chain must still lead to it. The store belongs to this
 * transfer alone, and libcurl checks the host name afterward. */
static int verify_chain(X509_STORE_CTX *context, void *thumbprints) {
    STACK_OF(X509) *presented = X509_STORE_CTX_get0_untrusted(context);
    for (int i = 0; i < sk_X509_num(presented); i++) {
        X509 *certificate = sk_X509_value(presented, i);
        if (has_thumbprint(certificate, thumbprints) &&
            !X509_STORE_add_cert(X509_STORE_CTX_get0_store(context), certificate))
            return 0;
    }
    X509_STORE_CTX_set_flags(context, X509_V_FLAG_PARTIAL_CHAIN);
    return X509_verify_cert(context) == 1;
}

static void trust_thumbprints(void *ssl_ctx, void *thumbprints) {
    SSL_CTX_set_cert_verify_callback(ssl_ctx, verify_chain, thumbprints);
}

/* Replace f->body with the document at `url`. */
static tc_err get(const struct fetch *f, const char *url) {
    const bool withheld = f->bearer_token && !may_receive_token(f->source, url);
    struct http_exchange x = {
        .request = {.method = "GET",
                    .url = url,
                    .response = f->body,
                    .response_bytes_max = WEBID__DOCUMENT_BYTES_MAX,
                    .timeout_ms = WEBID_FETCH_TIMEOUT_MS,
                    .trust = {.ca_file = f->source->ca_file, .is_exclusive = true},
                    .bearer_token = withheld ? NULL : f->bearer_token,
                    .https_only = true}};
    /* An IAM administrator does not get to choose who may receive the operator's token. */
    if (f->source->ca_file == NULL && f->source->thumbprints.len > 0 && f->bearer_token == NULL) {
        x.request.trust.configure_tls = trust_thumbprints;
        x.request.user = (void *)&f->source->thumbprints;
    }
    http_exchange_add_header(&x, TC_SLICE_LIT("User-Agent"), TC_SLICE_LIT("tercet"));
    const struct http_result *result = http_exchange_run(&x);
    http_exchange_close(&x);
    if (result->err == TC_ELIMIT)
        return webid__problem(f->diag, "%s has more than %d bytes", url, WEBID__DOCUMENT_BYTES_MAX);
    if (result->err != TC_OK)
        return webid__problem(f->diag, "cannot fetch %s: %s", url, result->detail);
    if (result->status == HTTP_OK)
        return TC_OK;
    return webid__problem(f->diag, "%s returned HTTP status %ld%s", url, result->status,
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
