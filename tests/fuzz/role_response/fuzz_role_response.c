/* Parses arbitrary bytes as the response of a credential provider. An accepted key must be safe in
 * a header, and an explanation must be one line without the request's token. */
#include "base/assert.h"
#include "objstore/http_call.h"
#include "objstore/role.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool is_header_value(const char *text) {
    return text[0] && objstore_http_is_printable(tc_slice_str(text));
}

static void check(enum role_kind kind, struct tc_slice body) {
    const struct tc_slice token = TC_SLICE_LIT("hush");
    struct archive_key key;
    struct tc_buf why = {0};
    int64_t expiration_s;
    if (role__parse(kind, body, &key, &expiration_s) == NULL)
        TC_ASSERT(is_header_value(key.id) && is_header_value(key.secret) &&
                  is_header_value(key.token));
    role__explain(kind, body, token, &why);
    TC_ASSERT(objstore_http_is_printable(tc_buf_slice(&why)));
    TC_ASSERT(why.len == 0 || memmem(why.data, why.len, token.data, token.len) == NULL);
    tc_buf_deinit(&why);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    check(ROLE_WEB_IDENTITY, tc_slice(data, size));
    check(ROLE_CONTAINER, tc_slice(data, size));
    return 0;
}
