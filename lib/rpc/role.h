/* rpc role: what the holder of a TLS certificate may ask of a server.
 *
 * A certificate is restricted by a subject alternative name of the form urn:tercet:role:NAME. A
 * certificate without one has every right, and so has every client of a server without TLS.
 * Requests beyond the role fail with TC_EAUTH, and the server logs them.
 */
#ifndef TC_RPC_ROLE_H
#define TC_RPC_ROLE_H

#define RPC_ROLE_PREFIX "urn:tercet:role:"

/* In the order of decreasing rights. */
enum rpc_role {
    RPC_ROLE_UNRESTRICTED,
    RPC_ROLE_ROUTER,  /* "router": as a monitor, and items, route lookups and capacity */
    RPC_ROLE_MONITOR, /* "monitor", or an unknown name: read health, report availability */
};

#endif
