#include "replicas.h"

#include "engine/system/paged_report.h"
#include "proto/arena.h"
#include "proto/methods.h"
#include "rpc/target.h"

static void fetch_pages(struct view *v, const Tercet__Pb__NodeInfoRequest *request,
                        struct roster_member *store) {
    Tercet__Pb__NodeInfoRequest common = *request;
    common.n_group_ids = 0; /* they would be added to every page */
    Tercet__Pb__NodeInfoReply *report =
        paged_report_fetch(rpc_target(v->rpc, store->address, ROSTER_DEADLINE_MS),
                           proto_arena_pack(v->arena, &common.base));
    if (report == NULL)
        return;
    store->reply = proto_arena_copy(v->arena, &report->base);
    store->err = TC_OK;
    tercet__pb__node_info_reply__free_unpacked(report, NULL);
}

struct roster_members replicas_request(struct view *v, const Tercet__Pb__NodeInfoRequest *request) {
    const struct roster_call call = {.method = RPC_STORAGE_NODE_INFO,
                                     .request = &request->base,
                                     .reply_type = &tercet__pb__node_info_reply__descriptor};
    const struct roster_members stores =
        roster_call_role(v->roster, ROSTER_STORES, &call, v->arena);
    for (size_t i = 0; i < stores.count; i++)
        if (stores.at[i].err == TC_ELIMIT)
            fetch_pages(v, request, &stores.at[i]);
    return stores;
}
