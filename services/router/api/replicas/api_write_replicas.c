/* The members of a table description that only a global table has. */
#include "router/api/api_write_private.h"
#include "router/api/replicas/api_replicas.h"

static void write_override(struct tc_buf *out, const char *name, const char *member,
                           uint64_t units) {
    if (units == 0)
        return;
    json_add_object(out, name);
    json_add_u64(out, member, units);
    json_close(out, "}");
}

static void write_reads(struct tc_buf *out, const struct api_replica_reads *r) {
    write_override(out, "ProvisionedThroughputOverride", "ReadCapacityUnits", r->read_units);
    write_override(out, "OnDemandThroughputOverride", "MaxReadRequestUnits", r->max_read_units);
}

static void write_indexes(struct tc_buf *out, const struct api_replica_description *r) {
    json_add_array(out, "GlobalSecondaryIndexes");
    for (size_t i = 0; i < r->index_count; i++) {
        json_add_object(out, NULL);
        json_add_text(out, "IndexName", r->indexes[i].index);
        write_reads(out, &r->indexes[i]);
        json_close(out, "}");
    }
    json_close(out, "]");
}

static void write_replica(struct tc_buf *out, const struct api_replica_description *r) {
    json_add_object(out, NULL);
    json_add_text(out, "RegionName", r->region);
    json_add_text(out, "ReplicaStatus", r->status);
    if (*r->failure)
        json_add_text(out, "ReplicaStatusDescription", r->failure);
    if (r->kms_key)
        json_add_text(out, "KMSMasterKeyId", r->kms_key);
    write_reads(out, &r->reads);
    if (r->index_count > 0)
        write_indexes(out, r);
    if (*r->table_class) {
        json_add_object(out, "ReplicaTableClassSummary");
        json_add_text(out, "TableClass", r->table_class);
        json_close(out, "}");
    }
    json_close(out, "}");
}

void api__member_replicas(struct tc_buf *out, const struct api_table_description *t) {
    if (t->replica_count == 0)
        return;
    json_add_text(out, "GlobalTableVersion", "2019.11.21");
    json_add_text(out, "GlobalTableSettingsReplicationMode", "ENABLED_WITH_OVERRIDES");
    json_add_bool(out, "DisassociationProtectionEnabled", t->disassociation_protection);
    json_add_array(out, "Replicas");
    for (size_t i = 0; i < t->replica_count; i++)
        write_replica(out, &t->replicas[i]);
    json_close(out, "]");
}
