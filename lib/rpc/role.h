/* Roles, which restrict the requests that the holder of a TLS certificate may send.
 *
 * A subject alternative name of the form urn:tercet:role:NAME gives a certificate a role. A
 * certificate without one is unrestricted, as is every client of a server without TLS. Requests
 * that the role does not allow fail with TC_EAUTH, and the server logs them.
 */
#ifndef TC_RPC_ROLE_H
#define TC_RPC_ROLE_H

#define RPC_ROLE_PREFIX "urn:tercet:role:"

/* Ordered from the most rights to the fewest. */
enum rpc_role {
    RPC_ROLE_UNRESTRICTED,
    RPC_ROLE_ROUTER,  /* "router": a monitor's rights, plus items, streams, routes and capacity */
    RPC_ROLE_MONITOR, /* "monitor", or an unknown name: read health, report availability */
};

#endif
