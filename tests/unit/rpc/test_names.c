/* The check of a host name. It uses the wrapped getaddrinfo, while gRPC has its own resolver. */
#include "fixture.h"

#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

enum {
    FAILS = 1, /* numbers of lookups; the others confirm the address */
    DIFFERS = 3,
    CALL_PERIOD_MS = 50,
};

static struct gate gate;
static int lookup_count;
static bool lookups_hang;

int __real_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                       struct addrinfo **ret);

int __wrap_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                       struct addrinfo **ret) {
    if (strcmp(host, "localhost") != 0)
        return __real_getaddrinfo(host, port, hints, ret);
    pthread_mutex_lock(&gate.lock);
    const int number = ++lookup_count;
    pthread_cond_broadcast(&gate.changed);
    while (lookups_hang)
        pthread_cond_wait(&gate.changed, &gate.lock);
    pthread_mutex_unlock(&gate.lock);
    if (number == FAILS)
        return EAI_AGAIN;
    return __real_getaddrinfo(number == DIFFERS ? "127.0.0.9" : "127.0.0.1", port, hints, ret);
}

/* c-ares 1.18 leaks a copy of the name when it resolves localhost. */
const char *__lsan_default_suppressions(void) {
    return "leak:libcares.so";
}

static void init_gate(void) {
    gate_init(&gate);
}

static void reset_lookups(bool hang) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, init_gate);
    pthread_mutex_lock(&gate.lock);
    lookup_count = 0;
    lookups_hang = hang;
    pthread_cond_broadcast(&gate.changed);
    pthread_mutex_unlock(&gate.lock);
}

/* Return a client with a stream to the server, which it knows by name. */
static struct node *connect_by_name(struct node *server) {
    struct node *client = node_start(&(struct node_options){.node = "client"});
    struct rpc_peer *peer = NULL;
    char target[32];
    node_serve(server, NULL, 0);
    snprintf(target, sizeof target, "localhost:%u", rpc_server_port(server->server));
    const struct rpc_peer_config config = {.target = target,
                                           .heartbeat_ms = 100,
                                           .silence_ms = 10 * FIXTURE_WAIT_MS,
                                           .connect_ms = FIXTURE_WAIT_MS};
    assert_int_equal(rpc_peer_open(client->rpc, &config, &peer), TC_OK);
    return client;
}

void test_a_stream_ends_only_if_its_name_has_another_address(void **state) {
    (void)state;
    reset_lookups(/* hang= */ false);
    struct node *server = node_start(&(struct node_options){.node = "server"});
    struct node *client = connect_by_name(server);
    gate_wait(&server->gate, &server->opened, 2);
    assert_true(gate_read(&gate, &lookup_count) >= DIFFERS);
    node_stop(client);
    node_stop(server);
}

static tc_err call_echo(struct node *client, const char *target) {
    struct tc_buf out = {0};
    const tc_err err = rpc_unary_wait(client->rpc, target, "/tercet.Test/Echo", TC_SLICE_EMPTY,
                                      FIXTURE_WAIT_MS, &out);
    tc_buf_deinit(&out);
    return err;
}

void test_calls_reconnect_if_their_name_has_another_address(void **state) {
    char target[32];
    (void)state;
    reset_lookups(/* hang= */ false);
    struct node *server = node_start(&(struct node_options){.node = "server"});
    struct node *client = node_start(&(struct node_options){.node = "client"});
    node_serve(server, NULL, 0);
    snprintf(target, sizeof target, "localhost:%u", rpc_server_port(server->server));
    for (int ms = 0; !node_logged(client, "has a different address"); ms += CALL_PERIOD_MS) {
        assert_true(ms < FIXTURE_WAIT_MS);
        assert_int_equal(call_echo(client, target), TC_OK);
        nanosleep(&(struct timespec){.tv_nsec = CALL_PERIOD_MS * 1000000L}, NULL);
    }
    assert_true(gate_read(&gate, &lookup_count) >= DIFFERS);
    node_stop(client);
    node_stop(server);
}

void test_a_stop_does_not_wait_for_a_lookup(void **state) {
    (void)state;
    reset_lookups(/* hang= */ true);
    struct node *server = node_start(&(struct node_options){.node = "server"});
    struct node *client = connect_by_name(server);
    gate_wait(&gate, &lookup_count, 1);
    node_stop(client);
    node_stop(server);
    reset_lookups(/* hang= */ false);
}
