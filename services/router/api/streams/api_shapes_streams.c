/* The parameters of DynamoDB Streams and of Kinesis destinations, as in the public service model.
 */
#include "router/api/decode/api_shapes_private.h"
#include "router/api/streams/api_types_streams.h"

#define ARN_ROW(name, type, member, flag)                                                          \
    {name, API_KIND_STRING, flag, AT(type, member), NULL, NULL, 37, 1024}
#define SHARD_ROW(name, type, member, flag)                                                        \
    {name, API_KIND_STRING, flag, AT(type, member), NULL, NULL, 28, 65}
#define LIMIT_ROW(type, max) {"Limit", API_KIND_INTEGER, 0, AT(type, limit), NULL, NULL, 1, max}

static const struct api_field list_rows[] = {
    {"TableName", API_KIND_STRING, API_NAME_PATTERN, AT(api_list_streams, table_name), NULL, NULL,
     API_NAME_BYTES_MIN, API_NAME_BYTES_MAX},
    LIMIT_ROW(api_list_streams, 100),
    ARN_ROW("ExclusiveStartStreamArn", api_list_streams, start_arn, 0),
};
SHAPE(api_shape_list_streams, list_rows, api_list_streams);

static const struct api_field filter_rows[] = {
    ENUM_ROW("Type", api_shard_filter, type, "CHILD_SHARDS"),
    SHARD_ROW("ShardId", api_shard_filter, shard_id, 0),
};
LOCAL_SHAPE(filter_shape, filter_rows, api_shard_filter, "ShardFilter");

static const struct api_field describe_rows[] = {
    ARN_ROW("StreamArn", api_describe_stream, arn, API_REQUIRED),
    LIMIT_ROW(api_describe_stream, INT32_MAX),
    SHARD_ROW("ExclusiveStartShardId", api_describe_stream, start_shard_id, 0),
    STRUCT_ROW("ShardFilter", api_describe_stream, filter, &filter_shape),
};
SHAPE(api_shape_describe_stream, describe_rows, api_describe_stream);

static const struct api_field iterator_rows[] = {
    ARN_ROW("StreamArn", api_get_iterator, arn, API_REQUIRED),
    SHARD_ROW("ShardId", api_get_iterator, shard_id, API_REQUIRED),
    {"ShardIteratorType", API_KIND_ENUM, API_REQUIRED, AT(api_get_iterator, type), NULL,
     "TRIM_HORIZON, LATEST, AT_SEQUENCE_NUMBER, AFTER_SEQUENCE_NUMBER, AT_TIMESTAMP", 0, 0},
    {"SequenceNumber", API_KIND_STRING, 0, AT(api_get_iterator, sequence), NULL, NULL, 21, 40},
    {"Timestamp", API_KIND_NUMBER, 0, AT(api_get_iterator, timestamp), NULL, NULL, 0, 0},
};
SHAPE(api_shape_get_iterator, iterator_rows, api_get_iterator);

static const struct api_field records_rows[] = {
    {"ShardIterator", API_KIND_STRING, API_REQUIRED, AT(api_get_records, iterator), NULL, NULL, 1,
     2048},
    LIMIT_ROW(api_get_records, API_STREAM_RECORDS_MAX),
};
SHAPE(api_shape_get_records, records_rows, api_get_records);

/* ---- Kinesis destinations */

static const struct api_field configuration_rows[] = {
    ENUM_ROW("ApproximateCreationDateTimePrecision", api_kinesis_configuration, precision,
             "MILLISECOND, MICROSECOND"),
};
LOCAL_SHAPE(enable_shape, configuration_rows, api_kinesis_configuration,
            "EnableKinesisStreamingConfiguration");
LOCAL_SHAPE(update_shape, configuration_rows, api_kinesis_configuration,
            "UpdateKinesisStreamingConfiguration");

static const struct api_field kinesis_rows[] = {
    TABLE_ROW(api_kinesis, API_REQUIRED),
    ARN_ROW("StreamArn", api_kinesis, arn, API_REQUIRED),
    STRUCT_ROW("EnableKinesisStreamingConfiguration", api_kinesis, configuration, &enable_shape),
};
SHAPE(api_shape_kinesis, kinesis_rows, api_kinesis);

static const struct api_field update_kinesis_rows[] = {
    TABLE_ROW(api_kinesis, API_REQUIRED),
    ARN_ROW("StreamArn", api_kinesis, arn, API_REQUIRED),
    STRUCT_ROW("UpdateKinesisStreamingConfiguration", api_kinesis, configuration, &update_shape),
};
SHAPE(api_shape_update_kinesis, update_kinesis_rows, api_kinesis);
