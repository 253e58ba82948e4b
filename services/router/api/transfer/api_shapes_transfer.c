/* The parameters of exports and imports, as in the public service model. */
#include "router/api/decode/api_shapes_private.h"
#include "router/api/transfer/api_types_transfer.h"

#define TEXT_ROW(name, type, member, flag, min, max)                                               \
    {name, API_KIND_STRING, flag, AT(type, member), NULL, NULL, min, max}
#define TIME_ROW(name, type, member) {name, API_KIND_NUMBER, 0, AT(type, member), NULL, NULL, 0, 0}

/* ---- exports */

static const struct api_field increment_rows[] = {
    TIME_ROW("ExportFromTime", api_increment, from),
    TIME_ROW("ExportToTime", api_increment, to),
    ENUM_ROW("ExportViewType", api_increment, view, "NEW_IMAGE, NEW_AND_OLD_IMAGES"),
};
LOCAL_SHAPE(increment_shape, increment_rows, api_increment, "IncrementalExportSpecification");

static const struct api_field filter_rows[] = {
    STRING_ROW("FilterExpression", api_read_page, filter_expression),
    STRING_ROW("ProjectionExpression", api_read_page, projection_expression),
    STRING_ROW("KeyConditionExpression", api_read_page, key_condition_expression),
    NAMES_ROW(api_read_page),
    VALUES_ROW(api_read_page),
};
LOCAL_SHAPE(filter_shape, filter_rows, api_read_page, "FilterSpecification");

static const struct api_field export_rows[] = {
    TEXT_ROW("TableArn", api_export, table_arn, API_REQUIRED, 1, API_ARN_BYTES_MAX),
    TIME_ROW("ExportTime", api_export, at),
    STRING_ROW("ClientToken", api_export, token),
    TEXT_ROW("S3Bucket", api_export, bucket, API_REQUIRED, 0, 255),
    STRING_ROW("S3BucketOwner", api_export, bucket_owner),
    TEXT_ROW("S3Prefix", api_export, prefix, 0, 0, 1024),
    ENUM_ROW("S3SseAlgorithm", api_export, sse_algorithm, "AES256, KMS"),
    TEXT_ROW("S3SseKmsKeyId", api_export, sse_key, 0, 1, 2048),
    ENUM_ROW("ExportFormat", api_export, format, "DYNAMODB_JSON, ION"),
    ENUM_ROW("ExportType", api_export, type, "FULL_EXPORT, INCREMENTAL_EXPORT"),
    STRUCT_ROW("IncrementalExportSpecification", api_export, increment, &increment_shape),
    STRUCT_ROW("FilterSpecification", api_export, filter, &filter_shape),
};
SHAPE(api_shape_export, export_rows, api_export);

static const struct api_field export_only_rows[] = {
    TEXT_ROW("ExportArn", api_arn_only, arn, API_REQUIRED, API_ARN_BYTES_MIN, API_ARN_BYTES_MAX),
};
SHAPE(api_shape_export_only, export_only_rows, api_arn_only);

static const struct api_field list_exports_rows[] = {
    TEXT_ROW("TableArn", api_list_jobs, table_arn, 0, 1, API_ARN_BYTES_MAX),
    {"MaxResults", API_KIND_INTEGER, 0, AT(api_list_jobs, limit), NULL, NULL, 1, API_LIST_JOBS_MAX},
    STRING_ROW("NextToken", api_list_jobs, token),
};
SHAPE(api_shape_list_exports, list_exports_rows, api_list_jobs);

/* ---- imports */

static const struct api_field source_rows[] = {
    STRING_ROW("S3BucketOwner", api_import_source, bucket_owner),
    TEXT_ROW("S3Bucket", api_import_source, bucket, API_REQUIRED, 0, 255),
    TEXT_ROW("S3KeyPrefix", api_import_source, prefix, 0, 0, 1024),
};
LOCAL_SHAPE(source_shape, source_rows, api_import_source, "S3BucketSource");

static const struct api_field csv_rows[] = {
    TEXT_ROW("Delimiter", api_csv, delimiter, 0, 1, 1),
    {"HeaderList", API_KIND_STRING_LIST, 0, AT(api_csv, header), NULL, NULL, 1,
     API_CSV_COLUMNS_MAX},
};
LOCAL_SHAPE(csv_shape, csv_rows, api_csv, "CsvOptions");

static const struct api_field options_rows[] = {
    STRUCT_ROW("Csv", api_import_options, csv, &csv_shape),
};
LOCAL_SHAPE(options_shape, options_rows, api_import_options, "InputFormatOptions");

static const struct api_field table_rows[] = {
    {"TableName", API_KIND_STRING, API_REQUIRED | API_NAME_PATTERN,
     AT(api_create_table, table_name), NULL, NULL, API_NAME_BYTES_MIN, API_NAME_BYTES_MAX},
    {"AttributeDefinitions", API_KIND_STRUCT_LIST, API_REQUIRED,
     AT(api_create_table, attribute_definitions), &api__shape_definition, NULL, 0, 0},
    {"KeySchema", API_KIND_STRUCT_LIST, API_REQUIRED, AT(api_create_table, key_schema),
     &api__shape_key_element, NULL, 1, 2},
    ENUM_ROW("BillingMode", api_create_table, billing_mode, "PROVISIONED, PAY_PER_REQUEST"),
    STRUCT_ROW("ProvisionedThroughput", api_create_table, throughput, &api__shape_throughput),
    STRUCT_ROW("OnDemandThroughput", api_create_table, on_demand, &api__shape_on_demand),
    STRUCT_ROW("SSESpecification", api_create_table, sse, &api__shape_sse),
    LIST_ROW("GlobalSecondaryIndexes", api_create_table, global_indexes, &api__shape_global_index),
    LIST_ROW("VectorIndexes", api_create_table, vector_indexes, &api__shape_vector_index),
};
LOCAL_SHAPE(table_shape, table_rows, api_create_table, "TableCreationParameters");

static const struct api_field import_rows[] = {
    STRING_ROW("ClientToken", api_import, token),
    {"S3BucketSource", API_KIND_STRUCT, API_REQUIRED, AT(api_import, source), &source_shape, NULL,
     0, 0},
    {"InputFormat", API_KIND_ENUM, API_REQUIRED, AT(api_import, format), NULL,
     "DYNAMODB_JSON, ION, CSV", 0, 0},
    STRUCT_ROW("InputFormatOptions", api_import, options, &options_shape),
    ENUM_ROW("InputCompressionType", api_import, compression, "GZIP, ZSTD, NONE"),
    {"TableCreationParameters", API_KIND_STRUCT, API_REQUIRED, AT(api_import, table), &table_shape,
     NULL, 0, 0},
};
SHAPE(api_shape_import, import_rows, api_import);

static const struct api_field import_only_rows[] = {
    TEXT_ROW("ImportArn", api_arn_only, arn, API_REQUIRED, API_ARN_BYTES_MIN, API_ARN_BYTES_MAX),
};
SHAPE(api_shape_import_only, import_only_rows, api_arn_only);

static const struct api_field list_imports_rows[] = {
    TEXT_ROW("TableArn", api_list_jobs, table_arn, 0, 1, API_ARN_BYTES_MAX),
    {"PageSize", API_KIND_INTEGER, 0, AT(api_list_jobs, limit), NULL, NULL, 1, API_LIST_JOBS_MAX},
    TEXT_ROW("NextToken", api_list_jobs, token, 0, API_IMPORT_TOKEN_BYTES_MIN, 1024),
};
SHAPE(api_shape_list_imports, list_imports_rows, api_list_jobs);
