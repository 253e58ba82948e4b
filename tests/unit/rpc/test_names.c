/* The check of a host name. Only the check uses the wrapped getaddrinfo; gRPC has its own resolver.
 */
#include "fixture.h"

#include <netdb.h>
#include <stdio.h>
#include <string.h>

static struct node *server;
static int lookup_count, opened_at_mismatch; /* guarded by the server's gate */

int __real_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                       struct addrinfo **ret);

/* The first lookup fails, the second confirms the address, and the third has a different one. */
int __wrap_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                       struct addrinfo **ret) {
    if (server == NULL || strcmp(host, "localhost") != 0)
        return __real_getaddrinfo(host, port, hints, ret);
    pthread_mutex_lock(&server->gate.lock);
    const int number = ++lookup_count;
    if (number == 3)
        opened_at_mismatch = server->opened;
    pthread_mutex_unlock(&server->gate.lock);
    return number == 1
               ? EAI_AGAIN
               : __real_getaddrinfo(number == 3 ? "127.0.0.9" : "127.0.0.1", port, hints, ret);
}

void test_a_stream_ends_only_if_its_name_has_another_address(void **state) {
    (void)state;
    server = node_start(&(struct node_options){.node = "server"});
    struct node *client = node_start(&(struct node_options){.node = "client"});
    node_serve(server, NULL, 0);
    char target[32];
    snprintf(target, sizeof target, "localhost:%u", rpc_server_port(server->server));
    struct rpc_peer *peer = NULL;
    const struct rpc_peer_config config = {.target = target,
                                           .heartbeat_ms = 100,
                                           .silence_ms = 10 * FIXTURE_WAIT_MS,
                                           .connect_ms = FIXTURE_WAIT_MS};
    assert_int_equal(rpc_peer_open(client->rpc, &config, &peer), TC_OK);
    gate_wait(&server->gate, &server->opened, 2);
    assert_int_equal(gate_read(&server->gate, &opened_at_mismatch), 1);
    node_stop(client);
    node_stop(server);
    server = NULL;
}
