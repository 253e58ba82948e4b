/* Calls between regions. In place of certificates, each instance has the names that it trusts. */
#include "rpc/region.h"

#include "base/assert.h"
#include "proto/arena.h"
#include "proto/region.pb-c.h"
#include "sim/suite/net/wire.h"

#include <stdlib.h>

struct rpc_channel {
    struct rpc *rpc;
    char target[128];
};

static uint32_t find_region(const char *name) {
    uint32_t i = 0;
    while (i < suite_current->region_count && strcmp(suite_current->regions[i].name, name) != 0)
        i++;
    TC_ASSERT(i < suite_current->region_count);
    return i;
}

tc_err rpc_region_start(const struct rpc_config *config, const char *region, struct rpc **ret_rpc) {
    TC_ASSERT(find_region(region) == suite_proc_self()->region);
    return rpc_start(config, ret_rpc);
}

void rpc_region_own_ca(struct rpc *rpc, struct tc_buf *ret_pem) {
    tc_buf_printf(ret_pem, "the CA of region %u", rpc->proc->region);
}

tc_err rpc_region_trust(struct rpc *rpc, const char *region, const char *ca_pem) {
    rpc->trusts[find_region(region)] = ca_pem != NULL;
    return TC_OK;
}

tc_err rpc_channel_open(struct rpc *rpc, const char *region, const char *target,
                        struct rpc_channel **ret_channel) {
    if (!rpc->trusts[find_region(region)])
        return TC_EAUTH;
    struct rpc_channel *c = calloc(1, sizeof *c);
    TC_ASSERT(c != NULL);
    c->rpc = rpc;
    snprintf(c->target, sizeof c->target, "%s", target);
    *ret_channel = c;
    return TC_OK;
}

tc_err rpc_channel_call(struct rpc_channel *channel, const char *method, struct tc_slice payload,
                        uint32_t deadline_ms, rpc_reply_fn done, void *user) {
    struct tc_arena arena = {0};
    const Tercet__Pb__RegionRequest *request =
        proto_arena_unpack(&arena, &tercet__pb__region_request__descriptor, payload);
    TC_ASSERT(request != NULL);
    suite_current->net.replicated_rows += request->rows ? request->rows->n_rows : 0;
    tc_arena_deinit(&arena);
    return rpc_unary(channel->rpc, channel->target, method, payload, deadline_ms, done, user);
}

void rpc_channel_close(struct rpc_channel *channel) {
    free(channel);
}
