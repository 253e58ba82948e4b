/* The rules for ReplicaUpdates that do not depend on the table. */
#include "router/api/decode/api_check_private.h"
#include "router/api/replicas/api_replicas.h"
#include "router/api/tables/api_check_units.h"

static bool has_reads(const struct api_read_override *o) {
    return (o->throughput && o->throughput->read_units.set) ||
           (o->on_demand && o->on_demand->max_read_units.set);
}

static bool has_override(const struct api_replica_action *a) {
    const struct api_replica_index *indexes = a->indexes.items;
    for (size_t i = 0; i < a->indexes.count; i++)
        if (has_reads(&indexes[i].reads))
            return true;
    return a->table_class != 0 || a->kms_key.data != NULL || has_reads(&a->reads);
}

static unsigned kinds_of(const struct api_replica_update *u) {
    return (u->create ? 1u : 0u) | (u->update ? 2u : 0u) | (u->del ? 4u : 0u) |
           (u->disassociate ? 8u : 0u);
}

bool api_check_replica_updates(struct api_decoder *d, const struct api_update_table *in) {
    const struct api_replica_update *u = in->replica_updates.items;
    size_t count = in->replica_updates.count;
    unsigned kinds = 0;
    if (in->consistency == API_CONSISTENCY_STRONG)
        return api_invalid(d, INVALID_VALUES
                           "MultiRegionConsistency STRONG is not supported by this version of "
                           "Tercet; specify EVENTUAL or, " API_STRETCHED_CLUSTER_TEXT);
    if (in->consistency != 0 && count == 0)
        return api_invalid(d, INVALID_VALUES "MultiRegionConsistency requires ReplicaUpdates");
    for (size_t i = 0; i < count; i++) {
        if (kinds_of(&u[i]) == 0 || (u[i].update && !has_override(u[i].update)))
            return api_invalid(
                d, "There are no actions specified in the Replica Update Action of the request.");
        const struct api_replica_action *a = u[i].create ? u[i].create : u[i].update;
        if (a && !api__check_master_key(d, a->kms_key))
            return false;
        kinds |= kinds_of(&u[i]);
    }
    if (__builtin_popcount(kinds) > 1)
        return api_invalid(
            d, "Update table operation with more than one type of replica actions not allowed.");
    if (count > 1 && (u->create || u->del))
        return api_invalid(d, "Update table operation with more than one create or delete replica "
                              "actions not allowed");
    if (count > 1)
        return api_invalid(d, "Update table operation with more than one replica action not "
                              "allowed; send one request for each region");
    return true;
}
