#include "scrubber/shell_nodes.h"

#include "engine/system/paged_report.h"
#include "proto/methods.h"

enum {
    /* Calls in flight. The daemon's threads together must stay below RPC_UNARY_CALLS_MAX. */
    WINDOW = 128,
};

struct caller {
    struct stop_token *stop_token;
    struct rpc *rpc;
};

static tc_err call_store(void *user, const char *addr, const char *method, struct tc_slice request,
                         uint32_t deadline_ms, struct tc_buf *ret_reply) {
    const struct caller *c = user;
    return stop_token_call(c->stop_token, c->rpc, addr, method, request, deadline_ms, ret_reply);
}

static Tercet__Pb__NodeInfoReply *await_response(struct call *call, struct proto_target store,
                                                 struct tc_slice request) {
    struct tc_buf reply = {0};
    Tercet__Pb__NodeInfoReply *info = NULL;
    const tc_err err = call ? stop_token_call_end(call, &reply) : TC_EUNAVAILABLE;
    if (err == TC_OK)
        info = tercet__pb__node_info_reply__unpack(NULL, reply.len, reply.data);
    tc_buf_deinit(&reply);
    return err == TC_ELIMIT ? paged_report_fetch(store, request) : info;
}

void nodes_ask_all(struct stop_token *stop_token, struct rpc *rpc, struct tc_slice request,
                   uint32_t deadline_ms, struct scrub_node *nodes, size_t count) {
    struct caller caller = {stop_token, rpc};
    struct call *calls[WINDOW];
    for (size_t done = 0, sent = 0; done < count; done++) {
        for (; sent < count && sent < done + WINDOW; sent++)
            if (stop_token_call_begin(stop_token, rpc, nodes[sent].addr, RPC_STORAGE_NODE_INFO,
                                      request, deadline_ms, &calls[sent % WINDOW]) != TC_OK)
                calls[sent % WINDOW] = NULL;
        const struct proto_target store = {call_store, &caller, nodes[done].addr, deadline_ms};
        nodes[done].info = await_response(calls[done % WINDOW], store, request);
    }
}
