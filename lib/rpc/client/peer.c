#include "rpc/client/peer_private.h"

#include "base/alloc.h"
#include "base/minmax.h"
#include "base/period.h"
#include "proto/common.pb-c.h"

#include <stdio.h>

static const uint64_t backoff_ms[] = {50, 200, 500};

enum {
    BACKOFFS = sizeof backoff_ms / sizeof backoff_ms[0],
    FRAMES_DEFAULT = 4096,
    BYTES_DEFAULT = 16 << 20,
};

void rpc__peer_unref(struct rpc_peer *p) {
    pthread_mutex_lock(&p->lock);
    TC_ASSERT(p->refs > 0);
    p->refs--;
    pthread_cond_broadcast(&p->changed);
    pthread_mutex_unlock(&p->lock);
}

static void report_state(struct rpc_peer *p, enum rpc_peer_state state) {
    RPC__COUNT(p->rpc, peers_up, state == RPC_PEER_UP ? 1 : (uint64_t)-1);
    if (p->config.on_state)
        p->config.on_state(p->config.user, p, state);
}

void rpc__peer_up(struct rpc_peer *p, struct rpc__session *s) {
    pthread_mutex_lock(&p->lock);
    if (p->session != s || p->state != RPC_PEER_CONNECTING) {
        pthread_mutex_unlock(&p->lock);
        return;
    }
    p->state = RPC_PEER_UP;
    p->failures = 0;
    p->problem[0] = p->logged[0] = '\0';
    p->heartbeat_ns = period_next_ns(rpc__now_ns(), p->config.heartbeat_ms);
    RPC__COUNT(p->rpc, reconnects, p->was_up);
    p->was_up = true;
    s->stream.open = true;
    rpc__stream_flush_unlock(&s->stream);
    rpc__log(p->rpc, TC_OK, "peer up: target=%s", p->target);
    report_state(p, RPC_PEER_UP);
    rpc__timer_sooner(&p->rpc->timers, &p->timer, p->heartbeat_ns);
}

/* Log each new failure reason once, not on every attempt. */
static void log_problem(struct rpc_peer *p) {
    char problem[sizeof p->problem];
    pthread_mutex_lock(&p->lock);
    bool known = p->state == RPC_PEER_CLOSED || strcmp(p->problem, p->logged) == 0;
    memcpy(p->logged, p->problem, sizeof p->logged);
    memcpy(problem, p->problem, sizeof problem);
    pthread_mutex_unlock(&p->lock);
    if (!known)
        rpc__log(p->rpc, TC_EUNAVAILABLE, "peer down: target=%s why=\"%s\"", p->target, problem);
}

void rpc__peer_lost(struct rpc_peer *p, struct rpc__session *s, const char *why) {
    pthread_mutex_lock(&p->lock);
    if (p->session == s)
        p->session = NULL;
    if (p->state != RPC_PEER_CLOSED) {
        uint32_t step = p->failures < BACKOFFS ? p->failures : BACKOFFS - 1;
        p->failures++;
        p->state = RPC_PEER_BACKOFF;
        p->retry_ns = rpc__now_ns() + backoff_ms[step] * 1000000U;
        if (!s->refused)
            snprintf(p->problem, sizeof p->problem, "%s", why);
    }
    enum rpc_peer_state state = p->state;
    uint64_t retry_ns = state == RPC_PEER_BACKOFF ? p->retry_ns : 0;
    pthread_mutex_unlock(&p->lock);
    rpc__peer_fail_session(p, s->number, s->stream.sent_seq);
    log_problem(p);
    if (s->greeted)
        report_state(p, state);
    rpc__timer_sooner(&p->rpc->timers, &p->timer, retry_ns);
}

/* Lock held on entry, released on return. */
static void send_heartbeat_unlock(struct rpc_peer *p, uint64_t now_ns) {
    struct rpc__session *s = p->session;
    struct rpc_frame head = {.id = 1, .kind = TERCET__PB__FRAME_KIND__FRAME_PING};
    struct rpc__payload none = rpc__payload_bytes(TC_SLICE_EMPTY);
    if (s->ping_sent_ns == 0) {
        s->unanswered_count++;
        s->ping_sent_ns = now_ns;
        rpc__outbox_push(&s->stream.outbox, &head, &none, 0);
    }
    rpc__stream_flush_unlock(&s->stream);
}

/* Messages that have just passed in both directions show both ends that the stream works. */
static bool has_recent_traffic(const struct rpc_peer *p, uint64_t now_ns) {
    const struct rpc__stream *s = &p->session->stream;
    uint64_t recent_ns = (uint64_t)p->config.heartbeat_ms * 1000000U / 4;
    return now_ns < min_u64(s->last_sent_ns, s->last_received_ns) + recent_ns;
}

static void schedule_heartbeat(struct rpc_peer *p, uint64_t now_ns) {
    const uint32_t extra_ms = p->used || p->window.count > 0 ? 0 : p->unused_extra_ms;
    p->used = false;
    p->heartbeat_ns = period_next_ns(now_ns, p->config.heartbeat_ms + extra_ms);
    if (extra_ms > 0)
        p->lengthened_until_ns = p->heartbeat_ns;
}

/* The heartbeat after a longer interval gets the usual time for its response. */
static uint64_t silence_deadline_ns(const struct rpc_peer *p) {
    const uint64_t received_ns = p->session->stream.last_received_ns;
    const bool lengthened = p->state == RPC_PEER_UP && received_ns < p->lengthened_until_ns;
    return received_ns +
           (p->config.silence_ms + (lengthened ? p->unused_extra_ms : 0)) * UINT64_C(1000000);
}

/* Return why the session must end, or NULL. The caller holds the lock. */
static const char *find_problem(const struct rpc_peer *p, uint64_t connect_ns, uint64_t now_ns) {
    const struct rpc__session *s = p->session;
    if (p->state != RPC_PEER_UP && now_ns >= connect_ns && rpc__session_connecting(s))
        return "the connection is not established yet";
    if (p->state == RPC_PEER_UP && rpc__name_check_failed_at(s->name_check) > 0)
        return RPC__NAME_CHECK_FAILED_TEXT;
    return now_ns >= silence_deadline_ns(p) ? "peer is unresponsive" : NULL;
}

/* End a session that has a problem, or send a heartbeat if one is due. Returns the time of the next
 * check. */
static uint64_t watch_session(struct rpc_peer *p, uint64_t now_ns) {
    pthread_mutex_lock(&p->lock);
    struct rpc__session *s = p->session;
    if (s == NULL || s->stream.over) {
        pthread_mutex_unlock(&p->lock);
        return UINT64_MAX;
    }
    uint64_t silent_ns = silence_deadline_ns(p);
    uint64_t connect_ns = s->started_ns + (uint64_t)p->config.connect_ms * 1000000U;
    const char *problem = find_problem(p, connect_ns, now_ns);
    if (problem) {
        grpc_call *call = rpc__stream_end(&s->stream);
        pthread_mutex_unlock(&p->lock);
        rpc__cancel(call, GRPC_STATUS_UNAVAILABLE, problem);
        return UINT64_MAX;
    }
    if (p->state != RPC_PEER_UP) {
        pthread_mutex_unlock(&p->lock);
        return now_ns < connect_ns ? min_u64(connect_ns, silent_ns) : silent_ns;
    }
    bool beat = now_ns >= p->heartbeat_ns;
    if (beat)
        schedule_heartbeat(p, now_ns);
    uint64_t next_ns = p->heartbeat_ns;
    if (beat && !has_recent_traffic(p, now_ns))
        send_heartbeat_unlock(p, now_ns);
    else
        pthread_mutex_unlock(&p->lock);
    return min_u64(next_ns, silent_ns);
}

/* Reconnect if the backoff has ended. Returns when it ends, or UINT64_MAX if the peer is no longer
 * backing off. */
static uint64_t retry_connect(struct rpc_peer *p, uint64_t now_ns) {
    pthread_mutex_lock(&p->lock);
    bool waiting = p->state == RPC_PEER_BACKOFF;
    bool go = waiting && now_ns >= p->retry_ns;
    if (go)
        p->state = RPC_PEER_CONNECTING;
    uint64_t retry_ns = p->retry_ns;
    pthread_mutex_unlock(&p->lock);
    if (go)
        rpc__session_start(p);
    return waiting && !go ? retry_ns : UINT64_MAX;
}

static uint64_t on_timer(struct rpc__timer *t, uint64_t now_ns) {
    struct rpc_peer *p = TC_CONTAINER(t, struct rpc_peer, timer);
    if (rpc_peer_state(p) == RPC_PEER_CLOSED)
        return 0;
    uint64_t next_ns = rpc__peer_expire(p, now_ns);
    next_ns = min_u64(next_ns, retry_connect(p, now_ns));
    return min_u64(next_ns, watch_session(p, now_ns));
}

static void forget_timer(struct rpc__timer *t) {
    rpc__peer_unref(TC_CONTAINER(t, struct rpc_peer, timer));
}

static void destroy_peer(struct rpc_peer *p) {
    if (p->unfinished.handle)
        grpc_channel_destroy(p->unfinished.handle);
    pthread_mutex_destroy(&p->lock);
    pthread_cond_destroy(&p->changed);
    rpc__window_deinit(&p->window);
    free(p);
}

static struct rpc_peer *create_peer(struct rpc *rpc, const struct rpc_peer_config *c) {
    struct rpc_peer *p = tc_calloc(1, sizeof *p);
    p->rpc = rpc;
    p->config = *c;
    uint32_t extra_ms = c->is_background ? 3000 : 0;
    p->config.heartbeat_ms = c->heartbeat_ms ? c->heartbeat_ms : 1000 + extra_ms;
    p->config.silence_ms = c->silence_ms ? c->silence_ms : 3000 + extra_ms;
    p->unused_extra_ms = c->heartbeat_ms || c->silence_ms || c->is_background ? 0 : 1000;
    p->config.connect_ms = c->connect_ms ? c->connect_ms : 1000;
    snprintf(p->target, sizeof p->target, "%s", c->target);
    snprintf(p->node, sizeof p->node, "%s", c->node ? c->node : "");
    p->config.target = p->target;
    p->config.node = p->node;
    p->refs = 2;
    p->timer.fn = on_timer;
    p->timer.forget = forget_timer;
    pthread_mutex_init(&p->lock, NULL);
    pthread_cond_init(&p->changed, NULL);
    rpc__window_init(&p->window, c->frames_max ? c->frames_max : FRAMES_DEFAULT,
                     c->bytes_max ? c->bytes_max : BYTES_DEFAULT);
    return p;
}

tc_err rpc_peer_open(struct rpc *rpc, const struct rpc_peer_config *config,
                     struct rpc_peer **ret_peer) {
    if (!rpc__target_ok(config->target) || config->frames_max > RPC_PEER_FRAMES_MAX)
        return TC_EINVAL;
    struct rpc_peer *p = create_peer(rpc, config);
    pthread_mutex_lock(&rpc->lock);
    tc_list_push_back(&rpc->peers, &p->link);
    pthread_mutex_unlock(&rpc->lock);
    *ret_peer = p; /* set before any callback can run */
    rpc__timer_add(&rpc->timers, &p->timer,
                   rpc__now_ns() + (uint64_t)p->config.silence_ms * 1000000U);
    rpc__session_start(p);
    rpc__timer_sooner(&rpc->timers, &p->timer,
                      rpc__now_ns() + (uint64_t)p->config.connect_ms * 1000000U);
    return TC_OK;
}

void rpc_peer_close(struct rpc_peer *p) {
    if (p == NULL)
        return;
    struct rpc *rpc = p->rpc;
    bool paused = rpc__poll_pause(rpc);
    grpc_call *call = NULL;
    pthread_mutex_lock(&p->lock);
    p->state = RPC_PEER_CLOSED;
    if (p->session)
        call = rpc__stream_end(&p->session->stream);
    pthread_mutex_unlock(&p->lock);
    rpc__cancel(call, GRPC_STATUS_CANCELLED, "closed");
    rpc__timer_sooner(&p->rpc->timers, &p->timer, 0);
    pthread_mutex_lock(&p->lock);
    while (p->refs > 1)
        pthread_cond_wait(&p->changed, &p->lock);
    TC_ASSERT(p->window.count == 0);
    pthread_mutex_unlock(&p->lock);
    pthread_mutex_lock(&rpc->lock);
    tc_list_remove(&p->link);
    pthread_mutex_unlock(&rpc->lock);
    destroy_peer(p);
    rpc__poll_resume(rpc, paused);
}

void rpc__peers_stop(struct rpc *rpc) {
    for (;;) {
        pthread_mutex_lock(&rpc->lock);
        struct tc_list *first = tc_list_empty(&rpc->peers) ? NULL : rpc->peers.next;
        pthread_mutex_unlock(&rpc->lock);
        if (first == NULL)
            return;
        rpc_peer_close(TC_CONTAINER(first, struct rpc_peer, link));
    }
}

enum rpc_peer_state rpc_peer_state(const struct rpc_peer *peer) {
    struct rpc_peer *p = (struct rpc_peer *)(uintptr_t)peer; /* cast away const to take the lock */
    pthread_mutex_lock(&p->lock);
    enum rpc_peer_state state = p->state;
    pthread_mutex_unlock(&p->lock);
    return state;
}

const char *rpc_peer_target(const struct rpc_peer *peer) {
    return peer->target;
}

void rpc_peer_stats(struct rpc_peer *p, struct rpc_peer_stats *ret_stats) {
    pthread_mutex_lock(&p->lock);
    *ret_stats = (struct rpc_peer_stats){
        .state = p->state,
        .outstanding_count = p->window.count,
        .outbox_bytes = p->session ? p->session->stream.outbox.bytes : 0,
        .window_bytes = p->window.bytes,
        .rtt_us = p->rtt_us,
    };
    memcpy(ret_stats->problem, p->problem, sizeof ret_stats->problem);
    pthread_mutex_unlock(&p->lock);
}
