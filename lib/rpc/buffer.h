/* Variants of the send functions in peer.h that do not copy a large payload. On success, they may
 * take the buffer's memory and leave the buffer empty. After an error it is unchanged. The caller
 * deinitializes it in either case. The contracts are otherwise the same. */
#ifndef TC_RPC_BUFFER_H
#define TC_RPC_BUFFER_H

#include "base/buf.h"
#include "rpc/peer.h"

TC_MUST_USE tc_err rpc_peer_request_buffer(struct rpc_peer *peer, uint32_t kind,
                                           struct tc_buf *payload, uint32_t deadline_ms,
                                           rpc_reply_fn done, void *user);
TC_MUST_USE tc_err rpc_peer_send_buffer(struct rpc_peer *peer, uint32_t kind,
                                        struct tc_buf *payload);

#endif
