#include "engine/wal/fetch.h"

#include "base/assert.h"
#include "base/buf.h"
#include "base/probe.h"
#include "base/sort.h"
#include "engine/wal/private.h"

#include <stdlib.h>

enum {
    SPAN_BYTES_MAX = 1 << 20, /* records this close together are read at once */
};

struct fetched {
    struct wal_item item; /* owns a reference to the body */
    uint64_t group_id;
    uint32_t seq; /* of its segment */
    bool wanted;  /* it has to be read from the disk */
    bool damaged;
};

struct wal_fetch {
    struct tc_fs *fs;
    const struct crypto_ring *ring;
    char dir[TC_FS_PATH_MAX];
    size_t count;
    struct fetched entries[];
};

static bool is_only_on_disk(const struct wal_item *item) {
    return item->body == NULL && !item->entry.faulty && item->entry.body_len > 0;
}

static struct wal_item *find_item(const struct wal *w, uint64_t group_id, uint64_t idx) {
    struct wal_group_index *g = wal__index_group(&w->index, group_id);
    return g ? wal__index_find(g, idx) : NULL;
}

bool wal_read_blocks(const struct wal *w, uint64_t group_id, uint64_t idx) {
    const struct wal_item *item = find_item(w, group_id, idx);
    return item && is_only_on_disk(item);
}

static struct wal_fetch *fetch_new(const struct wal *w, size_t count) {
    struct wal_fetch *f = calloc(1, sizeof *f + count * sizeof f->entries[0]);
    TC_ASSERT(f != NULL);
    f->fs = w->fs;
    f->ring = w->opts.ring;
    memcpy(f->dir, w->dir, sizeof f->dir);
    f->count = count;
    return f;
}

struct wal_fetch *wal_fetch_new(const struct wal *w, uint64_t group_id, uint64_t first,
                                uint64_t last, uint64_t bytes_max) {
    const struct wal_item *item;
    size_t count = 0;
    for (uint64_t bytes = 0; first + count <= last && bytes < bytes_max &&
                             (item = find_item(w, group_id, first + count)) != NULL;
         count++)
        bytes += item->entry.body_len;
    TC_ASSERT(count > 0);
    struct wal_fetch *f = fetch_new(w, count);
    for (size_t i = 0; i < count; i++) {
        struct fetched *e = &f->entries[i];
        e->item = *find_item(w, group_id, first + i);
        e->group_id = group_id;
        e->wanted = is_only_on_disk(&e->item);
        if (e->wanted)
            e->seq = w->slots[e->item.place.slot].seq;
        else if (e->item.body)
            (void)tc_blob_ref(e->item.body);
    }
    return f;
}

/* ---- the oldest segment */

static int by_lsn(const void *a, const void *b) {
    const struct fetched *x = a, *y = b;
    return (x->item.entry.lsn > y->item.entry.lsn) - (x->item.entry.lsn < y->item.entry.lsn);
}

/* Append a struct fetched for each entry that has to be read, in the order of copying. */
static void list_oldest(const struct wal *w, uint64_t bytes_max, struct tc_buf *out) {
    const uint32_t slot = wal__slot_to_empty(w);
    if (slot == WAL_NOWHERE)
        return;
    size_t count = 0;
    uint64_t *group_ids = wal__index_group_ids(&w->index, &count), bytes = 0;
    for (size_t k = 0; k < count; k++) {
        const struct wal_group_index *g = wal__index_group(&w->index, group_ids[k]);
        for (size_t i = 0; i < g->count && bytes < bytes_max; i++) {
            const struct wal_item *item = &g->items[g->head + i];
            if (item->place.slot != slot || !is_only_on_disk(item))
                continue;
            const struct fetched e = {
                .item = *item, .group_id = g->group_id, .seq = w->slots[slot].seq, .wanted = true};
            tc_buf_append(out, &e, sizeof e);
            bytes += wal__body_cost(item->entry.body_len);
        }
    }
    free(group_ids);
}

/* In the order of the file, one read covers the entries of many groups. */
struct wal_fetch *wal_fetch_oldest(const struct wal *w, uint64_t copy_max_bytes) {
    struct tc_buf list = {0};
    list_oldest(w, copy_max_bytes, &list);
    struct wal_fetch *f = fetch_new(w, list.len / sizeof(struct fetched));
    if (list.len > 0)
        memcpy(f->entries, list.data, list.len);
    tc_buf_deinit(&list);
    tc_sort(f->entries, f->count, sizeof f->entries[0], by_lsn);
    return f;
}

const struct wal_item *wal__fetched_item(const struct wal_fetch *f, const struct wal_item *item) {
    const struct fetched key = {.item = *item};
    const struct fetched *e = tc_search(&key, f->entries, f->count, sizeof key, by_lsn);
    return e ? &e->item : NULL;
}

/* ---- on the reader thread */

static uint64_t record_start(const struct fetched *e) {
    return (uint64_t)e->item.place.offset / WAL_BLOCK_BYTES * WAL_BLOCK_BYTES;
}

/* Return how many entries, of at most `count`, one read can cover. */
static size_t span_count(const struct fetched *e, size_t count) {
    size_t n = 1;
    while (n < count && e[n].wanted && e[n].item.place.slot == e->item.place.slot &&
           e[n].item.place.offset > e[n - 1].item.place.offset &&
           wal__item_end(&e[n].item) - record_start(e) <= SPAN_BYTES_MAX)
        n++;
    return n;
}

static bool read_span(struct tc_file *file, struct crypto_cipher *cipher, struct fetched *e,
                      size_t count) {
    uint64_t from = record_start(e);
    size_t len = (size_t)(wal__item_end(&e[count - 1].item) - from);
    void *memory = aligned_alloc(WAL_BLOCK_BYTES, len);
    TC_ASSERT(memory != NULL);
    bool read = tc_file_read_at(file, from, memory, len) == TC_OK;
    const struct wal_extent extent = {e->seq, from, tc_slice(memory, len)};
    for (size_t i = 0; i < count; i++)
        e[i].damaged = !read || wal__copy_verified_body(cipher, e[i].group_id, &e[i].item, extent,
                                                        &e[i].item.body) == TC_ECORRUPT;
    free(memory);
    return read;
}

/* Entries that cannot be decrypted, or whose segment cannot be opened, stay unread but do not count
 * as damaged. */
static void fetch_span(const struct wal_fetch *f, struct crypto_cipher *cipher, struct fetched *e,
                       size_t count) {
    char path[TC_FS_PATH_MAX];
    struct tc_file *file = NULL;
    wal__segment_path(f->dir, e->item.place.slot, path, sizeof path);
    if (tc_fs_open(f->fs, path, TC_FS_DIRECT | TC_FS_READ_ONLY, &file) != TC_OK)
        return;
    if (!read_span(file, cipher, e, count)) /* the bad sector may belong to another record */
        for (size_t i = 0; i < count; i++)
            (void)read_span(file, cipher, &e[i], 1);
    tc_file_close(file);
}

void wal_fetch_run(struct wal_fetch *f) {
    struct crypto_cipher *cipher = wal__cipher_new(f->ring, /* random= */ NULL);
    for (size_t i = 0, count; i < f->count; i += count) {
        struct fetched *e = &f->entries[i];
        count = e->wanted ? span_count(e, f->count - i) : 1;
        if (e->wanted)
            fetch_span(f, cipher, e, count);
    }
    crypto_cipher_free(cipher);
}

/* ---- the result */

/* A record that is still live has not moved, so its segment was not reused during the read. */
void wal_fetch_done(struct wal *w, const struct wal_fetch *f) {
    for (size_t i = 0; i < f->count; i++) {
        const struct wal_entry *e = &f->entries[i].item.entry;
        struct wal_item *item =
            f->entries[i].damaged ? find_item(w, f->entries[i].group_id, e->idx) : NULL;
        if (item == NULL || item->entry.lsn != e->lsn)
            continue;
        TC_PROBE("wal fetch finds a damaged record");
        item->entry.faulty = true;
        w->any_faulty = true;
    }
}

bool wal_fetch_find(const struct wal_fetch *f, uint64_t idx, uint64_t chain,
                    struct tc_blob **ret_body) {
    uint64_t at = idx - f->entries[0].item.entry.idx;
    if (at >= f->count || f->entries[at].item.entry.chain != chain)
        return false;
    *ret_body = f->entries[at].item.body;
    return true;
}

uint64_t wal_fetch_last(const struct wal_fetch *f) {
    return f->entries[f->count - 1].item.entry.idx;
}

void wal_fetch_free(struct wal_fetch *f) {
    for (size_t i = 0; i < f->count; i++)
        tc_blob_unref(f->entries[i].item.body);
    free(f);
}
