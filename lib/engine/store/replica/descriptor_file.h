/* The name and the encryption of a descriptor file (descriptor.h). Any thread may call these
 * functions.
 *
 * The content of an encrypted file is the byte 3 and a blob (crypto/cipher.h) that holds the plain
 * content. The blob's label is "descriptor", and its context is the file's name.
 */
#ifndef TC_ENGINE_STORE_REPLICA_DESCRIPTOR_FILE_H
#define TC_ENGINE_STORE_REPLICA_DESCRIPTOR_FILE_H

#include "engine/store/store_private.h"

enum {
    STORE_DESC_NAME_BYTES = 64,
};

void store__desc_name(char ret_name[STORE_DESC_NAME_BYTES], uint64_t group_id);
/* If `name` starts with the name of a descriptor file, return the rest of it, and otherwise NULL.
 */
const char *store__desc_parse_name(const char *name, uint64_t *ret_group_id);
/* Encrypt the content in place, if the store has a ring. */
void store__desc_encrypt(const struct store *s, const char *name, struct tc_buf *content);
/* Decrypt the content in place, if it is encrypted. `ring` may be NULL.
 *   Errors   TC_EKEY, TC_ECORRUPT */
TC_MUST_USE tc_err store__desc_decrypt(const struct crypto_ring *ring, const char *name,
                                       struct tc_buf *content);
/* Return the key generation of the content, or 0 if it is plain. */
uint32_t store__desc_generation(struct tc_slice content);

#endif
