#include "scrubber/shell_nodes.h"

enum {
    /* Calls in flight. The daemon's threads together must stay below RPC_UNARY_CALLS_MAX. */
    WINDOW = 128,
};

static Tercet__Pb__NodeInfoReply *await_response(struct call *call) {
    struct tc_buf reply = {0};
    Tercet__Pb__NodeInfoReply *info = NULL;
    if (call && stop_token_call_end(call, &reply) == TC_OK)
        info = tercet__pb__node_info_reply__unpack(NULL, reply.len, reply.data);
    tc_buf_deinit(&reply);
    return info;
}

void nodes_ask_all(struct stop_token *stop_token, struct rpc *rpc, struct tc_slice request,
                   uint32_t deadline_ms, struct scrub_node *nodes, size_t count) {
    struct call *calls[WINDOW];
    for (size_t done = 0, sent = 0; done < count; done++) {
        for (; sent < count && sent < done + WINDOW; sent++)
            if (stop_token_call_begin(stop_token, rpc, nodes[sent].addr, SCRUB_NODE_INFO_METHOD,
                                      request, deadline_ms, &calls[sent % WINDOW]) != TC_OK)
                calls[sent % WINDOW] = NULL;
        nodes[done].info = await_response(calls[done % WINDOW]);
    }
}
