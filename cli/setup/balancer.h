/* The addresses of a cluster's load balancer: the list HOST[:PORT],... of `tercet init`. */
#ifndef TC_CLI_SETUP_BALANCER_H
#define TC_CLI_SETUP_BALANCER_H

#include <stddef.h>

enum {
    BALANCER_ADDRESSES_MAX = 16,
    BALANCER_DEFAULT_PORT = 443,
};

struct balancer {
    size_t count; /* 0 if the cluster has no load balancer */
    struct balancer_address {
        char host[254]; /* a DNS name, or an IP address without brackets */
        unsigned port;
    } addresses[BALANCER_ADDRESSES_MAX];
};

/* Parse a list, which may be empty. IPv6 addresses must be in brackets. */
bool balancer_parse(const char *list, struct balancer *ret_balancer);

#endif
