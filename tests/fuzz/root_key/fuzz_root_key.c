/* The input is parsed as the value of --root-key, as a key file, and as the response of a key
 * service. No file is opened and no request is sent. */
#include "base/assert.h"
#include "daemon/key_providers/service.h"

static void parse_urls(struct tc_slice list, struct tc_buf *why) {
    struct rootkey_url url;
    while (rootkey_url_next(&list, &url, why)) {
        if (url.kind != ROOTKEY_KMS && url.kind != ROOTKEY_VAULT)
            continue;
        struct crypto_root_key *key =
            url.kind == ROOTKEY_KMS ? rootkey__open_kms(&url) : rootkey__open_vault(&url);
        TC_ASSERT(crypto_root_name_is_valid(tc_slice_str(key->name)));
        key->free(key);
    }
    TC_ASSERT(why->len > 0);
}

static void parse_response(struct tc_slice text, struct tc_buf *why) {
    static const struct rootkey_url url;
    struct rootkey__call call = {.url = &url, .why = why};
    struct crypto_key key;
    tc_buf_append_slice(&call.response, text);
    rootkey__call_explain(&call, (const char *const[]){"errors", "__type", NULL});
    TC_IGNORE(rootkey__call_key(&call, "data.plaintext", &key));
    rootkey__call_end(&call);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len) {
    struct tc_buf why = {0};
    struct crypto_key key;
    (void)rootkey__decode_key(tc_slice(data, len), &key);
    parse_urls(tc_slice(data, len), &why);
    parse_response(tc_slice(data, len), &why);
    for (size_t i = 0; i < why.len; i++)
        TC_ASSERT(why.data[i] >= ' ' && why.data[i] <= '~');
    tc_buf_deinit(&why);
    return 0;
}
