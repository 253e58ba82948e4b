/* discovery: address list entries that stand for every instance of a service.
 *
 * "dns+NAME:PORT" means each address that NAME resolves to, as Docker Compose and a headless
 * Kubernetes service publish them. A plain "NAME:PORT" means any one of them. An option accepts
 * such entries if its unit begins with DAEMON_DISCOVERY_UNIT.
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
/* Resolve NAME:PORT. A name with both families yields only its IPv4 addresses, so that no instance
 * is listed twice. Blocks while the name server is queried. One line is appended to ret_why (which
 * may be NULL) on failure.
 *   Errors   TC_ENOTFOUND  the name has no address, or the name server did not respond
 *            TC_ELIMIT     it has more than DAEMON_ADDRS_MAX */
TC_MUST_USE tc_err daemon_discovery_resolve(const char *name, struct daemon_discovered *ret_found,
                                            struct tc_buf *ret_why);

#endif
