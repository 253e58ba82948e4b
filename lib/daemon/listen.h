/* Converts the HOST:PORT of a listen option into a socket address. */
#ifndef TC_DAEMON_LISTEN_H
#define TC_DAEMON_LISTEN_H

#include "base/buf.h"
#include "base/err.h"

#include <sys/socket.h>

/* Resolve the host, which is a name, an IPv4 address or an IPv6 address in brackets. May block on a
 * DNS query.
 * Errors: TC_EINVAL; a one-line reason is appended to ret_why, which may be NULL. */
TC_MUST_USE tc_err daemon_listen_resolve(const char *address, struct sockaddr_storage *ret_addr,
                                         socklen_t *ret_len, struct tc_buf *ret_why);
/* Like daemon_listen_resolve, but return a numeric host and the port. */
TC_MUST_USE tc_err daemon_listen_numeric(const char *address, char ret_host[64], uint16_t *ret_port,
                                         struct tc_buf *ret_why);
/* Return true if the address is a loopback address. */
bool daemon_listen_is_local(const char *address);
/* Check that the address belongs to this machine. A port that is in use is not an error. */
TC_MUST_USE tc_err daemon_listen_check(const char *address, struct tc_buf *ret_why);

#endif
