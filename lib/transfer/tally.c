#include "transfer/tally.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/hash.h"
#include "engine/btree/btree.h"
#include "engine/rowset/block.h"

#include <stdio.h>

enum {
    KEYS_MAX = 1 << 18,
    FAN_BITS = 4, /* bits of the key hash that select a scratch file at each level */
    FAN = 1 << FAN_BITS,
    LEVELS = 64 / FAN_BITS,
    CHUNK = 512, /* entries per read or write */
};

struct entry {
    struct tc_hash128 key; /* lo is odd, so that 0 marks a free slot */
    struct tc_hash128 item;
};

/* The scratch files of one level, in the blocks of a row set. Within a file, later entries replace
 * earlier ones. */
struct spill {
    unsigned level;
    struct tc_file *files[FAN];
    uint64_t sizes[FAN];
    struct crypto_scratch key;
    bool used;
};

struct transfer_tally {
    struct tc_fs *fs;
    const char *dir;
    struct entry *slots; /* open addressing, at most half full */
    size_t slot_count, count;
    struct spill top;
    bool (*go_on)(void *user);
    void *user;
    transfer_tally_replaced *replaced;
    void *replaced_user;
    struct transfer_checksum sum;
};

void transfer_checksum_add(struct transfer_checksum *c, struct tc_slice key, struct tc_slice item) {
    const struct btree_item_hash h = btree_item_hash(key, item);
    c->items++;
    c->lo += h.lo;
    c->hi += h.hi;
}

struct transfer_tally *transfer_tally_new(struct tc_fs *fs, const char *dir, size_t keys_max) {
    struct transfer_tally *t = tc_calloc(1, sizeof *t);
    TC_ASSERT(keys_max != 1 && (keys_max & (keys_max - 1)) == 0);
    t->fs = fs;
    t->dir = dir;
    t->slot_count = 2 * (keys_max ? keys_max : KEYS_MAX);
    t->slots = tc_calloc(t->slot_count, sizeof *t->slots);
    return t;
}

static void close_files(struct spill *s) {
    for (size_t i = 0; i < FAN; i++)
        tc_file_close(s->files[i]);
    crypto_scratch_deinit(&s->key);
}

void transfer_tally_free(struct transfer_tally *t) {
    if (t == NULL)
        return;
    close_files(&t->top);
    free(t->slots);
    free(t);
}

static void clear_table(struct transfer_tally *t) {
    memset(t->slots, 0, t->slot_count * sizeof *t->slots);
    t->count = 0;
}

/* The files of a level share a key, so a block's position includes its file. */
static uint64_t block_position(size_t file, uint64_t offset) {
    return offset * FAN + file;
}

static tc_err append_to_scratch_file(const struct transfer_tally *t, struct spill *s, size_t file,
                                     const struct entry *entries, size_t count) {
    char path[TC_FS_PATH_MAX];
    if (count == 0)
        return TC_OK;
    if (s->files[file] == NULL) {
        if (snprintf(path, sizeof path, "%s/tally", t->dir) >= (int)sizeof path)
            return TC_EINVAL;
        TC_TRY(tc_fs_open(t->fs, path, TC_FS_CREATE | TC_FS_SCRATCH, &s->files[file]));
        TC_TRY(tc_fs_unlink(t->fs, path));
    }
    struct tc_buf block = {0};
    rowset_block_encode(&s->key, block_position(file, s->sizes[file]),
                        tc_slice(entries, count * sizeof *entries), &block);
    tc_err err = tc_file_write_at(s->files[file], s->sizes[file], block.data, block.len);
    s->sizes[file] += block.len;
    tc_buf_deinit(&block);
    return err;
}

/* Move the hash table's entries to the scratch files. */
static tc_err spill_table(struct transfer_tally *t, struct spill *s) {
    if (s->level == LEVELS)
        return TC_ELIMIT; /* more than keys_max keys share 64 bits of their hash */
    struct entry(*chunks)[CHUNK] = tc_malloc(FAN * sizeof *chunks);
    size_t counts[FAN] = {0};
    tc_err err = TC_OK;
    for (size_t i = 0; i < t->slot_count && err == TC_OK; i++) {
        const struct entry *e = &t->slots[i];
        if (e->key.lo == 0)
            continue;
        const size_t file = (size_t)(e->key.hi >> (s->level * FAN_BITS)) % FAN;
        chunks[file][counts[file]++] = *e;
        if (counts[file] == CHUNK) {
            err = append_to_scratch_file(t, s, file, chunks[file], CHUNK);
            counts[file] = 0;
        }
    }
    for (size_t file = 0; file < FAN && err == TC_OK; file++)
        err = append_to_scratch_file(t, s, file, chunks[file], counts[file]);
    free(chunks);
    s->used = true;
    clear_table(t);
    return err;
}

static tc_err insert_entry(struct transfer_tally *t, struct spill *s, const struct entry *e) {
    const size_t mask = t->slot_count - 1;
    size_t i = (size_t)(e->key.lo >> 1) & mask;
    while (t->slots[i].key.lo != 0 &&
           (t->slots[i].key.lo != e->key.lo || t->slots[i].key.hi != e->key.hi))
        i = (i + 1) & mask;
    if (t->slots[i].key.lo != 0 && t->replaced)
        t->replaced(t->replaced_user, t->slots[i].item, e->item);
    t->count += t->slots[i].key.lo == 0;
    t->slots[i] = *e;
    return t->count < t->slot_count / 2 ? TC_OK : spill_table(t, s);
}

tc_err transfer_tally_put(struct transfer_tally *t, struct tc_slice key, struct tc_slice item) {
    const struct btree_item_hash h = btree_item_hash(key, item);
    return transfer_tally_put_tag(t, key, (struct tc_hash128){.lo = h.lo, .hi = h.hi});
}

void transfer_tally_watch(struct transfer_tally *t, transfer_tally_replaced *replaced, void *user) {
    t->replaced = replaced;
    t->replaced_user = user;
}

tc_err transfer_tally_put_tag(struct transfer_tally *t, struct tc_slice key,
                              struct tc_hash128 tag) {
    struct entry e = {.key = tc_hash128(key, 0), .item = tag};
    e.key.lo |= 1;
    return insert_entry(t, &t->top, &e);
}

static tc_err read_block(const struct spill *s, size_t file, uint64_t offset, struct tc_buf *block,
                         struct tc_slice *ret_entries) {
    uint8_t header[ROWSET_BLOCK_HEADER_BYTES];
    TC_TRY(tc_file_read_at(s->files[file], offset, header, sizeof header));
    const size_t len = rowset_block_bytes(tc_slice(header, sizeof header));
    if (len == 0 || offset + len > s->sizes[file])
        return TC_EIO;
    tc_buf_clear(block);
    TC_TRY(tc_file_read_at(s->files[file], offset, tc_buf_extend(block, len), len));
    return rowset_block_decode(&s->key, block_position(file, offset), block, ret_entries) ? TC_OK
                                                                                          : TC_EIO;
}

static tc_err load_file(struct transfer_tally *t, const struct spill *from, size_t file,
                        struct spill *to) {
    struct tc_buf block = {0};
    tc_err err = TC_OK;
    for (uint64_t offset = 0; offset < from->sizes[file] && err == TC_OK; offset += block.len) {
        struct tc_slice entries = TC_SLICE_EMPTY;
        err = t->go_on && !t->go_on(t->user) ? TC_ECLOSED
                                             : read_block(from, file, offset, &block, &entries);
        for (size_t at = 0; at < entries.len && err == TC_OK; at += sizeof(struct entry)) {
            struct entry e;
            memcpy(&e, entries.data + at, sizeof e);
            err = insert_entry(t, to, &e);
        }
    }
    tc_buf_deinit(&block);
    return err;
}

/* Add the entries in the hash table and in the level's files to the sum. Empties the hash table. */
static tc_err reduce_level(struct transfer_tally *t, struct spill *s) {
    if (!s->used) {
        for (size_t i = 0; i < t->slot_count; i++) { /* free slots hold zeros */
            t->sum.lo += t->slots[i].item.lo;
            t->sum.hi += t->slots[i].item.hi;
        }
        t->sum.items += t->count;
        clear_table(t);
        return TC_OK;
    }
    tc_err err = spill_table(t, s);
    for (size_t file = 0; file < FAN && err == TC_OK; file++) {
        struct spill below = {.level = s->level + 1};
        err = load_file(t, s, file, &below);
        tc_file_close(s->files[file]);
        s->files[file] = NULL;
        if (err == TC_OK)
            err = reduce_level(t, &below);
        close_files(&below);
    }
    return err;
}

tc_err transfer_tally_finish(struct transfer_tally *t, bool (*go_on)(void *user), void *user,
                             struct transfer_checksum *ret) {
    t->go_on = go_on;
    t->user = user;
    TC_TRY(reduce_level(t, &t->top));
    *ret = t->sum;
    return TC_OK;
}
