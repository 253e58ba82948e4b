#include "rpc/client/name_check_private.h"

#include "base/alloc.h"
#include "base/minmax.h"

#include <arpa/inet.h>
#include <grpc/support/alloc.h>
#include <netdb.h>
#include <stdio.h>

enum {
    FIRST_LOOKUP_MS = 1000,
    LOOKUPS_NEEDED = 9,
};

enum lookup_result {
    LOOKUP_FAILED,
    LOOKUP_MATCHES,
    LOOKUP_DIFFERS,
};

struct ip_address {
    int family;
    uint8_t bytes[sizeof(struct in6_addr)];
};

struct rpc__name_check {
    int refs; /* atomic; the owner and the timer */
    struct rpc__timer timer;
    char host[RPC_NAME_BYTES_MAX];
    struct ip_address connected;
    uint32_t lookup_count; /* those that had a result */
    uint32_t failure_count;
    uint32_t failed_at; /* atomic */
    bool is_ended;      /* atomic */
};

/* ---- addresses */

/* gRPC writes ipv4:ADDRESS:PORT or ipv6:[ADDRESS]:PORT, and may percent-encode the brackets. */
static bool parse_peer(const char *peer, struct ip_address *ret) {
    char text[INET6_ADDRSTRLEN];
    if (sscanf(peer, "ipv4:%15[0-9.]", text) == 1)
        ret->family = AF_INET;
    else if (sscanf(peer, "ipv6:[%45[0-9a-f:.]", text) == 1 ||
             sscanf(peer, "ipv6:%%5B%45[0-9a-f:.]", text) == 1)
        ret->family = AF_INET6;
    else
        return false;
    return inet_pton(ret->family, text, ret->bytes) == 1;
}

static bool find_peer(grpc_call *call, struct ip_address *ret) {
    char *peer = grpc_call_get_peer(call);
    const bool found = peer != NULL && parse_peer(peer, ret);
    gpr_free(peer);
    return found;
}

static bool is_same_address(const struct addrinfo *found, const struct ip_address *address) {
    const struct sockaddr_in *v4 = (const void *)found->ai_addr;
    const struct sockaddr_in6 *v6 = (const void *)found->ai_addr;
    return address->family == AF_INET
               ? memcmp(&v4->sin_addr, address->bytes, sizeof v4->sin_addr) == 0
               : memcmp(&v6->sin6_addr, address->bytes, sizeof v6->sin6_addr) == 0;
}

/* Only one family is looked up, because gRPC's resolver may know of addresses in the other one that
 * the C library does not, as for localhost. */
static enum lookup_result look_up(const char *host, const struct ip_address *address) {
    const struct addrinfo hints = {.ai_family = address->family, .ai_socktype = SOCK_STREAM};
    struct addrinfo *list = NULL;
    if (getaddrinfo(host, NULL, &hints, &list) != 0)
        return LOOKUP_FAILED;
    const struct addrinfo *found = list;
    while (found != NULL && !is_same_address(found, address))
        found = found->ai_next;
    const enum lookup_result result = found ? LOOKUP_MATCHES : LOOKUP_DIFFERS;
    freeaddrinfo(list);
    return result;
}

/* ---- the check */

/* A lookup cannot be canceled, and takes many seconds if DNS is down. The thread therefore lasts as
 * long as the process, so that no stop waits for it. */
static struct rpc__timers lookups;

static void start_lookups(void) {
    rpc__timers_start(&lookups, "rpc-lookup");
}

static void unref_check(struct rpc__name_check *c) {
    if (__atomic_fetch_sub(&c->refs, 1, __ATOMIC_ACQ_REL) == 1)
        free(c);
}

static uint64_t next_lookup_ns(const struct rpc__name_check *c) {
    const uint64_t doublings = min_u64(c->lookup_count + c->failure_count, LOOKUPS_NEEDED - 1);
    return rpc__now_ns() + (FIRST_LOOKUP_MS * UINT64_C(1000000) << doublings);
}

static uint64_t on_timer(struct rpc__timer *t, uint64_t now_ns) {
    struct rpc__name_check *c = TC_CONTAINER(t, struct rpc__name_check, timer);
    (void)now_ns;
    if (__atomic_load_n(&c->is_ended, __ATOMIC_RELAXED))
        return 0;
    const enum lookup_result result = look_up(c->host, &c->connected);
    if (result == LOOKUP_FAILED)
        c->failure_count++;
    else
        c->lookup_count++;
    if (result == LOOKUP_DIFFERS) {
        __atomic_store_n(&c->failed_at, c->lookup_count, __ATOMIC_RELAXED);
        return 0;
    }
    return c->lookup_count >= LOOKUPS_NEEDED ? 0 : next_lookup_ns(c);
}

static void forget_timer(struct rpc__timer *t) {
    unref_check(TC_CONTAINER(t, struct rpc__name_check, timer));
}

struct rpc__name_check *rpc__name_check_start(const char *target, grpc_call *call,
                                              uint32_t lookup_count) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    struct ip_address connected = {0};
    if (!rpc__target_has_name(target) || lookup_count >= LOOKUPS_NEEDED ||
        !find_peer(call, &connected))
        return NULL;
    pthread_once(&once, start_lookups);
    struct rpc__name_check *c = tc_calloc(1, sizeof *c);
    *c = (struct rpc__name_check){.refs = 2,
                                  .timer = {.fn = on_timer, .forget = forget_timer},
                                  .connected = connected,
                                  .lookup_count = lookup_count};
    snprintf(c->host, sizeof c->host, "%.*s", (int)(strrchr(target, ':') - target), target);
    rpc__timer_add(&lookups, &c->timer, next_lookup_ns(c));
    return c;
}

uint32_t rpc__name_check_failed_at(const struct rpc__name_check *check) {
    return check ? __atomic_load_n(&check->failed_at, __ATOMIC_RELAXED) : 0;
}

void rpc__name_check_end(struct rpc__name_check *check) {
    if (check == NULL)
        return;
    __atomic_store_n(&check->is_ended, true, __ATOMIC_RELAXED);
    rpc__timer_sooner(&lookups, &check->timer, 0);
    unref_check(check);
}
