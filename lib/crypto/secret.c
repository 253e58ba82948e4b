#include "crypto/secret.h"

void crypto_wipe(void *bytes, size_t len) {
    if (len > 0)
        explicit_bzero(bytes, len);
}

void crypto_wipe_buf(struct tc_buf *b) {
    crypto_wipe(b->data, b->cap);
    tc_buf_deinit(b);
}
