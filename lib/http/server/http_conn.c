#include "base/alloc.h"
#include "base/assert.h"
#include "http/server/http_private.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

void http__conn_mark_dirty(struct http_conn *c) {
    if (tc_list_empty(&c->dirty))
        tc_list_push_back(&c->loop->dirty, &c->dirty);
}

static struct http_conn *conn_new(struct http_loop *l, int fd) {
    struct http_conn *c = tc_calloc(1, sizeof *c);
    c->loop = l;
    c->fd = fd;
    c->readable = true;
    tc_list_init(&c->dirty);
    tc_list_init(&c->timer);
    tc_list_init(&c->stalled);
    tc_list_init(&c->queue);
    tc_list_push_back(&l->conns, &c->link);
    atomic_fetch_add_explicit(&l->accepted_count, 1, memory_order_relaxed);
    atomic_fetch_add_explicit(&l->open_count, 1, memory_order_relaxed);
    return c;
}

void http__conn_open(struct http_loop *l, int fd, struct in6_addr sender) {
    struct http_conn *c = conn_new(l, fd);
    c->sender = sender;
    c->direct = http_peer_of(NULL, NULL, sender, l->server->options.cert_file != NULL);
    int on = 1;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (l->server->options.cert_file != NULL) {
        (void)pthread_mutex_lock(&l->server->tls_lock);
        c->ssl = SSL_new(l->server->tls);
        (void)pthread_mutex_unlock(&l->server->tls_lock);
        TC_ASSERT(c->ssl != NULL);
        int ok = SSL_set_fd(c->ssl, fd);
        TC_ASSERT(ok == 1);
        SSL_set_accept_state(c->ssl);
    }
    /* Edge-triggered: flags track the socket's readiness, so it is never registered again. */
    struct epoll_event ev = {.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET, .data.ptr = c};
    if (epoll_ctl(l->epoll_fd, EPOLL_CTL_ADD, fd, &ev) != 0) {
        http__conn_kill(c);
        return;
    }
    http__conn_mark_dirty(c);
}

static void conn_free(struct http_conn *c) {
    TC_ASSERT(c->state == HTTP__DEAD && c->queue_count == 0);
    tc_list_remove(&c->dirty);
    tc_list_remove(&c->link);
    free(c);
}

/* Recycle the requests of a closed connection, except those that the handler still owns. */
static void drop_requests(struct http_conn *c) {
    struct tc_list *n = c->queue.next;
    while (n != &c->queue) {
        struct http_request *r = TC_CONTAINER(n, struct http_request, link);
        n = n->next;
        if (r->done || !r->dispatched)
            http__request_recycle(r);
    }
}

/* Other threads poll the socket in http_request_is_abandoned. */
static void close_socket(struct http_conn *c) {
    const int fd = c->fd;
    (void)pthread_mutex_lock(&c->loop->lock);
    c->fd = -1;
    (void)pthread_mutex_unlock(&c->loop->lock);
    (void)close(fd);
}

void http__conn_kill(struct http_conn *c) {
    if (c->state != HTTP__DEAD) {
        c->state = HTTP__DEAD;
        tc_list_remove(&c->timer);
        tc_list_remove(&c->stalled);
        SSL_free(c->ssl);
        c->ssl = NULL;
        close_socket(c);
        tc_buf_deinit(&c->in);
        c->current = NULL;
        atomic_fetch_sub_explicit(&c->loop->open_count, 1, memory_order_relaxed);
        atomic_fetch_sub_explicit(&c->loop->server->open_count, 1, memory_order_relaxed);
    }
    drop_requests(c);
    if (c->queue_count == 0)
        conn_free(c);
}

void http__conn_request_done(struct http_conn *c) {
    atomic_fetch_sub_explicit(&c->loop->in_flight_count, 1, memory_order_relaxed);
    http__conn_mark_dirty(c);
}

static unsigned timer_ms(const struct http_conn *c, enum http__timer kind) {
    const struct http_options *o = &c->loop->server->options;
    switch (kind) {
    case HTTP__TIMER_IDLE:
        return o->idle_ms_max;
    case HTTP__TIMER_HEAD:
        return o->head_ms_max;
    case HTTP__TIMER_BODY:
        return o->body_ms_max;
    case HTTP__TIMER_WRITE:
        return o->write_ms_max;
    case HTTP__TIMER_LINGER:
        return HTTP__LINGER_MS;
    case HTTP__TIMER_NONE:
    case HTTP__TIMER_COUNT:
        break;
    }
    return 0;
}

static bool is_shaking_hands(const struct http_conn *c) {
    return c->ssl != NULL && !SSL_is_init_finished(c->ssl);
}

static enum http__timer timer_wanted(const struct http_conn *c) {
    if (c->state == HTTP__LINGER)
        return HTTP__TIMER_LINGER;
    if (is_shaking_hands(c))
        return HTTP__TIMER_HEAD;
    if (c->blocked)
        return HTTP__TIMER_WRITE;
    if (c->state == HTTP__BODY || c->state == HTTP__CHUNKED)
        return HTTP__TIMER_BODY;
    if (c->state == HTTP__HEAD && c->in.len > 0 && !c->held)
        return HTTP__TIMER_HEAD;
    return c->queue_count > 0 ? HTTP__TIMER_NONE : HTTP__TIMER_IDLE;
}

static void rearm_timer(struct http_conn *c) {
    enum http__timer kind = timer_wanted(c);
    if (kind == c->timer_kind && kind != HTTP__TIMER_NONE && !tc_list_empty(&c->timer))
        return;
    tc_list_remove(&c->timer);
    c->timer_kind = kind;
    if (kind == HTTP__TIMER_NONE)
        return;
    c->deadline_ms = c->loop->now_ms + timer_ms(c, kind);
    tc_list_push_back(&c->loop->timers[kind], &c->timer);
}

void http__conn_expire(struct http_conn *c) {
    enum http__timer kind = c->timer_kind;
    tc_list_remove(&c->timer);
    c->timer_kind = HTTP__TIMER_NONE;
    if (kind == HTTP__TIMER_HEAD || kind == HTTP__TIMER_BODY || kind == HTTP__TIMER_WRITE)
        atomic_fetch_add_explicit(&c->loop->timeout_count, 1, memory_order_relaxed);
    if ((kind == HTTP__TIMER_HEAD || kind == HTTP__TIMER_BODY) && !is_shaking_hands(c)) {
        http__reject(c, 408);
        http__conn_mark_dirty(c);
        return;
    }
    if (kind == HTTP__TIMER_WRITE)
        http__conn_evict(c);
    else
        http__conn_kill(c);
}

/* Parse the bytes that were buffered while the pipeline was full. */
static void feed_held(struct http_conn *c) {
    if (!c->held || !http__conn_has_room(c))
        return;
    struct tc_buf held = c->in;
    c->in = (struct tc_buf){0};
    c->held = false;
    http__feed(c, tc_buf_slice(&held));
    tc_buf_deinit(&held);
}

/* Read until the socket is empty, the pipeline is full or the read budget is spent. Returns false
 * if the connection must be closed. */
static bool pump_read(struct http_conn *c) {
    size_t budget_bytes = HTTP__READ_BUDGET_BYTES;
    while (c->readable && !c->held && budget_bytes > 0) {
        size_t len = 0;
        enum http__io io = http__io_read(c, c->loop->scratch, HTTP__SCRATCH_BYTES, &len);
        if (io == HTTP__IO_ERROR)
            return false;
        if (io != HTTP__IO_OK) {
            c->readable = false;
            c->peer_closed = io == HTTP__IO_END;
            return true;
        }
        /* A short read has emptied the socket, and new bytes will trigger a new edge. An end of
         * file that arrived with the same edge will not, so keep reading after a hangup. */
        if (c->ssl == NULL && len < HTTP__SCRATCH_BYTES && !c->hung_up)
            c->readable = false;
        budget_bytes -= len < budget_bytes ? len : budget_bytes;
        http__feed(c, tc_slice(c->loop->scratch, len));
    }
    return true;
}

static bool is_over(const struct http_conn *c) {
    if (c->state == HTTP__LINGER)
        return c->peer_closed;
    bool draining = atomic_load_explicit(&c->loop->server->draining, memory_order_relaxed);
    bool between = c->state == HTTP__HEAD && c->in.len == 0;
    if (c->peer_closed || (draining && between))
        /* An incomplete request will never finish. Complete ones still get their responses. */
        return c->queue_count == 0 || (c->current != NULL && c->queue_count == 1);
    return c->state == HTTP__CLOSING && c->queue_count == 0;
}

void http__conn_try_send(struct http_conn *c) {
    if (c->state != HTTP__HEAD || c->queue_count != 1 || c->held || c->readable ||
        TC_CONTAINER(c->queue.next, struct http_request, link)->close_after)
        return;
    if (c->ssl != NULL)
        ERR_clear_error(); /* other users of OpenSSL on this thread may have left errors */
    c->broken = !http__send(c);
    if (c->broken || c->blocked || c->has_more || is_over(c))
        return;
    tc_list_remove(&c->dirty);
    rearm_timer(c);
}

void http__conn_pump(struct http_conn *c) {
    if (c->state == HTTP__DEAD || c->broken) {
        http__conn_kill(c);
        return;
    }
    enum http__state before = c->state;
    bool ok = true;
    /* Sending responses frees pipeline slots for buffered requests, which may complete immediately
     * and free more. The loop ends because the buffer is finite. */
    do {
        feed_held(c);
        ok = pump_read(c) && http__send(c);
    } while (ok && c->held && http__conn_has_room(c) && c->state < HTTP__CLOSING);
    if (!ok || is_over(c)) {
        http__conn_kill(c);
        return;
    }
    if (c->blocked)
        http__conn_stall(c);
    if (c->state == HTTP__LINGER && before != HTTP__LINGER)
        http__io_finish(c);
    /* Responses completed on this thread marked the connection dirty again, but were already
     * sent. */
    tc_list_remove(&c->dirty);
    if ((c->readable && !c->held) || c->has_more)
        http__conn_mark_dirty(c);
    rearm_timer(c);
}
