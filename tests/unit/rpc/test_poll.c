/* Tests of running the RPC callbacks on one of the caller's threads. */
#include "fixture.h"
#include "rpc/poll.h"

#include "base/assert.h"

#include <stdlib.h>

enum {
    ROUNDS = 50,
    ASKS = 20, /* requests per round */
    WAKES = 2000,
};

struct polled {
    struct node *server, *client;
    struct tally tally;
    pthread_t thread; /* the polling thread */
    int done, elsewhere;
};

static void answered(void *user, const struct rpc_reply *reply) {
    struct polled *w = user;
    TC_ASSERT(reply->err == TC_OK);
    w->done++;
    w->elsewhere += !pthread_equal(w->thread, pthread_self());
    rpc_poll_wake(w->client->rpc);
}

static void start(struct polled *w, uint32_t threads) {
    *w = (struct polled){.thread = pthread_self()};
    w->server = node_start(&(struct node_options){.node = "server-a"});
    w->client = node_start(&(struct node_options){.node = "client-a", .threads = threads});
    node_serve(w->server, NULL, 0);
    tally_init(&w->tally);
}

static void stop(struct polled *w) {
    node_stop(w->client);
    node_stop(w->server);
}

/* Callbacks run only on this thread, and a wake from a callback ends the poll. */
static void echo_polled(uint32_t threads) {
    struct polled w;
    start(&w, threads);
    rpc_poll_begin(w.client->rpc);
    struct rpc_peer *p = peer_to(w.client, w.server, &w.tally, 0);
    for (int round = 1; round <= ROUNDS; round++) {
        rpc_hold(w.client->rpc);
        for (int i = 0; i < ASKS; i++)
            assert_int_equal(rpc_peer_request(p, KIND_ECHO, TC_SLICE_LIT("hello"), 0, answered, &w),
                             TC_OK);
        rpc_release(w.client->rpc);
        while (w.done < round * ASKS)
            rpc_poll(w.client->rpc, UINT64_MAX);
    }
    assert_int_equal(w.elsewhere, 0);
    rpc_poll_end(w.client->rpc);
    stop(&w);
}

void test_poll_echo(void **state) {
    (void)state;
    echo_polled(1);
    echo_polled(3);
}

/* The polling thread may call blocking functions. The queue threads handle events meanwhile. */
void test_poll_blocking_calls(void **state) {
    (void)state;
    struct polled w;
    start(&w, 0);
    rpc_poll_begin(w.client->rpc);
    struct rpc_peer *p = peer_to(w.client, w.server, &w.tally, 0);
    assert_int_equal(rpc_peer_request(p, KIND_HOLD, TC_SLICE_EMPTY, 0, tally_done, &w.tally),
                     TC_OK);
    rpc_peer_close(p);
    assert_int_equal(w.tally.done, 1);
    struct tc_buf out = {0};
    assert_int_equal(rpc_unary_wait(w.client->rpc, w.server->target, "/tercet.Test/Echo",
                                    TC_SLICE_LIT("hello"), FIXTURE_WAIT_MS, &out),
                     TC_OK);
    assert_int_equal(out.len, 5);
    tc_buf_deinit(&out);
    node_serve(w.client, NULL, 0);
    rpc_server_stop(w.client->server);
    rpc_poll_end(w.client->rpc);
    stop(&w);
}

struct waker {
    struct rpc *rpc;
    struct gate gate;
    int asked, seen;
};

static void *wake_and_wait(void *arg) {
    struct waker *k = arg;
    for (int i = 1; i <= WAKES; i++) {
        pthread_mutex_lock(&k->gate.lock);
        k->asked = i;
        pthread_mutex_unlock(&k->gate.lock);
        rpc_poll_wake(k->rpc);
        pthread_mutex_lock(&k->gate.lock);
        while (k->seen < i)
            pthread_cond_wait(&k->gate.changed, &k->gate.lock);
        pthread_mutex_unlock(&k->gate.lock);
    }
    return NULL;
}

/* No wake from another thread is lost. Each wake is sent after the previous one took effect. */
void test_poll_wake(void **state) {
    (void)state;
    struct node *n = node_start(&(struct node_options){.node = "client-a"});
    struct waker k = {.rpc = n->rpc, .gate = {PTHREAD_MUTEX_INITIALIZER, PTHREAD_COND_INITIALIZER}};
    pthread_t thread;
    rpc_poll_begin(n->rpc);
    rpc_poll(n->rpc, 1); /* a deadline in the past */
    assert_int_equal(pthread_create(&thread, NULL, wake_and_wait, &k), 0);
    while (k.seen < WAKES) {
        rpc_poll(n->rpc, UINT64_MAX);
        pthread_mutex_lock(&k.gate.lock);
        k.seen = k.asked;
        pthread_cond_signal(&k.gate.changed);
        pthread_mutex_unlock(&k.gate.lock);
    }
    pthread_join(thread, NULL);
    rpc_poll_end(n->rpc);
    node_stop(n);
}
