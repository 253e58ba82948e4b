/* Connections whose handshake takes longer than a request waits for it. */
#include "fixture.h"

#include "base/assert.h"

#include <arpa/inet.h>
#include <poll.h>
#include <semaphore.h>
#include <stdio.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

/* Forwards its first connection to a server once it is released. It never accepts a second one,
 * so a client that abandons the first handshake cannot connect. */
struct relay {
    int listener;
    uint16_t server_port;
    char target[32];
    sem_t released;
    pthread_t thread;
};

static struct sockaddr_in loopback(uint16_t port) {
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

static bool forward(const struct pollfd *from, const struct pollfd *to) {
    char bytes[4096];
    if (from->revents == 0)
        return true;
    ssize_t len = read(from->fd, bytes, sizeof bytes);
    return len > 0 && send(to->fd, bytes, (size_t)len, MSG_NOSIGNAL) == len;
}

static void *relay_main(void *arg) {
    struct relay *r = arg;
    struct pollfd client = {.fd = accept(r->listener, NULL, NULL), .events = POLLIN};
    struct pollfd ends[2] = {client, {.fd = socket(AF_INET, SOCK_STREAM, 0), .events = POLLIN}};
    struct sockaddr_in server = loopback(r->server_port);
    TC_ASSERT(sem_wait(&r->released) == 0);
    TC_ASSERT(connect(ends[1].fd, (struct sockaddr *)&server, sizeof server) == 0);
    bool open = true;
    while (open && poll(ends, 2, -1) > 0)
        open = forward(&ends[0], &ends[1]) && forward(&ends[1], &ends[0]);
    close(ends[0].fd);
    close(ends[1].fd);
    return NULL;
}

static void relay_start(struct relay *r, const struct node *server) {
    struct sockaddr_in address = loopback(0);
    socklen_t len = sizeof address;
    r->server_port = (uint16_t)rpc_server_port(server->server);
    r->listener = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(r->listener, (struct sockaddr *)&address, len), 0);
    assert_int_equal(listen(r->listener, 8), 0);
    assert_int_equal(getsockname(r->listener, (struct sockaddr *)&address, &len), 0);
    snprintf(r->target, sizeof r->target, "127.0.0.1:%u", ntohs(address.sin_port));
    assert_int_equal(sem_init(&r->released, 0, 0), 0);
    assert_int_equal(pthread_create(&r->thread, NULL, relay_main, r), 0);
}

/* The client or the server must have stopped. */
static void relay_stop(struct relay *r) {
    assert_int_equal(pthread_join(r->thread, NULL), 0);
    sem_destroy(&r->released);
    close(r->listener);
}

void test_slow_handshake_of_a_call(void **state) {
    (void)state;
    struct node *s = node_start(&(struct node_options){.node = "server"});
    struct node *c =
        node_start(&(struct node_options){.node = "client", .default_connect_wait = true});
    struct relay relay;
    node_serve(s, NULL, 0);
    relay_start(&relay, s);
    const char *echo = "/tercet.Test/Echo";
    /* The first call fails long before its deadline, and a later call uses its connection. */
    tc_err err = rpc_unary_wait(c->rpc, relay.target, echo, TC_SLICE_EMPTY, 60000, NULL);
    assert_int_equal(err, TC_EUNAVAILABLE);
    sem_post(&relay.released);
    for (int i = 0; i < 50 && err == TC_EUNAVAILABLE; i++) {
        nanosleep(&(struct timespec){.tv_nsec = 100000000}, NULL);
        err = rpc_unary_wait(c->rpc, relay.target, echo, TC_SLICE_EMPTY, FIXTURE_WAIT_MS, NULL);
    }
    assert_int_equal(err, TC_OK);
    node_stop(c);
    node_stop(s);
    relay_stop(&relay);
}

void test_slow_handshake_of_a_peer(void **state) {
    (void)state;
    struct node *s = node_start(&(struct node_options){.node = "server"});
    struct node *c = node_start(&(struct node_options){.node = "client"});
    struct relay relay;
    node_serve(s, NULL, 0);
    relay_start(&relay, s);
    struct tally t;
    tally_init(&t);
    struct rpc_peer_config config = {.target = relay.target, .on_state = tally_state, .user = &t};
    struct rpc_peer *p = NULL;
    assert_int_equal(rpc_peer_open(c->rpc, &config, &p), TC_OK);
    /* A queued request does not wait for the handshake, so its caller can try another node. */
    assert_int_equal(rpc_peer_request(p, KIND_HOLD, TC_SLICE_EMPTY, 0, tally_done, &t), TC_OK);
    gate_wait(&t.gate, &t.done, 1);
    assert_int_equal(t.last_err, TC_EUNAVAILABLE);
    sem_post(&relay.released);
    gate_wait_state(&t, RPC_PEER_UP);
    assert_int_equal(rpc_peer_request(p, KIND_ECHO, TC_SLICE_EMPTY, 0, tally_done, &t), TC_OK);
    gate_wait(&t.gate, &t.ok, 1);
    assert_int_equal(gate_read(&s->gate, &s->held_count), 0);
    node_stop(c);
    node_stop(s);
    relay_stop(&relay);
}
