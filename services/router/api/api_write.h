/* Writes JSON response bodies directly into the response buffer.
 *
 * These functions are pure, and insert commas automatically. Between a begin and an end function,
 * each call appends one member or element. Items and keys must be valid item encodings. Capacity is
 * in milli-units (thousandths of a capacity unit).
 */
#ifndef TC_ROUTER_API_WRITE_H
#define TC_ROUTER_API_WRITE_H

#include "base/buf.h"
#include "router/api/api_types.h"

/* The capacity that a request consumed on one index. */
struct api_index_consumed {
    struct tc_slice name;
    enum api_index_kind kind;
    uint64_t units_mu;
    uint64_t vector_bytes; /* a vector index consumes these instead of units */
};
enum api_split {
    API_SPLIT_NONE,
    API_SPLIT_READ, /* transactions also report read and write units separately */
    API_SPLIT_WRITE,
};
/* The capacity that a request consumed on one table. It is omitted from the response if `detail`
 * is 0 or API_CAPACITY_NONE. */
struct api_consumed {
    unsigned detail; /* enum api_return_capacity */
    enum api_split split;
    struct tc_slice table_name;
    uint64_t units_mu;                        /* of the table and all its indexes */
    const struct api_index_consumed *indexes; /* only those that consumed capacity */
    size_t index_count;
    uint64_t failed_mu; /* of failed statements in a batch; added only to the total */
};

/* An item collection of a table with local indexes, for ReturnItemCollectionMetrics. */
struct api_collection {
    struct tc_slice key; /* an item with only the partition key; data is NULL if not requested */
    uint64_t bytes;
};

/* Write {"Item":...} or {"Attributes":...}. The member is omitted if the item's data is NULL. */
void api_write_get_item(struct tc_buf *out, struct tc_slice item, struct api_consumed consumed);
void api_write_write_item(struct tc_buf *out, struct tc_slice attributes,
                          struct api_consumed consumed, struct api_collection collection);

/* Query and Scan: call api_write_page_begin, then api_write_page_item for each item, then
 * api_write_page_end. API_SELECT_COUNT omits the Items array. */
void api_write_page_begin(struct tc_buf *out, unsigned select);
void api_write_page_item(struct tc_buf *out, struct tc_slice item);
struct api_page_end {
    unsigned select;
    uint64_t count;
    uint64_t scanned_count;
    struct tc_slice last_evaluated_key; /* data NULL: the end was reached */
    struct api_consumed consumed;
};
void api_write_page_end(struct tc_buf *out, const struct api_page_end *end);

/* For BatchGetItem, call these in order:
 *   1. api_write_batch_get_begin
 *   2. For each table: api_write_batch_table_begin, api_write_page_item, api_write_batch_table_end
 *   3. api_write_batch_get_unprocessed_begin, then api_write_batch_get_unprocessed for each table
 *   4. api_write_batch_end, with one api_consumed per table, and api_write_end */
void api_write_batch_get_begin(struct tc_buf *out);
void api_write_batch_table_begin(struct tc_buf *out, struct tc_slice table_name);
void api_write_batch_table_end(struct tc_buf *out);
void api_write_batch_get_unprocessed_begin(struct tc_buf *out);
/* Write the table's request parameters, with only the keys for which done[i] is false. */
void api_write_batch_get_unprocessed(struct tc_buf *out, const struct api_batch_get_table *table,
                                     const bool *done);
/* For BatchWriteItem, call these in order:
 * 1. api_write_batch_write_begin
 * 2. api_write_batch_write_unprocessed for each table that has unprocessed writes
 * 3. api_write_batch_end
 * 4. Optionally the collection metrics functions below, and then api_write_end */
void api_write_batch_write_begin(struct tc_buf *out);
void api_write_batch_write_unprocessed(struct tc_buf *out,
                                       const struct api_batch_write_table *table, const bool *done);
void api_write_batch_end(struct tc_buf *out, const struct api_consumed *consumed, size_t count);
/* ItemCollectionMetrics follows the consumed capacity. Between metrics_begin and metrics_end,
 * enclose each table's collections in api_write_batch_table_begin and api_write_batch_table_end. */
void api_write_batch_metrics_begin(struct tc_buf *out);
void api_write_batch_collection(struct tc_buf *out, struct api_collection collection);
void api_write_batch_metrics_end(struct tc_buf *out);
void api_write_end(struct tc_buf *out);
/* Write ConsumedCapacity as a list with one entry per table, if the client requested it. */
void api_write_consumed_list(struct tc_buf *out, const struct api_consumed *consumed, size_t count);

/* For a transaction, call these in order:
 * 1. api_write_transact_begin
 * 2. For TransactGetItems only, the three functions declared after api_write_transact_begin; pass
 *    an empty item for a key that was not found
 * 3. api_write_consumed_list
 * 4. Optionally the collection metrics functions, and then api_write_end */
void api_write_transact_begin(struct tc_buf *out);
void api_write_transact_responses_begin(struct tc_buf *out);
void api_write_transact_response(struct tc_buf *out, struct tc_slice item);
void api_write_transact_responses_end(struct tc_buf *out);

/* Tables. */
enum api_table_status {
    API_TABLE_CREATING,
    API_TABLE_ACTIVE,
    API_TABLE_UPDATING,
    API_TABLE_DELETING,
};
struct api_table_key {
    struct tc_slice name;
    struct tc_slice type; /* "S", "N", "B" */
};
struct api_index_description {
    struct tc_slice name;
    enum api_index_kind kind;
    enum api_table_status status;
    bool backfilling, shows_backfilling;
    const struct api_key_element *keys; /* as in api_index.key_schema */
    size_t key_count;
    struct tc_slice vector_attribute;
    uint32_t dimensions;
    enum api_distance distance;
    unsigned projection; /* enum api_projection_type */
    const struct tc_slice *attributes;
    size_t attribute_count;
    bool on_demand;
    uint64_t read_units, write_units;
    uint64_t last_increase_ms, last_decrease_ms, decreases_today;
    uint64_t max_read_units, max_write_units;
    uint64_t warm_read_units, warm_write_units;
    bool warm_asked; /* they are not the defaults */
    uint64_t item_count, size_bytes;
};
struct api_table_description {
    struct tc_slice name;
    struct tc_slice region;
    struct tc_slice uuid;
    enum api_table_status status;
    struct api_table_key keys[2]; /* HASH, then RANGE if any */
    size_t key_count;
    const struct api_table_key *definitions; /* all table and index keys, without duplicates */
    size_t definition_count;                 /* if 0, the table's keys are used */
    const struct api_index_description *indexes;
    size_t index_count;
    bool on_demand;
    uint64_t on_demand_switch_ms; /* wall clock; 0: never */
    uint64_t created_ms;
    uint64_t read_units, write_units;
    uint64_t last_increase_ms, last_decrease_ms, decreases_today;
    int64_t max_read_units, max_write_units; /* 0: no maximum; -1: removed by this request */
    uint64_t warm_read_units, warm_write_units;
    bool warm_growing; /* partitions are being added to reach a higher value */
    uint64_t item_count, size_bytes;
    struct schema_setting_value settings[SCHEMA_SETTING_COUNT];
    struct tc_slice kms_key;                        /* an ARN, alias or id; may be empty */
    uint64_t stream_id;                             /* of the latest stream; 0: none */
    const char *stream_view;                        /* NULL unless the stream is enabled */
    const struct api_replica_description *replicas; /* in the other regions */
    size_t replica_count;
    bool disassociation_protection;
    /* For a table that is being restored: the source table, the backup if any, and the restore
     * point. */
    struct tc_slice restored_table, restored_backup;
    uint64_t restored_ms;
    bool creating;   /* CreateTable's response, which omits values that are not final yet */
    bool deleting;   /* DeleteTable's response, without keys, indexes and creation time */
    bool warm_asked; /* these two responses omit a default WarmThroughput */
};
/* Write {member:{...}}. `member` is "Table" for DescribeTable and "TableDescription" otherwise. */
void api_write_table(struct tc_buf *out, const char *member, const struct api_table_description *t);
/* arn:aws:dynamodb:REGION:000000000000:table/NAME, as text without quotes. */
void api_write_table_arn(struct tc_buf *out, struct tc_slice region, struct tc_slice table_name);

void api_write_list_tables_begin(struct tc_buf *out);
void api_write_list_tables_name(struct tc_buf *out, struct tc_slice name);
/* last.data is NULL on the final page. */
void api_write_list_tables_end(struct tc_buf *out, struct tc_slice last);

/* UpdateTimeToLive echoes the request. */
void api_write_ttl(struct tc_buf *out, bool enabled, struct tc_slice attribute);

/* Contributor Insights of a table or of a global index. */
enum {
    API_INSIGHTS_RULES_MAX = 4,
    API_INSIGHTS_RULE_BYTES_MAX = 128, /* of a rule's name */
};
struct api_insights_description {
    struct tc_slice table_name;
    struct tc_slice index_name; /* data NULL: of the table itself */
    unsigned mode;              /* enum api_insights_mode; 0: off */
    bool has_sort_key;
    uint64_t changed_ms; /* wall clock; 0: never */
};
/* Write {"TableName":...,"ContributorInsightsStatus":status}. This is the response to
 * UpdateContributorInsights, and one entry of ListContributorInsights. */
void api_write_insights(struct tc_buf *out, const struct api_insights_description *d,
                        const char *status);
/* Write the response to DescribeContributorInsights, which adds the rule names. */
void api_write_insights_description(struct tc_buf *out, const struct api_insights_description *d);
void api_write_insights_begin(struct tc_buf *out);
/* next_token.data is NULL on the final page. */
void api_write_insights_end(struct tc_buf *out, struct tc_slice next_token);

void api_write_endpoints(struct tc_buf *out, struct tc_slice address, uint64_t cache_minutes);

/* Write the Item member that ReturnValuesOnConditionCheckFailure=ALL_OLD adds to an error. The text
 * begins with a comma, as api_fail_with requires. */
void api_write_condition_item(struct tc_buf *out, struct tc_slice item);

#endif
