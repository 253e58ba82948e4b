/* Converts pages, runs and superblocks between their form in memory and their form on disk, which
 * has a checksum and may be encrypted (format.h). All conversions are in place and do no I/O. */
#ifndef TC_ENGINE_BTREE_CODEC_H
#define TC_ENGINE_BTREE_CODEC_H

#include "engine/btree/page.h"

/* How one file is stored. It never changes, and may be copied to other threads. */
struct btree_form {
    uint64_t group_id;
    struct btree_keys keys;
    uint32_t key_generation; /* 0: plain */
    uint16_t trailer;
};

/* One thread's state for reading or writing a file. Initialize only `form`. */
struct btree_codec {
    struct btree_form form;
    struct crypto_cipher *cipher; /* created on first use */
};

/* A tree page or a run to read, and what its parent says about it. */
struct btree_target {
    uint32_t page;
    uint32_t crc;
    uint32_t level;     /* of a tree page */
    uint32_t run_bytes; /* the length of a large value; 0 for a tree page */
};

/* Return the form of a file that is created now. */
struct btree_form btree__form_new(const struct btree_opts *opts);
/* Adopt the form of an existing file, given the key generation in its superblock. */
void btree__form_set_generation(struct btree_form *f, uint32_t key_generation);
/* Return the stored length of a run, or of a tree page if `run_bytes` is 0. */
static inline uint32_t btree__stored_bytes(const struct btree_form *f, uint32_t run_bytes) {
    return run_bytes ? BTREE_HEADER_BYTES + run_bytes + f->trailer : BTREE_PAGE_BYTES;
}
static inline uint32_t btree__run_pages(const struct btree_form *f, uint32_t run_bytes) {
    return (btree__stored_bytes(f, run_bytes) + BTREE_PAGE_BYTES - 1) / BTREE_PAGE_BYTES;
}
static inline bool btree__needs_run(const struct btree_form *f, struct tc_slice key,
                                    struct tc_slice value) {
    return 4 + key.len + value.len > BTREE_CELL_BYTES_MAX(f->trailer);
}

void btree__codec_deinit(struct btree_codec *c);
/* Draw the salt for the following calls of btree__page_encode. */
void btree__codec_begin_write(struct btree_codec *c);
/* Encode a tree page or a run, and return its checksum. */
uint32_t btree__page_encode(struct btree_codec *c, struct btree_page *p);
/* Verify and decode the stored bytes of the target.
 *   Errors   TC_ECORRUPT  *ret_what describes the damage
 *            TC_EKEY */
TC_MUST_USE tc_err btree__page_decode(struct btree_codec *c, const struct btree_target *target,
                                      uint8_t *data, const char **ret_what);

/* In memory, a superblock always has the magic and the checksum of a plain one. */
uint32_t btree__super_crc(const struct btree_super *s);
void btree__super_encode(struct btree_codec *c, struct btree_super *s);
/* Decode a superblock of either form. A damaged one is not an error, and fails btree__super_check.
 *   Errors   TC_EKEY */
TC_MUST_USE tc_err btree__super_decode(struct btree_codec *c, struct btree_super *s);

#endif
