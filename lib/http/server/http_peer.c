#include "http/server/http_peer.h"

#include "base/bytes.h"
#include "http/server/http_private.h"

#include <arpa/inet.h>

enum {
    ADDRESS_BITS = 128,
    MAPPED_PREFIX_BYTES = 12,
};

static struct in6_addr mapped(struct in_addr v4) {
    struct in6_addr address = {.s6_addr = {[10] = 0xff, [11] = 0xff}};
    memcpy(address.s6_addr + MAPPED_PREFIX_BYTES, &v4, sizeof v4);
    return address;
}

struct in6_addr http__address_of(const union http__socket_address *socket) {
    return socket->any.sa_family == AF_INET ? mapped(socket->v4.sin_addr) : socket->v6.sin6_addr;
}

static bool parse_address(struct tc_slice text, struct in6_addr *ret_address) {
    char string[INET6_ADDRSTRLEN] = {0};
    struct in_addr v4;
    if (text.len == 0 || text.len >= sizeof string || tc_slice_has_byte(text, '\0'))
        return false;
    memcpy(string, text.data, text.len);
    if (inet_pton(AF_INET, string, &v4) != 1)
        return inet_pton(AF_INET6, string, ret_address) == 1;
    *ret_address = mapped(v4);
    return true;
}

static bool parse_network(struct tc_slice text, struct http_network *ret_network) {
    struct tc_slice digits = text, address = tc_slice_cut(&digits, '/');
    unsigned bits = 0;
    for (size_t i = 0; i < digits.len; i++) {
        if (digits.data[i] < '0' || digits.data[i] > '9' || bits > ADDRESS_BITS)
            return false;
        bits = bits * 10 + (unsigned)(digits.data[i] - '0');
    }
    bits += tc_slice_has_byte(address, ':') ? 0 : 8 * MAPPED_PREFIX_BYTES;
    ret_network->bits = digits.len > 0 ? bits : ADDRESS_BITS;
    return tc_slice_has_byte(text, '/') == (digits.len > 0) && bits <= ADDRESS_BITS &&
           parse_address(address, &ret_network->address);
}

bool http_proxies_parse(struct tc_slice text, struct http_proxies *ret_proxies) {
    ret_proxies->count = 0;
    while (text.len > 0)
        if (ret_proxies->count == HTTP_PROXY_COUNT_MAX ||
            !parse_network(http_trim_blanks(tc_slice_cut(&text, ',')),
                           &ret_proxies->networks[ret_proxies->count++]))
            return false;
    return true;
}

static bool is_proxy(const struct http_proxies *proxies, const struct in6_addr *address) {
    for (size_t i = 0; proxies && i < proxies->count; i++) {
        const uint8_t *a = address->s6_addr, *b = proxies->networks[i].address.s6_addr;
        unsigned bytes = proxies->networks[i].bits / 8, rest = proxies->networks[i].bits % 8;
        if (memcmp(a, b, bytes) == 0 && (rest == 0 || (a[bytes] ^ b[bytes]) >> (8 - rest) == 0))
            return true;
    }
    return false;
}

/* Reads a list backwards. The list may be spread over several headers with the same name. */
struct list_reader {
    const struct http_head *head;
    struct tc_slice name;
    size_t headers_read;
    struct tc_slice rest;
};

static bool previous_entry(struct list_reader *r, struct tc_slice *ret_entry) {
    while (r->rest.len == 0 && r->headers_read < r->head->header_count) {
        const struct http_header *h = &r->head->headers[r->head->header_count - ++r->headers_read];
        if (tc_ascii_eq(h->name, r->name))
            r->rest = h->value;
    }
    if (r->rest.len == 0)
        return false;
    size_t start = r->rest.len;
    while (start > 0 && r->rest.data[start - 1] != ',')
        start--;
    *ret_entry = http_trim_blanks(tc_slice_from(r->rest, start));
    r->rest.len = start > 0 ? start - 1 : 0;
    return true;
}

/* Some load balancers add the client's port, as in 192.0.2.1:80 or [2001:db8::1]:80. */
static bool parse_entry(struct tc_slice entry, struct in6_addr *ret_address) {
    if (parse_address(entry, ret_address))
        return true;
    bool has_brackets = tc_slice_has_prefix(entry, TC_SLICE_LIT("["));
    entry = tc_slice_from(entry, has_brackets);
    return parse_address(tc_slice_cut(&entry, has_brackets ? ']' : ':'), ret_address);
}

struct http_peer http_peer_of(const struct http_proxies *proxies, const struct http_head *head,
                              struct in6_addr sender, bool has_tls) {
    struct list_reader schemes = {.head = head, .name = TC_SLICE_LIT("x-forwarded-proto")};
    struct list_reader senders = {.head = head, .name = TC_SLICE_LIT("x-forwarded-for")};
    struct http_peer peer = {.is_secure = has_tls};
    struct tc_slice entry;
    while (is_proxy(proxies, &sender)) {
        if (previous_entry(&schemes, &entry))
            peer.is_secure = tc_ascii_eq(entry, TC_SLICE_LIT("https"));
        if (!previous_entry(&senders, &entry))
            break;
        if (!parse_entry(entry, &sender))
            return peer;
    }
    bool is_v4 = IN6_IS_ADDR_V4MAPPED(&sender);
    (void)inet_ntop(is_v4 ? AF_INET : AF_INET6, sender.s6_addr + (is_v4 ? MAPPED_PREFIX_BYTES : 0),
                    peer.address, sizeof peer.address);
    return peer;
}
