/* Estimates a link's backlog for operators. The protocol depends on none of this. */
#include "replicator/global/link/link_private.h"

enum {
    BACKLOG_INTERVAL_MS = 3000,
    FAILURES_REPORTED = 5, /* fewer in a row are routine */
    FILL_STALLED_MS = 60000,
    SAMPLE_BYTES_MAX = 8 << 10,
    PAGES_AHEAD_MAX = 100000,
    NS_PER_MS = 1000000,
};

static uint64_t start_hash(struct tc_slice start) {
    uint64_t hash = 0;
    for (size_t i = 0; i < sizeof hash; i++)
        hash = hash << 8 | (i < start.len ? start.data[i] : 0u);
    return hash;
}

static uint64_t end_hash(struct tc_slice end) {
    return end.len > 0 ? start_hash(end) : UINT64_MAX;
}

static uint64_t width(struct tc_slice start, struct tc_slice end) {
    const uint64_t low = start_hash(start);
    return max_u64(end_hash(end), low) - low;
}

/* ---- rows that were not read yet */

void link__add_unread(struct link_cursor *c, uint64_t rows, int64_t since_ms) {
    if (rows > 0 && (c->unread == 0 || since_ms < c->unread_since_ms))
        c->unread_since_ms = since_ms;
    c->unread += rows;
}

/* Keys are hashed, so the rest of the range is about as dense as this page. */
static uint64_t rows_after_scan(const struct link_cursor *c, const Tercet__Pb__GroupReply *page) {
    const struct tc_slice next = proto_slice(page->next);
    const uint64_t covered = width(tc_buf_slice(&c->key), next);
    if (next.len == 0 || covered == 0)
        return 0;
    return page->n_rows * min_u64(width(next, tc_buf_slice(&c->end)) / covered, PAGES_AHEAD_MAX);
}

/* An entry may have many of this region's writes or none, so the page serves as a sample. */
static uint64_t rows_after_tail(uint64_t after_index, const Tercet__Pb__GroupReply *page) {
    const uint64_t index = page->position->index;
    return index > after_index ? page->entries_behind * page->n_rows / (index - after_index) : 0;
}

static void note_seen(struct link_cursor *c, const Tercet__Pb__GroupReply *page) {
    link__copy_position(&c->seen, page->position);
    c->seen.index += page->entries_behind;
}

/* The peer already has most rows of an epoch's first exchange, so those do not count as old. */
static uint64_t age_of_scan(const struct link_cursor *c, const Tercet__Pb__GroupReply *page) {
    const struct global_env *env = &c->link->links->env;
    const uint64_t now_ms = env->wall_ms(env->user);
    uint64_t oldest_ms = now_ms;
    for (size_t i = 0; c->resumes && i < page->n_rows; i++)
        if (page->rows[i]->member == c->link->plan.self)
            oldest_ms = min_u64(oldest_ms, page->rows[i]->time_ns / NS_PER_MS);
    return now_ms - oldest_ms;
}

uint64_t link__estimate_backlog(struct link_cursor *c, const Tercet__Pb__GroupReply *page) {
    const bool tails = c->step == LINK_TAIL;
    const uint64_t age_ms = min_u64(tails ? page->age_ms : age_of_scan(c, page), INT64_MAX / 2);
    c->unread = tails ? rows_after_tail(c->position.index, page) : rows_after_scan(c, page);
    c->unread_since_ms = (int64_t)link__now_ms(c->link->links) - (int64_t)age_ms;
    note_seen(c, page);
    return age_ms;
}

static void on_sample(void *arg, tc_err err, const Tercet__Pb__GroupReply *reply) {
    struct link_cursor *c = arg;
    if ((err == TC_OK || err == TC_EEND) && reply != NULL && reply->position != NULL) {
        link__add_unread(c, reply->n_rows + rows_after_tail(c->seen.index, reply),
                         (int64_t)link__now_ms(c->link->links));
        note_seen(c, reply);
    }
    link__group_call_ended(c);
}

static void sample_blocked_cursors(void *arg) {
    struct global_link *link = arg;
    Tercet__Pb__GroupTail tail = TERCET__PB__GROUP_TAIL__INIT;
    tail.max_bytes = SAMPLE_BYTES_MAX;
    Tercet__Pb__GroupRequest request = TERCET__PB__GROUP_REQUEST__INIT;
    request.tail = &tail;
    for (struct tc_list *n = link->cursors.next; n != &link->cursors; n = n->next) {
        struct link_cursor *c = TC_CONTAINER(n, struct link_cursor, node);
        if (c->calling || link__timer_is_running(&c->timer) || link__cursor_fills(c))
            continue;
        request.key = proto_bytes(tc_buf_slice(&c->start));
        request.end = proto_bytes(tc_buf_slice(&c->end));
        tail.after = &c->seen;
        link__call_group(c, &request, on_sample);
    }
    link__timer_start(link->links, &link->backlog_timer, BACKLOG_INTERVAL_MS);
}

void link__watch_backlog(struct global_link *link) {
    link__timer_init(&link->backlog_timer, sample_blocked_cursors, link);
    link__timer_start(link->links, &link->backlog_timer, BACKLOG_INTERVAL_MS);
}

/* ---- the report */

static uint32_t fill_permille(const struct global_link *link) {
    const struct link_progress *p = &link->progress;
    uint64_t filled = 0;
    for (size_t i = 0; i < p->count; i++)
        if (p->ranges[i].level.filled)
            filled +=
                width(tc_buf_slice(&p->ranges[i].start),
                      i + 1 < p->count ? tc_buf_slice(&p->ranges[i + 1].start) : TC_SLICE_EMPTY);
    return (uint32_t)(filled / (width(link->plan.start, link->plan.end) / 1000 + 1));
}

bool global_link_fill_is_stalled(const struct global_link *link) {
    return link->fill_cursors > 0 &&
           link__now_ms(link->links) >= link->fill_advanced_ms + FILL_STALLED_MS;
}

static void add_backlog(Tercet__Pb__LinkHealth *h, const struct link_cursor *c, uint64_t rows,
                        int64_t age_ms) {
    if (rows == 0 || link__cursor_fills(c))
        return;
    h->backlog += rows;
    h->backlog_age_ms = max_u64(h->backlog_age_ms, (uint64_t)age_ms);
}

Tercet__Pb__LinkHealth *global_link_health(const struct global_link *link, struct tc_arena *arena) {
    Tercet__Pb__LinkHealth *h = proto_arena_new(arena, &tercet__pb__link_health__descriptor);
    const int64_t now_ms = (int64_t)link__now_ms(link->links);
    uint64_t failures = link->probes;
    bool behind = false;
    for (struct tc_list *n = link->cursors.next; n != &link->cursors; n = n->next) {
        const struct link_cursor *c = TC_CONTAINER(n, struct link_cursor, node);
        add_backlog(h, c, c->unread, now_ms - c->unread_since_ms);
        failures = max_u64(failures, c->failures);
        behind = behind || (!c->caught_up && !link__cursor_fills(c));
        for (struct tc_list *m = c->batches.next; m != &c->batches; m = m->next) {
            const struct link_batch *b = TC_CONTAINER(m, struct link_batch, node);
            add_backlog(h, c, b->count, now_ms - b->written_ms);
            failures = max_u64(failures, b->failures);
        }
    }
    /* A page without rows says nothing certain about the rest of the range or of the log. */
    if (behind && h->backlog == 0)
        h->backlog = 1;
    h->region = proto_arena_text(arena, tc_slice_str(link->plan.region));
    h->latency_ms = link->latency_ms;
    h->filling = link->fill_cursors > 0;
    h->fill_permille = h->filling ? fill_permille(link) : link->plan.fills ? 1000 : 0;
    if (failures >= FAILURES_REPORTED)
        h->problem = proto_arena_text(arena, tc_slice_str(link->problem));
    return h;
}
