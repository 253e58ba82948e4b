#include "router/exec/exec_traffic.h"

#include "engine/system/system.h"
#include "env/posix/millis.h"
#include "proto/arena.h"
#include "proto/methods.h"

struct traffic *exec_traffic_new(void) {
    return traffic_new(posix_mono_ms());
}

void exec_traffic_record(struct traffic *traffic, const struct traffic_event *event) {
    if (traffic && !tc_slice_has_prefix(event->table, TC_SLICE_LIT(SYSTEM_TABLE_PREFIX)))
        traffic_record(traffic, event, posix_wall_ms() / 1000);
}

static void serve_history(void *user, struct rpc_call *call, struct tc_slice payload) {
    struct tc_arena arena = {0};
    const Tercet__Pb__TrafficRequest *request =
        proto_arena_unpack(&arena, &tercet__pb__traffic_request__descriptor, payload);
    const Tercet__Pb__TrafficReply *reply =
        request ? traffic_read(user, request, posix_wall_ms(), posix_mono_ms(), &arena) : NULL;
    if (reply)
        rpc_call_reply(call, TC_OK, proto_arena_pack(&arena, &reply->base));
    else
        rpc_call_reply(call, TC_EINVAL, TC_SLICE_EMPTY);
    tc_arena_deinit(&arena);
}

struct rpc_method exec_traffic_method(struct traffic *traffic) {
    return (struct rpc_method){RPC_ROUTER_TRAFFIC, serve_history, traffic};
}
