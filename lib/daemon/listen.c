#include "daemon/listen.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static tc_err bad_address(struct tc_buf *ret_why, const char *address, const char *what) {
    if (ret_why)
        tc_buf_printf(ret_why, "'%s': %s", address, what);
    return TC_EINVAL;
}

/* Split HOST:PORT, and remove the brackets of an IPv6 address. */
static bool split_host_port(const char *address, char host[256], const char **ret_port) {
    const char *colon = strrchr(address, ':');
    size_t len = colon ? (size_t)(colon - address) : 0;
    bool bracketed = len > 2 && address[0] == '[' && address[len - 1] == ']';
    if (colon == NULL || len == 0 || len >= 256)
        return false;
    snprintf(host, 256, "%.*s", (int)(len - 2 * bracketed), address + bracketed);
    *ret_port = colon + 1;
    return true;
}

tc_err daemon_listen_resolve(const char *address, struct sockaddr_storage *ret_addr,
                             socklen_t *ret_len, struct tc_buf *ret_why) {
    char host[256];
    const char *port = NULL;
    struct addrinfo *found = NULL;
    const struct addrinfo hints = {.ai_family = AF_UNSPEC,
                                   .ai_socktype = SOCK_STREAM,
                                   .ai_flags = AI_PASSIVE | AI_NUMERICSERV};
    if (!split_host_port(address, host, &port))
        return bad_address(ret_why, address, "must be HOST:PORT");
    int rc = getaddrinfo(host, port, &hints, &found);
    if (rc != 0 || found == NULL)
        return bad_address(ret_why, address, gai_strerror(rc));
    /* If the name has both address families, use IPv4, which every client supports. */
    const struct addrinfo *use = found;
    for (const struct addrinfo *a = found; a; a = a->ai_next)
        if (a->ai_family == AF_INET) {
            use = a;
            break;
        }
    *ret_addr = (struct sockaddr_storage){0};
    memcpy(ret_addr, use->ai_addr, use->ai_addrlen);
    *ret_len = use->ai_addrlen;
    freeaddrinfo(found);
    return TC_OK;
}

tc_err daemon_listen_numeric(const char *address, char ret_host[64], uint16_t *ret_port,
                             struct tc_buf *ret_why) {
    struct sockaddr_storage addr;
    socklen_t len = 0;
    char port[16];
    TC_TRY(daemon_listen_resolve(address, &addr, &len, ret_why));
    if (getnameinfo((const struct sockaddr *)&addr, len, ret_host, 64, port, sizeof port,
                    NI_NUMERICHOST | NI_NUMERICSERV) != 0)
        return bad_address(ret_why, address, "unsupported address family");
    *ret_port = (uint16_t)strtoul(port, NULL, 10);
    return TC_OK;
}

bool daemon_listen_is_local(const char *address) {
    struct sockaddr_storage addr;
    socklen_t len = 0;
    if (daemon_listen_resolve(address, &addr, &len, NULL) != TC_OK)
        return false;
    if (addr.ss_family == AF_INET6)
        return IN6_IS_ADDR_LOOPBACK(&((const struct sockaddr_in6 *)&addr)->sin6_addr);
    return ntohl(((const struct sockaddr_in *)&addr)->sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
}

tc_err daemon_listen_check(const char *address, struct tc_buf *ret_why) {
    struct sockaddr_storage addr;
    socklen_t len = 0;
    TC_TRY(daemon_listen_resolve(address, &addr, &len, ret_why));
    if (addr.ss_family == AF_INET6) /* use any free port, as a daemon may be running */
        ((struct sockaddr_in6 *)&addr)->sin6_port = 0;
    else
        ((struct sockaddr_in *)&addr)->sin_port = 0;
    int fd = socket(addr.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool ok = fd >= 0 && bind(fd, (const struct sockaddr *)&addr, len) == 0;
    int cause = errno;
    if (fd >= 0)
        (void)close(fd);
    return ok ? TC_OK
              : bad_address(ret_why, address,
                            cause == EADDRNOTAVAIL ? "this machine has no such address"
                                                   : strerrordesc_np(cause));
}
