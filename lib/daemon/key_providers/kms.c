/* Root keys in AWS KMS or a compatible service, through its Encrypt and Decrypt actions. */
#include "base/assert.h"
#include "core/json/json.h"
#include "daemon/key_providers/service.h"
#include "env/posix/posix.h"
#include "objstore/credentials.h"

#include <stdio.h>
#include <stdlib.h>

/* A key policy can require this context. Changing it would make existing rings unreadable. */
#define ENCRYPTION_CONTEXT "{\"tercet\":\"key-ring\"}"

static const char *read_environment(const char *name) {
    return getenv(name);
}

static tc_err find_credentials(struct rootkey__call *c, struct tc_fs *fs, struct tc_clock *clock,
                               struct objstore_credentials *ret) {
    struct objstore_credentials_config config = {.fs = fs,
                                                 .clock = clock,
                                                 .file = c->url->credentials,
                                                 .profile = c->url->profile,
                                                 .variable = read_environment};
    if (objstore_credentials_find(&config, ret) == TC_OK &&
        objstore_credentials_refresh(ret) == TC_OK)
        return TC_OK;
    if (ret->role)
        tc_buf_append_str(c->why, ret->why);
    else if (ret->file[0])
        tc_buf_printf(c->why, "cannot read the profile [%s] from %s", ret->profile, ret->file);
    else
        tc_buf_append_str(c->why,
                          "there are no credentials for KMS; add credentials=FILE to the "
                          "URL, set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or provide "
                          "web identity or container credentials");
    return TC_EUNAVAILABLE;
}

static tc_err add_signed_headers(struct rootkey__call *c, const char *target,
                                 const struct archive_key *key) {
    const struct sigv4_header headers[] = {
        {TC_SLICE_LIT("Host"), tc_slice_str(strrchr(c->url->endpoint, '/') + 1)},
        {TC_SLICE_LIT("Content-Type"), TC_SLICE_LIT("application/x-amz-json-1.1")},
        {TC_SLICE_LIT("X-Amz-Target"), tc_slice_str(target)},
        {TC_SLICE_LIT("X-Amz-Security-Token"), tc_slice_str(key->token)},
    };
    size_t count = sizeof headers / sizeof headers[0] - (key->token[0] ? 0 : 1);
    struct sigv4_request request = {.method = TC_SLICE_LIT("POST"),
                                    .path = TC_SLICE_LIT("/"),
                                    .headers = headers,
                                    .header_count = count,
                                    .body = tc_buf_slice(&c->request)};
    struct sigv4_sign_params params = {
        .request = &request,
        .credentials = {tc_slice_str(key->id), tc_slice_str(key->secret)},
        .region = tc_slice_str(c->url->region),
        .service = TC_SLICE_LIT("kms"),
        .now_s = posix_wall_ms() / 1000};
    struct sigv4_signature signature;
    struct sigv4 *signer = sigv4_new();
    tc_err err = sigv4_sign(signer, &params, &signature);
    sigv4_free(signer);
    if (err != TC_OK) {
        tc_buf_printf(c->why, "cannot sign the request: %s", tc_err_text(err));
        return TC_EUNAVAILABLE;
    }
    for (size_t i = 0; i < count; i++)
        TC_TRY(rootkey__call_header(c, headers[i].name, headers[i].value));
    TC_TRY(rootkey__call_header(c, TC_SLICE_LIT("X-Amz-Date"), tc_slice_str(signature.amz_date)));
    return rootkey__call_header(c, TC_SLICE_LIT("Authorization"),
                                tc_slice_str(signature.authorization));
}

/* Throttling and expired credentials also have status 400, so the type of the error decides. */
static bool is_about_the_key(struct tc_slice type) {
    static const char *const types[] = {"DisabledException",          "IncorrectKeyException",
                                        "InvalidCiphertextException", "InvalidKeyUsageException",
                                        "KMSInvalidStateException",   "NotFoundException"};
    struct tc_slice name = TC_SLICE_EMPTY;
    while (type.len > 0)
        name = tc_slice_cut(&type, '#');
    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++)
        if (tc_slice_eq(name, tc_slice_str(types[i])))
            return true;
    return false;
}

static tc_err sign_and_post(struct rootkey__call *c, const char *target,
                            struct objstore_credentials *credentials) {
    TC_TRY(add_signed_headers(c, target, &credentials->key));
    TC_TRY(rootkey__call_post(c, "/"));
    if (c->status == ROOTKEY__HTTP_OK)
        return TC_OK;
    rootkey__call_explain(c, (const char *const[]){"__type", "message", "Message", NULL});
    if (is_about_the_key(rootkey__call_string(c, "__type")))
        return TC_EKEY;
    (void)objstore_credentials_reload(credentials); /* replaces a revoked session for later calls */
    return TC_EUNAVAILABLE;
}

/* Complete and send a request whose first member is already written. */
static tc_err send_request(struct rootkey__call *c, const char *target) {
    struct posix_fs fs;
    struct posix_clock clock;
    struct objstore_credentials credentials;
    posix_fs_init(&fs);
    posix_clock_init(&clock);
    tc_buf_printf(&c->request, ",\"KeyId\":\"%s\",\"EncryptionContext\":" ENCRYPTION_CONTEXT "}",
                  c->url->key);
    tc_err err = find_credentials(c, &fs.fs, &clock.clock, &credentials);
    if (err == TC_OK)
        err = sign_and_post(c, target, &credentials);
    objstore_credentials_wipe(&credentials);
    return err;
}

static tc_err wrap(const struct crypto_root_key *k, struct crypto_random *random,
                   const struct crypto_key *key, struct tc_buf *ret_wrapped,
                   struct tc_buf *ret_why) {
    (void)random;
    struct rootkey__call c = rootkey__call_begin(k, ret_why);
    tc_buf_append_str(&c.request, "{\"Plaintext\":");
    json_put_base64(&c.request, tc_slice(key, sizeof *key));
    tc_err err = send_request(&c, "TrentService.Encrypt");
    if (err == TC_OK)
        err = rootkey__call_wrapped(&c, "CiphertextBlob", ret_wrapped);
    rootkey__call_end(&c);
    return err;
}

static tc_err unwrap(const struct crypto_root_key *k, struct tc_slice wrapped,
                     struct crypto_key *ret_key, struct tc_buf *ret_why) {
    struct rootkey__call c = rootkey__call_begin(k, ret_why);
    tc_buf_append_str(&c.request, "{\"CiphertextBlob\":");
    json_put_string(&c.request, wrapped);
    tc_err err = send_request(&c, "TrentService.Decrypt");
    if (err == TC_OK)
        err = rootkey__call_key(&c, "Plaintext", ret_key);
    rootkey__call_end(&c);
    return err;
}

struct crypto_root_key *rootkey__open_kms(const struct rootkey_url *url) {
    struct crypto_root_key *k = rootkey__service_new(url);
    int len = snprintf(k->name, sizeof k->name, ROOTKEY_KMS_PREFIX "%s", url->key);
    TC_ASSERT(len < CRYPTO_ROOT_NAME_BYTES);
    k->wrap = wrap;
    k->unwrap = unwrap;
    return k;
}
