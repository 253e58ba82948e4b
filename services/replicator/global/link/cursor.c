/* The ranges of a link's cursors, and when a cursor may read. */
#include "base/alloc.h"
#include "base/probe.h"
#include "replicator/global/link/link_private.h"

enum {
    WINDOW_BYTES = 4 << 20, /* 50 MB/s per group at a round trip of 80 ms */
    WINDOW_BATCHES = 256,
    FILL_WINDOW_BYTES = 1 << 20,
    FILL_CURSORS_MAX = 4,
};

bool link__cursor_fills(const struct link_cursor *c) {
    return c->step == LINK_FILL || c->step == LINK_FILLED;
}

static void on_timer(void *arg) {
    struct link_cursor *c = arg;
    struct global_link *link = c->link;
    link__cursor_continue(c);
    link__dispatch(link);
}

void link__cursor_add(struct global_link *link, struct tc_list *after, enum link_step step,
                      struct tc_slice start, struct tc_slice end) {
    struct link_cursor *c = tc_malloc(sizeof *c);
    *c = (struct link_cursor){.link = link, .step = step};
    tercet__pb__group_position__init(&c->position);
    c->seen = c->position;
    tc_buf_append_slice(&c->start, start);
    tc_buf_append_slice(&c->key, start);
    tc_buf_append_slice(&c->end, end);
    tc_list_init(&c->batches);
    link__timer_init(&c->timer, on_timer, c);
    tc_list_push_front(after, &c->node);
    tc_list_push_back(&link->ready, &c->ready_node);
    link->fill_cursors += link__cursor_fills(c);
}

static void free_cursor(struct link_cursor *c) {
    tc_buf_deinit(&c->start);
    tc_buf_deinit(&c->end);
    tc_buf_deinit(&c->key);
    tc_buf_deinit(&c->page_end);
    free(c);
}

static void drop_batches(struct link_cursor *c) {
    while (!tc_list_empty(&c->batches)) {
        struct link_batch *b = TC_CONTAINER(c->batches.next, struct link_batch, node);
        link__add_unread(c, b->count, b->written_ms);
        link__batch_drop(b);
    }
}

void link__cursor_drop(struct link_cursor *c) {
    drop_batches(c);
    c->link->fill_cursors -= link__cursor_fills(c);
    tc_list_remove(&c->node);
    tc_list_remove(&c->ready_node);
    link__timer_stop(&c->timer);
    c->dropped = true;
    if (!c->calling)
        free_cursor(c);
}

void link__cursor_restart(struct link_cursor *c) {
    c->step = link__cursor_fills(c) ? LINK_FILL : LINK_LOCATE;
    c->caught_up = false;
    tc_buf_clear(&c->key);
    tc_buf_append_slice(&c->key, tc_buf_slice(&c->start));
}

void link__cursor_shed(struct link_cursor *c) {
    TC_PROBE("link: batches shed");
    drop_batches(c);
    link__cursor_restart(c);
    link__cursor_continue(c);
}

/* ---- splits and merges */

static void set_end(struct link_cursor *c, struct tc_slice end) {
    tc_buf_clear(&c->end);
    tc_buf_append_slice(&c->end, end);
}

void link__cursor_divide(struct link_cursor *c, struct tc_slice key) {
    TC_ASSERT(c->step == LINK_LOCATE || c->step == LINK_FILL);
    if (!link_end_is_before(key, tc_buf_slice(&c->end)) ||
        (c->step == LINK_FILL && c->link->fill_cursors >= FILL_CURSORS_MAX))
        return;
    link__cursor_add(c->link, &c->node, c->step, key, tc_buf_slice(&c->end));
    set_end(c, key);
}

bool link__cursor_join(struct link_cursor *c, struct tc_slice group_end) {
    bool joined = false;
    for (struct tc_list *n = c->node.next; n != &c->link->cursors;) {
        struct link_cursor *next = TC_CONTAINER(n, struct link_cursor, node);
        if (link_end_is_before(group_end, tc_buf_slice(&next->end)))
            break;
        TC_PROBE("link: cursors joined");
        n = n->next;
        set_end(c, tc_buf_slice(&next->end));
        link__cursor_drop(next);
        joined = true;
    }
    return joined;
}

/* ---- reading */

/* Neither the fill nor the ranges that the peer cannot write may use up the link's share. */
static bool window_is_full(const struct link_cursor *c) {
    const uint64_t share = link__share_bytes(c->link);
    const uint64_t unused = share - min_u64(c->link->bytes, share);
    const uint64_t window = link__cursor_fills(c)
                                ? min_u64(FILL_WINDOW_BYTES, share / 2 / FILL_CURSORS_MAX)
                                : min_u64(WINDOW_BYTES, unused / 3);
    return c->bytes > window || c->batch_count >= WINDOW_BATCHES;
}

/* A row that the peer can never write may have been replaced by one that it can. */
static bool is_stuck(const struct link_cursor *c) {
    return c->batch_count > 0 && TC_CONTAINER(c->batches.next, struct link_batch, node)->failures >=
                                     LINK_FAILURES_BEFORE_REREADING;
}

void link__cursor_continue(struct link_cursor *c) {
    if (!c->calling && is_stuck(c)) {
        drop_batches(c);
        link__cursor_restart(c);
    }
    if (c->calling || link__timer_is_running(&c->timer) || !tc_list_empty(&c->ready_node))
        return;
    if (c->step != LINK_FILLED && !window_is_full(c))
        tc_list_push_back(&c->link->ready, &c->ready_node);
    else if (c->step == LINK_FILLED && c->batch_count == 0)
        link__cursor_drop(c);
}

void link__call_group(struct link_cursor *c, Tercet__Pb__GroupRequest *request,
                      global_group_done *done) {
    struct global_link *link = c->link;
    const struct global_env *env = &link->links->env;
    TC_ASSERT(!c->calling);
    c->calling = true;
    link->calls++;
    link__account(link, 0, c->reserved_bytes);
    request->epoch = link->plan.epoch;
    env->call_group(env->user, link->plan.table_id, request, done, c);
}

void link__group_call_ended(struct link_cursor *c) {
    struct global_link *link = c->link;
    link__account(link, c->reserved_bytes, 0);
    c->reserved_bytes = 0;
    c->calling = false;
    if (c->dropped)
        free_cursor(c);
    else
        link__cursor_continue(c);
    link__call_ended(link);
}
