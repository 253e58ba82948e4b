#include "balancer.h"

#include <arpa/inet.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS       "0123456789"
#define HOST_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" DIGITS ".-_"

static bool is_host(const char *host, bool is_ipv6) {
    struct in6_addr address;
    if (is_ipv6 || strspn(host, DIGITS ".") == strlen(host))
        return inet_pton(is_ipv6 ? AF_INET6 : AF_INET, host, &address) == 1;
    return host[0] != '.' && host[strlen(host) - 1] != '.' && strstr(host, "..") == NULL;
}

/* Return the text after the address, or NULL if the address is invalid. */
static const char *parse_address(const char *text, struct balancer_address *ret) {
    const bool is_ipv6 = text[0] == '[';
    text += is_ipv6;
    const size_t len = strspn(text, is_ipv6 ? HOST_LETTERS ":" : HOST_LETTERS);
    if (len >= sizeof ret->host || (is_ipv6 && text[len] != ']'))
        return NULL;
    snprintf(ret->host, sizeof ret->host, "%.*s", (int)len, text);
    text += len + is_ipv6;
    unsigned long port = BALANCER_DEFAULT_PORT;
    if (text[0] == ':') {
        port = strtoul(text + 1, NULL, 10);
        text += 1 + strspn(text + 1, DIGITS);
    }
    ret->port = (unsigned)port;
    return is_host(ret->host, is_ipv6) && port > 0 && port <= UINT16_MAX ? text : NULL;
}

bool balancer_parse(const char *list, struct balancer *ret_balancer) {
    struct balancer b = {0};
    while (list[0] != '\0') {
        if (b.count == BALANCER_ADDRESSES_MAX || (b.count > 0 && list[0] != ','))
            return false;
        list = parse_address(list + (b.count > 0), &b.addresses[b.count]);
        if (list == NULL)
            return false;
        b.count++;
    }
    *ret_balancer = b;
    return true;
}
