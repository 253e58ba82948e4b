/* Root keys in the transit secrets engine of Vault or OpenBao. */
#include "base/assert.h"
#include "core/json/json.h"
#include "daemon/key_providers/service.h"

#include <stdio.h>
#include <stdlib.h>

#define TOKEN_HEADER TC_SLICE_LIT("X-Vault-Token")

/* Without a file or a variable no token is sent, because a Vault proxy adds its own. */
static tc_err add_token(struct rootkey__call *c) {
    if (!c->url->token_file[0]) {
        const char *token = getenv("VAULT_TOKEN");
        return token ? rootkey__call_header(c, TOKEN_HEADER, tc_slice_str(token)) : TC_OK;
    }
    struct tc_buf storage = {0};
    struct tc_slice token;
    tc_err err = TC_EUNAVAILABLE;
    if (rootkey__read_text(c->url->token_file, &storage, &token, c->why))
        err = rootkey__call_header(c, TOKEN_HEADER, token);
    crypto_wipe_buf(&storage);
    return err;
}

/* Complete and send a request whose only member is already written. */
static tc_err send_request(struct rootkey__call *c, const char *operation) {
    const struct rootkey_url *u = c->url;
    const char *name = strrchr(u->key, '/');
    char path[2 * ROOTKEY_PART_BYTES];
    snprintf(path, sizeof path, "/v1/%.*s/%s%s", (int)(name - u->key), u->key, operation, name);
    tc_buf_append_u8(&c->request, '}');
    TC_TRY(add_token(c));
    TC_TRY(rootkey__call_header(c, TC_SLICE_LIT("Content-Type"), TC_SLICE_LIT("application/json")));
    TC_TRY(rootkey__call_header(c, TC_SLICE_LIT("X-Vault-Request"), TC_SLICE_LIT("true")));
    if (u->vault_namespace[0])
        TC_TRY(rootkey__call_header(c, TC_SLICE_LIT("X-Vault-Namespace"),
                                    tc_slice_str(u->vault_namespace)));
    TC_TRY(rootkey__call_post(c, path));
    if (c->status == ROOTKEY__HTTP_OK)
        return TC_OK;
    rootkey__call_explain(c, (const char *const[]){"errors", NULL});
    /* A response without "errors" comes from something in front of Vault. */
    bool is_about_the_key =
        c->status == ROOTKEY__HTTP_BAD_REQUEST && rootkey__call_string(c, "errors").len > 0;
    return is_about_the_key ? TC_EKEY : TC_EUNAVAILABLE;
}

static tc_err wrap(const struct crypto_root_key *k, struct crypto_random *random,
                   const struct crypto_key *key, struct tc_buf *ret_wrapped,
                   struct tc_buf *ret_why) {
    (void)random;
    struct rootkey__call c = rootkey__call_begin(k, ret_why);
    tc_buf_append_str(&c.request, "{\"plaintext\":");
    json_put_base64(&c.request, tc_slice(key, sizeof *key));
    tc_err err = send_request(&c, "encrypt");
    if (err == TC_OK)
        err = rootkey__call_wrapped(&c, "data.ciphertext", ret_wrapped);
    rootkey__call_end(&c);
    return err;
}

static tc_err unwrap(const struct crypto_root_key *k, struct tc_slice wrapped,
                     struct crypto_key *ret_key, struct tc_buf *ret_why) {
    struct rootkey__call c = rootkey__call_begin(k, ret_why);
    tc_buf_append_str(&c.request, "{\"ciphertext\":");
    json_put_string(&c.request, wrapped);
    tc_err err = send_request(&c, "decrypt");
    if (err == TC_OK)
        err = rootkey__call_key(&c, "data.plaintext", ret_key);
    rootkey__call_end(&c);
    return err;
}

struct crypto_root_key *rootkey__open_vault(const struct rootkey_url *url) {
    struct crypto_root_key *k = rootkey__service_new(url);
    int len = snprintf(k->name, sizeof k->name, "vault:%s%s%s", url->vault_namespace,
                       url->vault_namespace[0] ? "/" : "", url->key);
    TC_ASSERT(len < CRYPTO_ROOT_NAME_BYTES);
    k->wrap = wrap;
    k->unwrap = unwrap;
    return k;
}
