/* Decoded API requests: one struct per operation, with the member names of the service model.
 *
 * Depending on its type, an absent member is represented by a slice whose data is NULL, a NULL
 * pointer, a struct with `set` false, an enum value of 0, or API_UNSET. Items and values are
 * validated and in the item encoding.
 *
 * Memory: all pointers refer to the request's arena or its HTTP body, which remain valid until the
 * request is completed.
 */
#ifndef TC_ROUTER_API_TYPES_H
#define TC_ROUTER_API_TYPES_H

#include "core/expr/expr.h"
#include "core/item/api_limits.h"
#include "core/item/item.h"
#include "core/plan/plan.h"
#include "schema/simple_settings.h"

enum {
    API_BATCH_GET_KEYS_MAX = 100,
    API_LIST_TABLES_MAX = 100,
    API_LIST_INSIGHTS_MAX = 100,
    API_TABLE_BYTES_MIN = 1, /* the model's minimum for a table's name or ARN */
    API_TAGS_MAX = 50,
    API_TAG_KEY_CHARS_MAX = 128,
    API_TAG_VALUE_CHARS_MAX = 256,
    /* The initial warm throughput of an on-demand table. */
    API_ON_DEMAND_READ_UNITS = PLAN_ON_DEMAND_PARTITIONS * PLAN_RCU_PER_PARTITION,
    API_ON_DEMAND_WRITE_UNITS = PLAN_ON_DEMAND_PARTITIONS * PLAN_WCU_PER_PARTITION,
};

enum api_bool {
    API_UNSET,
    API_FALSE,
    API_TRUE,
};

struct api_integer {
    bool set;
    int64_t value;
};

/* Strings, encoded values or encoded items. */
struct api_slices {
    bool set;
    struct tc_slice *items;
    size_t count;
};

/* An array of structs. The element type is given by the shape in the list's api_field row
 * (api_op.h). */
struct api_list {
    bool set;
    void *items;
    size_t count;
};

/* ExpressionAttributeNames or -Values, ready for expr_bindings_prepare. */
struct api_bindings {
    bool set;
    struct expr_bindings list;
};

enum api_return_values {
    API_RETURN_NONE = 1,
    API_RETURN_ALL_OLD,
    API_RETURN_UPDATED_OLD,
    API_RETURN_ALL_NEW,
    API_RETURN_UPDATED_NEW,
};
enum api_return_capacity {
    API_CAPACITY_INDEXES = 1,
    API_CAPACITY_TOTAL,
    API_CAPACITY_NONE,
};
enum api_collection_metrics {
    API_METRICS_SIZE = 1,
    API_METRICS_NONE,
};
enum api_select {
    API_SELECT_ALL_ATTRIBUTES = 1,
    API_SELECT_ALL_PROJECTED,
    API_SELECT_SPECIFIC,
    API_SELECT_COUNT,
};
enum api_billing {
    API_BILLING_PROVISIONED = 1,
    API_BILLING_ON_DEMAND,
};
enum api_key_type {
    API_KEY_HASH = 1,
    API_KEY_RANGE,
};
enum api_attribute_type {
    API_ATTRIBUTE_S = 1,
    API_ATTRIBUTE_N,
    API_ATTRIBUTE_B,
};

/* In the order in which DynamoDB's messages list them. */
enum api_comparison {
    API_COMPARISON_IN = 1,
    API_COMPARISON_NULL,
    API_COMPARISON_BETWEEN,
    API_COMPARISON_LT,
    API_COMPARISON_NOT_CONTAINS,
    API_COMPARISON_EQ,
    API_COMPARISON_GT,
    API_COMPARISON_NOT_NULL,
    API_COMPARISON_NE,
    API_COMPARISON_LE,
    API_COMPARISON_BEGINS_WITH,
    API_COMPARISON_GE,
    API_COMPARISON_CONTAINS,
};
enum api_conditional_operator {
    API_CONDITIONAL_OR = 1,
    API_CONDITIONAL_AND,
};
enum api_attribute_action {
    API_ACTION_ADD = 1,
    API_ACTION_DELETE,
    API_ACTION_PUT,
};

/* A member of KeyConditions, QueryFilter, ScanFilter or Expected (legacy parameters). */
struct api_condition {
    struct tc_slice name;
    unsigned comparison; /* enum api_comparison; Expected may have none */
    struct api_slices values;
    struct tc_slice value; /* Expected */
    unsigned exists;       /* Expected */
};
/* A member of AttributeUpdates (legacy). */
struct api_attribute_update {
    struct tc_slice name;
    struct tc_slice value;
    unsigned action; /* enum api_attribute_action; none: PUT */
};

struct api_throughput {
    struct api_integer read_units, write_units;
};
struct api_attribute_definition {
    struct tc_slice name;
    unsigned type; /* enum api_attribute_type */
};
struct api_key_element {
    struct tc_slice name;
    unsigned type; /* enum api_key_type */
};
struct api_stream_specification {
    unsigned enabled;
    unsigned view;
};
enum api_sse_type {
    API_SSE_AES256 = 1,
    API_SSE_KMS,
};
struct api_sse_specification {
    unsigned enabled;
    unsigned type; /* enum api_sse_type */
    struct tc_slice key;
};

struct api_on_demand {
    struct api_integer max_read_units, max_write_units;
};
struct api_warm {
    struct api_integer read_units, write_units;
};
struct api_tag {
    struct tc_slice key, value;
};

enum api_projection_type {
    API_PROJECTION_ALL = 1,
    API_PROJECTION_KEYS_ONLY,
    API_PROJECTION_INCLUDE,
};
struct api_projection {
    unsigned type;                /* enum api_projection_type */
    struct api_slices attributes; /* INCLUDE */
};
enum api_index_kind {
    API_INDEX_LOCAL,
    API_INDEX_GLOBAL,
    API_INDEX_VECTOR,
};
enum api_distance {
    API_DISTANCE_COSINE = 1,
    API_DISTANCE_DOT_PRODUCT,
    API_DISTANCE_EUCLIDEAN,
};
struct api_vector_attribute {
    struct tc_slice name;
};
/* Only a global secondary index has throughput settings. */
struct api_index {
    struct tc_slice name;
    /* api_key_element. For a vector index, this is the SearchSchema, and the elements other than
     * API_KEY_HASH are its filters. */
    struct api_list key_schema;
    struct api_projection *projection;
    struct api_throughput *throughput;
    struct api_on_demand *on_demand;
    struct api_warm *warm;
    struct api_vector_attribute *vector; /* NULL unless this is a vector index */
    struct api_integer dimensions;
    unsigned distance; /* enum api_distance */
};
struct api_index_change {
    struct tc_slice name;
    struct api_throughput *throughput;
    struct api_on_demand *on_demand;
    struct api_warm *warm;
};
struct api_index_delete {
    struct tc_slice name;
};
/* Exactly one member is set. */
struct api_index_update {
    struct api_index *create;
    struct api_index_change *update;
    struct api_index_delete *del;
};

struct api_create_table {
    struct tc_slice table_name;
    struct api_list attribute_definitions; /* api_attribute_definition */
    struct api_list key_schema;            /* api_key_element */
    unsigned billing_mode;                 /* enum api_billing */
    struct api_throughput *throughput;
    struct api_stream_specification *stream;
    struct api_sse_specification *sse;
    unsigned settings[SCHEMA_SETTING_COUNT]; /* an api_bool, or the position of a choice */
    struct api_on_demand *on_demand;
    struct api_warm *warm;
    struct api_list tags;                                          /* api_tag */
    struct api_list local_indexes, global_indexes, vector_indexes; /* api_index */
    struct tc_slice resource_policy;
};

struct api_update_table {
    struct tc_slice table_name;
    struct api_list attribute_definitions;
    unsigned billing_mode;
    struct api_throughput *throughput;
    struct api_stream_specification *stream;
    struct api_sse_specification *sse;
    unsigned settings[SCHEMA_SETTING_COUNT]; /* at most one is set */
    struct api_on_demand *on_demand;
    struct api_warm *warm;
    struct api_list index_updates;   /* api_index_update */
    struct api_list vector_updates;  /* api_index_update, without `update` */
    struct api_list replica_updates; /* api_replica_update */
    unsigned consistency;
    unsigned disassociation_protection;
};
/* Return the first simple setting in the request, or NULL. */
const struct schema_setting *api_updated_setting(const struct api_update_table *in);

struct api_ttl_specification {
    unsigned enabled;
    struct tc_slice attribute;
};
struct api_update_ttl {
    struct tc_slice table_name;
    struct api_ttl_specification *ttl;
};

/* PutResourcePolicy, GetResourcePolicy and DeleteResourcePolicy. */
struct api_resource_policy {
    struct tc_slice arn; /* validated as the ARN of a table or a stream */
    struct tc_slice policy;
    struct tc_slice expected_revision;
    unsigned confirms_lockout; /* ConfirmRemoveSelfResourceAccess */
};

enum api_insights_mode {
    API_INSIGHTS_ALL = 1,   /* ACCESSED_AND_THROTTLED_KEYS */
    API_INSIGHTS_THROTTLED, /* THROTTLED_KEYS */
};
enum api_insights_action {
    API_INSIGHTS_ENABLE = 1,
    API_INSIGHTS_DISABLE,
};
/* UpdateContributorInsights and DescribeContributorInsights. The latter uses only the names. */
struct api_insights {
    struct tc_slice table_name;
    struct tc_slice index_name; /* data NULL: the table itself */
    unsigned action;
    unsigned mode; /* enum api_insights_mode */
};
struct api_list_insights {
    struct tc_slice table_name; /* data NULL: all */
    struct tc_slice next_token; /* TABLE or TABLE/INDEX, the last one listed */
    struct api_integer max_results;
};

/* DeleteTable, DescribeTable, DescribeTimeToLive */
struct api_table_only {
    struct tc_slice table_name;
};

struct api_list_tables {
    struct tc_slice start_table_name;
    struct api_integer limit;
};

struct api_nothing {
    unsigned unused;
};

/* PutItem, DeleteItem, UpdateItem, and the write actions of a transaction. */
struct api_write_item {
    struct tc_slice table_name;
    struct tc_slice item; /* PutItem */
    struct tc_slice key;  /* all other operations */
    struct tc_slice condition_expression;
    struct tc_slice update_expression; /* UpdateItem */
    struct api_bindings names, values;
    unsigned return_values;            /* enum api_return_values */
    unsigned return_on_condition_fail; /* API_RETURN_NONE or _ALL_OLD */
    unsigned return_capacity;          /* enum api_return_capacity */
    unsigned return_collection_metrics;
    struct api_list expected;          /* api_condition; legacy, never with expressions */
    struct api_list attribute_updates; /* api_attribute_update; legacy, UpdateItem only */
    unsigned conditional_operator;     /* enum api_conditional_operator, over expected */
};

struct api_get_item {
    struct tc_slice table_name;
    struct tc_slice key;
    unsigned consistent_read;
    struct tc_slice projection_expression;
    struct api_slices attributes_to_get; /* legacy; never with a projection */
    struct api_bindings names;
    unsigned return_capacity;
};

/* Query and Scan. */
struct api_read_page {
    struct tc_slice table_name;
    struct tc_slice index_name;
    unsigned select; /* enum api_select */
    struct api_slices attributes_to_get;
    struct api_integer limit;
    unsigned consistent_read;
    unsigned forward; /* Query: API_FALSE walks backwards */
    struct tc_slice exclusive_start_key;
    unsigned return_capacity;
    struct tc_slice projection_expression;
    struct tc_slice filter_expression;
    struct tc_slice key_condition_expression; /* Query */
    struct api_bindings names, values;
    struct api_integer total_segments, segment; /* Scan */
    struct api_list key_conditions;             /* api_condition; legacy, Query */
    struct api_list filter_conditions;          /* api_condition; QueryFilter or ScanFilter */
    unsigned conditional_operator; /* enum api_conditional_operator, over filter_conditions */
};

struct api_batch_get_table {
    struct tc_slice table_name, given_name; /* given_name may be an ARN; the response uses it */
    struct api_slices keys;
    struct api_slices attributes_to_get;
    unsigned consistent_read;
    struct tc_slice projection_expression;
    struct api_bindings names;
};
struct api_batch_get {
    struct api_list tables; /* api_batch_get_table */
    unsigned return_capacity;
};

/* Exactly one member is set. */
struct api_transact_action {
    struct api_write_item *put, *update, *del, *check;
    struct api_get_item *get;
};
struct api_transact {
    struct api_list actions; /* api_transact_action */
    unsigned return_capacity;
    unsigned return_collection_metrics;
    struct tc_slice token;
};

struct api_put_request {
    struct tc_slice item;
};
struct api_delete_request {
    struct tc_slice key;
};
struct api_write_request {
    struct api_put_request *put; /* exactly one of the two */
    struct api_delete_request *del;
};
struct api_batch_write_table {
    struct tc_slice table_name, given_name;
    struct api_list writes; /* api_write_request */
};
struct api_batch_write {
    struct api_list tables; /* api_batch_write_table */
    unsigned return_capacity;
    unsigned return_collection_metrics;
};

#endif
