#include "base/alloc.h"
#include "base/assert.h"
#include "env/posix/millis.h"
#include "http/server/http_peer.h"
#include "http/server/http_private.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    EVENTS_MAX = 256,
    /* With more requests in flight, the loop's thread writes the responses. It then handles several
     * for each wake-up, and would have to wait for other threads that write. */
    FEW_REQUESTS_MAX = 2,
};

tc_err http__loop_init(struct http_loop *l, struct http_server *s, unsigned index) {
    l->server = s;
    l->index = index;
    l->now_ms = posix_mono_ms();
    l->date_s = -1;
    tc_list_init(&l->conns);
    tc_list_init(&l->dirty);
    tc_list_init(&l->stalled);
    tc_list_init(&l->pool);
    tc_list_init(&l->mailbox);
    for (size_t i = 0; i < HTTP__TIMER_COUNT; i++)
        tc_list_init(&l->timers[i]);
    (void)pthread_mutex_init(&l->turn_lock, NULL);
    (void)pthread_mutex_init(&l->lock, NULL);
    l->scratch = tc_malloc(HTTP__SCRATCH_BYTES);
    l->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    l->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (l->epoll_fd < 0 || l->event_fd < 0)
        return TC_EIO;
    /* Each write to an eventfd is an edge, so the counter never has to be read. */
    struct epoll_event wake = {.events = EPOLLIN | EPOLLET, .data.ptr = l};
    struct epoll_event listen = {.events = EPOLLIN | EPOLLEXCLUSIVE, .data.ptr = s};
    if (epoll_ctl(l->epoll_fd, EPOLL_CTL_ADD, l->event_fd, &wake) != 0 ||
        epoll_ctl(l->epoll_fd, EPOLL_CTL_ADD, s->listen_fd, &listen) != 0)
        return TC_EIO;
    l->accepting = true;
    return TC_OK;
}

void http__loop_deinit(struct http_loop *l) {
    if (l->server == NULL)
        return;
    TC_ASSERT(tc_list_empty(&l->conns));
    for (struct tc_list *n = tc_list_pop_front(&l->pool); n != NULL;
         n = tc_list_pop_front(&l->pool)) {
        http__request_free(TC_CONTAINER(n, struct http_request, link));
    }
    free(l->scratch);
    if (l->epoll_fd >= 0)
        (void)close(l->epoll_fd);
    if (l->event_fd >= 0)
        (void)close(l->event_fd);
    (void)pthread_mutex_destroy(&l->turn_lock);
    (void)pthread_mutex_destroy(&l->lock);
}

void http__loop_wake(struct http_loop *l) {
    uint64_t one = 1;
    ssize_t put = write(l->event_fd, &one, sizeof one);
    (void)put; /* fails only after 2^64 calls */
}

struct http_peer http_request_peer(const struct http_request *r) {
    const struct http_proxies *proxies = r->loop->server->options.proxies;
    if (proxies == NULL || proxies->count == 0)
        return r->conn->direct;
    return http_peer_of(proxies, r->head, r->conn->sender, r->conn->direct.is_secure);
}

/* Poll the socket directly, because a newly accepted connection has had no epoll event yet. */
bool http_request_hung_up(const struct http_request *r) {
    struct pollfd p = {.fd = r->conn->fd, .events = POLLRDHUP};
    return poll(&p, 1, 0) > 0;
}

bool http_request_is_abandoned(const struct http_request *r) {
    (void)pthread_mutex_lock(&r->loop->lock);
    const bool gone = r->conn->fd < 0 || http_request_hung_up(r);
    (void)pthread_mutex_unlock(&r->loop->lock);
    return gone;
}

static void complete_request(struct http_request *r) {
    r->done = true;
    http__conn_request_done(r->conn);
}

/* Complete the request in place of the loop's thread, if that is waiting. Returns false if not. */
static bool respond_for_loop(struct http_loop *l, struct http_request *r) {
    if (!l->server->any_thread_may_write ||
        atomic_load_explicit(&l->in_flight_count, memory_order_relaxed) > FEW_REQUESTS_MAX ||
        pthread_mutex_trylock(&l->turn_lock) != 0)
        return false;
    l->now_ms = posix_mono_ms();
    complete_request(r);
    http__conn_try_send(r->conn);
    if (!tc_list_empty(&l->dirty))
        http__loop_wake(l);
    (void)pthread_mutex_unlock(&l->turn_lock);
    return true;
}

void http_respond(struct http_request *r) {
    struct http_loop *l = r->loop;
    TC_ASSERT(r->dispatched && !r->done);
    http__reserve_exactly(r, r->answer.len);
    if (pthread_equal(l->self, pthread_self())) {
        complete_request(r);
        return;
    }
    if (respond_for_loop(l, r))
        return;
    (void)pthread_mutex_lock(&l->lock);
    bool first = tc_list_empty(&l->mailbox);
    tc_list_push_back(&l->mailbox, &r->mail);
    if (first) /* under the lock, because the server may be freed once the request is complete */
        http__loop_wake(l);
    (void)pthread_mutex_unlock(&l->lock);
}

static void drain_mailbox(struct http_loop *l) {
    struct tc_list batch;
    tc_list_init(&batch);
    (void)pthread_mutex_lock(&l->lock);
    if (!tc_list_empty(&l->mailbox)) {
        batch.next = l->mailbox.next;
        batch.prev = l->mailbox.prev;
        batch.next->prev = batch.prev->next = &batch;
        tc_list_init(&l->mailbox);
    }
    (void)pthread_mutex_unlock(&l->lock);
    for (struct tc_list *n = tc_list_pop_front(&batch); n != NULL; n = tc_list_pop_front(&batch))
        complete_request(TC_CONTAINER(n, struct http_request, mail));
}

static void accept_enable(struct http_loop *l, bool on) {
    struct epoll_event ev = {.events = EPOLLIN | EPOLLEXCLUSIVE, .data.ptr = l->server};
    if (on == l->accepting)
        return;
    (void)epoll_ctl(l->epoll_fd, on ? EPOLL_CTL_ADD : EPOLL_CTL_DEL, l->server->listen_fd, &ev);
    l->accepting = on;
}

static void accept_some(struct http_loop *l) {
    struct http_server *s = l->server;
    for (int i = 0; i < HTTP__ACCEPT_BATCH && l->accepting; i++) {
        union http__socket_address peer = {0};
        socklen_t peer_bytes = sizeof peer;
        int fd = accept4(s->listen_fd, &peer.any, &peer_bytes, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd < 0) {
            if (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS) {
                /* The listener would stay ready and the loop would spin, so pause accepting. */
                accept_enable(l, false);
                l->accept_again_ms = l->now_ms + HTTP__ACCEPT_PAUSE_MS;
            }
            return;
        }
        uint64_t open = atomic_fetch_add_explicit(&s->open_count, 1, memory_order_relaxed);
        if (open >= s->options.connection_count_max) {
            atomic_fetch_sub_explicit(&s->open_count, 1, memory_order_relaxed);
            atomic_fetch_add_explicit(&l->refused_count, 1, memory_order_relaxed);
            (void)close(fd);
            continue;
        }
        http__conn_open(l, fd, http__address_of(&peer));
    }
}

static void note_event(struct http_conn *c, uint32_t events) {
    if (events & (EPOLLIN | EPOLLRDHUP | EPOLLHUP | EPOLLERR))
        c->readable = true;
    if (events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR))
        c->hung_up = true;
    if (events & EPOLLOUT)
        c->blocked = false;
    if (c->ssl != NULL) {
        /* TLS may need to read in order to write, and the reverse. */
        c->readable = true;
        c->blocked = false;
    }
    http__conn_mark_dirty(c);
}

static void expire_timers(struct http_loop *l) {
    for (size_t kind = 0; kind < HTTP__TIMER_COUNT; kind++)
        while (!tc_list_empty(&l->timers[kind])) {
            struct http_conn *c = TC_CONTAINER(l->timers[kind].next, struct http_conn, timer);
            if (c->deadline_ms > l->now_ms)
                break;
            http__conn_expire(c);
        }
    if (l->accept_again_ms != 0 && l->accept_again_ms <= l->now_ms) {
        l->accept_again_ms = 0;
        accept_enable(l, true);
    }
}

/* Process the connections that are dirty now. One that is marked again waits for the next
 * iteration. */
static void pump_connections(struct http_loop *l) {
    const struct http_options *o = &l->server->options;
    struct tc_list *last = l->dirty.prev;
    bool end = tc_list_empty(&l->dirty);
    if (o->turn_begin)
        o->turn_begin(o->turn_user);
    while (!end) {
        struct tc_list *n = tc_list_pop_front(&l->dirty);
        end = n == last || tc_list_empty(&l->dirty);
        http__conn_pump(TC_CONTAINER(n, struct http_conn, dirty));
    }
    if (o->turn_end)
        o->turn_end(o->turn_user);
}

/* When draining starts, mark every connection dirty, so that idle ones are closed. */
static void note_drain(struct http_loop *l) {
    if (!atomic_load_explicit(&l->server->draining, memory_order_relaxed) ||
        (!l->accepting && l->accept_again_ms == 0))
        return;
    accept_enable(l, false);
    l->accept_again_ms = 0;
    for (struct tc_list *n = l->conns.next; n != &l->conns; n = n->next)
        http__conn_mark_dirty(TC_CONTAINER(n, struct http_conn, link));
}

static void close_all(struct http_loop *l) {
    drain_mailbox(l);
    pump_connections(l);
    struct tc_list *n = l->conns.next;
    while (n != &l->conns) {
        struct http_conn *c = TC_CONTAINER(n, struct http_conn, link);
        n = n->next;
        http__conn_kill(c);
    }
}

void *http__loop_main(void *arg) {
    struct http_loop *l = arg;
    struct epoll_event events[EVENTS_MAX];
    l->self = pthread_self();
    /* OpenSSL writes without MSG_NOSIGNAL; a closed connection must be an error, not a signal. */
    sigset_t pipe_signal;
    (void)sigemptyset(&pipe_signal);
    (void)sigaddset(&pipe_signal, SIGPIPE);
    (void)pthread_sigmask(SIG_BLOCK, &pipe_signal, NULL);
    (void)pthread_mutex_lock(&l->turn_lock);
    while (!atomic_load_explicit(&l->server->stopping, memory_order_acquire)) {
        /* Aligned ticks coincide with the process's other timers, which makes them cheaper. */
        int wait_ms =
            tc_list_empty(&l->dirty) ? HTTP__TICK_MS - (int)(l->now_ms % HTTP__TICK_MS) : 0;
        (void)pthread_mutex_unlock(&l->turn_lock);
        int count = epoll_wait(l->epoll_fd, events, EVENTS_MAX, wait_ms);
        (void)pthread_mutex_lock(&l->turn_lock);
        bool accept_ready = false;
        l->now_ms = posix_mono_ms();
        for (int i = 0; i < count; i++) {
            if (events[i].data.ptr == l->server)
                accept_ready = true;
            else if (events[i].data.ptr != l)
                note_event(events[i].data.ptr, events[i].events);
        }
        drain_mailbox(l);
        if (accept_ready)
            accept_some(l);
        note_drain(l);
        pump_connections(l);
        expire_timers(l);
        http__evict_stalled(l);
    }
    close_all(l);
    (void)pthread_mutex_unlock(&l->turn_lock);
    return NULL;
}
