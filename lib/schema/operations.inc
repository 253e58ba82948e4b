/* The operations of the API, with one row for each:
 *
 *   OP(name, id, shape, execute, forward_by,
 *      declare, check, plane, options...)
 *
 *   name        as in X-Amz-Target; if an earlier section has the name too, add _ and a suffix
 *   id          becomes a constant of enum api_op; an OP_LIKE row uses an existing one instead
 *   shape       describes the parameters
 *   execute     runs a request that has been validated and authorized
 *   forward_by  the parameter that names the table, if a region that shares the table may forward
 *               the request to this one; otherwise NULL
 *   declare     lists the permissions that a request needs
 *   check       validates what the shape cannot express; see struct api_op_info
 *   plane       an enum api_plane, which decides how the request is audited
 *   options     initializers for the optional members of struct api_op_info
 *
 * The row declares the shape and the three functions, so they can all be defined in one file.
 *
 * Define OP to select the columns that you need, and include this file, which undefines it again.
 * The other columns are discarded, so they create no dependency. The replicator uses only `name`
 * and `forward_by`, and the rest belongs to the router (services/router/README.md).
 *
 * Keep each section sorted by name, for binary search. */
#ifndef OP_LIKE
#define OP_LIKE OP
#endif

/* DynamoDB_20120810 */
OP(BatchExecuteStatement, API_OP_STATEMENT_BATCH, api_shape_statement_batch, exec__statement_batch,
   NULL, access__statements, api_check_nothing, API_PLANE_DATA, .survives_outage = true)
OP(BatchGetItem, API_OP_BATCH_GET_ITEM, api_shape_batch_get, exec__batch_get, NULL,
   access__batch_get, api_check_batch_get, API_PLANE_DATA, .survives_outage = true)
OP(BatchWriteItem, API_OP_BATCH_WRITE_ITEM, api_shape_batch_write, exec__batch_write, NULL,
   access__batch_write, api_check_batch_write, API_PLANE_DATA, .survives_outage = true)
OP(CancelBulkOperation, API_OP_CANCEL_BULK, api_shape_bulk_only, exec__cancel_bulk, NULL,
   access__bulk, api_check_bulk_only, API_PLANE_CHANGE)
OP(CreateBackup, API_OP_CREATE_BACKUP, api_shape_create_backup, exec__create_backup, "TableName",
   access__table, api_check_nothing, API_PLANE_CHANGE)
OP_LIKE(CreateGlobalTable, API_OP_UNBUILT, api_shape_nothing, exec__unbuilt, NULL,
        access__global_table, api_check_nothing, API_PLANE_CHANGE)
OP(CreateTable, API_OP_CREATE_TABLE, api_shape_create_table, exec__create_table, NULL,
   access__create_table, api_check_create_table, API_PLANE_CHANGE)
OP(DeleteBackup, API_OP_DELETE_BACKUP, api_shape_backup_only, exec__use_backup, "BackupArn",
   access__backup, api_check_arn_only, API_PLANE_CHANGE, .skips_table_record = true)
OP(DeleteItem, API_OP_DELETE_ITEM, api_shape_delete_item, exec__delete_item, NULL,
   access__write_item, api_check_write_item, API_PLANE_DATA, .mix = api_mix_write_item,
   .survives_outage = true)
OP(DeleteResourcePolicy, API_OP_DELETE_POLICY, api_shape_delete_policy, exec__resource_policy,
   "ResourceArn", access__resource_policy, api_check_resource_policy, API_PLANE_CHANGE)
OP(DeleteTable, API_OP_DELETE_TABLE, api_shape_table_only, exec__delete_table, "TableName",
   access__table, api_check_nothing, API_PLANE_CHANGE)
OP(DescribeBackup, API_OP_DESCRIBE_BACKUP, api_shape_backup_only, exec__describe_backup,
   "BackupArn", access__backup, api_check_arn_only, API_PLANE_READ, .skips_table_record = true)
OP(DescribeBulkOperation, API_OP_DESCRIBE_BULK, api_shape_bulk_only, exec__describe_bulk, NULL,
   access__bulk, api_check_bulk_only, API_PLANE_READ)
OP(DescribeContinuousBackups, API_OP_DESCRIBE_RECOVERY, api_shape_table_only,
   exec__describe_recovery, "TableName", access__table, api_check_nothing, API_PLANE_READ)
OP(DescribeContributorInsights, API_OP_DESCRIBE_INSIGHTS, api_shape_describe_insights,
   exec__describe_insights, "TableName", access__insights, api_check_nothing, API_PLANE_READ)
OP(DescribeEndpoints, API_OP_DESCRIBE_ENDPOINTS, api_shape_nothing, exec__describe_endpoints, NULL,
   access__nothing, api_check_nothing, API_PLANE_READ)
OP(DescribeExport, API_OP_DESCRIBE_EXPORT, api_shape_export_only, exec__describe_export, NULL,
   access__describe_export, api_check_arn_only, API_PLANE_READ)
OP_LIKE(DescribeGlobalTable, API_OP_UNBUILT, api_shape_nothing, exec__unbuilt, NULL,
        access__global_table, api_check_nothing, API_PLANE_READ)
OP_LIKE(DescribeGlobalTableSettings, API_OP_UNBUILT, api_shape_nothing, exec__unbuilt, NULL,
        access__global_table, api_check_nothing, API_PLANE_READ)
OP(DescribeImport, API_OP_DESCRIBE_IMPORT, api_shape_import_only, exec__describe_import, NULL,
   access__describe_import, api_check_arn_only, API_PLANE_READ)
OP(DescribeKinesisStreamingDestination, API_OP_DESCRIBE_KINESIS, api_shape_table_only,
   exec__describe_kinesis, "TableName", access__table, api_check_nothing, API_PLANE_READ)
OP(DescribeLimits, API_OP_DESCRIBE_LIMITS, api_shape_nothing, exec__describe_limits, NULL,
   access__account, api_check_nothing, API_PLANE_READ, .survives_outage = true)
OP(DescribeTable, API_OP_DESCRIBE_TABLE, api_shape_table_only, exec__describe_table, "TableName",
   access__table, api_check_nothing, API_PLANE_READ)
OP(DescribeTableReplicaAutoScaling, API_OP_DESCRIBE_REPLICA_SCALING, api_shape_table_only,
   exec__describe_replica_scaling, "TableName", access__table, api_check_nothing, API_PLANE_READ)
OP(DescribeTimeToLive, API_OP_DESCRIBE_TTL, api_shape_table_only, exec__describe_ttl, "TableName",
   access__table, api_check_nothing, API_PLANE_READ)
OP(DisableKinesisStreamingDestination, API_OP_DISABLE_KINESIS, api_shape_kinesis,
   exec__change_kinesis, "TableName", access__table, api_check_disable_kinesis, API_PLANE_CHANGE)
OP(EnableKinesisStreamingDestination, API_OP_ENABLE_KINESIS, api_shape_kinesis,
   exec__change_kinesis, "TableName", access__enable_kinesis, api_check_nothing, API_PLANE_CHANGE)
OP(ExecuteStatement, API_OP_STATEMENT, api_shape_statement, exec__statement, NULL,
   access__statement, api_check_nothing, API_PLANE_DATA, .survives_outage = true)
OP(ExecuteTransaction, API_OP_STATEMENT_TRANSACT, api_shape_statement_transact,
   exec__statement_transact, NULL, access__statements, api_check_nothing, API_PLANE_DATA,
   .survives_outage = true)
OP(ExportTableToPointInTime, API_OP_EXPORT, api_shape_export, exec__export, NULL,
   access__export, api_check_export, API_PLANE_CHANGE)
OP(GetItem, API_OP_GET_ITEM, api_shape_get_item, exec__get_item, NULL,
   access__get_item, api_check_get_item, API_PLANE_DATA, .mix = api_mix_get_item,
   .survives_outage = true)
OP(GetResourcePolicy, API_OP_GET_POLICY, api_shape_get_policy, exec__resource_policy, "ResourceArn",
   access__resource_policy, api_check_resource_policy, API_PLANE_READ)
OP(ImportTable, API_OP_IMPORT, api_shape_import, exec__import, NULL,
   access__import, api_check_import, API_PLANE_CHANGE)
OP(ListBackups, API_OP_LIST_BACKUPS, api_shape_list_backups, exec__list_backups, "TableName",
   access__list_backups, api_check_nothing, API_PLANE_READ, .skips_table_record = true)
OP(ListBulkOperations, API_OP_LIST_BULK, api_shape_list_bulk, exec__list_bulk, NULL,
   access__account, api_check_nothing, API_PLANE_READ)
OP(ListContributorInsights, API_OP_LIST_INSIGHTS, api_shape_list_insights, exec__list_insights,
   "TableName", access__list_insights, api_check_list_insights, API_PLANE_READ)
OP(ListExports, API_OP_LIST_EXPORTS, api_shape_list_exports, exec__list_exports, "TableArn",
   access__list_jobs, api_check_nothing, API_PLANE_READ, .skips_table_record = true)
OP_LIKE(ListGlobalTables, API_OP_UNBUILT, api_shape_nothing, exec__unbuilt, NULL,
        access__account, api_check_nothing, API_PLANE_READ)
OP(ListImports, API_OP_LIST_IMPORTS, api_shape_list_imports, exec__list_imports, "TableArn",
   access__list_jobs, api_check_nothing, API_PLANE_READ, .skips_table_record = true)
OP(ListTables, API_OP_LIST_TABLES, api_shape_list_tables, exec__list_tables, NULL,
   access__list_tables, api_check_nothing, API_PLANE_READ)
OP(ListTagsOfResource, API_OP_LIST_TAGS, api_shape_list_tags, exec__list_tags, "ResourceArn",
   access__list_tags, api_check_list_tags, API_PLANE_READ)
OP(PutItem, API_OP_PUT_ITEM, api_shape_put_item, exec__put_item, NULL,
   access__write_item, api_check_write_item, API_PLANE_DATA, .mix = api_mix_write_item,
   .survives_outage = true)
OP(PutResourcePolicy, API_OP_PUT_POLICY, api_shape_put_policy, exec__resource_policy, "ResourceArn",
   access__resource_policy, api_check_resource_policy, API_PLANE_CHANGE)
OP(Query, API_OP_QUERY, api_shape_query, exec__read_page, NULL,
   access__read_page, api_check_query, API_PLANE_DATA, .survives_outage = true)
OP(RestoreTableFromBackup, API_OP_RESTORE_BACKUP, api_shape_restore_backup, exec__use_backup, NULL,
   access__restore_backup, api_check_restore_backup, API_PLANE_CHANGE, .skips_table_record = true)
OP(RestoreTableToPointInTime, API_OP_RESTORE_POINT, api_shape_restore_point, exec__restore_point,
   NULL, access__restore_point, api_check_restore_point, API_PLANE_CHANGE)
OP(Scan, API_OP_SCAN, api_shape_scan, exec__read_page, NULL,
   access__read_page, api_check_scan, API_PLANE_DATA, .survives_outage = true)
OP(SearchVectors, API_OP_SEARCH, api_shape_search, exec__search_vectors, NULL,
   access__search_vectors, api_check_search, API_PLANE_DATA, .mix = api_mix_search,
   .survives_outage = true)
OP(StartBulkPutItems, API_OP_START_BULK, api_shape_start_bulk, exec__start_bulk, NULL,
   access__start_bulk, api_check_start_bulk, API_PLANE_CHANGE)
OP(TagResource, API_OP_TAG_RESOURCE, api_shape_tag_resource, exec__change_tags, "ResourceArn",
   access__tag, api_check_tag_resource, API_PLANE_CHANGE)
OP(TransactGetItems, API_OP_TRANSACT, api_shape_transact_get, exec__transact, NULL,
   access__transact, api_check_transact, API_PLANE_DATA, .survives_outage = true)
OP_LIKE(TransactWriteItems, API_OP_TRANSACT, api_shape_transact_write, exec__transact, NULL,
        access__transact, api_check_transact, API_PLANE_DATA, .survives_outage = true)
OP(UntagResource, API_OP_UNTAG_RESOURCE, api_shape_untag_resource, exec__change_tags, "ResourceArn",
   access__untag, api_check_untag_resource, API_PLANE_CHANGE)
OP(UpdateContinuousBackups, API_OP_UPDATE_RECOVERY, api_shape_update_recovery,
   exec__update_recovery, "TableName", access__table, api_check_nothing, API_PLANE_CHANGE)
OP(UpdateContributorInsights, API_OP_UPDATE_INSIGHTS, api_shape_update_insights,
   exec__update_insights, "TableName", access__insights, api_check_nothing, API_PLANE_CHANGE)
OP_LIKE(UpdateGlobalTable, API_OP_UNBUILT, api_shape_nothing, exec__unbuilt, NULL,
        access__global_table, api_check_nothing, API_PLANE_CHANGE)
OP_LIKE(UpdateGlobalTableSettings, API_OP_UNBUILT, api_shape_nothing, exec__unbuilt, NULL,
        access__global_table, api_check_nothing, API_PLANE_CHANGE)
OP(UpdateItem, API_OP_UPDATE_ITEM, api_shape_update_item, exec__update_item, NULL,
   access__write_item, api_check_update_item, API_PLANE_DATA, .mix = api_mix_update_item,
   .survives_outage = true)
OP(UpdateKinesisStreamingDestination, API_OP_UPDATE_KINESIS, api_shape_update_kinesis,
   exec__change_kinesis, "TableName", access__table, api_check_update_kinesis, API_PLANE_CHANGE)
OP(UpdateTable, API_OP_UPDATE_TABLE, api_shape_update_table, exec__update_table, "TableName",
   access__update_table, api_check_update_table, API_PLANE_CHANGE)
OP(UpdateTableReplicaAutoScaling, API_OP_UPDATE_REPLICA_SCALING, api_shape_update_replica_scaling,
   exec__update_replica_scaling, "TableName", access__update_replica_scaling,
   api_check_update_replica_scaling, API_PLANE_CHANGE)
OP(UpdateTimeToLive, API_OP_UPDATE_TTL, api_shape_update_ttl, exec__update_ttl, "TableName",
   access__table, api_check_nothing, API_PLANE_CHANGE)

/* DynamoDBStreams_20120810 */
OP(DescribeStream, API_OP_DESCRIBE_STREAM, api_shape_describe_stream, exec__describe_stream, NULL,
   access__describe_stream, api_check_describe_stream, API_PLANE_READ,
   .service = API_SERVICE_STREAMS, .survives_outage = true)
OP(GetRecords, API_OP_GET_RECORDS, api_shape_get_records, exec__get_records, NULL,
   access__get_records, api_check_nothing, API_PLANE_DATA, .service = API_SERVICE_STREAMS,
   .survives_outage = true)
OP(GetShardIterator, API_OP_GET_ITERATOR, api_shape_get_iterator, exec__get_iterator, NULL,
   access__get_iterator, api_check_get_iterator, API_PLANE_DATA, .service = API_SERVICE_STREAMS,
   .survives_outage = true)
OP(ListStreams, API_OP_LIST_STREAMS, api_shape_list_streams, exec__list_streams, NULL,
   access__list_streams, api_check_nothing, API_PLANE_READ, .service = API_SERVICE_STREAMS,
   .skips_table_record = true, .survives_outage = true)

#include "schema/operations_scaling.inc"

/* TrentService, which is KMS */
OP(DescribeKey, API_OP_DESCRIBE_KEY, api_shape_describe_key, exec__describe_key, NULL,
   access__describe_key, api_check_describe_key, API_PLANE_READ, .service = API_SERVICE_KMS)

/* TercetConsole, which is not part of DynamoDB's model */
OP_LIKE(SignIn, API_OP_CONSOLE, api_shape_nothing, exec__console, NULL,
        access__nothing, api_check_nothing, API_PLANE_READ, .service = API_SERVICE_CONSOLE)
OP_LIKE(ViewCluster, API_OP_CONSOLE, api_shape_nothing, exec__console, NULL,
        access__view_cluster, api_check_nothing, API_PLANE_READ, .service = API_SERVICE_CONSOLE)
OP_LIKE(ViewTable, API_OP_CONSOLE, api_shape_table_only, exec__console, NULL,
        access__view_table, api_check_nothing, API_PLANE_READ, .service = API_SERVICE_CONSOLE)

#include "schema/operations_test.inc"

#undef OP
#undef OP_LIKE
