#include "router/api/api_op.h"

#include "base/assert.h"
#include "base/sort.h"

/* Sorted by name within each API (DynamoDB, then Streams), for binary search. */
#define BUILT(op_name, op, shape, check)                                                           \
    { op_name, op, false, &shape, NULL, check }
#define MIXED(op_name, op, shape, mix, check)                                                      \
    { op_name, op, false, &shape, mix, check }
#define UNBUILT(op_name)                                                                           \
    { op_name, API_OP_UNBUILT, false, &api_shape_nothing, NULL, NULL }
#define STREAMS(op_name, op, shape, check)                                                         \
    { op_name, op, true, &shape, NULL, check }

static const struct api_op_info ops[] = {
    BUILT("BatchExecuteStatement", API_OP_STATEMENT_BATCH, api_shape_statement_batch, NULL),
    BUILT("BatchGetItem", API_OP_BATCH_GET_ITEM, api_shape_batch_get, api_check_batch_get),
    BUILT("BatchWriteItem", API_OP_BATCH_WRITE_ITEM, api_shape_batch_write, api_check_batch_write),
    BUILT("CancelBulkOperation", API_OP_CANCEL_BULK, api_shape_bulk_only, api_check_bulk_only),
    BUILT("CreateBackup", API_OP_CREATE_BACKUP, api_shape_create_backup, NULL),
    UNBUILT("CreateGlobalTable"),
    BUILT("CreateTable", API_OP_CREATE_TABLE, api_shape_create_table, api_check_create_table),
    BUILT("DeleteBackup", API_OP_DELETE_BACKUP, api_shape_backup_only, api_check_arn_only),
    MIXED("DeleteItem", API_OP_DELETE_ITEM, api_shape_delete_item, api_mix_write_item,
          api_check_write_item),
    BUILT("DeleteResourcePolicy", API_OP_DELETE_POLICY, api_shape_delete_policy,
          api_check_resource_policy),
    BUILT("DeleteTable", API_OP_DELETE_TABLE, api_shape_table_only, NULL),
    BUILT("DescribeBackup", API_OP_DESCRIBE_BACKUP, api_shape_backup_only, api_check_arn_only),
    BUILT("DescribeBulkOperation", API_OP_DESCRIBE_BULK, api_shape_bulk_only, api_check_bulk_only),
    BUILT("DescribeContinuousBackups", API_OP_DESCRIBE_RECOVERY, api_shape_table_only, NULL),
    BUILT("DescribeContributorInsights", API_OP_DESCRIBE_INSIGHTS, api_shape_describe_insights,
          NULL),
    BUILT("DescribeEndpoints", API_OP_DESCRIBE_ENDPOINTS, api_shape_nothing, NULL),
    BUILT("DescribeExport", API_OP_DESCRIBE_EXPORT, api_shape_export_only, api_check_arn_only),
    UNBUILT("DescribeGlobalTable"),
    UNBUILT("DescribeGlobalTableSettings"),
    BUILT("DescribeImport", API_OP_DESCRIBE_IMPORT, api_shape_import_only, api_check_arn_only),
    BUILT("DescribeKinesisStreamingDestination", API_OP_DESCRIBE_KINESIS, api_shape_table_only,
          NULL),
    BUILT("DescribeLimits", API_OP_DESCRIBE_LIMITS, api_shape_nothing, NULL),
    BUILT("DescribeTable", API_OP_DESCRIBE_TABLE, api_shape_table_only, NULL),
    UNBUILT("DescribeTableReplicaAutoScaling"),
    BUILT("DescribeTimeToLive", API_OP_DESCRIBE_TTL, api_shape_table_only, NULL),
    BUILT("DisableKinesisStreamingDestination", API_OP_DISABLE_KINESIS, api_shape_kinesis,
          api_check_disable_kinesis),
    BUILT("EnableKinesisStreamingDestination", API_OP_ENABLE_KINESIS, api_shape_kinesis, NULL),
    BUILT("ExecuteStatement", API_OP_STATEMENT, api_shape_statement, NULL),
    BUILT("ExecuteTransaction", API_OP_STATEMENT_TRANSACT, api_shape_statement_transact, NULL),
    BUILT("ExportTableToPointInTime", API_OP_EXPORT, api_shape_export, api_check_export),
    MIXED("GetItem", API_OP_GET_ITEM, api_shape_get_item, api_mix_get_item, api_check_get_item),
    BUILT("GetResourcePolicy", API_OP_GET_POLICY, api_shape_get_policy, api_check_resource_policy),
    BUILT("ImportTable", API_OP_IMPORT, api_shape_import, api_check_import),
    BUILT("ListBackups", API_OP_LIST_BACKUPS, api_shape_list_backups, NULL),
    BUILT("ListBulkOperations", API_OP_LIST_BULK, api_shape_list_bulk, NULL),
    BUILT("ListContributorInsights", API_OP_LIST_INSIGHTS, api_shape_list_insights,
          api_check_list_insights),
    BUILT("ListExports", API_OP_LIST_EXPORTS, api_shape_list_exports, NULL),
    UNBUILT("ListGlobalTables"),
    BUILT("ListImports", API_OP_LIST_IMPORTS, api_shape_list_imports, NULL),
    BUILT("ListTables", API_OP_LIST_TABLES, api_shape_list_tables, NULL),
    BUILT("ListTagsOfResource", API_OP_LIST_TAGS, api_shape_list_tags, api_check_list_tags),
    MIXED("PutItem", API_OP_PUT_ITEM, api_shape_put_item, api_mix_write_item, api_check_write_item),
    BUILT("PutResourcePolicy", API_OP_PUT_POLICY, api_shape_put_policy, api_check_resource_policy),
    BUILT("Query", API_OP_QUERY, api_shape_query, api_check_query),
    BUILT("RestoreTableFromBackup", API_OP_RESTORE_BACKUP, api_shape_restore_backup,
          api_check_restore_backup),
    BUILT("RestoreTableToPointInTime", API_OP_RESTORE_POINT, api_shape_restore_point,
          api_check_restore_point),
    BUILT("Scan", API_OP_SCAN, api_shape_scan, api_check_scan),
    UNBUILT("SearchVectors"),
    BUILT("StartBulkPutItems", API_OP_START_BULK, api_shape_start_bulk, api_check_start_bulk),
    BUILT("TagResource", API_OP_TAG_RESOURCE, api_shape_tag_resource, api_check_tag_resource),
    BUILT("TransactGetItems", API_OP_TRANSACT, api_shape_transact_get, api_check_transact),
    BUILT("TransactWriteItems", API_OP_TRANSACT, api_shape_transact_write, api_check_transact),
    BUILT("UntagResource", API_OP_UNTAG_RESOURCE, api_shape_untag_resource,
          api_check_untag_resource),
    BUILT("UpdateContinuousBackups", API_OP_UPDATE_RECOVERY, api_shape_update_recovery, NULL),
    BUILT("UpdateContributorInsights", API_OP_UPDATE_INSIGHTS, api_shape_update_insights, NULL),
    UNBUILT("UpdateGlobalTable"),
    UNBUILT("UpdateGlobalTableSettings"),
    MIXED("UpdateItem", API_OP_UPDATE_ITEM, api_shape_update_item, api_mix_update_item,
          api_check_update_item),
    BUILT("UpdateKinesisStreamingDestination", API_OP_UPDATE_KINESIS, api_shape_update_kinesis,
          api_check_update_kinesis),
    BUILT("UpdateTable", API_OP_UPDATE_TABLE, api_shape_update_table, api_check_update_table),
    UNBUILT("UpdateTableReplicaAutoScaling"),
    BUILT("UpdateTimeToLive", API_OP_UPDATE_TTL, api_shape_update_ttl, NULL),
    STREAMS("DescribeStream", API_OP_DESCRIBE_STREAM, api_shape_describe_stream,
            api_check_describe_stream),
    STREAMS("GetRecords", API_OP_GET_RECORDS, api_shape_get_records, NULL),
    STREAMS("GetShardIterator", API_OP_GET_ITERATOR, api_shape_get_iterator,
            api_check_get_iterator),
    STREAMS("ListStreams", API_OP_LIST_STREAMS, api_shape_list_streams, NULL),
};

/* These are not part of DynamoDB's model. */
static const struct api_op_info console_ops[] = {
    BUILT("SignIn", API_OP_CONSOLE, api_shape_nothing, NULL),
    BUILT("ViewCluster", API_OP_CONSOLE, api_shape_nothing, NULL),
    BUILT("ViewTable", API_OP_CONSOLE, api_shape_table_only, NULL),
};

enum {
    OP_COUNT = sizeof ops / sizeof ops[0],
    STREAMS_COUNT = 4,
};
_Static_assert(OP_COUNT == 62 + STREAMS_COUNT, "every operation of the model has its row");

static int name_order(const void *key, const void *row) {
    const struct tc_slice *name = key;
    const struct api_op_info *op = row;
    return tc_slice_cmp(*name, tc_slice_str(op->name));
}

static const struct api_op_info *find_console_op(struct tc_slice target) {
    if (!tc_slice_eq(tc_slice_cut(&target, '.'), TC_SLICE_LIT("TercetConsole")))
        return NULL;
    return tc_search(&target, console_ops, sizeof console_ops / sizeof *console_ops,
                     sizeof *console_ops, name_order);
}

const struct api_op_info *api_op_find(struct tc_slice target) {
    const struct tc_slice tables = TC_SLICE_LIT("DynamoDB_20120810.");
    const struct tc_slice streams = TC_SLICE_LIT("DynamoDBStreams_20120810.");
    bool is_streams = tc_slice_has_prefix(target, streams);
    if (!is_streams && !tc_slice_has_prefix(target, tables))
        return find_console_op(target);
    struct tc_slice name = tc_slice_from(target, is_streams ? streams.len : tables.len);
    const struct api_op_info *first = is_streams ? ops + OP_COUNT - STREAMS_COUNT : ops;
    size_t count = is_streams ? STREAMS_COUNT : OP_COUNT - STREAMS_COUNT;
    const struct api_op_info *op = tc_search(&name, first, count, sizeof *first, name_order);
    TC_ASSERT(op == NULL || op->streams == is_streams);
    return op;
}

const struct api_op_info *api_op_all(size_t *ret_count) {
    *ret_count = OP_COUNT;
    return ops;
}
