/* The stored forms of an encrypted archive (docs/internals/formats/archive-encryption.md). Integers
 * are little-endian. These functions perform no I/O.
 *
 *   An encrypted object                      A version of the key ring
 *      7  "TCRYPTO"                             7  "TCAKEYS"
 *      1  format version, 1                     1  format version, 1
 *      8  ring id                               8  ring id
 *     36  stamp (crypto/cipher.h)               8  version
 *      n  encrypted content                     8  first_kept
 *      4  CRC32C of the object's name           1  is_complete
 *         and all of the above                  4  length of the wrapped ring
 *                                               n  wrapped ring (crypto/wrap.h)
 *                                              36  stamp that authenticates all of the above
 *                                               4  CRC32C of all of the above
 *
 * An object's tag also covers its name. The decoders fail with TC_ECORRUPT, or with TC_EUNSUPPORTED
 * if an intact object has a later format version. Their results point into the input.
 */
#ifndef TC_OBJSTORE_ENCRYPTED_FORMAT_H
#define TC_OBJSTORE_ENCRYPTED_FORMAT_H

#include "crypto/cipher.h"
#include "crypto/wrap.h"

enum {
    ENCRYPTED_FORMAT_VERSION = 1,
    ENCRYPTED_HEADER_BYTES = 16, /* up to and including the ring id */
};

struct encrypted_object {
    uint64_t ring_id;
    struct tc_slice blob; /* the stamp and the encrypted content */
};

/* Return the ring id from the first ENCRYPTED_HEADER_BYTES of an object, or 0 if it is plain. */
uint64_t encrypted_object_ring_id(struct tc_slice stored);
/* Return true if the object begins like the plain binary formats of the archive. */
bool encrypted_object_has_plain_header(struct tc_slice stored);
void encrypted_object_encode(const struct crypto_ring *ring, uint64_t ring_id,
                             struct crypto_random *random, const char *name, struct tc_slice plain,
                             struct tc_buf *out);
TC_MUST_USE tc_err encrypted_object_decode(const char *name, struct tc_slice stored,
                                           struct encrypted_object *ret_object);
/* Errors: TC_EKEY; `out` is unchanged. */
TC_MUST_USE tc_err encrypted_object_decrypt(const struct encrypted_object *object,
                                            const struct crypto_ring *ring, const char *name,
                                            struct tc_buf *out);

struct ring_record {
    uint64_t ring_id;    /* random, not 0, and the same in all versions */
    uint64_t version;    /* consecutive, from 1 */
    uint64_t first_kept; /* earlier versions are to be erased */
    bool is_complete;    /* the archive has no plain objects */
    struct tc_slice wrapped;
    struct crypto_ring_info info; /* of `wrapped`; set by the decoder */
};

void ring_record_encode(const struct ring_record *record, const struct crypto_ring *ring,
                        struct crypto_random *random, struct tc_buf *out);
TC_MUST_USE tc_err ring_record_decode(struct tc_slice stored, struct ring_record *ret_record);
/* Return true if a holder of the ring wrote the record, which must be one that decodes. */
bool ring_record_is_authentic(struct tc_slice stored, const struct crypto_ring *ring);

#endif
