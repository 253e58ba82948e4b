/* Heartbeats of idle streams. */
#include "fixture.h"

#include "rpc/client/peer_private.h"

#include <time.h>

static const struct node_options server_a = {.node = "server-a"};
static const struct node_options client_a = {.node = "client-a"};

/* The server closes a stream whose client sends no heartbeats. */
void test_idle_stream_is_closed(void **state) {
    (void)state;
    struct node *s = node_start(&server_a), *c = node_start(&client_a);
    node_serve(s, NULL, 60);
    struct tally t;
    tally_init(&t);
    struct rpc_peer_config pc = {.target = s->target,
                                 .on_state = tally_state,
                                 .user = &t,
                                 .heartbeat_ms = 20,
                                 .silence_ms = 10000};
    struct rpc_peer *p = NULL;
    assert_int_equal(rpc_peer_open(c->rpc, &pc, &p), TC_OK);
    struct rpc_peer_stats stats = {0};
    while (stats.rtt_us == 0)
        rpc_peer_stats(p, &stats);
    rpc_peer_close(p);
    pc.heartbeat_ms = 60000;
    int changes = gate_read(&t.gate, &t.state_changes);
    assert_int_equal(rpc_peer_open(c->rpc, &pc, &p), TC_OK);
    gate_wait(&t.gate, &t.state_changes, changes + 2); /* up, then closed */
    node_stop(c);
    node_stop(s);
}

/* A background stream sends a quarter of the heartbeats, and waits just as long for each response.
 */
void test_background_stream(void **state) {
    (void)state;
    struct node *s = node_start(&server_a), *c = node_start(&client_a);
    node_serve(s, NULL, 0);
    struct rpc_peer_config pc = {.target = s->target};
    struct rpc_peer *normal = NULL, *background = NULL;
    assert_int_equal(rpc_peer_open(c->rpc, &pc, &normal), TC_OK);
    pc.is_background = true;
    assert_int_equal(rpc_peer_open(c->rpc, &pc, &background), TC_OK);
    const struct rpc_peer_config *n = &normal->config, *b = &background->config;
    assert_int_equal(b->heartbeat_ms, 4 * n->heartbeat_ms);
    assert_int_equal(b->silence_ms - b->heartbeat_ms, n->silence_ms - n->heartbeat_ms);
    node_stop(c);
    node_stop(s);
}

/* Wait until the next heartbeat is scheduled with a longer interval, or with the usual one. */
static bool await_interval(struct rpc_peer *p, bool lengthened) {
    bool found = false;
    for (int i = 0; i < 6000 && !found; i++) {
        nanosleep(&(struct timespec){.tv_nsec = 10000000}, NULL);
        pthread_mutex_lock(&p->lock);
        found = p->heartbeat_ns != 0 && (p->heartbeat_ns == p->lengthened_until_ns) == lengthened;
        pthread_mutex_unlock(&p->lock);
    }
    return found;
}

void test_unused_stream(void **state) {
    (void)state;
    struct node *s = node_start(&server_a), *c = node_start(&client_a);
    struct rpc_peer *p = NULL;
    node_serve(s, NULL, 0);
    assert_int_equal(rpc_peer_open(c->rpc, &(struct rpc_peer_config){.target = s->target}, &p),
                     TC_OK);
    assert_true(await_interval(p, /* lengthened= */ true));
    assert_int_equal(rpc_peer_send(p, KIND_NOTE, TC_SLICE_EMPTY), TC_OK);
    assert_true(await_interval(p, /* lengthened= */ false));
    node_stop(c);
    node_stop(s);
}
