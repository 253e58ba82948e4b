/* Waits for gRPC events, either on the queue threads or on one of the caller's threads. */
#include "rpc/poll.h"

#include "rpc/rpc_private.h"

#include <grpc/slice.h>

enum {
    EVENTS_PER_FLUSH = 64,  /* limits how long a response waits for later events */
    EVENTS_PER_POLL = 1024, /* limits how long the caller's own work waits */
    BUSY_NS = 3000,         /* an event that arrives faster was already queued, so more may be */
    LOAD_MAX = 8,
    CHECK_INTERVAL = 64,      /* polls between two checks for more messages under light load */
    LONG_ABSENCE_NS = 400000, /* after this much work by the caller, several sockets may be ready */
    DRAIN_MISSES = 8,
};

static void handle_event(grpc_event e) {
    struct rpc__tag *tag = rpc__tag_take(e.tag);
    bool ok = e.success != 0;
    if (tag->failed)
        ok = tag->failed = false;
    tag->fn(tag, ok);
}

/* ---- queue threads */

/* Return the next event. If sends are being held, do not block, and return GRPC_QUEUE_TIMEOUT if
 * none is ready. *ret_idle is set if the thread had to sleep. */
static grpc_event next_event(struct rpc *rpc, bool *ret_idle) {
    bool look = rpc__deferred();
    gpr_timespec until =
        look ? gpr_inf_past(GPR_CLOCK_REALTIME) : gpr_inf_future(GPR_CLOCK_REALTIME);
    uint64_t before_ns = rpc__now_ns();
    grpc_event e = grpc_completion_queue_next(rpc->cq, until, NULL);
    *ret_idle = !look && rpc__now_ns() - before_ns > BUSY_NS;
    return e;
}

static void park_while_caller_polls(struct rpc__polling *p) {
    if (!__atomic_load_n(&p->caller_polls, __ATOMIC_ACQUIRE))
        return;
    rpc__deferred_flush();
    pthread_mutex_lock(&p->lock);
    p->parked_count++;
    pthread_cond_broadcast(&p->changed);
    while (p->caller_polls)
        pthread_cond_wait(&p->changed, &p->lock);
    p->parked_count--;
    pthread_cond_broadcast(&p->changed);
    pthread_mutex_unlock(&p->lock);
}

/* Under load, all ready events are handled before anything is sent, so that their responses are
 * batched. If the thread slept for an event, its response is sent immediately, because checking for
 * another event costs as much as a send. */
void *rpc__queue_main(void *arg) {
    struct rpc *rpc = arg;
    pthread_setname_np(pthread_self(), "rpc-queue");
    rpc_hold(rpc);
    for (uint32_t events = 1;; events++) {
        bool idle = false;
        park_while_caller_polls(&rpc->polling);
        grpc_event e = next_event(rpc, &idle);
        if (e.type == GRPC_QUEUE_SHUTDOWN)
            return NULL;
        if (e.type == GRPC_OP_COMPLETE) {
            rpc__deferred_idle(idle);
            handle_event(e);
        }
        if (e.type == GRPC_QUEUE_TIMEOUT || idle || events % EVENTS_PER_FLUSH == 0)
            rpc__deferred_flush();
    }
}

/* ---- waking. gRPC has no user events, so an empty batch, which completes immediately, serves as
 * one. At most one wake-up is in flight. */

static void on_wake(struct rpc__tag *tag, bool ok) {
    struct rpc__polling *p = TC_CONTAINER(tag, struct rpc__polling, wake);
    (void)ok;
    __atomic_store_n(&p->woken, true, __ATOMIC_RELAXED);
    __atomic_store_n(&p->waking, false, __ATOMIC_SEQ_CST);
}

static void on_call_back(struct rpc__tag *tag, bool ok) {
    (void)tag, (void)ok; /* only makes the queue thread check whether it must park */
}

static void post_event(struct rpc *rpc, struct rpc__tag *tag) {
    grpc_call_error e = grpc_call_start_batch(rpc->polling.call, NULL, 0, rpc__tag_give(tag), NULL);
    TC_ASSERT(e == GRPC_CALL_OK);
}

void rpc__poll_repost(struct rpc *rpc, struct rpc__tag *tag, bool ok) {
    tag->failed = !ok;
    post_event(rpc, tag);
}

void rpc__polling_start(struct rpc *rpc) {
    struct rpc__polling *p = &rpc->polling;
    p->wake.fn = on_wake;
    p->call_back.fn = on_call_back;
    pthread_mutex_init(&p->lock, NULL);
    pthread_cond_init(&p->changed, NULL);
    p->channel = grpc_lame_client_channel_create("wake", GRPC_STATUS_UNAVAILABLE, "");
    p->call = grpc_channel_create_call(p->channel, NULL, GRPC_PROPAGATE_DEFAULTS, rpc->cq,
                                       grpc_slice_from_static_string("/wake"), NULL,
                                       gpr_inf_future(GPR_CLOCK_REALTIME), NULL);
}

void rpc__polling_stop(struct rpc *rpc) {
    TC_ASSERT(!rpc->polling.caller_polls);
    grpc_call_unref(rpc->polling.call);
    grpc_channel_destroy(rpc->polling.channel);
}

void rpc__polling_deinit(struct rpc *rpc) {
    pthread_mutex_destroy(&rpc->polling.lock);
    pthread_cond_destroy(&rpc->polling.changed);
}

static bool is_self(const struct rpc__polling *p) {
    return __atomic_load_n(&p->caller_polls, __ATOMIC_ACQUIRE) &&
           pthread_equal(__atomic_load_n(&p->thread, __ATOMIC_ACQUIRE), pthread_self());
}

void rpc_poll_wake(struct rpc *rpc) {
    struct rpc__polling *p = &rpc->polling;
    if (is_self(p))
        __atomic_store_n(&p->woken, true, __ATOMIC_RELAXED);
    else if (!__atomic_exchange_n(&p->waking, true, __ATOMIC_SEQ_CST))
        post_event(rpc, &p->wake);
}

/* ---- the caller's thread */

void rpc_poll_begin(struct rpc *rpc) {
    struct rpc__polling *p = &rpc->polling;
    __atomic_store_n(&p->thread, pthread_self(), __ATOMIC_RELEASE);
    pthread_mutex_lock(&p->lock);
    bool caller_polls = p->caller_polls;
    __atomic_store_n(&p->caller_polls, true, __ATOMIC_RELEASE);
    pthread_mutex_unlock(&p->lock);
    if (caller_polls)
        return;
    for (uint32_t i = 0; i < rpc->thread_count; i++) /* each thread consumes one and parks */
        post_event(rpc, &p->call_back);
    pthread_mutex_lock(&p->lock);
    while (p->parked_count < rpc->thread_count)
        pthread_cond_wait(&p->changed, &p->lock);
    pthread_mutex_unlock(&p->lock);
}

/* Returns true if an event was handled. */
static bool handle_next_event(struct rpc *rpc, gpr_timespec until) {
    grpc_event e = grpc_completion_queue_next(rpc->cq, until, NULL);
    if (e.type != GRPC_OP_COMPLETE)
        return false;
    handle_event(e);
    return true;
}

static gpr_timespec timespec_of(uint64_t ns) {
    if (ns == UINT64_MAX)
        return gpr_inf_future(GPR_CLOCK_MONOTONIC);
    return (gpr_timespec){.tv_sec = (int64_t)(ns / 1000000000U),
                          .tv_nsec = (int32_t)(ns % 1000000000U),
                          .clock_type = GPR_CLOCK_MONOTONIC};
}

static bool is_woken(const struct rpc__polling *p) {
    return __atomic_load_n(&p->woken, __ATOMIC_RELAXED);
}

/* Returns false if the deadline has passed. */
static bool wait_until_woken(struct rpc *rpc, uint64_t until_ns) {
    for (uint32_t events = 0; events < EVENTS_PER_POLL; events++) {
        if (is_woken(&rpc->polling))
            return true;
        rpc__deferred_flush();
        rpc__stream_resume_postponed(rpc);
        /* Both calls above can end a stream, whose callbacks may wake this thread. */
        if (!is_woken(&rpc->polling) && !handle_next_event(rpc, timespec_of(until_ns)))
            return false;
    }
    return false;
}

/* A call that does not block lets gRPC serve only one ready socket, which may hold no more than a
 * window update or part of a message. A call without an event (a miss) therefore does not mean that
 * the other sockets are empty. */
static void handle_ready_events(struct rpc *rpc, uint32_t count_max, uint32_t misses_max) {
    for (uint32_t events = 0, misses = 0; events < count_max && misses < misses_max;) {
        rpc__stream_resume_postponed(rpc);
        if (handle_next_event(rpc, gpr_inf_past(GPR_CLOCK_MONOTONIC)))
            events++;
        else
            misses++;
    }
}

static void check_for_more(struct rpc *rpc, uint32_t misses_max) {
    struct rpc__polling *p = &rpc->polling;
    uint64_t before = p->message_count;
    handle_ready_events(rpc, EVENTS_PER_POLL, misses_max);
    if (p->message_count > before)
        p->load += p->load < LOAD_MAX;
    else
        p->load -= p->load > 0;
    p->unchecked_count = 0;
}

/* After a wake-up, a check for more messages lets the caller handle them in one batch. Under light
 * load the check finds nothing and only costs system calls, so it is made just often enough to
 * notice that the load has risen. A caller that keeps waking itself still receives its messages,
 * because at most every other poll skips gRPC. */
static void wait_for_work(struct rpc *rpc, uint64_t until_ns) {
    struct rpc__polling *p = &rpc->polling;
    bool skips = is_woken(p);
    if (wait_until_woken(rpc, until_ns) &&
        (p->load > 0 || (skips && p->skipped) || ++p->unchecked_count >= CHECK_INTERVAL)) {
        check_for_more(rpc, 1);
        skips = false;
    }
    p->skipped = skips;
}

/* A caller with long rounds of work gets the messages of all sockets after each round. Otherwise a
 * message would wait one round for each socket that became ready before its own. */
void rpc_poll(struct rpc *rpc, uint64_t until_ns) {
    struct rpc__polling *p = &rpc->polling;
    TC_ASSERT(is_self(p));
    rpc__deferred_begin(rpc);
    const uint64_t now_ns = rpc__now_ns();
    const bool drains = until_ns <= now_ns || now_ns >= p->returned_ns + LONG_ABSENCE_NS;
    if (drains)
        check_for_more(rpc, DRAIN_MISSES);
    if (!drains || (until_ns > now_ns && !is_woken(p)))
        wait_for_work(rpc, until_ns);
    p->returned_ns = rpc__now_ns();
    __atomic_store_n(&p->woken, false, __ATOMIC_RELAXED);
}

void rpc_poll_ready(struct rpc *rpc) {
    TC_ASSERT(is_self(&rpc->polling));
    rpc__deferred_begin(rpc);
    handle_ready_events(rpc, EVENTS_PER_FLUSH, DRAIN_MISSES);
}

bool rpc_poll_is_busy(const struct rpc *rpc) {
    TC_ASSERT(is_self(&rpc->polling));
    return rpc->polling.load > LOAD_MAX / 2;
}

bool rpc__poll_note_message(struct rpc *rpc) {
    struct rpc__polling *p = &rpc->polling;
    if (!is_self(p))
        return false;
    p->message_count++;
    return p->load == 0;
}

void rpc_poll_end(struct rpc *rpc) {
    struct rpc__polling *p = &rpc->polling;
    rpc__deferred_end();
    rpc__stream_resume_postponed(rpc);
    pthread_mutex_lock(&p->lock);
    __atomic_store_n(&p->caller_polls, false, __ATOMIC_RELEASE);
    pthread_cond_broadcast(&p->changed);
    while (p->parked_count > 0) /* otherwise the next rpc_poll_begin would count them as parked */
        pthread_cond_wait(&p->changed, &p->lock);
    pthread_mutex_unlock(&p->lock);
}

bool rpc__poll_pause(struct rpc *rpc) {
    bool self = is_self(&rpc->polling);
    if (self)
        rpc_poll_end(rpc);
    return self;
}

void rpc__poll_resume(struct rpc *rpc, bool paused) {
    if (!paused)
        return;
    rpc_poll_begin(rpc);
    rpc__deferred_begin(rpc); /* sends may have been held before the pause */
}
