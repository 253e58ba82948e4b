/* The client's address and scheme, with and without trusted proxies. */
#include "base/buf.h"
#include "http/server/http_peer.h"

#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define FOR(list)   "X-Forwarded-For: " list "\r\n"
#define PROTO(list) "X-Forwarded-Proto: " list "\r\n"
#define PROXY       "::ffff:10.1.0.1"

static void only_proxies_are_believed(void **state) {
    static const struct {
        const char *sender, *headers, *address;
        bool is_secure;
    } cases[] = {
        {"::ffff:10.128.0.1", FOR("192.0.2.1") PROTO("https"), "10.128.0.1", false},
        {PROXY, "", "10.1.0.1", false},
        {PROXY, FOR("192.0.2.1") PROTO("HTTPS"), "192.0.2.1", true},
        {PROXY, FOR("10.0.0.9, 192.0.2.1") PROTO("https, http"), "192.0.2.1", false},
        {PROXY, FOR("192.0.2.9") FOR("192.0.2.1:4711"), "192.0.2.1", false},
        {PROXY, FOR("192.0.2.1") FOR("fd00::1,10.0.0.2") PROTO("https"), "192.0.2.1", true},
        {"fd00::1", FOR("[2001:db8::1]:80"), "2001:db8::1", false},
        {"fd00::2", FOR("192.0.2.1"), "fd00::2", false},
        {PROXY, FOR("192.0.2.1, unknown"), "", false},
    };
    struct http_proxies proxies;
    (void)state;
    assert_true(http_proxies_parse(TC_SLICE_LIT("10.0.0.0/9, fd00::1"), &proxies));
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct tc_buf text = {0};
        struct http_head head;
        struct in6_addr sender;
        tc_buf_printf(&text, "GET / HTTP/1.1\r\nHost: a\r\n%s\r\n", cases[i].headers);
        assert_int_equal(http_head_parse(tc_buf_slice(&text), &head), 0);
        assert_int_equal(inet_pton(AF_INET6, cases[i].sender, &sender), 1);
        struct http_peer peer = http_peer_of(&proxies, &head, sender, /* has_tls= */ false);
        assert_string_equal(peer.address, cases[i].address);
        assert_int_equal(peer.is_secure, cases[i].is_secure);
        assert_true(http_peer_of(NULL, &head, sender, /* has_tls= */ true).is_secure);
        tc_buf_deinit(&text);
    }
}

static void invalid_lists_are_rejected(void **state) {
    static const char *const lists[] = {"proxy",         "10.0.0.0/", "10.0.0.0/33", "::/129",
                                        "::/4294967296", "::1,,::2",  "/8"};
    struct http_proxies proxies;
    (void)state;
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
        assert_false(http_proxies_parse(tc_slice_str(lists[i]), &proxies));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_proxies_are_believed),
        cmocka_unit_test(invalid_lists_are_rejected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
