/* Encrypts the secret fields of a trigger's definition with the identity ring. The functions do no
 * I/O. The fields that they set live in the arena, which must have no limit. */
#ifndef TC_STREAM_TRIGGER_SECRETS_H
#define TC_STREAM_TRIGGER_SECRETS_H

#include "base/arena.h"
#include "crypto/ring.h"
#include "proto/trigger.pb-c.h"

bool trigger_has_secrets(const Tercet__Pb__TriggerRecord *d);
/* Move the secrets to d->encrypted_secrets, bound to the trigger's id and endpoint. A signing
 * secret leaves a placeholder, so that listing the triggers needs no key. */
void trigger_secrets_encrypt(Tercet__Pb__TriggerRecord *d, const struct crypto_ring *ring,
                             struct crypto_random *random, struct tc_arena *arena);
/* Restore the secrets. Errors: TC_EKEY, TC_ECORRUPT; the definition is then unchanged. */
TC_MUST_USE tc_err trigger_secrets_decrypt(Tercet__Pb__TriggerRecord *d,
                                           const struct crypto_ring *ring, struct tc_arena *arena);

#endif
