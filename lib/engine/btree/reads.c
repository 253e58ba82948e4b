/* Deferred reads: their life cycle, their waiters, and the pages that they pin. */
#include "engine/btree/reads_private.h"

#include "base/probe.h"

#include <stdlib.h>

/* One waiter's interest in one read. */
struct btree_wait {
    struct tc_list read_link;
    struct tc_list waiter_link;
    struct btree_read *read;
    struct btree_waiter *waiter;
};

static struct tc_slice page_key(const uint32_t *page) {
    return tc_slice(page, sizeof *page);
}

static void unlist(struct btree_read *r) {
    if (!r->listed)
        return;
    struct tc_map *reads = &r->tree->reads;
    r->listed = false;
    (void)tc_map_del(reads, page_key(&r->target.page));
    if (reads->count == 0)
        tc_map_deinit(reads);
}

void btree__frame_unpin(struct btree_frame *f) {
    if (f->pin == NULL)
        return;
    f->pin->pool->pinned_bytes -= (size_t)f->pages * BTREE_PAGE_BYTES;
    f->pin->frame = NULL;
    f->pin = NULL;
}

static void free_if_unused(struct btree_read *r) {
    if (r->state != BTREE_READ_ENDED || !tc_list_empty(&r->waits))
        return;
    unlist(r);
    if (r->frame)
        btree__frame_unpin(r->frame);
    free(r);
}

/* ---- waiters */

void btree_waiter_init(struct btree_waiter *w) {
    *w = (struct btree_waiter){0};
    tc_list_init(&w->waits);
    tc_list_init(&w->ready_link);
}

static void add_wait(struct btree_waiter *w, struct btree_read *r) {
    if (!tc_list_empty(&r->waits) &&
        TC_CONTAINER(r->waits.prev, struct btree_wait, read_link)->waiter == w)
        return;
    struct btree_wait *wait = malloc(sizeof *wait);
    TC_ASSERT(wait != NULL);
    *wait = (struct btree_wait){.read = r, .waiter = w};
    tc_list_push_back(&r->waits, &wait->read_link);
    tc_list_push_back(&w->waits, &wait->waiter_link);
    tc_list_remove(&w->ready_link);
    w->pending_count++;
}

static void free_wait(struct btree_wait *wait) {
    tc_list_remove(&wait->read_link);
    tc_list_remove(&wait->waiter_link);
    free(wait);
}

/* A read that has lost its waiters becomes a prefetch, because a request that gave up is retried.
 */
static void drop_waits(struct btree_waiter *w, bool pending_too) {
    for (struct tc_list *at = w->waits.next, *next; at != &w->waits; at = next) {
        struct btree_wait *wait = TC_CONTAINER(at, struct btree_wait, waiter_link);
        struct btree_read *r = wait->read;
        next = at->next;
        if (r->state != BTREE_READ_ENDED && !pending_too)
            continue;
        w->pending_count -= r->state != BTREE_READ_ENDED;
        free_wait(wait);
        if (r->state == BTREE_READ_QUEUED && tc_list_empty(&r->waits))
            btree__queue_trim(r);
        free_if_unused(r);
    }
}

void btree_waiter_unpin(struct btree_waiter *w) {
    drop_waits(w, /* pending_too= */ false);
}

void btree_waiter_reset(struct btree_waiter *w) {
    drop_waits(w, /* pending_too= */ true);
    TC_ASSERT(w->pending_count == 0);
    tc_list_remove(&w->ready_link);
    w->missed = false;
}

static void wake_waiters(struct btree_read *r) {
    for (struct tc_list *at = r->waits.next; at != &r->waits; at = at->next) {
        struct btree_waiter *w = TC_CONTAINER(at, struct btree_wait, read_link)->waiter;
        if (--w->pending_count == 0)
            tc_list_push_back(&r->pool->ready, &w->ready_link);
    }
}

struct btree_waiter *btree_pool_set_waiter(struct btree_pool *p, struct btree_waiter *w) {
    struct btree_waiter *before = p->waiter;
    p->waiter = p->readers > 0 ? w : NULL;
    return before;
}

bool btree_pool_yield(struct btree_pool *p) {
    struct btree_waiter *w = p->waiter;
    if (w == NULL || w->prefetch)
        return false;
    w->missed = true;
    if (w->pending_count == 0 && tc_list_empty(&w->ready_link))
        tc_list_push_back(&p->ready, &w->ready_link);
    return true;
}

struct btree_waiter *btree_pool_next_ready(struct btree_pool *p) {
    struct tc_list *link = tc_list_pop_front(&p->ready);
    return link ? TC_CONTAINER(link, struct btree_waiter, ready_link) : NULL;
}

uint32_t btree_pool_ready_count(const struct btree_pool *p, uint32_t max) {
    uint32_t count = 0;
    for (const struct tc_list *at = p->ready.next; at != &p->ready && count < max; at = at->next)
        count++;
    return count;
}

bool btree_pool_has_ready(const struct btree_pool *p) {
    return !tc_list_empty(&p->ready);
}

/* ---- queueing and cancelling */

static struct btree_read *find_read(const struct btree *t, uint32_t page) {
    return t->reads.count > 0 ? tc_map_get(&t->reads, page_key(&page)) : NULL;
}

bool btree__is_deferred(const struct btree *t, uint32_t page) {
    return t->pool->waiter != NULL && find_read(t, page) != NULL;
}

static struct btree_read *queue_read(struct btree *t, const struct btree_target *target) {
    const struct btree_waiter *w = t->pool->waiter;
    struct btree_read *r = malloc(sizeof *r);
    TC_ASSERT(r != NULL);
    *r = (struct btree_read){
        .pool = t->pool, .tree = t, .target = *target, .listed = true, .form = t->form};
    tc_list_init(&r->waits);
    (void)tc_map_put(&t->reads, page_key(&target->page), r);
    btree__queue_add(r, w->share, w->urgent);
    t->pool->deferred_count++;
    return r;
}

void btree__prefetch(struct btree *t, const struct btree_target *target) {
    if (find_read(t, target->page) == NULL &&
        btree__queue_has_room(t->pool, t->pool->waiter->share))
        (void)queue_read(t, target);
}

tc_err btree__defer(struct btree *t, const struct btree_target *target, const char **ret_what) {
    struct btree_waiter *w = t->pool->waiter;
    struct btree_read *r = find_read(t, target->page);
    if (r && r->state == BTREE_READ_ENDED) {
        *ret_what = r->what;
        return r->err;
    }
    w->missed = true;
    if (w->prefetch) {
        btree__prefetch(t, target);
        return TC_EPENDING;
    }
    if (r == NULL)
        r = queue_read(t, target);
    else if (r->state == BTREE_READ_QUEUED && w->urgent)
        btree__queue_promote(r);
    add_wait(w, r);
    return TC_EPENDING;
}

/* A running read keeps its reader, but its result will be discarded. */
static void cancel_read(struct btree_read *r) {
    unlist(r);
    if (r->state == BTREE_READ_ENDED)
        return;
    TC_PROBE("btree: a read is overtaken by a change or a close");
    wake_waiters(r);
    while (!tc_list_empty(&r->waits))
        free_wait(TC_CONTAINER(r->waits.next, struct btree_wait, read_link));
    if (r->state == BTREE_READ_QUEUED)
        btree__queue_leave(r);
    free_if_unused(r);
}

void btree__cancel_read(struct btree *t, uint32_t page) {
    struct btree_read *r = find_read(t, page);
    if (r)
        cancel_read(r);
}

void btree__cancel_reads(struct btree *t) {
    struct tc_slice key;
    void *r;
    for (size_t at = 0; t->reads.count > 0 && tc_map_next(&t->reads, &at, &key, &r);)
        cancel_read(r);
}

/* ---- running */

static void end_read(struct btree_read *r) {
    btree__queue_leave(r);
    if (r->err == TC_OK && r->target.page != BTREE_RELOAD_PAGE)
        unlist(r);
    wake_waiters(r);
    free_if_unused(r);
}

struct btree_read *btree_read_take(struct btree_pool *p) {
    struct btree_read *r;
    while ((r = btree__queue_next(p)) != NULL && (r->err = btree__file_hold(r->tree)) != TC_OK)
        end_read(r);
    if (r == NULL)
        return NULL;
    r->file = r->tree->file;
    if (r->target.page != BTREE_RELOAD_PAGE)
        r->frame = btree__frame_for(r->tree, &r->target);
    return r;
}

void btree_read_run(struct btree_read *r) {
    if (r->frame)
        r->err = btree__frame_read(r->file, &r->form, &r->target, r->frame->data,
                                   /* wait= */ true, &r->what);
    else
        r->err = btree__image_read(r->file, &r->form, /* wait= */ true, &r->image);
}

static void adopt_page(struct btree_read *r) {
    struct btree *t = r->tree;
    struct btree_frame *f = r->frame;
    r->frame = NULL;
    if (!r->listed || r->err != TC_OK) {
        btree__frame_free(t, f);
        return;
    }
    btree__frame_cache(t, f);
    r->frame = f;
    f->pin = r;
    r->pool->pinned_bytes += (size_t)f->pages * BTREE_PAGE_BYTES;
}

static void adopt_image(struct btree_read *r) {
    if (r->listed && r->err == TC_OK)
        r->err = btree__image_load(r->tree, &r->image);
    btree__image_deinit(&r->image);
}

void btree_read_done(struct btree_read *r) {
    TC_ASSERT(r->state == BTREE_READ_RUNNING);
    struct btree *t = r->tree;
    t->touched = true;
    btree__evict_pages(r->pool);
    if (r->frame)
        adopt_page(r);
    else
        adopt_image(r);
    end_read(r);
    btree__file_release(t);
    if (t->closed)
        btree__free_if_unused(t);
}
