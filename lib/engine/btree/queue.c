/* Decides which queued read runs next. */
#include "engine/btree/reads_private.h"

#include <stdlib.h>

enum {
    RUNNING_PER_IDLE = 3, /* a share may use this many readers for each one that it leaves idle */
};

/* A share exists while it has queued or running reads. */
struct btree_share {
    uint64_t id;
    struct tc_list turn_link; /* in the pool's `turns` while reads are queued */
    struct tc_list queues[2]; /* ordinary and urgent reads */
    bool urgent_turn;
    uint32_t queued_count;
    uint32_t running_count;
};

bool btree__queue_has_room(const struct btree_pool *p, uint64_t share) {
    const struct btree_share *s = tc_map_get(&p->shares, tc_map_u64_key(&share));
    return s == NULL || s->queued_count < BTREE_PREFETCH_MAX;
}

static struct btree_share *share_of(struct btree_pool *p, uint64_t id) {
    struct btree_share *s = tc_map_get(&p->shares, tc_map_u64_key(&id));
    if (s)
        return s;
    s = calloc(1, sizeof *s);
    TC_ASSERT(s != NULL);
    s->id = id;
    tc_list_init(&s->turn_link);
    tc_list_init(&s->queues[0]);
    tc_list_init(&s->queues[1]);
    (void)tc_map_put(&p->shares, tc_map_u64_key(&id), s);
    return s;
}

void btree__queue_add(struct btree_read *r, uint64_t share, bool urgent) {
    struct btree_share *s = r->share = share_of(r->pool, share);
    tc_list_push_back(&s->queues[urgent], &r->queue_link);
    if (s->queued_count++ == 0)
        tc_list_push_back(&r->pool->turns, &s->turn_link);
    r->pool->queued_count++;
}

void btree__queue_promote(struct btree_read *r) {
    TC_ASSERT(r->state == BTREE_READ_QUEUED);
    tc_list_remove(&r->queue_link);
    tc_list_push_front(&r->share->queues[1], &r->queue_link);
}

static void dequeue(struct btree_read *r) {
    tc_list_remove(&r->queue_link);
    r->pool->queued_count--;
    if (--r->share->queued_count == 0)
        tc_list_remove(&r->share->turn_link);
}

static struct btree_read *start_read(struct btree_pool *p, struct btree_share *s) {
    bool urgent = !tc_list_empty(&s->queues[1]) && (s->urgent_turn || tc_list_empty(&s->queues[0]));
    struct btree_read *r = TC_CONTAINER(s->queues[urgent].next, struct btree_read, queue_link);
    s->urgent_turn = !urgent;
    tc_list_remove(&s->turn_link);
    tc_list_push_back(&p->turns, &s->turn_link);
    dequeue(r);
    r->state = BTREE_READ_RUNNING;
    s->running_count++;
    p->running_count++;
    return r;
}

/* Only shares with running reads can be over their limit, so few are skipped. */
struct btree_read *btree__queue_next(struct btree_pool *p) {
    uint32_t idle = p->readers - p->running_count;
    for (struct tc_list *at = p->turns.next; idle > 0 && at != &p->turns; at = at->next) {
        struct btree_share *s = TC_CONTAINER(at, struct btree_share, turn_link);
        if (s->running_count < RUNNING_PER_IDLE * idle)
            return start_read(p, s);
    }
    return NULL;
}

void btree__queue_leave(struct btree_read *r) {
    struct btree_share *s = r->share;
    if (r->state == BTREE_READ_QUEUED) {
        dequeue(r);
    } else {
        s->running_count--;
        r->pool->running_count--;
    }
    r->state = BTREE_READ_ENDED;
    r->share = NULL;
    if (s->queued_count > 0 || s->running_count > 0)
        return;
    (void)tc_map_del(&r->pool->shares, tc_map_u64_key(&s->id));
    free(s);
}

void btree__queue_trim(struct btree_read *r) {
    if (r->share->queued_count > BTREE_PREFETCH_MAX)
        btree__queue_leave(r);
}
