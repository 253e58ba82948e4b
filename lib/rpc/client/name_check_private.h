/* Finds connections that were made to an outdated address of a host name.
 *
 * When containers are replaced, one often gets the IP address that another had. A client that
 * resolved the name just before, or got a cached result, then connects to the wrong daemon. That
 * daemon has a valid certificate and responds to heartbeats, so nothing else ends the connection.
 *
 * A check looks the name up again a second after connecting, and then at doubling intervals for
 * about eight minutes. It fails if the name has addresses and the connection's is not among them.
 * The owner polls the check, and replaces the connection. A failed lookup proves nothing, so
 * it does not count, and the check lasts longer.
 *
 * The check of the replacement continues with the remaining lookups. A name whose results keep
 * changing therefore ends only a few connections.
 */
#ifndef TC_RPC_NAME_CHECK_PRIVATE_H
#define TC_RPC_NAME_CHECK_PRIVATE_H

#include "rpc/rpc_private.h"

#define RPC__NAME_CHECK_FAILED_TEXT "the host name now has a different address"

struct rpc__name_check;

/* Check the connection that `call` uses, skipping the first `lookup_count` lookups. Returns NULL if
 * the target is an IP address, the call has not reached a server, or no lookups remain. */
struct rpc__name_check *rpc__name_check_start(const char *target, grpc_call *call,
                                              uint32_t lookup_count);
/* Return the number of the lookup at which the check failed, counting from 1. Returns 0 if it has
 * not failed, or is NULL. */
uint32_t rpc__name_check_failed_at(const struct rpc__name_check *check);
/* Free the check without blocking. NULL is a no-op. */
void rpc__name_check_end(struct rpc__name_check *check);

#endif
