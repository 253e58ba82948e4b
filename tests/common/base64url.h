/* Encodes the parts of web identity tokens for tests. */
#ifndef TC_TESTS_BASE64URL_H
#define TC_TESTS_BASE64URL_H

#include "core/json/json.h"

static inline void append_base64url(struct tc_buf *out, struct tc_slice bytes) {
    struct tc_buf quoted = {0};
    json_put_base64(&quoted, bytes);
    for (const uint8_t *c = quoted.data + 1; *c != '=' && *c != '"'; c++)
        tc_buf_append_u8(out, *c == '+' ? '-' : *c == '/' ? '_' : *c);
    tc_buf_deinit(&quoted);
}

#endif
