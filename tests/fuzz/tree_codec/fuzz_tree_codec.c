/* The stored forms of pages, runs, superblocks and heads. The input gets a matching checksum, and
 * must still never decrypt. Once it has really been encrypted, it must always decrypt. */
#include "base/crc32c.h"
#include "base/minmax.h"
#include "engine/btree/btree_private.h"
#include "engine/lsm/format.h"

enum {
    GROUP_ID = 7,
    CRC_BYTES = 4,
};

static union {
    struct btree_page page;
    struct btree_super super;
    uint8_t bytes[BTREE_PAGE_BYTES];
} unit;

/* The input fills both ends of the unit, so that a short one also controls the trailer. */
static uint32_t load_unit(struct tc_slice input, size_t len) {
    const size_t used = min_u64(input.len, len - CRC_BYTES);
    memset(&unit, 0, sizeof unit);
    memcpy(unit.bytes + len - used, input.data, used);
    memcpy(unit.bytes + CRC_BYTES, input.data, used);
    unit.page.crc = tc_crc32c(0, unit.bytes + CRC_BYTES, len - CRC_BYTES);
    return unit.page.crc;
}

static void try_page(struct btree_codec *c, struct tc_slice input, uint32_t run_bytes) {
    const size_t len = btree__stored_bytes(&c->form, run_bytes);
    struct btree_target target = {
        .page = BTREE_SUPER_COUNT, .crc = load_unit(input, len), .run_bytes = run_bytes};
    const char *what = NULL;
    TC_ASSERT(btree__page_decode(c, &target, unit.bytes, &what) == TC_EKEY && what == NULL);
    (void)load_unit(input, len);
    unit.page.page = target.page;
    unit.page.type = run_bytes ? BTREE_RUN : BTREE_LEAF;
    unit.page.run_bytes = run_bytes;
    btree__codec_begin_write(c);
    target.crc = btree__page_encode(c, &unit.page);
    const tc_err err = btree__page_decode(c, &target, unit.bytes, &what);
    TC_ASSERT(err == (what ? TC_ECORRUPT : TC_OK));
}

static void try_super(struct btree_codec *c, struct tc_slice input) {
    (void)load_unit(input, sizeof unit);
    if (btree__super_decode(c, &unit.super) == TC_OK && !btree__super_check(&unit.super, GROUP_ID))
        TC_ASSERT(unit.super.key_generation == 0);
    (void)load_unit(input, sizeof unit - BTREE_TRAILER_BYTES);
    btree__super_seal(&unit.super, &c->form);
    const uint32_t crc = unit.super.crc;
    btree__super_encode(c, &unit.super);
    TC_ASSERT(btree__super_decode(c, &unit.super) == TC_OK && unit.super.crc == crc);
}

static void try_head(const struct btree_keys *keys, struct tc_slice input) {
    struct tc_buf file = {0}, head = {0};
    uint32_t generation = 0;
    tc_buf_append_u32(&file, tc_crc32c(0, input.data, input.len));
    tc_buf_append_slice(&file, input);
    TC_IGNORE(lsm_head_from_file(keys, GROUP_ID, tc_buf_slice(&file), &head, &generation));
    TC_ASSERT(generation == 0);
    tc_buf_clear(&file);
    tc_buf_clear(&head);
    (void)lsm_head_to_file(keys, GROUP_ID, input, &file);
    TC_ASSERT(lsm_head_from_file(keys, GROUP_ID, tc_buf_slice(&file), &head, &generation) == TC_OK);
    TC_ASSERT(generation == 1 && tc_slice_eq(tc_buf_slice(&head), input));
    tc_buf_deinit(&file);
    tc_buf_deinit(&head);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    if (size == 0)
        return 0;
    const struct tc_slice input = tc_slice(data, size);
    struct crypto_random_seeded source;
    struct crypto_random *random = crypto_random_seeded(&source, 1);
    struct crypto_ring *ring = crypto_ring_new(CRYPTO_RING_STORE, random);
    const struct btree_opts opts = {.group_id = GROUP_ID, .keys = {ring, random}};
    struct btree_codec codec = {.form = btree__form_new(&opts)};
    try_page(&codec, input, /* run_bytes= */ 0);
    try_page(&codec, input, (uint32_t)min_u64(size, BTREE_ROOM_BYTES(BTREE_TRAILER_BYTES)));
    try_super(&codec, input);
    try_head(&opts.keys, input);
    btree__codec_deinit(&codec);
    crypto_ring_free(ring);
    return 0;
}
