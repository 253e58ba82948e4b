/* The input is parsed as a token. It is also read as four lines: a header, claims, an encoded
 * signature and a key set. The target encodes the first two itself, so that mutations reach the
 * parsers behind base64. It loads no keys from files or the network. */
#include "../../common/base64url.h"
#include "base/assert.h"
#include "base/utf8.h"
#include "iam/webid/webid_private.h"

static void check_token(struct tc_slice text, const struct webid_keys *keys) {
    struct tc_arena arena = {0};
    struct webid_token token;
    struct webid_diag diag;
    if (webid_parse(text, &arena, &token, &diag) == WEBID_OK) {
        TC_ASSERT(tc_utf8_valid(token.issuer) && tc_utf8_valid(token.subject));
        TC_ASSERT(token.audience_count >= 1 && token.audience_count <= WEBID_AUDIENCES_MAX);
        TC_ASSERT(token.signature.len > 0 && *tc_slice_end(token.signed_part) == '.');
        if (webid__keys_verify(keys, &token)) {
            token.signed_part.len--;
            TC_ASSERT(!webid__keys_verify(keys, &token));
        }
    } else {
        TC_ASSERT(diag.message != NULL);
    }
    tc_arena_deinit(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct tc_slice rest = tc_slice(data, size);
    struct tc_buf text = {0};
    for (int part = 0; part < 2; part++) {
        append_base64url(&text, tc_slice_cut(&rest, '\n'));
        tc_buf_append_u8(&text, '.');
    }
    tc_buf_append_slice(&text, tc_slice_cut(&rest, '\n'));
    struct webid_keys keys = {0};
    TC_ASSERT(webid__keys_replace(&keys, rest) || keys.count == 0);
    check_token(tc_buf_slice(&text), &keys);
    check_token(tc_slice(data, size), &keys);
    webid__keys_deinit(&keys);
    tc_buf_deinit(&text);
    return 0;
}
