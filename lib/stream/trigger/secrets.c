#include "stream/trigger/secrets.h"

#include "crypto/cipher.h"
#include "crypto/secret.h"
#include "proto/arena.h"

#define SECRETS_LABEL "trigger secrets"

bool trigger_has_secrets(const Tercet__Pb__TriggerRecord *d) {
    return d->signing_secret[0] || d->kinesis_secret[0] || d->n_kafka_properties > 0;
}

static void copy_secrets(Tercet__Pb__TriggerRecord *to, const Tercet__Pb__TriggerRecord *from) {
    to->signing_secret = from->signing_secret;
    to->kinesis_key_id = from->kinesis_key_id;
    to->kinesis_secret = from->kinesis_secret;
    to->kafka_properties = from->kafka_properties;
    to->n_kafka_properties = from->n_kafka_properties;
    to->encrypted_secrets = from->encrypted_secrets;
}

static struct tc_slice context_of(const Tercet__Pb__TriggerRecord *d, struct tc_arena *arena) {
    Tercet__Pb__TriggerRecord context = TERCET__PB__TRIGGER_RECORD__INIT;
    context.id = d->id;
    context.endpoint = d->endpoint;
    return proto_arena_pack(arena, &context.base);
}

void trigger_secrets_encrypt(Tercet__Pb__TriggerRecord *d, const struct crypto_ring *ring,
                             struct crypto_random *random, struct tc_arena *arena) {
    Tercet__Pb__TriggerRecord plain = TERCET__PB__TRIGGER_RECORD__INIT, stored = plain;
    struct tc_buf blob = {0};
    copy_secrets(&plain, d);
    crypto_blob_encrypt(ring, SECRETS_LABEL, random, context_of(d, arena),
                        proto_arena_pack(arena, &plain.base), &blob);
    stored.encrypted_secrets = proto_bytes(tc_arena_dup(arena, tc_buf_slice(&blob)));
    if (d->signing_secret[0])
        stored.signing_secret = proto_arena_text(arena, TC_SLICE_LIT("(encrypted)"));
    copy_secrets(d, &stored);
    tc_buf_deinit(&blob);
}

tc_err trigger_secrets_decrypt(Tercet__Pb__TriggerRecord *d, const struct crypto_ring *ring,
                               struct tc_arena *arena) {
    struct tc_buf bytes = {0};
    const tc_err err = crypto_blob_decrypt(ring, SECRETS_LABEL, context_of(d, arena),
                                           proto_slice(d->encrypted_secrets), &bytes);
    const Tercet__Pb__TriggerRecord *plain =
        proto_arena_unpack(arena, &tercet__pb__trigger_record__descriptor, tc_buf_slice(&bytes));
    crypto_wipe_buf(&bytes);
    TC_TRY(err);
    if (plain == NULL)
        return TC_ECORRUPT;
    copy_secrets(d, plain);
    return TC_OK;
}
