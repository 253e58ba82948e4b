#include "engine/btree/btree_private.h"

#include <stdlib.h>

enum {
    SPARE_COUNT_MAX = 8,
};

void btree__table_cover(struct btree *t, uint32_t page_count) {
    struct btree_table *table = &t->table;
    uint32_t need = page_count / BTREE_CHUNK_SLOTS + 1;
    if (need > table->chunk_max) {
        uint32_t more = need * 2 + 8;
        struct btree_entry **chunks = calloc(more, sizeof *chunks);
        TC_ASSERT(chunks != NULL);
        if (table->chunk_count > 0)
            memcpy(chunks, table->chunks, table->chunk_count * sizeof *chunks);
        struct btree_checkpoint *c = t->ckpt;
        TC_ASSERT(c == NULL || c->retired_count < sizeof c->retired / sizeof c->retired[0]);
        if (c)
            c->retired[c->retired_count++] = table->chunks;
        else
            free(table->chunks);
        table->chunks = chunks;
        table->chunk_max = more;
    }
    for (; table->chunk_count < need; table->chunk_count++) {
        table->chunks[table->chunk_count] = calloc(BTREE_CHUNK_SLOTS, sizeof(struct btree_entry));
        TC_ASSERT(table->chunks[table->chunk_count] != NULL);
    }
}

void btree__table_deinit(struct btree_table *table) {
    for (uint32_t i = 0; i < table->chunk_count; i++)
        free(table->chunks[i]);
    free(table->chunks);
    *table = (struct btree_table){0};
}

static struct btree_frame *frame_alloc(struct btree_pool *p, uint32_t pages) {
    if (pages == 1 && !tc_list_empty(&p->spare)) {
        struct tc_list *link = tc_list_pop_front(&p->spare);
        p->spare_count--;
        return TC_CONTAINER(link, struct btree_frame, link);
    }
    size_t head = (sizeof(struct btree_frame) + 15) & ~(size_t)15;
    struct btree_frame *f = malloc(head + (size_t)pages * BTREE_PAGE_BYTES);
    TC_ASSERT(f != NULL);
    f->data = (uint8_t *)f + head;
    return f;
}

static struct btree_frame *frame_init(struct btree *t, uint32_t page, uint32_t pages, bool dirty) {
    struct btree_frame *f = frame_alloc(t->pool, pages);
    uint8_t *data = f->data;
    *f = (struct btree_frame){
        .tree = t, .page = page, .pages = pages, .dirty = dirty, .recent = true, .data = data};
    tc_list_init(&f->link);
    tc_list_init(&f->pool_link);
    return f;
}

static size_t frame_bytes(const struct btree_frame *f) {
    return (size_t)f->pages * BTREE_PAGE_BYTES;
}

static void enter_clean(struct btree *t, struct btree_frame *f) {
    tc_list_push_back(&t->clean, &f->link);
    tc_list_push_back(&t->pool->clean, &f->pool_link);
    t->clean_bytes += frame_bytes(f);
    t->pool->clean_bytes += frame_bytes(f);
}

static void leave_clean(struct btree *t, struct btree_frame *f) {
    tc_list_remove(&f->link);
    tc_list_remove(&f->pool_link);
    TC_ASSERT(!f->dirty && frame_bytes(f) <= t->clean_bytes);
    t->clean_bytes -= frame_bytes(f);
    t->pool->clean_bytes -= frame_bytes(f);
}

struct btree_frame *btree__frame_new(struct btree *t, uint32_t page, uint32_t pages) {
    btree__table_cover(t, page + pages);
    struct btree_entry *e = btree__entry(t->table.chunks, page);
    TC_ASSERT(e->frame == NULL);
    struct btree_frame *f = frame_init(t, page, pages, /* dirty= */ true);
    e->frame = f;
    e->known = 0;
    tc_list_push_back(&t->dirty, &f->link);
    btree__dirty_add(t, frame_bytes(f));
    return f;
}

void btree__frame_free(struct btree *t, struct btree_frame *f) {
    struct btree_pool *p = t->pool;
    TC_ASSERT(tc_list_empty(&f->pool_link));
    btree__frame_unpin(f);
    if (f->pages == 1 && p->spare_count < SPARE_COUNT_MAX) {
        tc_list_push_front(&p->spare, &f->link);
        p->spare_count++;
        return;
    }
    free(f);
}

void btree__frame_drop(struct btree *t, struct btree_frame *f) {
    struct btree_entry *e = btree__entry(t->table.chunks, f->page);
    TC_ASSERT(e->frame == f);
    e->frame = NULL;
    if (btree__frozen(t, f)) {
        f->dead = true;
        return;
    }
    if (f->dirty)
        btree__dirty_sub(t, frame_bytes(f));
    else
        leave_clean(t, f);
    tc_list_remove(&f->link);
    btree__frame_free(t, f);
}

void btree__frame_make_dirty(struct btree *t, struct btree_frame *f) {
    TC_ASSERT(!f->dirty);
    leave_clean(t, f);
    btree__dirty_add(t, frame_bytes(f));
    f->dirty = true;
    tc_list_push_back(&t->dirty, &f->link);
}

void btree__frame_make_clean(struct btree *t, struct btree_frame *f) {
    TC_ASSERT(f->dirty && !f->dead);
    tc_list_remove(&f->link);
    btree__dirty_sub(t, frame_bytes(f));
    f->dirty = false;
    enter_clean(t, f);
}

struct btree_frame *btree__frame_for(struct btree *t, const struct btree_target *target) {
    return frame_init(t, target->page, btree__run_pages(&t->form, target->run_bytes),
                      /* dirty= */ false);
}

void btree__frame_cache(struct btree *t, struct btree_frame *f) {
    TC_ASSERT(!f->dirty && btree__entry(t->table.chunks, f->page)->frame == NULL);
    btree__entry(t->table.chunks, f->page)->frame = f;
    enter_clean(t, f);
    t->page_reads += f->pages;
}

static bool is_in_file(const struct btree *t, const struct btree_target *target) {
    return target->page >= BTREE_SUPER_COUNT &&
           (uint64_t)target->page + btree__run_pages(&t->form, target->run_bytes) <=
               t->space.page_count;
}

/* Prefer the checksum that this process last wrote, because the parent's copy may be out of
 * date. */
static void correct_crc(const struct btree *t, struct btree_target *target) {
    const struct btree_entry *e = btree__entry(t->table.chunks, target->page);
    if (e->known)
        target->crc = e->crc;
}

/* Bring a page or run into the cache, or defer that if it would block a waiter. */
static tc_err read_frame(struct btree *t, struct btree_target target,
                         struct btree_frame **ret_frame, const char **ret_what) {
    if (!is_in_file(t, &target)) {
        *ret_what = "page number is outside the file";
        return TC_ECORRUPT;
    }
    correct_crc(t, &target);
    if (btree__is_deferred(t, target.page))
        return btree__defer(t, &target, ret_what);
    TC_TRY(btree__file_open(t));
    struct btree_frame *f = btree__frame_for(t, &target);
    tc_err err = btree__frame_read(t->file, &t->form, &target, f->data, btree__read_blocks(t->pool),
                                   ret_what);
    if (err != TC_OK) {
        btree__frame_free(t, f);
        return err == TC_EPENDING ? btree__defer(t, &target, ret_what) : err;
    }
    btree__cancel_read(t, target.page);
    btree__frame_cache(t, f);
    *ret_frame = f;
    return TC_OK;
}

void btree__prefetch_cell(struct btree *t, const struct btree_page *p, uint32_t i) {
    struct btree_target target = {0};
    if (p->type == BTREE_INNER) {
        target.page = btree_page_child(p, i);
        target.crc = btree_page_child_crc(p, i);
        target.level = p->level - 1u;
    } else if (btree_page_value_in_run(p, i)) {
        target.page = btree_page_ref(p, i).page;
        target.crc = btree_page_ref(p, i).crc;
        target.run_bytes = btree_page_value_len(p, i);
    }
    if (!is_in_file(t, &target) || btree__entry(t->table.chunks, target.page)->frame)
        return;
    correct_crc(t, &target);
    btree__prefetch(t, &target);
}

static struct btree_frame *find_cached_frame(struct btree *t, uint32_t page) {
    if (page >= t->space.page_count)
        return NULL;
    struct btree_frame *f = btree__entry(t->table.chunks, page)->frame;
    if (f)
        f->recent = true;
    return f;
}

tc_err btree__load(struct btree *t, uint32_t page, uint32_t crc, uint32_t level,
                   struct btree_frame **ret_frame, const char **ret_what) {
    struct btree_frame *f = find_cached_frame(t, page);
    if (!f) {
        struct btree_target target = {.page = page, .crc = crc, .level = level};
        TC_TRY(read_frame(t, target, &f, ret_what));
    } else if (btree__page(f)->magic != BTREE_PAGE_MAGIC || btree__page(f)->type == BTREE_RUN ||
               btree__page(f)->level != level) {
        *ret_what = "page is referenced by two parents";
        return TC_ECORRUPT;
    }
    *ret_frame = f;
    return TC_OK;
}

tc_err btree__load_run(struct btree *t, const struct btree_run_ref *ref, uint32_t len,
                       struct btree_frame **ret_frame, const char **ret_what) {
    struct btree_frame *f = find_cached_frame(t, ref->page);
    if (!f) {
        struct btree_target target = {.page = ref->page, .crc = ref->crc, .run_bytes = len};
        TC_TRY(read_frame(t, target, &f, ret_what));
    }
    if (btree__page(f)->type != BTREE_RUN || btree__page(f)->run_bytes != len) {
        *ret_what = "page is referenced by two parents";
        return TC_ECORRUPT;
    }
    *ret_frame = f;
    return TC_OK;
}
