/* discovery: address list entries that stand for every instance of a service.
 *
 * "dns+NAME:PORT" stands for all the addresses that NAME resolves to. Docker Compose and headless
 * Kubernetes services publish their instances in this way. A plain "NAME:PORT" stands for any one
 * of those addresses. An option accepts "dns+" entries if the `unit` column of its table row
 * (options.h) begins with DAEMON_DISCOVERY_UNIT.
 */
#ifndef TC_DAEMON_DISCOVERY_H
#define TC_DAEMON_DISCOVERY_H

#include "daemon/options.h"

#define DAEMON_DISCOVERY_PREFIX "dns+"
#define DAEMON_DISCOVERY_UNIT   "[dns+]"

enum {
    DAEMON_DISCOVERY_ADDRESS_BYTES = 72,
};

struct daemon_discovered {
    size_t count;
    char addresses[DAEMON_ADDRS_MAX][DAEMON_DISCOVERY_ADDRESS_BYTES]; /* IP:PORT, sorted */
};

/* The NAME:PORT of a "dns+" entry, as a pointer into it; NULL for a plain entry. */
const char *daemon_discovery_name(const char *entry);
/* Resolve NAME:PORT. A name with both IPv4 and IPv6 addresses yields only its IPv4 addresses, so
 * that no instance is listed twice. Blocks while the name server is queried. One line is appended
 * to ret_why (which may be NULL) on failure.
 *   Errors   TC_ENOTFOUND  the name has no address, or the name server did not respond
 *            TC_ELIMIT     the name has more than DAEMON_ADDRS_MAX addresses */
TC_MUST_USE tc_err daemon_discovery_resolve(const char *name, struct daemon_discovered *ret_found,
                                            struct tc_buf *ret_why);

#endif
