#include "shell_fan.h"

#include "base/assert.h"
#include "rpc/unary.h"

#include <pthread.h>
#include <stdlib.h>

enum {
    CALLS_MAX = RPC_UNARY_CALLS_MAX / 2, /* in flight */
};

struct fan {
    pthread_mutex_t lock;
    pthread_cond_t done_cond;
    size_t pending;
};

struct slot {
    struct fan *fan;
    struct shell_fan_response *ret_response;
};

static void on_node_response(void *user, const struct rpc_reply *reply) {
    struct slot *slot = user;
    pthread_mutex_lock(&slot->fan->lock);
    slot->ret_response->err = reply->err;
    if (reply->from_peer)
        tc_buf_append_slice(&slot->ret_response->payload, reply->payload);
    slot->fan->pending--;
    pthread_cond_signal(&slot->fan->done_cond);
    pthread_mutex_unlock(&slot->fan->lock);
}

static void call_node(struct fan *fan, struct slot *slot, const struct catalog *c, size_t i,
                      const char *method, struct tc_slice payload, uint32_t deadline_ms) {
    pthread_mutex_lock(&fan->lock);
    while (fan->pending == CALLS_MAX)
        pthread_cond_wait(&fan->done_cond, &fan->lock);
    fan->pending++;
    pthread_mutex_unlock(&fan->lock);
    tc_err err =
        rpc_unary(c->rpc, c->addrs[i], method, payload, deadline_ms, on_node_response, slot);
    if (err == TC_OK)
        return;
    pthread_mutex_lock(&fan->lock);
    slot->ret_response->err = err;
    fan->pending--;
    pthread_mutex_unlock(&fan->lock);
}

void shell_fan(const struct catalog *c, const bool *to, const char *method, struct tc_slice payload,
               uint32_t deadline_ms, struct shell_fan_response *ret_responses) {
    struct fan fan = {.lock = PTHREAD_MUTEX_INITIALIZER, .done_cond = PTHREAD_COND_INITIALIZER};
    struct slot *slots = calloc(c->addr_count, sizeof *slots);
    TC_ASSERT(slots != NULL);
    for (size_t i = 0; i < c->addr_count; i++) {
        slots[i] = (struct slot){&fan, &ret_responses[i]};
        if (to == NULL || to[i])
            call_node(&fan, &slots[i], c, i, method, payload, deadline_ms);
    }
    pthread_mutex_lock(&fan.lock);
    while (fan.pending > 0)
        pthread_cond_wait(&fan.done_cond, &fan.lock);
    pthread_mutex_unlock(&fan.lock);
    free(slots);
}
