/* The members of a table description that only a global table has. */
#include "router/api/api_write_private.h"
#include "router/api/replicas/api_replicas.h"

static void write_override(struct tc_buf *out, const char *name, const char *member,
                           uint64_t units) {
    if (units == 0)
        return;
    api__member(out, name);
    tc_buf_append_u8(out, '{');
    api__member_u64(out, member, units);
    tc_buf_append_u8(out, '}');
}

static void write_reads(struct tc_buf *out, const struct api_replica_reads *r) {
    write_override(out, "ProvisionedThroughputOverride", "ReadCapacityUnits", r->read_units);
    write_override(out, "OnDemandThroughputOverride", "MaxReadRequestUnits", r->max_read_units);
}

static void write_indexes(struct tc_buf *out, const struct api_replica_description *r) {
    api__member(out, "GlobalSecondaryIndexes");
    tc_buf_append_u8(out, '[');
    for (size_t i = 0; i < r->index_count; i++) {
        api__comma(out);
        tc_buf_append_u8(out, '{');
        api__member_string(out, "IndexName", tc_slice_str(r->indexes[i].index));
        write_reads(out, &r->indexes[i]);
        tc_buf_append_u8(out, '}');
    }
    tc_buf_append_u8(out, ']');
}

static void write_replica(struct tc_buf *out, const struct api_replica_description *r) {
    api__comma(out);
    tc_buf_append_u8(out, '{');
    api__member_string(out, "RegionName", tc_slice_str(r->region));
    api__member_string(out, "ReplicaStatus", tc_slice_str(r->status));
    if (*r->failure)
        api__member_string(out, "ReplicaStatusDescription", tc_slice_str(r->failure));
    if (r->kms_key)
        api__member_string(out, "KMSMasterKeyId", tc_slice_str(r->kms_key));
    write_reads(out, &r->reads);
    if (r->index_count > 0)
        write_indexes(out, r);
    if (*r->table_class) {
        api__member(out, "ReplicaTableClassSummary");
        tc_buf_append_u8(out, '{');
        api__member_string(out, "TableClass", tc_slice_str(r->table_class));
        tc_buf_append_u8(out, '}');
    }
    tc_buf_append_u8(out, '}');
}

void api__member_replicas(struct tc_buf *out, const struct api_table_description *t) {
    if (t->replica_count == 0)
        return;
    api__member_string(out, "GlobalTableVersion", TC_SLICE_LIT("2019.11.21"));
    api__member_string(out, "GlobalTableSettingsReplicationMode",
                       TC_SLICE_LIT("ENABLED_WITH_OVERRIDES"));
    api__member(out, "DisassociationProtectionEnabled");
    json_put_bool(out, t->disassociation_protection);
    api__member(out, "Replicas");
    tc_buf_append_u8(out, '[');
    for (size_t i = 0; i < t->replica_count; i++)
        write_replica(out, &t->replicas[i]);
    tc_buf_append_u8(out, ']');
}
