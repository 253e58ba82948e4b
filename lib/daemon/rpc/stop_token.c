#include "daemon/rpc/stop_token.h"

#include "base/alloc.h"
#include "rpc/unary.h"

/* One call. The waiter or the callback frees it, whichever finishes last. */
struct call {
    struct stop_token *stop_token;
    bool done;
    bool abandoned;
    tc_err err;
    struct tc_buf reply;
};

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
    struct call *c = tc_calloc(1, sizeof *c);
    c->stop_token = stop_token_ref(b);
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
