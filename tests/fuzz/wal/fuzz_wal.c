/* Uses arbitrary bytes as a WAL segment. Opening, reading, appending and reopening must give
 * consistent results. */
#include "base/assert.h"
#include "base/crc32c.h"
#include "engine/wal/encrypt.h"
#include "env/sim/sim.h"

#include <stdlib.h>

enum {
    SEGMENT = WAL_SEGMENT_BYTES_MIN,
};

enum repair {
    REPAIR_NOTHING,
    REPAIR_CHECKSUMS,
    REPAIR_TAGS,
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static uint32_t load_u32(const uint8_t *p) {
    return (uint32_t)p[0] | (uint32_t)p[1] << 8 | (uint32_t)p[2] << 16 | (uint32_t)p[3] << 24;
}

static void store_u32(uint8_t *p, uint32_t v) {
    for (int i = 0; i < 4; i++)
        p[i] = (uint8_t)(v >> (8 * i));
}

/* If the record is flagged as encrypted, treat its bytes as plain, and encrypt them. */
static void fix_tag(struct crypto_cipher *cipher, uint8_t *record, size_t room) {
    struct wal_header h;
    struct tc_slice body;
    if (!wal__record_decode(tc_slice(record, room), &h, &body) || !h.encrypted ||
        body.len < WAL_ENCRYPTION_BYTES)
        return;
    h.body_len -= WAL_ENCRYPTION_BYTES;
    h.rec.body_crc = tc_crc32c(0, body.data + WAL_ENCRYPTION_BYTES, h.body_len);
    wal__record_encrypt(cipher, h, record);
}

/* Repair the checksums, and with a cipher the tags, so that the input reaches the code behind
 * them. */
static void fix_checksums(uint8_t *bytes, struct crypto_cipher *cipher) {
    store_u32(bytes + 8, tc_crc32c(0, bytes + 12, WAL_SEGMENT_HEADER_BYTES - 12));
    for (size_t at = WAL_BLOCK_BYTES; at + WAL_HEADER_BYTES <= SEGMENT; at += 8) {
        if (load_u32(bytes + at) != 0x43455254u)
            continue;
        uint32_t len = load_u32(bytes + at + 12);
        if (len <= SEGMENT - at - WAL_HEADER_BYTES)
            store_u32(bytes + at + 8, tc_crc32c(0, bytes + at + WAL_HEADER_BYTES, len));
        store_u32(bytes + at + 4, tc_crc32c(0, bytes + at + 8, WAL_HEADER_BYTES - 8));
        if (cipher)
            fix_tag(cipher, bytes + at, SEGMENT - at);
    }
}

static void read_all(void *user, const struct wal_group *g) {
    struct wal *w = user;
    uint64_t idx = g->last_idx;
    for (int i = 0; idx >= g->first_idx && idx > 0 && i < 1000; i++, idx--) {
        struct wal_entry e;
        struct tc_blob *body = NULL;
        TC_ASSERT(wal_entry(w, g->group_id, idx, &e));
        tc_err err = wal_read(w, g->group_id, idx, &body);
        TC_ASSERT(err == TC_OK || err == TC_ECORRUPT);
        TC_ASSERT(TC_IMPLIES(err == TC_OK, body->len == e.body_len));
        tc_blob_unref(body);
    }
}

static void put_file(struct tc_fs *fs, const uint8_t *bytes) {
    struct tc_file *f = NULL;
    TC_ASSERT(tc_fs_open(fs, "d/seg-0000", TC_FS_CREATE, &f) == TC_OK);
    TC_ASSERT(tc_file_write_at(f, 0, bytes, SEGMENT) == TC_OK);
    tc_file_close(f);
}

static void use_and_reopen(struct tc_fs *fs, const struct wal_options *o) {
    struct wal *w = NULL;
    tc_err err = wal_open(fs, "d", o, &w);
    TC_ASSERT(err == TC_OK || err == TC_ECORRUPT || err == TC_EKEY);
    if (err != TC_OK)
        return;
    wal_each_group(w, read_all, w);
    struct wal_record rec = {.group_id = 99, .idx = 1, .type = 1};
    uint64_t lsn = 0;
    err = wal_append(w, &rec, NULL, /* urgent= */ true, &lsn);
    bool added = err == TC_OK && wal_flush(w) == TC_OK;
    uint64_t durable = wal_durable_lsn(w);
    wal_close(w);
    TC_ASSERT(wal_open(fs, "d", o, &w) == TC_OK);
    struct wal_entry e;
    TC_ASSERT(TC_IMPLIES(added, wal_durable_lsn(w) == durable && wal_entry(w, 99, 1, &e)));
    wal_close(w);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    uint8_t *bytes = calloc(1, SEGMENT);
    if (bytes == NULL)
        return 0;
    if (size > 0)
        memcpy(bytes, data, size < SEGMENT ? size : SEGMENT);
    struct wal_options o = wal_options_default();
    o.segment_bytes = SEGMENT;
    o.max_bytes = 4 * SEGMENT;
    o.queue_max_bytes = SEGMENT / 2;
    memset(o.store_uuid, 'u', sizeof o.store_uuid);
    struct crypto_random_seeded salts;
    o.random = crypto_random_seeded(&salts, 1);
    struct crypto_ring *ring = crypto_ring_new(CRYPTO_RING_STORE, o.random);
    struct crypto_cipher *cipher = wal__cipher_new(ring, o.random);
    (void)crypto_cipher_begin(cipher);
    for (enum repair repair = REPAIR_NOTHING; repair <= REPAIR_TAGS; repair++) {
        struct sim_fs *s = sim_fs_new(1);
        TC_ASSERT(tc_fs_mkdir(sim_fs_fs(s), "d") == TC_OK);
        o.ring = repair == REPAIR_TAGS || size % 2 ? ring : NULL;
        if (repair != REPAIR_NOTHING)
            fix_checksums(bytes, repair == REPAIR_TAGS ? cipher : NULL);
        put_file(sim_fs_fs(s), bytes);
        use_and_reopen(sim_fs_fs(s), &o);
        sim_fs_free(s);
    }
    crypto_cipher_free(cipher);
    crypto_ring_free(ring);
    free(bytes);
    return 0;
}
