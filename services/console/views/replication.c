/* How far a table's replicas in other regions are behind the writes of this region. */
#include "list.h"

#include "base/assert.h"
#include "cluster/catalog/replicator.h"
#include "cluster/status/region_health.h"
#include "descriptor.h"
#include "proto/arena.h"
#include "proto/methods.h"

static tc_err call_replicators(struct view *v, struct roster_members *ret_members) {
    struct catalog_replicators found;
    TC_TRY(catalog_replicators_find(v->catalog, v->arena, &found));
    struct roster_member *at = tc_arena_calloc(v->arena, found.count + 1, sizeof *at);
    TC_ASSERT(at != NULL);
    for (size_t i = 0; i < found.count; i++)
        at[i].address = found.at[i].record->addr;
    Tercet__Pb__RegionRequest request = TERCET__PB__REGION_REQUEST__INIT;
    request.status = true;
    const struct roster_call call = {.method = RPC_REPLICATOR_CALL,
                                     .request = &request.base,
                                     .reply_type = &tercet__pb__region_reply__descriptor};
    *ret_members = (struct roster_members){at, found.count};
    roster_call_members(v->roster, *ret_members, &call, v->arena);
    return TC_OK;
}

static void emit_link(const Tercet__Pb__ReplicatorStatus *status,
                      const Tercet__Pb__LinkHealth *link) {
    const Tercet__Pb__RegionHealth *region = region_health_of(status, link->region);
    emit_object(NULL);
    emit_text("region", link->region);
    emit_uint("latencyMs", link->latency_ms);
    emit_uint("backlog", link->backlog);
    emit_uint("backlogAgeMs", link->backlog_age_ms);
    emit_uint_or_null("fillPermille", link->filling ? link->fill_permille : UINT64_MAX);
    emit_text("problem", region && region->problem[0] ? region->problem : link->problem);
    emit_end();
}

static void emit_table(const Tercet__Pb__ReplicatorStatus *status, const char *name,
                       size_t missing) {
    const Tercet__Pb__GlobalTableHealth *table = NULL;
    for (size_t i = 0; status && i < status->n_tables; i++)
        if (strcmp(status->tables[i]->table, name) == 0)
            table = status->tables[i];
    emit_object(NULL);
    emit_uint("missingReplicators", missing);
    emit_text("problem", table ? table->problem : "");
    emit_array("links");
    for (size_t i = 0; table && i < table->n_links; i++)
        emit_link(status, table->links[i]);
    emit_end();
    emit_end();
}

tc_err view_replication(struct view *v) {
    Tercet__Pb__TableDescriptor *d = NULL;
    TC_TRY(descriptor_read(v, &d));
    if (d->global == NULL) {
        emit_table(NULL, d->name, 0);
        return TC_OK;
    }
    struct roster_members replicators;
    TC_TRY(call_replicators(v, &replicators));
    Tercet__Pb__ReplicatorStatus *status = NULL;
    size_t missing = 0;
    for (size_t i = 0; i < replicators.count; i++) {
        const Tercet__Pb__RegionReply *reply = replicators.at[i].reply;
        if (reply && reply->status)
            region_health_merge(reply->status, v->arena, &status);
        else
            missing++;
    }
    if (status == NULL)
        return view_fail(v, TC_EUNAVAILABLE,
                         "No replicator responded. Check that tercet-replicator is running.");
    region_health_mark_missing(status, &d, 1, v->arena);
    emit_table(status, d->name, missing);
    return TC_OK;
}
