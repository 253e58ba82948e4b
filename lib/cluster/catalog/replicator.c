#include "cluster/catalog/replicator.h"

#include "proto/arena.h"
#include "proto/methods.h"
#include "rpc/target.h"

tc_err catalog_replicators_find(struct catalog *c, struct tc_arena *arena,
                                struct catalog_replicators *ret_replicators) {
    struct catalog_records leases;
    TC_TRY(catalog_read(c, SYSTEM_KIND_REPLICATOR, arena, &leases));
    struct catalog_replicator *at = tc_arena_calloc(arena, leases.count + 1, sizeof *at);
    for (size_t i = 0; i < leases.count; i++) {
        at[i].node = proto_arena_text(arena, leases.at[i].name);
        at[i].record = proto_arena_unpack(arena, &tercet__pb__replicator_record__descriptor,
                                          leases.at[i].data);
        if (at[i].record == NULL || at[i].record->region == NULL)
            return TC_ECORRUPT;
    }
    *ret_replicators = (struct catalog_replicators){.rpc = c->rpc, .at = at, .count = leases.count};
    return TC_OK;
}

static Tercet__Pb__RegionReply *failure(struct tc_arena *arena, struct tc_slice problem) {
    Tercet__Pb__RegionReply *reply = proto_arena_new(arena, &tercet__pb__region_reply__descriptor);
    reply->problem = proto_arena_text(arena, problem);
    return reply;
}

tc_err catalog_replicator_call(struct rpc *rpc, const char *addr,
                               const Tercet__Pb__RegionRequest *request, uint32_t deadline_ms,
                               struct tc_arena *arena, Tercet__Pb__RegionReply **ret_reply) {
    struct tc_buf response = {0}, problem = {0};
    tc_err err = proto_call(rpc_target(rpc, addr, deadline_ms), RPC_REPLICATOR_CALL, &request->base,
                            &response);
    Tercet__Pb__RegionReply *reply =
        proto_arena_unpack(arena, &tercet__pb__region_reply__descriptor, tc_buf_slice(&response));
    if (reply == NULL || (err != TC_OK && reply->problem[0] == '\0')) {
        err = err == TC_OK ? TC_EUNKNOWN : err;
        tc_buf_printf(&problem, "tercet-replicator at %s: %s", addr, tc_err_text(err));
        reply = failure(arena, tc_buf_slice(&problem));
    }
    tc_buf_deinit(&response);
    tc_buf_deinit(&problem);
    *ret_reply = reply;
    return err;
}

static bool may_try_another(const Tercet__Pb__RegionRequest *request, tc_err err) {
    if (err == TC_ETIMEOUT || err == TC_ECLOSED)
        return request->change == NULL && request->forward == NULL;
    return err == TC_EUNAVAILABLE || err == TC_EBUSY;
}

tc_err catalog_replicators_call(struct catalog_replicators *r,
                                const Tercet__Pb__RegionRequest *request, uint32_t deadline_ms,
                                struct tc_arena *arena, Tercet__Pb__RegionReply **ret_reply) {
    tc_err err = TC_EUNAVAILABLE;
    if (r->count == 0)
        *ret_reply =
            failure(arena, TC_SLICE_LIT("no tercet-replicator is running in this cluster"));
    for (size_t tried = 0; tried < r->count; tried++) {
        err = catalog_replicator_call(r->rpc, r->at[r->turn].record->addr, request, deadline_ms,
                                      arena, ret_reply);
        if (!may_try_another(request, err))
            break;
        r->turn = (r->turn + 1) % r->count;
    }
    return err;
}
