#include "engine/btree/codec.h"

#include "base/crc32c.h"
#include "base/mutant.h"

#define CIPHER_LABEL "tree"

enum {
    CRC_BYTES = sizeof(uint32_t),
    SUPER_READABLE_BYTES = offsetof(struct btree_super, root),
};

struct btree_form btree__form_new(const struct btree_opts *opts) {
    struct btree_form f = {.group_id = opts->group_id, .keys = opts->keys};
    btree__form_set_generation(&f, f.keys.ring ? crypto_ring_newest(f.keys.ring) : 0);
    return f;
}

void btree__form_set_generation(struct btree_form *f, uint32_t key_generation) {
    f->key_generation = key_generation;
    f->trailer = key_generation > 0 ? BTREE_TRAILER_BYTES : 0;
}

void btree__codec_deinit(struct btree_codec *c) {
    crypto_cipher_free(c->cipher);
    c->cipher = NULL;
}

static bool is_encrypted(const struct btree_codec *c) {
    return c->form.key_generation > 0;
}

static struct crypto_cipher *cipher_of(struct btree_codec *c) {
    if (c->cipher == NULL)
        c->cipher = crypto_cipher_new(c->form.keys.ring, CIPHER_LABEL, c->form.keys.random);
    return c->cipher;
}

void btree__codec_begin_write(struct btree_codec *c) {
    if (is_encrypted(c))
        (void)crypto_cipher_begin(cipher_of(c));
}

static uint32_t crc_of(const void *data, size_t len) {
    return tc_crc32c(0, (const uint8_t *)data + CRC_BYTES, len - CRC_BYTES);
}

static uint8_t *trailer_of(const struct crypto_unit *unit) {
    return unit->output + unit->input.len;
}

/* ---- pages and runs */

static struct crypto_unit page_unit(const struct btree_codec *c, uint32_t page, uint8_t *data,
                                    size_t len) {
    return (struct crypto_unit){
        .position = page,
        .context = tc_slice(&c->form.group_id, sizeof c->form.group_id),
        .input = tc_slice(data + CRC_BYTES, len - CRC_BYTES - BTREE_TRAILER_BYTES),
        .output = data + CRC_BYTES};
}

uint32_t btree__page_encode(struct btree_codec *c, struct btree_page *p) {
    const size_t len = btree__stored_bytes(&c->form, p->type == BTREE_RUN ? p->run_bytes : 0);
    if (is_encrypted(c)) {
        const struct crypto_unit unit = page_unit(c, p->page, (uint8_t *)p, len);
        crypto_cipher_encrypt(c->cipher, &unit, trailer_of(&unit));
    }
    p->crc = crc_of(p, len);
    return p->crc;
}

/* A page from another place would not decrypt, so it has to be recognized beforehand. */
static const char *check_stored(const struct btree_codec *c, const struct btree_target *target,
                                const struct btree_page *p, size_t len) {
    const bool trusted =
        TC_MUTANT("skip-leaf-checksum") && target->level == 0 && target->run_bytes == 0;
    if (!trusted && p->crc != crc_of(p, len))
        return "page checksum mismatch";
    if (is_encrypted(c) && p->crc != target->crc)
        return "wrong page version: a lost write or a misdirected write";
    return NULL;
}

static const char *check_decoded(const struct btree_form *f, const struct btree_target *target,
                                 const struct btree_page *p) {
    if (p->magic != BTREE_PAGE_MAGIC || p->trailer != f->trailer)
        return "not a tree page";
    if (p->group_id != f->group_id)
        return "page belongs to another group";
    if (p->page != target->page)
        return "wrong page number: a misdirected write";
    if (p->crc != target->crc)
        return "wrong page version: a lost write";
    if (target->run_bytes == 0)
        return p->level == target->level ? btree_page_check(p) : "page has the wrong tree level";
    if (p->type != BTREE_RUN || p->run_bytes != target->run_bytes)
        return "large value has the wrong type or length";
    return NULL;
}

tc_err btree__page_decode(struct btree_codec *c, const struct btree_target *target, uint8_t *data,
                          const char **ret_what) {
    const size_t len = btree__stored_bytes(&c->form, target->run_bytes);
    *ret_what = check_stored(c, target, btree_page_of(data), len);
    if (*ret_what)
        return TC_ECORRUPT;
    if (is_encrypted(c)) {
        const struct crypto_unit unit = page_unit(c, target->page, data, len);
        TC_TRY(crypto_cipher_decrypt(cipher_of(c), &unit, trailer_of(&unit)));
    }
    *ret_what = check_decoded(&c->form, target, btree_page_of(data));
    return *ret_what ? TC_ECORRUPT : TC_OK;
}

/* ---- superblocks */

uint32_t btree__super_crc(const struct btree_super *s) {
    return crc_of(s, sizeof *s);
}

static struct crypto_unit super_unit(struct btree_super *s) {
    uint8_t *hidden = (uint8_t *)s + SUPER_READABLE_BYTES;
    return (struct crypto_unit){
        .position = s->slot,
        .context = tc_slice((uint8_t *)s + CRC_BYTES, SUPER_READABLE_BYTES - CRC_BYTES),
        .input = tc_slice(hidden, sizeof *s - SUPER_READABLE_BYTES - BTREE_TRAILER_BYTES),
        .output = hidden};
}

void btree__super_encode(struct btree_codec *c, struct btree_super *s) {
    if (!is_encrypted(c))
        return;
    const struct crypto_unit unit = super_unit(s);
    s->magic = BTREE_ENCRYPTED_MAGIC;
    btree__codec_begin_write(c);
    crypto_cipher_encrypt(c->cipher, &unit, trailer_of(&unit));
    s->crc = btree__super_crc(s);
}

tc_err btree__super_decode(struct btree_codec *c, struct btree_super *s) {
    if (s->magic == BTREE_SUPER_MAGIC && s->key_generation != 0)
        s->magic = 0; /* a plain file has no key */
    if (s->magic != BTREE_ENCRYPTED_MAGIC || s->group_id != c->form.group_id ||
        s->crc != btree__super_crc(s))
        return TC_OK;
    if (c->form.keys.ring == NULL)
        return TC_EKEY;
    const struct crypto_unit unit = super_unit(s);
    TC_TRY(crypto_cipher_decrypt(cipher_of(c), &unit, trailer_of(&unit)));
    memset(trailer_of(&unit), 0, BTREE_TRAILER_BYTES);
    s->magic = BTREE_SUPER_MAGIC;
    s->crc = btree__super_crc(s);
    return TC_OK;
}
