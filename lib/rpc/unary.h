/* The client side of unary calls, which carry control traffic with one message each way. The server
 * side is in rpc/server.h.
 *
 * A call is sent only over an established connection, so that each failure has a precise meaning:
 *   from_peer is true         the server responded; err and payload are the server's
 *   TC_EUNAVAILABLE           there was no connection; the call was never sent
 *   TC_ETIMEOUT, TC_ECLOSED   the call was sent, and its outcome is unknown
 *   TC_EUNSUPPORTED           the server has no such method
 *   TC_EAUTH                  the server belongs to another cluster; the call had no effect
 *
 * Calls to one target share a connection, and RPC_UNARY_TARGETS_KEPT connections are cached. More
 * are cached, up to RPC_UNARY_TARGETS_MAX, as long as each is used at least once a minute.
 * While a connection's handshake is in progress, calls wait for it. Once the handshake has run for
 * rpc_config.connect_wait_ms, calls fail immediately until it has finished.
 */
#ifndef TC_RPC_UNARY_H
#define TC_RPC_UNARY_H

#include "base/buf.h"
#include "rpc/peer.h"

enum {
    RPC_UNARY_TARGETS_KEPT = 256,
    RPC_UNARY_TARGETS_MAX = 8192,
    RPC_UNARY_CALLS_MAX = 1024, /* outstanding calls; further ones get TC_EBUSY */
};

/* Start a call; `done` runs exactly once if this returns TC_OK, and never otherwise. deadline_ms
 * must be greater than 0. The reply's payload is valid during the callback only (its `frames` field
 * is NULL).
 * Errors: TC_EINVAL (target, deadline), TC_ELIMIT, TC_EBUSY */
TC_MUST_USE tc_err rpc_unary(struct rpc *rpc, const char *target, const char *method,
                             struct tc_slice payload, uint32_t deadline_ms, rpc_reply_fn done,
                             void *user);
/* Make a call and block until it completes; intended for tools. The response is appended to
 * ret_payload, even if the server returned an error. Returns the server's error or the local one.
 */
TC_MUST_USE tc_err rpc_unary_wait(struct rpc *rpc, const char *target, const char *method,
                                  struct tc_slice payload, uint32_t deadline_ms,
                                  struct tc_buf *ret_payload);
/* Return true if the connection of earlier calls to this target is still open. Sends nothing. */
bool rpc_unary_connected(struct rpc *rpc, const char *target);

#endif
