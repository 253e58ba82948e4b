/* The parameters of the operations on tables, row by row, as in the public service model. */
#include "router/api/decode/api_shapes_private.h"
#include "router/api/replicas/api_replicas.h"

static const struct api_field throughput_rows[] = {
    {"ReadCapacityUnits", API_KIND_LONG, API_REQUIRED, AT(api_throughput, read_units), NULL, NULL,
     1, INT64_MAX},
    {"WriteCapacityUnits", API_KIND_LONG, API_REQUIRED, AT(api_throughput, write_units), NULL, NULL,
     1, INT64_MAX},
};
SHARED_SHAPE(api__shape_throughput, throughput_rows, api_throughput, "ProvisionedThroughput");

static const struct api_field definition_rows[] = {
    {"AttributeName", API_KIND_STRING, API_REQUIRED, AT(api_attribute_definition, name), NULL, NULL,
     1, API_NAME_BYTES_MAX},
    {"AttributeType", API_KIND_ENUM, API_REQUIRED, AT(api_attribute_definition, type), NULL,
     "S, N, B", 0, 0},
};
SHARED_SHAPE(api__shape_definition, definition_rows, api_attribute_definition,
             "AttributeDefinition");

static const struct api_field key_element_rows[] = {
    {"AttributeName", API_KIND_STRING, API_REQUIRED, AT(api_key_element, name), NULL, NULL, 1,
     API_NAME_BYTES_MAX},
    {"KeyType", API_KIND_ENUM, API_REQUIRED, AT(api_key_element, type), NULL, "HASH, RANGE", 0, 0},
};
SHARED_SHAPE(api__shape_key_element, key_element_rows, api_key_element, "KeySchemaElement");

static const struct api_field stream_rows[] = {
    {"StreamEnabled", API_KIND_BOOL, API_REQUIRED, AT(api_stream_specification, enabled), NULL,
     NULL, 0, 0},
    ENUM_ROW("StreamViewType", api_stream_specification, view,
             "NEW_IMAGE, OLD_IMAGE, NEW_AND_OLD_IMAGES, KEYS_ONLY"),
};
LOCAL_SHAPE(stream_shape, stream_rows, api_stream_specification, "StreamSpecification");

static const struct api_field sse_rows[] = {
    BOOL_ROW("Enabled", api_sse_specification, enabled),
    ENUM_ROW("SSEType", api_sse_specification, type, "AES256, KMS"),
    STRING_ROW("KMSMasterKeyId", api_sse_specification, key),
};
SHARED_SHAPE(api__shape_sse, sse_rows, api_sse_specification, "SSESpecification");

static const struct api_field on_demand_rows[] = {
    {"MaxReadRequestUnits", API_KIND_LONG, 0, AT(api_on_demand, max_read_units), NULL, NULL, 0, 0},
    {"MaxWriteRequestUnits", API_KIND_LONG, 0, AT(api_on_demand, max_write_units), NULL, NULL, 0,
     0},
};
SHARED_SHAPE(api__shape_on_demand, on_demand_rows, api_on_demand, "OnDemandThroughput");

static const struct api_field warm_rows[] = {
    {"ReadUnitsPerSecond", API_KIND_LONG, 0, AT(api_warm, read_units), NULL, NULL, 0, 0},
    {"WriteUnitsPerSecond", API_KIND_LONG, 0, AT(api_warm, write_units), NULL, NULL, 0, 0},
};
LOCAL_SHAPE(warm_shape, warm_rows, api_warm, "WarmThroughput");

static const struct api_field projection_rows[] = {
    ENUM_ROW("ProjectionType", api_projection, type, "ALL, KEYS_ONLY, INCLUDE"),
    {"NonKeyAttributes", API_KIND_STRING_LIST, 0, AT(api_projection, attributes), NULL, NULL, 1,
     20},
};
LOCAL_SHAPE(projection_shape, projection_rows, api_projection, "Projection");

/* api_check_keys.c limits the number of keys. */
#define INDEX_ROWS                                                                                 \
    INDEX_NAME_ROW(api_index),                                                                     \
        {"KeySchema",                                                                              \
         API_KIND_STRUCT_LIST,                                                                     \
         API_REQUIRED,                                                                             \
         AT(api_index, key_schema),                                                                \
         &api__shape_key_element,                                                                  \
         NULL,                                                                                     \
         1,                                                                                        \
         0},                                                                                       \
        {"Projection",                                                                             \
         API_KIND_STRUCT,                                                                          \
         API_REQUIRED,                                                                             \
         AT(api_index, projection),                                                                \
         &projection_shape,                                                                        \
         NULL,                                                                                     \
         0,                                                                                        \
         0}
#define INDEX_THROUGHPUT_ROWS(type)                                                                \
    STRUCT_ROW("ProvisionedThroughput", type, throughput, &api__shape_throughput),                 \
        STRUCT_ROW("OnDemandThroughput", type, on_demand, &api__shape_on_demand),                  \
        STRUCT_ROW("WarmThroughput", type, warm, &warm_shape)

static const struct api_field local_index_rows[] = {INDEX_ROWS};
SHARED_SHAPE(api__shape_local_index, local_index_rows, api_index, "LocalSecondaryIndex");

static const struct api_field global_index_rows[] = {INDEX_ROWS, INDEX_THROUGHPUT_ROWS(api_index)};
SHARED_SHAPE(api__shape_global_index, global_index_rows, api_index, "GlobalSecondaryIndex");
LOCAL_SHAPE(index_create_shape, global_index_rows, api_index, "CreateGlobalSecondaryIndexAction");

static const struct api_field index_change_rows[] = {INDEX_NAME_ROW(api_index_change),
                                                     INDEX_THROUGHPUT_ROWS(api_index_change)};
LOCAL_SHAPE(index_change_shape, index_change_rows, api_index_change,
            "UpdateGlobalSecondaryIndexAction");

static const struct api_field index_delete_rows[] = {INDEX_NAME_ROW(api_index_delete)};
LOCAL_SHAPE(index_delete_shape, index_delete_rows, api_index_delete,
            "DeleteGlobalSecondaryIndexAction");

static const struct api_field index_update_rows[] = {
    STRUCT_ROW("Create", api_index_update, create, &index_create_shape),
    STRUCT_ROW("Update", api_index_update, update, &index_change_shape),
    STRUCT_ROW("Delete", api_index_update, del, &index_delete_shape),
};
LOCAL_SHAPE(index_update_shape, index_update_rows, api_index_update, "GlobalSecondaryIndexUpdate");

static const struct api_field vector_attribute_rows[] = {
    {"AttributeName", API_KIND_STRING, API_REQUIRED, AT(api_vector_attribute, name), NULL, NULL, 1,
     API_NAME_BYTES_MAX},
};
LOCAL_SHAPE(vector_attribute_shape, vector_attribute_rows, api_vector_attribute,
            "VectorAttributeDefinition");

/* The name must also be in AttributeDefinitions, whose limits are tighter. */
static const struct api_field search_element_rows[] = {
    {"AttributeName", API_KIND_STRING, API_REQUIRED, AT(api_key_element, name), NULL, NULL, 0,
     65535},
    {"SearchSchemaElementType", API_KIND_ENUM, API_REQUIRED, AT(api_key_element, type), NULL,
     "HASH, INLINE_FILTER", 0, 0},
};
LOCAL_SHAPE(search_element_shape, search_element_rows, api_key_element, "SearchSchemaElement");

static const struct api_field vector_index_rows[] = {
    INDEX_NAME_ROW(api_index),
    {"VectorAttribute", API_KIND_STRUCT, API_REQUIRED, AT(api_index, vector),
     &vector_attribute_shape, NULL, 0, 0},
    {"SearchSchema", API_KIND_STRUCT_LIST, 0, AT(api_index, key_schema), &search_element_shape,
     NULL, 1, 0},
    {"Projection", API_KIND_STRUCT, API_REQUIRED, AT(api_index, projection), &projection_shape,
     NULL, 0, 0},
    {"Dimensions", API_KIND_LONG, API_REQUIRED, AT(api_index, dimensions), NULL, NULL, 1,
     INT64_MAX},
    {"DistanceFunction", API_KIND_ENUM, API_REQUIRED, AT(api_index, distance), NULL,
     "COSINE, DOT_PRODUCT, EUCLIDEAN", 0, 0},
};
SHARED_SHAPE(api__shape_vector_index, vector_index_rows, api_index, "VectorIndex");
LOCAL_SHAPE(vector_create_shape, vector_index_rows, api_index, "CreateVectorIndexAction");
LOCAL_SHAPE(vector_delete_shape, index_delete_rows, api_index_delete, "DeleteVectorIndexAction");

static const struct api_field vector_update_rows[] = {
    STRUCT_ROW("Create", api_index_update, create, &vector_create_shape),
    STRUCT_ROW("Delete", api_index_update, del, &vector_delete_shape),
};
LOCAL_SHAPE(vector_update_shape, vector_update_rows, api_index_update, "VectorIndexUpdate");

/* api_check_tags.c validates these, because their errors have special messages. */
static const struct api_field tag_rows[] = {
    STRING_ROW("Key", api_tag, key),
    STRING_ROW("Value", api_tag, value),
};
SHARED_SHAPE(api__shape_tag, tag_rows, api_tag, "Tag");

#define TABLE_SETTING_ROWS(type)                                                                   \
    ENUM_ROW("BillingMode", type, billing_mode, "PROVISIONED, PAY_PER_REQUEST"),                   \
        STRUCT_ROW("ProvisionedThroughput", type, throughput, &api__shape_throughput),             \
        STRUCT_ROW("StreamSpecification", type, stream, &stream_shape),                            \
        STRUCT_ROW("SSESpecification", type, sse, &api__shape_sse)
#define SIMPLE_SETTING_ROW(type, name, kind, values, ...)                                          \
    {#name, API_KIND_##kind, 0, AT(type, settings[SCHEMA_SETTING_##name]), NULL, values, 0, 0},
#define TABLE_UNITS_ROWS(type)                                                                     \
    STRUCT_ROW("OnDemandThroughput", type, on_demand, &api__shape_on_demand),                      \
        STRUCT_ROW("WarmThroughput", type, warm, &warm_shape)

static const struct api_field create_table_rows[] = {
    {"TableName", API_KIND_TABLE, API_REQUIRED | API_MISSING_PLAINLY | API_NAME_PATTERN,
     AT(api_create_table, table_name), NULL, NULL, API_NAME_BYTES_MIN, API_NAME_BYTES_MAX},
    {"AttributeDefinitions", API_KIND_STRUCT_LIST, API_REQUIRED,
     AT(api_create_table, attribute_definitions), &api__shape_definition, NULL, 0, 1000},
    {"KeySchema", API_KIND_STRUCT_LIST, API_REQUIRED, AT(api_create_table, key_schema),
     &api__shape_key_element, NULL, 1, 2},
    TABLE_SETTING_ROWS(api_create_table),
#define SETTING(...) SIMPLE_SETTING_ROW(api_create_table, __VA_ARGS__)
#include "schema/simple_settings.inc"
    TABLE_UNITS_ROWS(api_create_table),
    LIST_ROW("GlobalSecondaryIndexes", api_create_table, global_indexes, &api__shape_global_index),
    LIST_ROW("LocalSecondaryIndexes", api_create_table, local_indexes, &api__shape_local_index),
    LIST_ROW("Tags", api_create_table, tags, &api__shape_tag),
    STRING_ROW("ResourcePolicy", api_create_table, resource_policy),
    REFUSED_ROW("GlobalTableSourceArn"),
    LIST_ROW("VectorIndexes", api_create_table, vector_indexes, &api__shape_vector_index),
    REFUSED_ROW("GlobalTableSettingsReplicationMode"),
};
SHAPE(api_shape_create_table, create_table_rows, api_create_table);

static const struct api_field update_table_rows[] = {
    TABLE_ROW(api_update_table, API_REQUIRED),
    {"AttributeDefinitions", API_KIND_STRUCT_LIST, 0, AT(api_update_table, attribute_definitions),
     &api__shape_definition, NULL, 0, 1000},
    TABLE_SETTING_ROWS(api_update_table),
#define SETTING(...) SIMPLE_SETTING_ROW(api_update_table, __VA_ARGS__)
#include "schema/simple_settings.inc"
    TABLE_UNITS_ROWS(api_update_table),
    LIST_ROW("GlobalSecondaryIndexUpdates", api_update_table, index_updates, &index_update_shape),
    {"ReplicaUpdates", API_KIND_STRUCT_LIST, 0, AT(api_update_table, replica_updates),
     &api_shape_replica_update, NULL, 1, 0},
    ENUM_ROW("MultiRegionConsistency", api_update_table, consistency, "EVENTUAL, STRONG"),
    ADVISED_ROW("GlobalTableWitnessUpdates", API_STRETCHED_CLUSTER_TEXT),
    LIST_ROW("VectorIndexUpdates", api_update_table, vector_updates, &vector_update_shape),
    BOOL_ROW("DisassociationProtectionEnabled", api_update_table, disassociation_protection),
    REFUSED_ROW("GlobalTableSettingsReplicationMode"),
};
SHAPE(api_shape_update_table, update_table_rows, api_update_table);

static const struct api_field table_only_rows[] = {TABLE_ROW(api_table_only, API_REQUIRED)};
SHAPE(api_shape_table_only, table_only_rows, api_table_only);

static const struct api_field list_tables_rows[] = {
    {"ExclusiveStartTableName", API_KIND_STRING, API_NAME_PATTERN,
     AT(api_list_tables, start_table_name), NULL, NULL, API_NAME_BYTES_MIN, API_NAME_BYTES_MAX},
    {"Limit", API_KIND_INTEGER, 0, AT(api_list_tables, limit), NULL, NULL, 1, API_LIST_TABLES_MAX},
};
SHAPE(api_shape_list_tables, list_tables_rows, api_list_tables);

static const struct api_field ttl_rows[] = {
    {"Enabled", API_KIND_BOOL, API_REQUIRED, AT(api_ttl_specification, enabled), NULL, NULL, 0, 0},
    {"AttributeName", API_KIND_STRING, API_REQUIRED, AT(api_ttl_specification, attribute), NULL,
     NULL, 1, API_NAME_BYTES_MAX},
};
LOCAL_SHAPE(ttl_shape, ttl_rows, api_ttl_specification, "TimeToLiveSpecification");

static const struct api_field update_ttl_rows[] = {
    TABLE_ROW(api_update_ttl, API_REQUIRED),
    {"TimeToLiveSpecification", API_KIND_STRUCT, API_REQUIRED, AT(api_update_ttl, ttl), &ttl_shape,
     NULL, 0, 0},
};
SHAPE(api_shape_update_ttl, update_ttl_rows, api_update_ttl);
