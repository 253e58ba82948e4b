#include "engine/btree/btree_private.h"

#include "base/sort.h"

#include <stdlib.h>

/* Writes a checkpoint, possibly concurrently with the owner thread. Frozen tree pages are copied
 * before their checksums are filled in. In the page table, this code writes only the `crc` and
 * `known` fields of the checkpoint's own pages. */

static uint32_t write_rank(const struct btree_frame *f) {
    const struct btree_page *p = btree__page(f);
    return p->type == BTREE_RUN ? 0 : p->level + 1u;
}

/* Sort children before parents, because a parent stores their checksums, and then by page
 * number. */
static int compare_write_order(const void *a, const void *b) {
    const struct btree_frame *x = *(struct btree_frame *const *)a;
    const struct btree_frame *y = *(struct btree_frame *const *)b;
    uint32_t rx = write_rank(x), ry = write_rank(y);
    if (rx != ry)
        return rx < ry ? -1 : 1;
    return x->page < y->page ? -1 : x->page > y->page;
}

static struct btree_frame **sort_frames(const struct btree_checkpoint *c, size_t *ret_count) {
    size_t count = 0, n = 0;
    for (struct tc_list *l = c->frames.next; l != &c->frames; l = l->next)
        count++;
    struct btree_frame **all = calloc(count + 1, sizeof(struct btree_frame *));
    TC_ASSERT(all != NULL);
    for (struct tc_list *l = c->frames.next; l != &c->frames; l = l->next)
        all[n++] = TC_CONTAINER(l, struct btree_frame, link);
    tc_sort(all, count, sizeof(struct btree_frame *), compare_write_order);
    *ret_count = count;
    return all;
}

static tc_err flush_write_buffer(struct btree_checkpoint *c) {
    size_t len = (size_t)c->buffer_pages * BTREE_PAGE_BYTES;
    c->buffer_pages = 0;
    if (len == 0)
        return TC_OK;
    return tc_file_write_at(c->file, (uint64_t)c->buffer_page * BTREE_PAGE_BYTES, c->buffer, len);
}

static void fill_checksums(const struct btree_checkpoint *c, struct btree_page *p) {
    for (uint32_t i = 0; i < p->count; i++) {
        if (p->type == BTREE_INNER) {
            uint32_t child = btree_page_child(p, i);
            const struct btree_entry *e = btree__entry(c->chunks, child);
            if (e->known)
                btree_page_set_child(p, i, child, e->crc);
        } else if (btree_page_value_in_run(p, i)) {
            const struct btree_entry *e = btree__entry(c->chunks, btree_page_ref(p, i).page);
            if (e->known)
                btree_page_set_ref_crc(p, i, e->crc);
        }
    }
}

static void record_page_crc(struct btree_checkpoint *c, uint32_t page, uint32_t crc) {
    struct btree_entry *e = btree__entry(c->chunks, page);
    e->crc = crc;
    e->known = 1;
}

static tc_err write_page(struct btree_checkpoint *c, const struct btree_frame *f) {
    TC_ASSERT(f->dirty && btree__page(f)->page == f->page);
    if (c->buffer_pages == BTREE_WRITE_BYTES / BTREE_PAGE_BYTES ||
        c->buffer_page + c->buffer_pages != f->page)
        TC_TRY(flush_write_buffer(c));
    if (c->buffer_pages == 0)
        c->buffer_page = f->page;
    uint8_t *data = c->buffer + (size_t)c->buffer_pages++ * BTREE_PAGE_BYTES;
    memcpy(data, f->data, BTREE_PAGE_BYTES);
    struct btree_page *p = btree_page_of(data);
    fill_checksums(c, p);
    TC_DASSERT(btree_page_check(p) == NULL);
    record_page_crc(c, f->page, btree__page_encode(&c->codec, p));
    return TC_OK;
}

/* A plain run needs no copy: it is immutable, and only the checkpoint writer accesses its crc. */
static tc_err write_run(struct btree_checkpoint *c, struct btree_frame *f) {
    const size_t len = (size_t)f->pages * BTREE_PAGE_BYTES;
    struct tc_buf copy = {0};
    if (c->codec.form.key_generation > 0)
        tc_buf_append(&copy, f->data, len);
    uint8_t *data = copy.len > 0 ? copy.data : f->data;
    record_page_crc(c, f->page, btree__page_encode(&c->codec, btree_page_of(data)));
    tc_err err = tc_file_write_at(c->file, (uint64_t)f->page * BTREE_PAGE_BYTES, data, len);
    tc_buf_deinit(&copy);
    return err;
}

static tc_err write_frames(struct btree_checkpoint *c) {
    size_t count = 0;
    struct btree_frame **all = sort_frames(c, &count);
    tc_err err = TC_OK;
    for (size_t i = 0; i < count && err == TC_OK; i++)
        err = write_rank(all[i]) == 0 ? write_run(c, all[i]) : write_page(c, all[i]);
    if (err == TC_OK)
        err = flush_write_buffer(c);
    free(all);
    return err;
}

static tc_err write_map(struct btree_checkpoint *c) {
    struct btree_super *s = &c->version->super;
    s->map_crc = btree__page_encode(&c->codec, btree_page_of(c->map));
    size_t len = (size_t)btree__run_pages(&c->codec.form, c->map_bytes) * BTREE_PAGE_BYTES;
    return tc_file_write_at(c->file, (uint64_t)s->map_page * BTREE_PAGE_BYTES, c->map, len);
}

static tc_err write_super(struct btree_checkpoint *c) {
    struct btree_super *s = &c->version->super;
    if (s->root != 0) {
        const struct btree_entry *e = btree__entry(c->chunks, s->root);
        if (e->known)
            s->root_crc = e->crc;
    }
    btree__super_seal(s, &c->codec.form);
    return btree__super_replace(c->file, &c->codec.form, s);
}

tc_err btree_checkpoint_write(struct btree_checkpoint *c) {
    c->buffer = malloc(BTREE_WRITE_BYTES);
    TC_ASSERT(c->buffer != NULL);
    btree__codec_begin_write(&c->codec);
    tc_err err = write_frames(c);
    free(c->buffer);
    c->buffer = NULL;
    if (err == TC_OK)
        err = write_map(c);
    c->retryable = err == TC_EFULL;
    TC_TRY(err);
    TC_TRY(tc_file_sync(c->file));
    return write_super(c);
}
