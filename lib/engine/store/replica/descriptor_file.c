#include "engine/store/replica/descriptor_file.h"

#include "crypto/cipher.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    FILE_ENCRYPTED = 3, /* in place of the state of a plain descriptor */
};

#define LABEL "descriptor"

void store__desc_name(char ret_name[STORE_DESC_NAME_BYTES], uint64_t group_id) {
    (void)snprintf(ret_name, STORE_DESC_NAME_BYTES, "replica-%016" PRIx64 ".desc", group_id);
}

const char *store__desc_parse_name(const char *name, uint64_t *ret_group_id) {
    int used = 0;
    int fields = sscanf(name, "replica-%16" SCNx64 ".desc%n", ret_group_id, &used);
    return fields == 1 && used > 0 ? name + used : NULL;
}

void store__desc_encrypt(const struct store *s, const char *name, struct tc_buf *content) {
    if (s->ring == NULL)
        return;
    struct tc_buf stored = {0};
    tc_buf_append_u8(&stored, FILE_ENCRYPTED);
    crypto_blob_encrypt(s->ring, LABEL, s->env.key_random, tc_slice_str(name),
                        tc_buf_slice(content), &stored);
    tc_buf_deinit(content);
    *content = stored;
}

tc_err store__desc_decrypt(const struct crypto_ring *ring, const char *name,
                           struct tc_buf *content) {
    if (content->len == 0 || content->data[0] != FILE_ENCRYPTED)
        return TC_OK;
    if (ring == NULL)
        return TC_EKEY;
    struct tc_buf plain = {0};
    tc_err err = crypto_blob_decrypt(ring, LABEL, tc_slice_str(name),
                                     tc_slice_from(tc_buf_slice(content), 1), &plain);
    tc_buf_deinit(content);
    *content = plain;
    return err;
}

uint32_t store__desc_generation(struct tc_slice content) {
    bool is_encrypted = content.len > CRYPTO_STAMP_BYTES && content.data[0] == FILE_ENCRYPTED;
    return is_encrypted ? crypto_stamp_generation(content.data + 1) : 0;
}
