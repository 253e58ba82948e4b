/* Blocking RPC calls that a stop token can interrupt. A call in flight is then abandoned, and its
 * response is dropped when it arrives. */
#ifndef TC_DAEMON_RPC_STOP_TOKEN_H
#define TC_DAEMON_RPC_STOP_TOKEN_H

#include "base/buf.h"
#include "daemon/stop_token.h"
#include "rpc/rpc.h"

/* Make a unary call and append its response to ret_reply. Returns TC_ECLOSED after stop_token_stop;
 * for other errors see rpc/unary.h. */
tc_err stop_token_call(struct stop_token *b, struct rpc *rpc, const char *addr, const char *method,
                       struct tc_slice request, uint32_t deadline_ms, struct tc_buf *ret_reply);

/* Like stop_token_call, but in two steps, for callers that have other work to do meanwhile. Every
 * successful stop_token_call_begin must be followed by stop_token_call_end. */
struct call;
TC_MUST_USE tc_err stop_token_call_begin(struct stop_token *b, struct rpc *rpc, const char *addr,
                                         const char *method, struct tc_slice request,
                                         uint32_t deadline_ms, struct call **ret_call);
/* Wait for the response and free the call. */
tc_err stop_token_call_end(struct call *c, struct tc_buf *ret_reply);

#endif
