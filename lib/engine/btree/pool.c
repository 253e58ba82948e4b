#include "engine/btree/btree_private.h"

#include <stdlib.h>

enum {
    FILES_MAX = 1024,
    CHECKPOINT_CANDIDATES = 16, /* candidates that btree_pool_next_checkpoint compares per call */
    CLEAN_SHARE = 4,            /* clean pages always get at least 1/CLEAN_SHARE of the budget */
};

struct btree_pool *btree_pool_new(const struct btree_pool_opts *opts) {
    struct btree_pool *p = calloc(1, sizeof *p);
    TC_ASSERT(p != NULL);
    p->memory_bytes = opts->memory_bytes ? opts->memory_bytes : (size_t)64 << 20;
    p->files_max = opts->files_max ? opts->files_max : FILES_MAX;
    tc_list_init(&p->clean);
    tc_list_init(&p->spare);
    tc_list_init(&p->files);
    tc_list_init(&p->heavy);
    p->closer = opts->closer;
    p->readers = opts->readers;
    tc_list_init(&p->ready);
    tc_list_init(&p->turns);
    return p;
}

void btree_pool_free(struct btree_pool *p) {
    if (!p)
        return;
    TC_ASSERT(p->clean_bytes == 0 && p->dirty_bytes == 0 && p->open_files == 0);
    TC_ASSERT(p->shares.count == 0 && p->pinned_bytes == 0 && tc_list_empty(&p->ready));
    tc_map_deinit(&p->shares);
    btree__pool_drop_spare(p);
    free(p);
}

struct btree_pool_stats btree_pool_stats(const struct btree_pool *p) {
    return (struct btree_pool_stats){.memory_bytes = p->memory_bytes,
                                     .clean_bytes = p->clean_bytes,
                                     .dirty_bytes = p->dirty_bytes,
                                     .frozen_bytes = p->frozen_bytes,
                                     .open_files = p->open_files,
                                     .queued_reads = p->queued_count,
                                     .running_reads = p->running_count,
                                     .pinned_bytes = p->pinned_bytes,
                                     .deferred_reads = p->deferred_count,
                                     .blocking_reads = p->blocking_count};
}

void btree__pool_drop_spare(struct btree_pool *p) {
    while (!tc_list_empty(&p->spare))
        free(TC_CONTAINER(tc_list_pop_front(&p->spare), struct btree_frame, link));
    p->spare_count = 0;
}

/* ---- pages */

static size_t clean_max(const struct btree_pool *p) {
    size_t least = p->memory_bytes / CLEAN_SHARE;
    return p->memory_bytes > p->dirty_bytes + least ? p->memory_bytes - p->dirty_bytes : least;
}

bool btree__read_blocks(struct btree_pool *p) {
    p->blocking_count += p->waiter == NULL;
    return p->waiter == NULL;
}

void btree_pool_hold(struct btree_pool *p) {
    btree__evict_pages(p);
    p->hold_count++;
}

void btree_pool_release(struct btree_pool *p) {
    TC_ASSERT(p->hold_count > 0);
    p->hold_count--;
}

void btree__evict_pages(struct btree_pool *p) {
    if (p->hold_count > 0)
        return;
    for (int n = 0; n < BTREE_EVICT_COUNT_MAX && p->clean_bytes > clean_max(p); n++) {
        struct tc_list *pool_link = tc_list_pop_front(&p->clean);
        TC_ASSERT(pool_link != NULL);
        struct btree_frame *f = TC_CONTAINER(pool_link, struct btree_frame, pool_link);
        if (f->recent || f->pin) {
            f->recent = false;
            tc_list_push_back(&p->clean, pool_link);
        } else {
            btree__frame_drop(f->tree, f);
        }
    }
}

void *btree_pool_next_checkpoint(struct btree_pool *p, uint64_t *ret_dirty_bytes) {
    struct btree *best = NULL;
    struct tc_list *at = p->heavy.next;
    for (int n = 0; n < CHECKPOINT_CANDIDATES && at != &p->heavy; n++, at = at->next) {
        struct btree *t = TC_CONTAINER(at, struct btree, dirty_link);
        if (t->ckpt == NULL && t->charged_frozen_bytes == 0 && t->failed == TC_OK &&
            (best == NULL || t->dirty_bytes > best->dirty_bytes))
            best = t;
    }
    /* Rotate the list even if no candidate qualified, so that the next call sees other trees. */
    struct tc_list *pool_link = best ? &best->dirty_link : p->heavy.next;
    if (pool_link != &p->heavy) {
        tc_list_remove(pool_link);
        tc_list_push_back(&p->heavy, pool_link);
    }
    *ret_dirty_bytes = best ? best->dirty_bytes : 0;
    return best ? best->user : NULL;
}

/* ---- files */

void btree_pool_close_take(struct btree_pool *p, struct tc_file *file) {
    if (p->closer.close_take)
        p->closer.close_take(p->closer.user, file);
    else
        tc_file_close(file);
}

/* Without a descriptor, the unlink frees the blocks. */
void btree_mark_obsolete(struct btree *t) {
    t->obsolete = t->pool->closer.close_take && btree__file_open(t) == TC_OK;
}

static void close_file(struct btree *t) {
    tc_list_remove(&t->file_link);
    if (t->obsolete)
        btree_pool_close_take(t->pool, t->file);
    else
        tc_file_close(t->file);
    t->file = NULL;
    t->pool->open_files--;
}

void btree__file_close(struct btree *t) {
    TC_ASSERT(t->file_users == 0);
    if (t->file)
        close_file(t);
}

/* Close the least recently used file. Returns false if all open files are in use. */
static bool close_oldest(struct btree_pool *p) {
    if (tc_list_empty(&p->files))
        return false;
    close_file(TC_CONTAINER(p->files.next, struct btree, file_link));
    return true;
}

tc_err btree__file_open(struct btree *t) {
    struct btree_pool *p = t->pool;
    if (t->file) {
        if (t->file_users == 0) {
            tc_list_remove(&t->file_link);
            tc_list_push_back(&p->files, &t->file_link);
        }
        return TC_OK;
    }
    while (p->open_files >= p->files_max && close_oldest(p))
        ;
    unsigned flags = t->scratch ? TC_FS_SCRATCH : 0;
    tc_err err = tc_fs_open(t->fs, t->path, flags, &t->file);
    while (err == TC_ENOMEM && close_oldest(p)) /* out of file descriptors */
        err = tc_fs_open(t->fs, t->path, flags, &t->file);
    if (err != TC_OK)
        return err == TC_ENOMEM ? TC_EUNAVAILABLE : err;
    p->open_files++;
    tc_list_push_back(&p->files, &t->file_link);
    return TC_OK;
}

tc_err btree__file_hold(struct btree *t) {
    TC_TRY(btree__file_open(t));
    tc_list_remove(&t->file_link);
    t->file_users++;
    return TC_OK;
}

void btree__file_release(struct btree *t) {
    TC_ASSERT(t->file != NULL && t->file_users > 0);
    if (--t->file_users > 0)
        return;
    tc_list_push_back(&t->pool->files, &t->file_link);
    if (t->pool->open_files > t->pool->files_max)
        (void)close_oldest(t->pool);
}
