/* The encrypted form of a record or frame.
 *
 * The header keeps its layout (wal.h), so damage is found without a key. It has the flag 0x4000 and
 * no chain hash, and its body length and body checksum describe these stored bytes:
 *    0  36 bytes: stamp (crypto/cipher.h)
 *   36  u64  chain hash                  encrypted
 *   44  u32  CRC32C of the plain body    encrypted
 *   48       body                        encrypted
 *
 * A batch is one write with the label "log". The position is 0 for the head frame, the lsn for a
 * record, and 2^64 - 1 for the tail frame. The context is bytes 12..63 of the header.
 */
#ifndef TC_ENGINE_WAL_ENCRYPT_H
#define TC_ENGINE_WAL_ENCRYPT_H

#include "crypto/cipher.h"
#include "engine/wal/format.h"

/* Returns NULL if `ring` is NULL. */
struct crypto_cipher *wal__cipher_new(const struct crypto_ring *ring, struct crypto_random *random);
/* Encrypt the body that is at record + wal__body_offset(true), and write all that precedes it.
 * `h` describes the plain record. */
void wal__record_encrypt(struct crypto_cipher *cipher, struct wal_header h, uint8_t *record);
/* Replace the results of wal__record_decode with the plain header and body. A plain record stays as
 * it is. Otherwise *body then points into `scratch`. `cipher` may be NULL.
 *   Errors   TC_EKEY      the key is missing, or the tag is wrong
 *            TC_ECORRUPT  the record is too short, or was damaged in memory before its encryption
 */
TC_MUST_USE tc_err wal__record_decrypt(struct crypto_cipher *cipher, struct wal_header *h,
                                       struct tc_slice *body, struct tc_buf *scratch);

#endif
