/* The limits on response memory, of one connection and of the server. See http_server.h. */
#include "base/assert.h"
#include "env/posix/millis.h"
#include "http/server/http_private.h"

#include <sys/socket.h>

/* The last quarter is reserved for single items and pages, so that batches cannot starve them. */
static size_t large_limit(const struct http_server *s) {
    return s->options.response_bytes_max / 4 * 3;
}

bool http_response_reserve(struct http_request *r, size_t len) {
    struct http_server *s = r->loop->server;
    size_t own = atomic_fetch_add(&r->reserved_bytes, len) + len;
    size_t total = atomic_fetch_add(&s->response_bytes, len) + len;
    size_t limit = own > HTTP_LARGE_RESPONSE_BYTES ? large_limit(s) : s->options.response_bytes_max;
    if (own <= HTTP_SMALL_RESPONSE_BYTES || total <= limit)
        return true;
    atomic_fetch_sub(&r->reserved_bytes, len);
    atomic_fetch_sub(&s->response_bytes, len);
    atomic_fetch_add(&s->shed_count, 1);
    atomic_store(&s->short_until_ms, posix_mono_ms() + HTTP__SHORTAGE_MS);
    return false;
}

void http__reserve_exactly(struct http_request *r, size_t len) {
    size_t before = atomic_exchange(&r->reserved_bytes, len);
    if (len != before) /* the difference may be negative: unsigned addition wraps */
        atomic_fetch_add(&r->loop->server->response_bytes, len - before);
}

static bool is_short(const struct http_loop *l) {
    const struct http_server *s = l->server;
    return atomic_load(&s->response_bytes) > large_limit(s) ||
           l->now_ms < atomic_load(&s->short_until_ms);
}

bool http__conn_has_room(const struct http_conn *c) {
    if (c->queue_count == 0)
        return true;
    if (c->queue_count >= HTTP_PIPELINE_COUNT_MAX || c->blocked || is_short(c->loop))
        return false;
    size_t bytes = 0;
    for (struct tc_list *n = c->queue.next; n != &c->queue; n = n->next) {
        const struct http_request *r = TC_CONTAINER(n, struct http_request, link);
        bytes += r->done ? r->answer.len : r->expected_bytes;
    }
    return bytes < HTTP_CONN_RESPONSE_BYTES_MAX;
}

void http__conn_stall(struct http_conn *c) {
    for (struct tc_list *n = c->queue.next; n != &c->queue; n = n->next) {
        struct http_request *r = TC_CONTAINER(n, struct http_request, link);
        if (r->done)
            http__request_shrink(r);
    }
    if (!tc_list_empty(&c->stalled))
        return;
    c->stalled_ms = c->loop->now_ms;
    tc_list_push_back(&c->loop->stalled, &c->stalled);
}

void http__conn_evict(struct http_conn *c) {
    /* Reset the connection: after an orderly close the kernel would keep the unsent bytes. */
    const struct linger reset = {.l_onoff = 1};
    (void)setsockopt(c->fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    atomic_fetch_add_explicit(&c->loop->slow_reader_count, 1, memory_order_relaxed);
    http__conn_kill(c);
}

void http__evict_stalled(struct http_loop *l) {
    const struct http_options *o = &l->server->options;
    while (!tc_list_empty(&l->stalled) && is_short(l) &&
           atomic_load(&l->server->response_bytes) > o->response_bytes_max / 2) {
        struct http_conn *c = TC_CONTAINER(l->stalled.next, struct http_conn, stalled);
        if (l->now_ms - c->stalled_ms < o->stall_ms_max)
            return;
        http__conn_evict(c);
    }
}
