/* Bulk loads. The file is written once, from front to back: a page is appended when it is full,
 * and its parent then learns its number and checksum. Only the last page of each level is in
 * memory. */
#include "base/bytes.h"
#include "engine/btree/btree_private.h"
#include "engine/btree/immutable.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    WRITE_BYTES = 256 << 10,
    SYNC_BYTES = 8 << 20, /* one large sync at the end would delay the log's syncs */
    LOAD_GEN = 1,
};

enum load_kind {
    LOAD_NEW,
    LOAD_COPY,
    LOAD_IMMUTABLE,
};

/* The right edge of a tree under construction; level 0 is the leaf. */
struct edge {
    uint16_t trailer;
    uint32_t levels;
    struct btree_page *pages[BTREE_DEPTH_MAX];
    struct tc_buf lower_bounds[BTREE_DEPTH_MAX];
};

struct btree_load {
    struct tc_fs *fs;
    struct tc_file *file;
    char path[TC_FS_PATH_MAX];
    char temporary[TC_FS_PATH_MAX];
    struct btree_codec codec;
    uint64_t page_max;
    bool immutable;

    uint32_t page_count;
    struct tc_buf unwritten; /* the last pages of the file */
    size_t unsynced_bytes;
    struct edge items;
    struct tc_buf last_key;
    struct btree_totals totals; /* not kept for an immutable tree */

    struct edge filter;
    struct tc_buf filter_key; /* the first key of `hashes` */
    uint64_t hashes[BTREE_FILTER_KEYS];
    size_t hash_count;
};

/* ---- the file */

static tc_err write_pages(struct btree_load *l) {
    size_t len = l->unwritten.len;
    if (len == 0)
        return TC_OK;
    uint64_t offset = (uint64_t)l->page_count * BTREE_PAGE_BYTES - len;
    TC_TRY(tc_file_write_at(l->file, offset, l->unwritten.data, len));
    tc_buf_clear(&l->unwritten);
    l->unsynced_bytes += len;
    if (l->unsynced_bytes < SYNC_BYTES)
        return TC_OK;
    l->unsynced_bytes = 0;
    return tc_file_sync(l->file);
}

/* Append a page, or the pages of a large value, given as its header and the bytes after it. */
static tc_err append_pages(struct btree_load *l, const struct btree_page *header,
                           struct tc_slice rest, struct btree_run_ref *ret_ref) {
    uint32_t pages = btree__run_pages(&l->codec.form, header->run_bytes);
    if ((uint64_t)l->page_count + pages > l->page_max)
        return TC_EFULL;
    if (l->unwritten.len == 0)
        btree__codec_begin_write(&l->codec);
    size_t bytes = (size_t)pages * BTREE_PAGE_BYTES, used = BTREE_HEADER_BYTES + rest.len;
    uint8_t *data = tc_buf_extend(&l->unwritten, bytes);
    struct btree_page *p = btree_page_of(data);
    *p = *header;
    memcpy(data + BTREE_HEADER_BYTES, rest.data, rest.len);
    memset(data + used, 0, bytes - used);
    p->group_id = l->codec.form.group_id;
    p->trailer = l->codec.form.trailer;
    p->gen = LOAD_GEN;
    p->page = l->page_count;
    *ret_ref = (struct btree_run_ref){
        .page = l->page_count, .crc = btree__page_encode(&l->codec, p), .gen = LOAD_GEN};
    l->page_count += pages;
    return l->unwritten.len >= WRITE_BYTES ? write_pages(l) : TC_OK;
}

static tc_err append_tree_page(struct btree_load *l, struct btree_page *p,
                               struct btree_run_ref *ret_ref) {
    btree_page_rehead(p);
    TC_DASSERT(btree_page_check(p) == NULL);
    return append_pages(l, p, tc_slice(p + 1, btree_page_room(p)), ret_ref);
}

/* ---- the edge */

static bool has_room(const struct btree_page *p, size_t cell_bytes) {
    return btree_page_used(p) + cell_bytes + BTREE_SLOT_BYTES <= btree_page_room(p);
}

static void init_page(struct edge *e, uint32_t level) {
    btree_page_init(e->pages[level], level == 0 ? BTREE_LEAF : BTREE_INNER, (uint8_t)level,
                    e->trailer);
}

/* Append a cell to the page of this level, which must have room. */
static void edge_append(struct edge *e, uint32_t level, const struct btree_cell *c,
                        struct tc_slice lower_bound) {
    if (level == e->levels) {
        TC_ASSERT(level < BTREE_DEPTH_MAX);
        e->pages[e->levels++] = malloc(BTREE_PAGE_BYTES);
        TC_ASSERT(e->pages[level] != NULL);
        init_page(e, level);
    } else if (e->pages[level]->count == 0) {
        tc_buf_set(&e->lower_bounds[level], lower_bound);
    }
    bool added = btree_page_add(e->pages[level], e->pages[level]->count, c);
    TC_ASSERT(added);
}

/* Write the page of this level and start an empty one. Full ancestors are written first. */
static tc_err edge_close(struct btree_load *l, struct edge *e, uint32_t level) {
    uint32_t top = level;
    while (top + 1 < e->levels && !has_room(e->pages[top + 1], 8 + e->lower_bounds[top].len))
        top++;
    for (uint32_t d = top + 1; d-- > level;) {
        struct btree_run_ref ref;
        TC_TRY(append_tree_page(l, e->pages[d], &ref));
        init_page(e, d);
        struct btree_cell c =
            btree_cell_inner(ref.page, ref.crc, tc_buf_slice(&e->lower_bounds[d]));
        edge_append(e, d + 1, &c, c.key);
    }
    return TC_OK;
}

/* `separator` becomes the lower bound of the leaf if the cell starts a new one. */
static tc_err edge_add(struct btree_load *l, struct edge *e, const struct btree_cell *c,
                       struct tc_slice separator) {
    if (e->levels > 0 && !has_room(e->pages[0], btree_cell_bytes(c)))
        TC_TRY(edge_close(l, e, 0));
    edge_append(e, 0, c, separator);
    return TC_OK;
}

static tc_err edge_finish(struct btree_load *l, struct edge *e, struct btree_run_ref *ret_root) {
    *ret_root = (struct btree_run_ref){.page = 0};
    for (uint32_t level = 0; level + 1 < e->levels; level++)
        TC_TRY(edge_close(l, e, level));
    return e->levels > 0 ? append_tree_page(l, e->pages[e->levels - 1], ret_root) : TC_OK;
}

static void edge_deinit(struct edge *e) {
    for (uint32_t level = 0; level < e->levels; level++) {
        free(e->pages[level]);
        tc_buf_deinit(&e->lower_bounds[level]);
    }
}

/* ---- the filter */

/* The separator is the whole key, because a lookup needs the item at or before its key to be in
 * the leaf that it reaches. */
static tc_err add_filter_item(struct btree_load *l) {
    if (l->hash_count == 0)
        return TC_OK;
    struct tc_buf bits = {0};
    btree__filter_build(l->hashes, l->hash_count, &bits);
    l->hash_count = 0;
    struct btree_cell c =
        btree_cell_leaf((uint32_t)bits.len, tc_buf_slice(&l->filter_key), tc_buf_slice(&bits));
    tc_err err = edge_add(l, &l->filter, &c, c.key);
    tc_buf_deinit(&bits);
    return err;
}

static tc_err add_to_filter(struct btree_load *l, struct tc_slice key) {
    if (l->hash_count == 0)
        tc_buf_set(&l->filter_key, key);
    l->hashes[l->hash_count++] = btree__filter_hash(key);
    return l->hash_count == BTREE_FILTER_KEYS ? add_filter_item(l) : TC_OK;
}

/* ---- adding items */

static void load_free(struct btree_load *l) {
    tc_file_close(l->file);
    btree__codec_deinit(&l->codec);
    edge_deinit(&l->items);
    edge_deinit(&l->filter);
    tc_buf_deinit(&l->unwritten);
    tc_buf_deinit(&l->last_key);
    tc_buf_deinit(&l->filter_key);
    free(l);
}

static tc_err load_new(struct tc_fs *fs, const char *path, const struct btree_opts *opts,
                       enum load_kind kind, struct btree_load **ret_load) {
    struct btree_load *l = calloc(1, sizeof *l);
    TC_ASSERT(l != NULL);
    l->fs = fs;
    l->codec.form = btree__form_new(opts);
    l->items.trailer = l->filter.trailer = l->codec.form.trailer;
    l->immutable = kind == LOAD_IMMUTABLE;
    l->page_count = BTREE_SUPER_COUNT;
    l->page_max = btree__page_max(opts);
    (void)snprintf(l->path, sizeof l->path, "%s", path);
    int len = snprintf(l->temporary, sizeof l->temporary, "%s.%s", path,
                       kind == LOAD_NEW ? "load" : "part");
    tc_err err = path[0] != 0 && len < TC_FS_PATH_MAX ? TC_OK : TC_EINVAL;
    unsigned flags = TC_FS_CREATE | (opts->scratch ? TC_FS_SCRATCH : 0);
    if (err == TC_OK)
        err = tc_fs_open(fs, l->temporary, flags, &l->file);
    if (err == TC_OK)
        err = tc_file_truncate(l->file, 0);
    if (err != TC_OK) {
        load_free(l);
        return err == TC_ENOMEM ? TC_EUNAVAILABLE : err;
    }
    *ret_load = l;
    return TC_OK;
}

tc_err btree_load_begin(struct tc_fs *fs, const char *path, const struct btree_opts *opts,
                        struct btree_load **ret_load) {
    return load_new(fs, path, opts, LOAD_NEW, ret_load);
}

tc_err btree_load_begin_immutable(struct tc_fs *fs, const char *path, const struct btree_opts *opts,
                                  struct btree_load **ret_load) {
    return load_new(fs, path, opts, LOAD_IMMUTABLE, ret_load);
}

tc_err btree_load_begin_copy(struct tc_fs *fs, const char *path, const struct btree_opts *opts,
                             struct btree_load **ret_load) {
    return load_new(fs, path, opts, LOAD_COPY, ret_load);
}

/* Return the shortest prefix of `key` that sorts after `before`. */
static struct tc_slice separator_of(struct tc_slice before, struct tc_slice key) {
    size_t same = 0;
    while (same < before.len && before.data[same] == key.data[same])
        same++;
    return tc_slice(key.data, same + 1);
}

tc_err btree_load_add(struct btree_load *l, struct tc_slice key, struct tc_slice value) {
    if (tc_slice_cmp(tc_buf_slice(&l->last_key), key) >= 0)
        return TC_EINVAL;
    if (key.len > BTREE_KEY_BYTES_MAX || value.len > BTREE_VALUE_BYTES_MAX)
        return TC_ELIMIT;
    struct btree_item_hash hash = {0}; /* needed only by a tree that can change */
    if (!l->immutable)
        hash = btree_item_hash(key, value);
    struct btree_run_ref ref;
    struct btree_cell c = btree_cell_leaf((uint32_t)value.len, key, value);
    if (btree__needs_run(&l->codec.form, key, value)) {
        const struct btree_page header = {
            .magic = BTREE_PAGE_MAGIC, .type = BTREE_RUN, .run_bytes = (uint32_t)value.len};
        TC_TRY(append_pages(l, &header, value, &ref));
        ref.lo = hash.lo;
        ref.hi = hash.hi;
        c = btree_cell_leaf(header.run_bytes | BTREE_VALUE_IN_RUN, key, tc_slice(&ref, sizeof ref));
    }
    TC_TRY(edge_add(l, &l->items, &c, separator_of(tc_buf_slice(&l->last_key), key)));
    tc_buf_set(&l->last_key, key);
    if (l->immutable)
        return add_to_filter(l, key);
    btree_sums_add(&l->totals.sums, &hash);
    l->totals.item_count++;
    l->totals.item_bytes += key.len + value.len;
    return TC_OK;
}

void btree_load_sums(const struct btree_load *l, struct btree_sums *ret_sums) {
    TC_ASSERT(!l->immutable);
    *ret_sums = l->totals.sums;
}

/* ---- finishing */

/* Write the remaining pages and the superblock. One sync is enough, because nothing refers to the
 * file before it is renamed. */
static tc_err complete_file(struct btree_load *l, const struct btree_totals *totals,
                            const struct btree_stamp *stamp) {
    struct btree_run_ref root, filter;
    if (stamp->blob.len > BTREE_BLOB_BYTES_MAX)
        return TC_ELIMIT;
    TC_TRY(add_filter_item(l));
    TC_TRY(edge_finish(l, &l->items, &root));
    TC_TRY(edge_finish(l, &l->filter, &filter));
    TC_TRY(write_pages(l));
    struct btree_super *s = calloc(1, sizeof *s);
    TC_ASSERT(s != NULL);
    s->version = l->immutable ? BTREE_IMMUTABLE_VERSION : BTREE_SUPER_VERSION;
    s->gen = LOAD_GEN;
    s->page_count = l->page_count;
    s->root = root.page;
    s->root_crc = root.crc;
    s->levels = l->items.levels;
    s->filter_root = filter.page;
    s->filter_crc = filter.crc;
    s->filter_levels = l->filter.levels;
    s->item_count = totals->item_count;
    s->item_bytes = totals->item_bytes;
    memcpy(s->sums, &totals->sums, sizeof s->sums);
    btree__super_stamp(s, stamp);
    btree__super_seal(s, &l->codec.form);
    tc_err err = btree__super_write(l->file, &l->codec.form, s);
    free(s);
    return err;
}

/* Unless `err` is set, move the file into place. Frees the load. */
static tc_err rename_file(struct btree_load *l, tc_err err) {
    tc_file_close(l->file); /* syncing the directory needs its descriptor */
    l->file = NULL;
    if (err == TC_OK)
        err = tc_fs_rename(l->fs, l->temporary, l->path);
    if (err != TC_OK) {
        btree_load_abort(l);
        return err;
    }
    err = btree_sync_rename(l->fs, l->path);
    load_free(l);
    return err;
}

tc_err btree_load_finish(struct btree_load *l, const struct btree_stamp *stamp) {
    TC_ASSERT(!l->immutable);
    return rename_file(l, complete_file(l, &l->totals, stamp));
}

/* The tree is opened before the rename, so that a lack of file descriptors changes nothing. */
tc_err btree_load_publish(struct btree_load *l, const struct btree_totals *totals,
                          const struct btree_stamp *stamp, struct btree **ret_tree) {
    const struct btree_opts opts = {.group_id = l->codec.form.group_id, .keys = l->codec.form.keys};
    struct btree *t = NULL;
    tc_err err = complete_file(l, totals, stamp);
    if (err == TC_OK)
        err = btree_open(l->fs, l->temporary, &opts, &t);
    if (err == TC_OK)
        t->path[strlen(l->path)] = 0; /* removes the suffix */
    err = rename_file(l, err);
    if (err != TC_OK) {
        btree_close(t);
        return err == TC_EFULL || err == TC_EUNAVAILABLE ? err : TC_EIO;
    }
    *ret_tree = t;
    return TC_OK;
}

void btree_load_abort(struct btree_load *l) {
    if (!l)
        return;
    /* If the unlink fails, the next load overwrites the leftover file. */
    TC_IGNORE(tc_fs_unlink(l->fs, l->temporary));
    load_free(l);
}

void btree_load_discard(struct btree_load *l, struct btree_pool *pool) {
    if (l) {
        btree_pool_close_take(pool, l->file);
        l->file = NULL;
    }
    btree_load_abort(l);
}
