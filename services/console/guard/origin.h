/* Checks that keep other web sites away from the console. The module is pure. */
#ifndef TC_CONSOLE_GUARD_ORIGIN_H
#define TC_CONSOLE_GUARD_ORIGIN_H

#include "http/server/http_parser.h"

struct origin_authority {
    struct tc_slice host; /* an IPv6 address keeps its brackets */
    struct tc_slice port; /* up to five digits; may be empty */
};

/* Parse HOST or HOST:PORT. */
bool origin_parse_authority(struct tc_slice text, struct origin_authority *ret_authority);
/* Return true if `hosts` is a comma-separated list of hosts without ports, or is empty. */
bool origin_hosts_valid(struct tc_slice hosts);
/* Return true if the Host header names loopback or one of `hosts`. This defeats DNS rebinding. Any
 * port is accepted, because tunnels and containers change it. */
bool origin_host_allowed(const struct http_head *head, struct tc_slice hosts);
/* Return false if a browser reports that a page of another origin has sent the request. */
bool origin_is_same(const struct http_head *head);

#endif
