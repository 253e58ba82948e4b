#include "session.h"

#include "base/encode.h"
#include "base/reader.h"
#include "core/json/json_node.h"
#include "crypto/cipher.h"
#include "crypto/secret.h"
#include "http/sigv4/key_list.h"
#include "iam/sts/token.h"
#include "origin.h"
#include "proto/arena.h"

#include <openssl/crypto.h>
#include <stdio.h>

#define COOKIE_PREFIX "tercet_session_"
#define CIPHER_LABEL  "console session 1" /* a new layout needs a new label */

enum {
    CSRF_RANDOM_BYTES = 24,
    BLOB_BYTES_MAX = 384,
    SIGN_IN_BYTES_MAX = 16 * 1024,
};

/* Key ids and tokens are copied into the headers of requests to the routers. */
static bool is_header_word(struct tc_slice text, size_t len_max) {
    for (size_t i = 0; i < text.len; i++)
        if (text.data[i] <= ' ' || text.data[i] > '~')
            return false;
    return text.len <= len_max;
}

const char *session_parse_credentials(struct tc_slice body, struct tc_arena *arena,
                                      struct session *ret_session) {
    const struct json_node *root = NULL;
    if (body.len > SIGN_IN_BYTES_MAX || json_node_parse(body, arena, &root, NULL) != TC_OK)
        return "The request must be a JSON object of at most 16 KiB.";
    struct tc_slice key_id = json_node_string(root, "accessKeyId");
    struct tc_slice secret = json_node_string(root, "secretAccessKey");
    struct tc_slice token = json_node_string(root, "sessionToken");
    if (key_id.len == 0 || !is_header_word(key_id, SIGV4_KEY_ID_BYTES_MAX))
        return "The access key ID must have 1 to 128 ASCII characters and no spaces.";
    if (secret.len == 0 || secret.len > SIGV4_SECRET_BYTES_MAX ||
        memchr(secret.data, 0, secret.len))
        return "The secret access key must have 1 to 128 characters.";
    if (!is_header_word(token, STS_TOKEN_CHARS_MAX))
        return "The session token is too long, or contains spaces or characters other than ASCII.";
    *ret_session = (struct session){.key_id = proto_arena_text(arena, key_id),
                                    .secret = proto_arena_text(arena, secret),
                                    .token = token.len ? proto_arena_text(arena, token) : NULL};
    return NULL;
}

void session_encrypt(const struct session *s, const struct crypto_ring *ring,
                     struct crypto_random *random, struct tc_buf *ret_cookie,
                     struct tc_buf *ret_csrf_token) {
    uint8_t nonce[CSRF_RANDOM_BYTES];
    crypto_random_fill(random, nonce, sizeof nonce);
    tc_base64_append(ret_csrf_token, tc_slice(nonce, sizeof nonce));
    tc_buf_printf(ret_csrf_token, ".%s", s->token ? s->token : "");

    struct tc_buf plain = {0}, blob = {0};
    tc_buf_reserve(&plain, BLOB_BYTES_MAX);
    tc_buf_append_u64(&plain, s->expires_ms);
    tc_buf_append_varint(&plain, strlen(s->key_id));
    tc_buf_append_str(&plain, s->key_id);
    tc_buf_append_str(&plain, s->secret);
    crypto_blob_encrypt(ring, CIPHER_LABEL, random, tc_buf_slice(ret_csrf_token),
                        tc_buf_slice(&plain), &blob);
    tc_base64_append(ret_cookie, tc_buf_slice(&blob));
    crypto_wipe_buf(&plain);
    tc_buf_deinit(&blob);
}

static bool decrypt(struct tc_slice cookie, struct tc_slice csrf_token,
                    const struct crypto_ring *ring, struct tc_arena *arena, struct session *s) {
    uint8_t blob[BLOB_BYTES_MAX];
    size_t len = 0;
    if (cookie.len / 4 * 3 > sizeof blob || !tc_base64_decode(cookie, blob, &len))
        return false;
    struct tc_buf plain = {0};
    bool ok =
        crypto_blob_decrypt(ring, CIPHER_LABEL, csrf_token, tc_slice(blob, len), &plain) == TC_OK;
    if (ok) {
        struct tc_reader r = tc_reader(tc_buf_slice(&plain));
        s->expires_ms = tc_reader_u64(&r);
        s->key_id = proto_arena_text(arena, tc_reader_lenbytes(&r));
        s->secret = proto_arena_text(arena, r.rest);
        tc_slice_cut(&csrf_token, '.');
        s->token = csrf_token.len ? proto_arena_text(arena, csrf_token) : NULL;
        ok = tc_reader_ok(&r);
    }
    crypto_wipe_buf(&plain);
    return ok;
}

struct cookie_name {
    char text[sizeof COOKIE_PREFIX "65535"];
};

/* The name includes the port, so that two consoles on one host keep separate sessions. */
static struct cookie_name cookie_name(const struct http_head *head) {
    struct cookie_name name = {COOKIE_PREFIX};
    struct tc_slice host;
    struct origin_authority a;
    if (http_head_get(head, TC_SLICE_LIT("host"), &host) && origin_parse_authority(host, &a))
        snprintf(name.text, sizeof name.text, COOKIE_PREFIX "%.*s", TC_SLICE_ARGS(a.port));
    return name;
}

bool session_of_request(const struct http_head *head, const struct crypto_ring *ring,
                        uint64_t now_ms, struct tc_arena *arena, struct session *ret_session) {
    struct tc_slice cookies, csrf_token;
    if (!http_head_get(head, TC_SLICE_LIT("cookie"), &cookies) ||
        !http_head_get(head, TC_SLICE_LIT("x-csrf-token"), &csrf_token))
        return false;
    const struct cookie_name name = cookie_name(head);
    while (cookies.len > 0) {
        struct tc_slice cookie = http_trim_blanks(tc_slice_cut(&cookies, ';'));
        struct session s;
        if (tc_slice_eq(tc_slice_cut(&cookie, '='), tc_slice_str(name.text)) &&
            decrypt(cookie, csrf_token, ring, arena, &s) && now_ms < s.expires_ms) {
            *ret_session = s;
            return true;
        }
    }
    return false;
}

bool session_is_listed(const struct session *s, struct tc_slice keys) {
    struct sigv4_credentials key;
    bool is_listed = false;
    tc_err err;
    while ((err = sigv4_key_list_next(&keys, &key)) == TC_OK)
        if (tc_slice_eq(key.key_id, tc_slice_str(s->key_id)) && key.secret.len == strlen(s->secret))
            is_listed |= CRYPTO_memcmp(key.secret.data, s->secret, key.secret.len) == 0;
    return is_listed && err == TC_ENOTFOUND;
}

void session_set_cookie(const struct http_head *head, struct tc_slice cookie, bool is_secure,
                        struct tc_buf *headers) {
    const struct cookie_name name = cookie_name(head);
    tc_buf_printf(headers, "Set-Cookie: %s=", name.text);
    tc_buf_append_slice(headers, cookie);
    tc_buf_printf(headers, "; Path=/api; HttpOnly; SameSite=Strict%s%s\r\n",
                  is_secure ? "; Secure" : "", cookie.len ? "" : "; Max-Age=0");
}
