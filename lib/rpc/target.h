/* rpc_unary_wait as a transport for the calls of proto/call.h. */
#ifndef TC_RPC_TARGET_H
#define TC_RPC_TARGET_H

#include "proto/call.h"
#include "rpc/unary.h"

static inline tc_err rpc_target_call(void *rpc, const char *addr, const char *method,
                                     struct tc_slice request, uint32_t deadline_ms,
                                     struct tc_buf *ret_reply) {
    return rpc_unary_wait(rpc, addr, method, request, deadline_ms, ret_reply);
}

static inline struct proto_target rpc_target(struct rpc *rpc, const char *addr,
                                             uint32_t deadline_ms) {
    return (struct proto_target){rpc_target_call, rpc, addr, deadline_ms};
}

#endif
