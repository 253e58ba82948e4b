#include "daemon/rpc/stop_token.h"

#include "base/assert.h"
#include "base/period.h"
#include "daemon/worker.h"
#include "rpc/unary.h"

#include <stdlib.h>
#include <time.h>

/* One call. The waiter or the callback frees it, whichever finishes last. */
struct call {
    struct stop_token *stop_token;
    bool done;
    bool abandoned;
    tc_err err;
    struct tc_buf reply;
};

struct stop_token *stop_token_new(void) {
    struct stop_token *b = calloc(1, sizeof *b);
    TC_ASSERT(b != NULL);
    pthread_condattr_t attr;
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_cond_init(&b->cond, &attr);
    pthread_condattr_destroy(&attr);
    pthread_mutex_init(&b->lock, NULL);
    b->refs = 1;
    return b;
}

void stop_token_unref(struct stop_token *b) {
    if (!b)
        return;
    pthread_mutex_lock(&b->lock);
    bool last = --b->refs == 0;
    pthread_mutex_unlock(&b->lock);
    if (!last)
        return;
    pthread_cond_destroy(&b->cond);
    pthread_mutex_destroy(&b->lock);
    free(b);
}

void stop_token_stop(struct stop_token *b) {
    pthread_mutex_lock(&b->lock);
    b->stopping = true;
    pthread_cond_broadcast(&b->cond);
    pthread_mutex_unlock(&b->lock);
}

static struct timespec deadline_after(uint64_t ms) {
    uint64_t at_ns = daemon_now_ns() + ms * 1000000;
    return (struct timespec){.tv_sec = (time_t)(at_ns / 1000000000),
                             .tv_nsec = (long)(at_ns % 1000000000)};
}

bool stop_token_sleep(struct stop_token *b, uint64_t ms) {
    struct timespec end = deadline_after(ms);
    int rc = 0;
    pthread_mutex_lock(&b->lock);
    while (!b->stopping && rc == 0 && ms > 0) /* even an expired wait costs a context switch */
        rc = pthread_cond_timedwait(&b->cond, &b->lock, &end);
    bool stopping = b->stopping;
    pthread_mutex_unlock(&b->lock);
    return !stopping;
}

bool stop_token_sleep_period(struct stop_token *b, uint64_t period_ms) {
    uint64_t now_ns = daemon_now_ns();
    return stop_token_sleep(b, (period_next_ns(now_ns, period_ms) - now_ns) / 1000000 + 1);
}

static void call_free(struct call *c) {
    struct stop_token *b = c->stop_token;
    tc_buf_deinit(&c->reply);
    free(c);
    stop_token_unref(b);
}

static void on_call_response(void *user, const struct rpc_reply *reply) {
    struct call *c = user;
    pthread_mutex_lock(&c->stop_token->lock);
    bool abandoned = c->abandoned;
    c->done = true;
    c->err = reply->err;
    tc_buf_append_slice(&c->reply, reply->payload);
    pthread_cond_broadcast(&c->stop_token->cond);
    pthread_mutex_unlock(&c->stop_token->lock);
    if (abandoned)
        call_free(c);
}

static struct call *call_new(struct stop_token *b) {
    struct call *c = calloc(1, sizeof *c);
    TC_ASSERT(c != NULL);
    c->stop_token = b;
    pthread_mutex_lock(&b->lock);
    b->refs++;
    pthread_mutex_unlock(&b->lock);
    return c;
}

tc_err stop_token_call_begin(struct stop_token *b, struct rpc *rpc, const char *addr,
                             const char *method, struct tc_slice request, uint32_t deadline_ms,
                             struct call **ret_call) {
    struct call *c = call_new(b);
    tc_err err = rpc_unary(rpc, addr, method, request, deadline_ms, on_call_response, c);
    if (err != TC_OK)
        call_free(c);
    else
        *ret_call = c;
    return err;
}

tc_err stop_token_call_end(struct call *c, struct tc_buf *ret_reply) {
    struct stop_token *b = c->stop_token;
    pthread_mutex_lock(&b->lock);
    while (!c->done && !b->stopping)
        pthread_cond_wait(&b->cond, &b->lock);
    bool done = c->done;
    c->abandoned = !done;
    pthread_mutex_unlock(&b->lock);
    if (!done)
        return TC_ECLOSED;
    tc_err err = c->err;
    tc_buf_append_slice(ret_reply, tc_buf_slice(&c->reply));
    call_free(c);
    return err;
}

tc_err stop_token_call(struct stop_token *b, struct rpc *rpc, const char *addr, const char *method,
                       struct tc_slice request, uint32_t deadline_ms, struct tc_buf *ret_reply) {
    struct call *c = NULL;
    TC_TRY(stop_token_call_begin(b, rpc, addr, method, request, deadline_ms, &c));
    return stop_token_call_end(c, ret_reply);
}
