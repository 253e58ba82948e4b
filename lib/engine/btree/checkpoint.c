#include "engine/btree/btree_private.h"

#include <stdlib.h>

static void move_list(struct tc_list *from, struct tc_list *to) {
    tc_list_init(to);
    if (tc_list_empty(from))
        return;
    *to = *from;
    to->next->prev = to;
    to->prev->next = to;
    tc_list_init(from);
}

/* Allocate and fill a new page map. The map includes its own pages. */
static tc_err allocate_page_map(struct btree *t, struct btree_checkpoint *c) {
    struct btree_space *s = &t->space;
    uint32_t pages = btree__run_pages(&t->form, btree__map_bytes(s->page_count + 1024));
    TC_ASSERT(pages < 1024);
    uint32_t page = btree__space_allocate(s, pages);
    if (page == 0)
        return TC_EFULL;
    if (t->map_page != 0)
        btree__space_drop(t, t->map_page, t->map_pages, t->map_birth);
    t->map_page = page;
    t->map_pages = pages;
    t->map_birth = t->gen;
    c->map_bytes = btree__map_bytes(s->page_count);
    c->map = calloc(pages, BTREE_PAGE_BYTES);
    TC_ASSERT(c->map != NULL && btree__run_pages(&t->form, c->map_bytes) <= pages);
    /* Release the pages that the map turned out not to need. */
    for (uint32_t k = btree__run_pages(&t->form, c->map_bytes); k < pages; k++) {
        btree__space_set(s->live, page + k, false);
        btree__space_set(s->busy, page + k, false);
        s->busy_count--;
        t->map_pages--;
    }
    *btree_page_of(c->map) = (struct btree_page){.magic = BTREE_PAGE_MAGIC,
                                                 .group_id = t->form.group_id,
                                                 .gen = t->gen,
                                                 .page = page,
                                                 .type = BTREE_RUN,
                                                 .trailer = t->form.trailer,
                                                 .run_bytes = c->map_bytes};
    memcpy(c->map + BTREE_HEADER_BYTES, s->live, c->map_bytes);
    return TC_OK;
}

static void fill_superblock(const struct btree *t, const struct btree_stamp *stamp,
                            struct btree_super *s) {
    s->gen = t->gen;
    s->slot = 1 - t->durable->super.slot;
    s->root = t->root;
    s->root_crc = t->root_crc;
    s->levels = t->levels;
    s->page_count = t->space.page_count;
    s->map_page = t->map_page;
    s->item_count = t->item_count;
    s->item_bytes = t->item_bytes;
    memcpy(s->sums, t->sums, sizeof s->sums);
    btree__super_stamp(s, stamp);
}

/* Report a failure to read as corruption of this tree. Checkpoints reserve TC_EIO for failed
 * writes. */
static tc_err load_and_hold_file(struct btree *t) {
    tc_err err = btree__begin_operation(t);
    if (err == TC_OK)
        err = btree__file_hold(t);
    return err == TC_EIO || err == TC_ENOTFOUND ? TC_ECORRUPT : err;
}

tc_err btree_checkpoint_begin(struct btree *t, const struct btree_stamp *stamp,
                              struct btree_checkpoint **ret_ckpt) {
    if (t->failed != TC_OK)
        return t->failed;
    TC_ASSERT(!t->immutable);
    if (t->ckpt)
        return TC_EBUSY;
    if (stamp->blob.len > BTREE_BLOB_BYTES_MAX)
        return TC_ELIMIT;
    TC_TRY(load_and_hold_file(t));
    struct btree_checkpoint *c = calloc(1, sizeof *c);
    TC_ASSERT(c != NULL);
    tc_err err = allocate_page_map(t, c);
    if (err != TC_OK) {
        btree__file_release(t);
        free(c);
        return err;
    }
    c->file = t->file;
    c->codec.form = t->form;
    c->version = btree__version_new(t);
    fill_superblock(t, stamp, &c->version->super);
    t->slot_gens[c->version->super.slot] = t->gen;
    move_list(&t->dirty, &c->frames);
    btree__table_cover(t, t->space.page_count);
    c->chunks = t->table.chunks;
    c->change = t->change;
    c->retryable = true;
    c->frozen_bytes = t->dirty_bytes - t->charged_bytes;
    t->pool->frozen_bytes += c->frozen_bytes;
    t->gen++;
    t->ckpt = c;
    *ret_ckpt = c;
    return TC_OK;
}

/* Return the frozen frames to the tree. They become clean if the checkpoint was written, and
 * otherwise stay dirty for the next one. */
static void unfreeze_frames(struct btree *t, struct btree_checkpoint *c, bool written) {
    while (!tc_list_empty(&c->frames)) {
        struct tc_list *link = tc_list_pop_front(&c->frames);
        struct btree_frame *f = TC_CONTAINER(link, struct btree_frame, link);
        if (f->dead) {
            btree__dirty_sub(t, (size_t)f->pages * BTREE_PAGE_BYTES);
            btree__frame_free(t, f);
        } else if (written) {
            btree__frame_make_clean(t, f);
        } else {
            tc_list_push_back(&t->dirty, link);
        }
    }
}

/* Truncate free pages at the end of the file, if there are enough to justify a system call. */
static tc_err shrink_file(struct btree *t) {
    uint64_t size = 0, wanted = (uint64_t)t->space.page_count * BTREE_PAGE_BYTES;
    TC_TRY(tc_file_size(t->file, &size));
    if (size <= wanted || size - wanted < size / 8 + 64ull * BTREE_PAGE_BYTES)
        return TC_OK;
    return tc_file_truncate(t->file, wanted);
}

tc_err btree_checkpoint_end(struct btree *t, struct btree_checkpoint *c, tc_err err) {
    TC_ASSERT(t->ckpt == c);
    TC_ASSERT(c->version->super.gen + 1 == t->gen);
    TC_ASSERT(c->version->super.slot != t->durable->super.slot);
    TC_ASSERT(c->frozen_bytes <= t->pool->frozen_bytes);
    t->ckpt = NULL;
    for (uint32_t i = 0; i < c->retired_count; i++)
        free(c->retired[i]);
    unfreeze_frames(t, c, err == TC_OK);
    t->pool->frozen_bytes -= c->frozen_bytes;
    struct btree_version *gone = c->version;
    if (err == TC_OK) {
        gone = t->durable;
        t->durable = btree__version_shrink(t, c->version);
        btree__keep_stamp(t, t->durable);
        t->saved_change = c->change;
    } else if (!c->retryable || err == TC_EIO) {
        t->failed = TC_EIO;
    }
    btree__version_unref(t, gone);
    btree__codec_deinit(&c->codec);
    free(c->map);
    free(c);
    if (err == TC_OK && shrink_file(t) != TC_OK)
        err = t->failed = TC_EIO;
    btree__file_release(t);
    return err;
}

tc_err btree_checkpoint(struct btree *t, const struct btree_stamp *stamp) {
    struct btree_checkpoint *c = NULL;
    TC_TRY(btree_checkpoint_begin(t, stamp, &c));
    return btree_checkpoint_end(t, c, btree_checkpoint_write(c));
}
