/* The client of a request: its IP address, and whether it used TLS.
 *
 * Both describe the socket, unless the socket's peer is a trusted proxy. Then they are taken from
 * X-Forwarded-For and X-Forwarded-Proto. Anyone can send these headers, so only the entries that
 * trusted proxies have appended count. */
#ifndef TC_HTTP_SERVER_HTTP_PEER_H
#define TC_HTTP_SERVER_HTTP_PEER_H

#include "http/server/http_parser.h"

#include <netinet/in.h>

enum {
    HTTP_PROXY_COUNT_MAX = 64,
};

struct http_request;

/* IPv4 addresses are stored in their IPv6-mapped form. */
struct http_proxies {
    struct http_network {
        struct in6_addr address;
        unsigned bits;
    } networks[HTTP_PROXY_COUNT_MAX];
    size_t count;
};

struct http_peer {
    char address[INET6_ADDRSTRLEN]; /* empty if a proxy has reported an invalid address */
    bool is_secure;
};

/* Parse a comma-separated list of addresses and CIDR blocks. Returns false if it is invalid. */
bool http_proxies_parse(struct tc_slice text, struct http_proxies *ret_proxies);

/* Return the client of a request that arrived from `sender`. If `proxies` is NULL, `head` is not
 * used. The function is pure. */
struct http_peer http_peer_of(const struct http_proxies *proxies, const struct http_head *head,
                              struct in6_addr sender, bool has_tls);
/* Return the client of a request that is in progress. Any thread may call this. */
struct http_peer http_request_peer(const struct http_request *r);

#endif
