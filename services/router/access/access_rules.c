/* Each operation's declaration of the permissions that it needs. */
#include "router/access/access_private.h"

#include "base/sort.h"

/* Sorted by name, for binary search. */
static const struct access_rule rules[] = {
    {"BatchExecuteStatement", ACCESS_DATA, access__statements},
    {"BatchGetItem", ACCESS_DATA, access__batch_get},
    {"BatchWriteItem", ACCESS_DATA, access__batch_write},
    {"CancelBulkOperation", ACCESS_CHANGE, access__bulk},
    {"CreateBackup", ACCESS_CHANGE, access__table},
    {"CreateGlobalTable", ACCESS_CHANGE, access__global_table},
    {"CreateTable", ACCESS_CHANGE, access__create_table},
    {"DeleteBackup", ACCESS_CHANGE, access__backup},
    {"DeleteItem", ACCESS_DATA, access__write_item},
    {"DeleteResourcePolicy", ACCESS_CHANGE, access__resource_policy},
    {"DeleteTable", ACCESS_CHANGE, access__table},
    {"DescribeBackup", ACCESS_READ, access__backup},
    {"DescribeBulkOperation", ACCESS_READ, access__bulk},
    {"DescribeContinuousBackups", ACCESS_READ, access__table},
    {"DescribeContributorInsights", ACCESS_READ, access__insights},
    {"DescribeEndpoints", ACCESS_READ, access__nothing},
    {"DescribeExport", ACCESS_READ, access__describe_export},
    {"DescribeGlobalTable", ACCESS_READ, access__global_table},
    {"DescribeGlobalTableSettings", ACCESS_READ, access__global_table},
    {"DescribeImport", ACCESS_READ, access__describe_import},
    {"DescribeKinesisStreamingDestination", ACCESS_READ, access__table},
    {"DescribeLimits", ACCESS_READ, access__account},
    {"DescribeStream", ACCESS_READ, access__describe_stream},
    {"DescribeTable", ACCESS_READ, access__table},
    {"DescribeTableReplicaAutoScaling", ACCESS_READ, access__table},
    {"DescribeTimeToLive", ACCESS_READ, access__table},
    {"DisableKinesisStreamingDestination", ACCESS_CHANGE, access__table},
    {"EnableKinesisStreamingDestination", ACCESS_CHANGE, access__enable_kinesis},
    {"ExecuteStatement", ACCESS_DATA, access__statement},
    {"ExecuteTransaction", ACCESS_DATA, access__statements},
    {"ExportTableToPointInTime", ACCESS_CHANGE, access__export},
    {"GetItem", ACCESS_DATA, access__get_item},
    {"GetRecords", ACCESS_DATA, access__get_records},
    {"GetResourcePolicy", ACCESS_READ, access__resource_policy},
    {"GetShardIterator", ACCESS_DATA, access__get_iterator},
    {"ImportTable", ACCESS_CHANGE, access__import},
    {"ListBackups", ACCESS_READ, access__list_backups},
    {"ListBulkOperations", ACCESS_READ, access__account},
    {"ListContributorInsights", ACCESS_READ, access__list_insights},
    {"ListExports", ACCESS_READ, access__list_jobs},
    {"ListGlobalTables", ACCESS_READ, access__account},
    {"ListImports", ACCESS_READ, access__list_jobs},
    {"ListStreams", ACCESS_READ, access__list_streams},
    {"ListTables", ACCESS_READ, access__list_tables},
    {"ListTagsOfResource", ACCESS_READ, access__list_tags},
    {"PutItem", ACCESS_DATA, access__write_item},
    {"PutResourcePolicy", ACCESS_CHANGE, access__resource_policy},
    {"Query", ACCESS_DATA, access__read_page},
    {"RestoreTableFromBackup", ACCESS_CHANGE, access__restore_backup},
    {"RestoreTableToPointInTime", ACCESS_CHANGE, access__restore_point},
    {"Scan", ACCESS_DATA, access__read_page},
    {"SearchVectors", ACCESS_DATA, access__search_vectors},
    {"SignIn", ACCESS_READ, access__nothing},
    {"StartBulkPutItems", ACCESS_CHANGE, access__start_bulk},
    {"TagResource", ACCESS_CHANGE, access__tag},
    {"TransactGetItems", ACCESS_DATA, access__transact},
    {"TransactWriteItems", ACCESS_DATA, access__transact},
    {"UntagResource", ACCESS_CHANGE, access__untag},
    {"UpdateContinuousBackups", ACCESS_CHANGE, access__table},
    {"UpdateContributorInsights", ACCESS_CHANGE, access__insights},
    {"UpdateGlobalTable", ACCESS_CHANGE, access__global_table},
    {"UpdateGlobalTableSettings", ACCESS_CHANGE, access__global_table},
    {"UpdateItem", ACCESS_DATA, access__write_item},
    {"UpdateKinesisStreamingDestination", ACCESS_CHANGE, access__table},
    {"UpdateTable", ACCESS_CHANGE, access__update_table},
    {"UpdateTableReplicaAutoScaling", ACCESS_CHANGE, access__table},
    {"UpdateTimeToLive", ACCESS_CHANGE, access__table},
    {"ViewCluster", ACCESS_READ, access__view_cluster},
    {"ViewTable", ACCESS_READ, access__view_table},
};

static int name_order(const void *name, const void *row) {
    const struct access_rule *rule = row;
    return strcmp(name, rule->operation);
}

const struct access_rule *access__rule(const struct api_op_info *op) {
    return tc_search(op->name, rules, sizeof rules / sizeof *rules, sizeof *rules, name_order);
}
