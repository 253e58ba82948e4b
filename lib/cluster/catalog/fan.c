#include "cluster/catalog/fan.h"

#include "base/alloc.h"

#include <pthread.h>

struct calls {
    pthread_mutex_t lock;
    pthread_cond_t responded;
    size_t pending;
};

struct call {
    struct calls *calls;
    struct catalog_response *response;
};

static void on_response(void *user, const struct rpc_reply *reply) {
    const struct call *call = user;
    struct calls *calls = call->calls;
    call->response->err = reply->err;
    if (reply->from_peer)
        tc_buf_append_slice(&call->response->payload, reply->payload);
    pthread_mutex_lock(&calls->lock);
    calls->pending--;
    pthread_cond_signal(&calls->responded);
    pthread_mutex_unlock(&calls->lock);
}

/* Wait until fewer than `window` calls are in flight, and count one more. */
static void take_turn(struct calls *calls, size_t window) {
    pthread_mutex_lock(&calls->lock);
    while (calls->pending >= window)
        pthread_cond_wait(&calls->responded, &calls->lock);
    calls->pending++;
    pthread_mutex_unlock(&calls->lock);
}

void catalog_fan(const struct catalog_fan *fan, const char *const *addrs, size_t count,
                 struct catalog_response *ret_responses) {
    struct calls calls = {.lock = PTHREAD_MUTEX_INITIALIZER, .responded = PTHREAD_COND_INITIALIZER};
    struct call *each = tc_calloc(count + 1, sizeof *each);
    for (size_t i = 0; i < count; i++) {
        if (addrs[i] == NULL)
            continue;
        each[i] = (struct call){&calls, &ret_responses[i]};
        take_turn(&calls, fan->window ? fan->window : RPC_UNARY_CALLS_MAX / 2);
        struct tc_slice request = fan->requests ? fan->requests[i] : fan->request;
        tc_err err = rpc_unary(fan->rpc, addrs[i], fan->method, request, fan->deadline_ms,
                               on_response, &each[i]);
        if (err != TC_OK)
            on_response(&each[i], &(struct rpc_reply){.err = err});
    }
    take_turn(&calls, 1); /* wait for all responses */
    free(each);
}
