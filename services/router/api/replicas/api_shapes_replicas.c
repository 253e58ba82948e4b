/* The parameters of ReplicaUpdates, as in the public service model. */
#include "router/api/decode/api_shapes_private.h"
#include "router/api/replicas/api_replicas.h"

static const struct api_field throughput_rows[] = {
    {"ReadCapacityUnits", API_KIND_LONG, 0, AT(api_throughput, read_units), NULL, NULL, 1,
     INT64_MAX},
};
LOCAL_SHAPE(throughput_shape, throughput_rows, api_throughput, "ProvisionedThroughputOverride");

static const struct api_field on_demand_rows[] = {
    {"MaxReadRequestUnits", API_KIND_LONG, 0, AT(api_on_demand, max_read_units), NULL, NULL, 0, 0},
};
LOCAL_SHAPE(on_demand_shape, on_demand_rows, api_on_demand, "OnDemandThroughputOverride");

#define READ_ROWS(type)                                                                            \
    STRUCT_ROW("ProvisionedThroughputOverride", type, reads.throughput, &throughput_shape),        \
        STRUCT_ROW("OnDemandThroughputOverride", type, reads.on_demand, &on_demand_shape)
#define REGION_ROW                                                                                 \
    {"RegionName", API_KIND_STRING, API_REQUIRED, AT(api_replica_action, region), NULL, NULL, 0, 0}

static const struct api_field index_rows[] = {
    INDEX_NAME_ROW(api_replica_index),
    READ_ROWS(api_replica_index),
};
LOCAL_SHAPE(index_shape, index_rows, api_replica_index, "ReplicaGlobalSecondaryIndex");

static const struct api_field create_rows[] = {
    REGION_ROW,
    STRING_ROW("KMSMasterKeyId", api_replica_action, kms_key),
    READ_ROWS(api_replica_action),
    {"GlobalSecondaryIndexes", API_KIND_STRUCT_LIST, 0, AT(api_replica_action, indexes),
     &index_shape, NULL, 1, 0},
    ENUM_ROW("TableClassOverride", api_replica_action, table_class, SCHEMA_TABLE_CLASSES),
};
LOCAL_SHAPE(create_shape, create_rows, api_replica_action, "CreateReplicationGroupMemberAction");
LOCAL_SHAPE(update_shape, create_rows, api_replica_action, "UpdateReplicationGroupMemberAction");

static const struct api_field delete_rows[] = {REGION_ROW};
LOCAL_SHAPE(delete_shape, delete_rows, api_replica_action, "DeleteReplicationGroupMemberAction");

static const struct api_field disassociate_rows[] = {
    REGION_ROW,
    {"DisassociationMode", API_KIND_ENUM, API_REQUIRED, AT(api_replica_action, disassociation_mode),
     NULL, "WAIT_FOR_REPLICATION", 0, 0},
};
LOCAL_SHAPE(disassociate_shape, disassociate_rows, api_replica_action,
            "DisassociateReplicationGroupMemberAction");

static const struct api_field action_rows[] = {
    STRUCT_ROW("Create", api_replica_update, create, &create_shape),
    STRUCT_ROW("Update", api_replica_update, update, &update_shape),
    STRUCT_ROW("Delete", api_replica_update, del, &delete_shape),
    STRUCT_ROW("Disassociate", api_replica_update, disassociate, &disassociate_shape),
};
SHARED_SHAPE(api_shape_replica_update, action_rows, api_replica_update, "ReplicationGroupUpdate");
