#include "daemon/discovery.h"

#include "base/sort.h"

#include <netdb.h>
#include <stdio.h>

const char *daemon_discovery_name(const char *entry) {
    size_t len = strlen(DAEMON_DISCOVERY_PREFIX);
    return strncmp(entry, DAEMON_DISCOVERY_PREFIX, len) == 0 ? entry + len : NULL;
}

static int compare_addresses(const void *a, const void *b) {
    return strcmp(a, b);
}

static bool has_address(const struct daemon_discovered *found, const char *address) {
    for (size_t i = 0; i < found->count; i++)
        if (strcmp(found->addresses[i], address) == 0)
            return true;
    return false;
}

static tc_err add_family(const struct addrinfo *list, int family, struct daemon_discovered *found) {
    for (const struct addrinfo *a = list; a; a = a->ai_next) {
        char host[62], port[6], address[DAEMON_DISCOVERY_ADDRESS_BYTES];
        if (a->ai_family != family ||
            getnameinfo(a->ai_addr, a->ai_addrlen, host, sizeof host, port, sizeof port,
                        NI_NUMERICHOST | NI_NUMERICSERV) != 0)
            continue;
        snprintf(address, sizeof address, family == AF_INET ? "%s:%s" : "[%s]:%s", host, port);
        if (has_address(found, address))
            continue;
        if (found->count == DAEMON_ADDRS_MAX)
            return TC_ELIMIT;
        memcpy(found->addresses[found->count++], address, sizeof address);
    }
    return TC_OK;
}

static tc_err fail_with_reason(tc_err err, const char *why, struct tc_buf *ret_why) {
    if (ret_why)
        tc_buf_append_str(ret_why, why);
    return err;
}

tc_err daemon_discovery_resolve(const char *name, struct daemon_discovered *ret_found,
                                struct tc_buf *ret_why) {
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    const char *colon = strrchr(name, ':');
    struct addrinfo *list = NULL;
    struct daemon_discovered found = {0};
    char host[256];
    if (colon == NULL || (size_t)(colon - name) >= sizeof host)
        return fail_with_reason(TC_ENOTFOUND, "it is not NAME:PORT", ret_why);
    snprintf(host, sizeof host, "%.*s", (int)(colon - name), name);
    int rc = getaddrinfo(host, colon + 1, &hints, &list);
    if (rc != 0)
        return fail_with_reason(TC_ENOTFOUND, gai_strerror(rc), ret_why);
    tc_err err = add_family(list, AF_INET, &found);
    if (found.count == 0)
        err = add_family(list, AF_INET6, &found);
    freeaddrinfo(list);
    if (err != TC_OK)
        return fail_with_reason(err, "it has too many addresses", ret_why);
    if (found.count == 0)
        return fail_with_reason(TC_ENOTFOUND, "it has no IP address", ret_why);
    tc_sort(found.addresses, found.count, sizeof found.addresses[0], compare_addresses);
    *ret_found = found;
    return TC_OK;
}
