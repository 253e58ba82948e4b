#include "rpc/region.h"
#include "rpc/rpc_private.h"

#include <grpc/grpc_security.h>
#include <stdio.h>
#include <stdlib.h>

/* gRPC channel and server arguments. They limit the message size, keep two servers from silently
 * sharing a port, ignore proxy settings in the environment, disable gRPC's own retries, and never
 * treat pings as abuse. Dead peers are detected by Tercet's own heartbeats (peer.c, conn.c).
 *
 * A handshake gets far more time than a request waits for it. On a machine that is short of CPU,
 * abandoning a TLS handshake and starting another only adds work, and none of them finishes. An
 * unreachable host still fails early, because UNACKNOWLEDGED_MS also applies to the TCP connect.
 * Nothing waits for gRPC's own reconnection: peer.c and unary.c replace a channel that has failed.
 *
 * A canceled call ends only when its current write does. If nothing is acknowledged (a link that is
 * cut in one direction is enough), that write waits for TCP's exponential backoff: a stream
 * abandoned after 3 s was measured to end 13 s later, long after the link had recovered. The kernel
 * is therefore told to close a connection whose data stays unacknowledged for the peer timeout.
 * gRPC sets that socket option only together with its own keepalive, so the keepalive is enabled
 * with a long interval.
 *
 * Channelz and the compression filters are disabled, because they are unused and add to the cost of
 * every message. The "minimal stack" option is not used, because it also removes the filter that
 * limits received messages. The bandwidth probe stays enabled: its pings become rare while the
 * bandwidth is stable, and without it a stream between distant zones carries only 64 KB per round
 * trip. Loopback connections have no delay to make up for, so they do without the probe, except
 * between regions, where a loopback address is usually one end of a tunnel.
 */

enum {
    ARGS_MAX = 16,
    UNACKNOWLEDGED_MS = 3000, /* the default silence_ms of a peer */
    KEEPALIVE_MS = 3600 * 1000,
    REGION_IDLE_MS = 60000, /* closes the connections that a cut link has left half open */
};

struct args {
    grpc_arg items[ARGS_MAX];
    size_t count;
};

static void add_int(struct args *a, const char *key, int value) {
    TC_ASSERT(a->count < ARGS_MAX);
    a->items[a->count++] =
        (grpc_arg){.type = GRPC_ARG_INTEGER, .key = (char *)(uintptr_t)key, .value.integer = value};
}

static void add_text(struct args *a, const char *key, const char *value) {
    TC_ASSERT(a->count < ARGS_MAX);
    a->items[a->count++] = (grpc_arg){.type = GRPC_ARG_STRING,
                                      .key = (char *)(uintptr_t)key,
                                      .value.string = (char *)(uintptr_t)value};
}

static bool is_ipv4(const char *address) {
    return address[strspn(address, "0123456789.")] == ':';
}

static void add_common(struct args *a, const struct rpc *rpc, const char *address) {
    if (rpc->region[0] == '\0' && is_ipv4(address) && strncmp(address, "127.", 4) == 0)
        add_int(a, GRPC_ARG_HTTP2_BDP_PROBE, 0);
    add_int(a, GRPC_ARG_MAX_RECEIVE_MESSAGE_LENGTH, RPC_MESSAGE_BYTES_MAX);
    add_int(a, GRPC_ARG_MAX_SEND_MESSAGE_LENGTH, RPC_MESSAGE_BYTES_MAX);
    add_int(a, GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
    add_int(a, GRPC_ARG_ENABLE_CHANNELZ, 0);
    add_int(a, GRPC_ARG_ENABLE_PER_MESSAGE_COMPRESSION, 0);
    add_int(a, GRPC_ARG_ENABLE_PER_MESSAGE_DECOMPRESSION, 0);
}

bool rpc__target_ok(const char *target) {
    const char *colon = target ? strrchr(target, ':') : NULL;
    if (colon == NULL || colon == target || strlen(target) >= RPC_NAME_BYTES_MAX)
        return false;
    char *end = NULL;
    unsigned long port = strtoul(colon + 1, &end, 10);
    return colon[1] >= '0' && colon[1] <= '9' && *end == '\0' && port <= 65535;
}

bool rpc__target_has_name(const char *target) {
    return !is_ipv4(target) && target[0] != '[';
}

/* Add an explicit scheme, so that gRPC does not guess the resolver. */
static void format_target(const char *target, char *to, size_t to_bytes) {
    snprintf(to, to_bytes, "%s%s", is_ipv4(target) ? "ipv4:" : "dns:///", target);
}

/* Takes ownership of `creds`. */
static grpc_channel *create_channel(const struct rpc *rpc, const char *target,
                                    const char *server_name, grpc_channel_credentials *creds) {
    struct args a = {0};
    add_common(&a, rpc, target);
    /* Despite its name, gRPC uses this argument as the timeout of a connection attempt. */
    add_int(&a, GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, RPC__HANDSHAKE_TIMEOUT_MS);
    add_int(&a, GRPC_ARG_KEEPALIVE_TIME_MS, KEEPALIVE_MS);
    add_int(&a, GRPC_ARG_KEEPALIVE_TIMEOUT_MS, UNACKNOWLEDGED_MS);
    add_int(&a, GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    add_int(&a, GRPC_ARG_ENABLE_RETRIES, 0);
    add_int(&a, GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    if (server_name[0] != '\0')
        add_text(&a, GRPC_SSL_TARGET_NAME_OVERRIDE_ARG, server_name);
    char full[RPC_NAME_BYTES_MAX + 16];
    format_target(target, full, sizeof full);
    grpc_channel_args args = {.num_args = a.count, .args = a.items};
    grpc_channel *channel = grpc_channel_create(full, creds, &args);
    grpc_channel_credentials_release(creds);
    TC_ASSERT(channel != NULL);
    return channel;
}

grpc_channel *rpc__channel_new(struct rpc *rpc, const char *target) {
    return create_channel(rpc, target, rpc->server_name, rpc__client_creds(rpc));
}

grpc_channel *rpc__region_channel_new(struct rpc *rpc, const char *region, const char *target) {
    char server_name[RPC_NAME_BYTES_MAX + sizeof RPC_REGION_DNS_SUFFIX];
    grpc_channel_credentials *creds = rpc__region_creds(rpc, region);
    snprintf(server_name, sizeof server_name, "%s" RPC_REGION_DNS_SUFFIX, region);
    return creds ? create_channel(rpc, target, server_name, creds) : NULL;
}

grpc_server *rpc__server_new(const struct rpc *rpc, const char *listen, uint32_t streams_max) {
    struct args a = {0};
    add_common(&a, rpc, listen);
    add_int(&a, GRPC_ARG_ALLOW_REUSEPORT, 0);
    add_int(&a, GRPC_ARG_MAX_CONCURRENT_STREAMS, (int)streams_max);
    add_int(&a, GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, 100);
    add_int(&a, GRPC_ARG_HTTP2_MAX_PING_STRIKES, 0);
    add_int(&a, GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
    if (rpc->region[0] != '\0') {
        add_int(&a, GRPC_ARG_MAX_CONNECTION_IDLE_MS, REGION_IDLE_MS);
        add_int(&a, GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS, RPC__HANDSHAKE_TIMEOUT_MS);
    }
    grpc_channel_args args = {.num_args = a.count, .args = a.items};
    return grpc_server_create(&args, NULL);
}

int rpc__server_bind(struct rpc__tls_served *served, grpc_server *server, const char *listen) {
    grpc_server_credentials *creds = rpc__server_creds(served);
    if (creds == NULL)
        return 0;
    int port = grpc_server_add_http2_port(server, listen, creds);
    grpc_server_credentials_release(creds);
    return port;
}
