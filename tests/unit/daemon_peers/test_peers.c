#include "daemon/discovery.h"
#include "daemon/rpc/peers.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sched.h>
#include <stdlib.h>

/* ---- a fake DNS server: every name resolves to 127.0.0.N for each bit N of `hosts` */

static unsigned hosts;        /* atomic */
static unsigned lookup_count; /* atomic */

struct record {
    struct addrinfo info;
    struct sockaddr_in address;
};

int __wrap_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                       struct addrinfo **ret_list) {
    (void)host, (void)hints;
    unsigned now = __atomic_load_n(&hosts, __ATOMIC_SEQ_CST);
    *ret_list = NULL;
    for (uint32_t n = 1; n < 8; n++) {
        if (!(now & 1U << n))
            continue;
        struct record *r = calloc(1, sizeof *r);
        r->address = (struct sockaddr_in){.sin_family = AF_INET,
                                          .sin_port = htons((uint16_t)strtoul(port, NULL, 10)),
                                          .sin_addr.s_addr = htonl(0x7f000000U + n)};
        r->info = (struct addrinfo){.ai_family = AF_INET,
                                    .ai_addr = (struct sockaddr *)&r->address,
                                    .ai_addrlen = sizeof r->address,
                                    .ai_next = *ret_list};
        *ret_list = &r->info;
    }
    __atomic_add_fetch(&lookup_count, 1, __ATOMIC_SEQ_CST);
    return *ret_list ? 0 : EAI_AGAIN;
}

void __wrap_freeaddrinfo(struct addrinfo *list) {
    for (struct addrinfo *next; list; list = next) {
        next = list->ai_next;
        free(list);
    }
}

/* Returns when a lookup that began after the change has been applied. */
static void publish(unsigned bits) {
    __atomic_store_n(&hosts, bits, __ATOMIC_SEQ_CST);
    unsigned until = __atomic_load_n(&lookup_count, __ATOMIC_SEQ_CST) + 3;
    while (__atomic_load_n(&lookup_count, __ATOMIC_SEQ_CST) < until)
        sched_yield();
}

/* ---- tests */

static void expect_targets(struct daemon_peers *p, const char *expected) {
    struct tc_buf text = {0};
    const struct daemon_peer_list *list = daemon_peers_acquire(p);
    for (size_t i = 0; i < list->count; i++)
        tc_buf_printf(&text, "%s%s", i ? " " : "", list->targets[i]);
    daemon_peers_release(p);
    tc_buf_append_u8(&text, 0);
    assert_string_equal((const char *)text.data, expected);
    tc_buf_deinit(&text);
}

static struct rpc_peer *stream_to(struct daemon_peers *p, const char *target) {
    struct rpc_peer *peer = daemon_peer_list_find(daemon_peers_acquire(p), target);
    daemon_peers_release(p);
    return peer;
}

/* Port 0 cannot be connected to, so the streams reach no other program. */
static void test_list_follows_the_name(void **state) {
    (void)state;
    const struct rpc_config identity = {.self = {"test", "router", "router-a", "a"}};
    const struct daemon_addrs entries = {2, {"127.0.0.1:0", "dns+memds:0"}};
    struct daemon_peers_config config = {.entries = &entries, .interval_ms = 1};
    struct daemon_peers *p = NULL;
    assert_int_equal(rpc_start(&identity, &config.rpc), TC_OK);
    assert_int_equal(daemon_peers_open(&config, &p), TC_OK);
    publish(0);
    expect_targets(p, "127.0.0.1:0");

    publish(1 << 3);
    expect_targets(p, "127.0.0.1:0 127.0.0.3:0");
    struct rpc_peer *third = stream_to(p, "127.0.0.3:0");

    publish(1 << 1 | 1 << 2 | 1 << 3 | 1 << 4); /* one of them is the plain entry */
    expect_targets(p, "127.0.0.1:0 127.0.0.2:0 127.0.0.3:0 127.0.0.4:0");
    assert_ptr_equal(stream_to(p, "127.0.0.3:0"), third);

    publish(0); /* the name server fails */
    expect_targets(p, "127.0.0.1:0 127.0.0.2:0 127.0.0.3:0 127.0.0.4:0");

    publish(1 << 4);
    expect_targets(p, "127.0.0.1:0 127.0.0.4:0");
    daemon_peers_close(p);
    rpc_stop(config.rpc);
}

#define LIST_OPTIONS(X)                                                                            \
    X(ADDRS, listen, "", 0, 1, "host:port", "plain")                                               \
    X(ADDRS, memds, "", 0, 2, "[dns+]host:port,...", "discovered")

DAEMON_OPTIONS(list_options, "Lists", LIST_OPTIONS)

static tc_err parse(const char *argument) {
    char program[] = "test", *argv[] = {program, (char *)(uintptr_t)argument, NULL};
    struct daemon_options parser = {0};
    struct list_options values;
    daemon_options_add(&parser, list_options_table(), &values);
    tc_err err = daemon_options_parse(&parser, 2, argv, NULL, NULL);
    daemon_options_deinit(&parser);
    return err;
}

static void test_only_some_options_accept_discovery(void **state) {
    (void)state;
    assert_int_equal(parse("--memds=dns+memds:7000,other:7000"), TC_OK);
    assert_int_equal(parse("--memds=dns+:7000"), TC_EINVAL);
    assert_int_equal(parse("--memds=dns+memds"), TC_EINVAL);
    assert_int_equal(parse("--listen=dns+memds:7000"), TC_EINVAL);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_list_follows_the_name),
        cmocka_unit_test(test_only_some_options_accept_discovery),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
