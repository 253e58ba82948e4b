/* The parameters of backups and point-in-time recovery, as in the public service model. */
#include "router/api/backups/api_types_recovery.h"
#include "router/api/decode/api_shapes_private.h"

static const struct api_field recovery_rows[] = {
    {"PointInTimeRecoveryEnabled", API_KIND_BOOL, API_REQUIRED,
     AT(api_recovery_specification, enabled), NULL, NULL, 0, 0},
    {"RecoveryPeriodInDays", API_KIND_INTEGER, 0, AT(api_recovery_specification, days), NULL, NULL,
     1, API_RECOVERY_DAYS_MAX},
};
LOCAL_SHAPE(recovery_shape, recovery_rows, api_recovery_specification,
            "PointInTimeRecoverySpecification");

static const struct api_field update_recovery_rows[] = {
    TABLE_ROW(api_update_recovery, API_REQUIRED),
    {"PointInTimeRecoverySpecification", API_KIND_STRUCT, API_REQUIRED,
     AT(api_update_recovery, recovery), &recovery_shape, NULL, 0, 0},
};
SHAPE(api_shape_update_recovery, update_recovery_rows, api_update_recovery);

#define NAME_ROW(name, type, member, flag)                                                         \
    {name, API_KIND_STRING,    (flag) | API_NAME_PATTERN, AT(type, member), NULL,                  \
     NULL, API_NAME_BYTES_MIN, API_NAME_BYTES_MAX}
#define BACKUP_ROW(type, member)                                                                   \
    {"BackupArn", API_KIND_STRING,   API_REQUIRED,     AT(type, member), NULL,                     \
     NULL,        API_ARN_BYTES_MIN, API_ARN_BYTES_MAX}
#define OVERRIDE_ROWS                                                                              \
    NAME_ROW("TargetTableName", api_restore, target, API_REQUIRED),                                \
        ENUM_ROW("BillingModeOverride", api_restore, billing_mode,                                 \
                 "PROVISIONED, PAY_PER_REQUEST"),                                                  \
        LIST_ROW("GlobalSecondaryIndexOverride", api_restore, global_indexes,                      \
                 &api__shape_global_index),                                                        \
        LIST_ROW("LocalSecondaryIndexOverride", api_restore, local_indexes,                        \
                 &api__shape_local_index),                                                         \
        STRUCT_ROW("ProvisionedThroughputOverride", api_restore, throughput,                       \
                   &api__shape_throughput),                                                        \
        STRUCT_ROW("OnDemandThroughputOverride", api_restore, on_demand, &api__shape_on_demand),   \
        STRUCT_ROW("SSESpecificationOverride", api_restore, sse, &api__shape_sse),                 \
        LIST_ROW("VectorIndexOverride", api_restore, vector_indexes, &api__shape_vector_index)

static const struct api_field restore_point_rows[] = {
    {"SourceTableArn", API_KIND_STRING, 0, AT(api_restore, source_arn), NULL, NULL, 1,
     API_ARN_BYTES_MAX},
    NAME_ROW("SourceTableName", api_restore, source_name, 0),
    BOOL_ROW("UseLatestRestorableTime", api_restore, latest),
    {"RestoreDateTime", API_KIND_NUMBER, 0, AT(api_restore, at), NULL, NULL, 0, 0},
    OVERRIDE_ROWS,
};
SHAPE(api_shape_restore_point, restore_point_rows, api_restore);

static const struct api_field restore_backup_rows[] = {BACKUP_ROW(api_restore, backup_arn),
                                                       OVERRIDE_ROWS};
SHAPE(api_shape_restore_backup, restore_backup_rows, api_restore);

static const struct api_field create_backup_rows[] = {
    TABLE_ROW(api_create_backup, API_REQUIRED),
    NAME_ROW("BackupName", api_create_backup, name, API_REQUIRED),
};
SHAPE(api_shape_create_backup, create_backup_rows, api_create_backup);

static const struct api_field backup_only_rows[] = {BACKUP_ROW(api_arn_only, arn)};
SHAPE(api_shape_backup_only, backup_only_rows, api_arn_only);

static const struct api_field list_backups_rows[] = {
    TABLE_ROW(api_list_backups, 0),
    {"Limit", API_KIND_INTEGER, 0, AT(api_list_backups, limit), NULL, NULL, 1,
     API_LIST_BACKUPS_MAX},
    {"TimeRangeLowerBound", API_KIND_NUMBER, 0, AT(api_list_backups, from), NULL, NULL, 0, 0},
    {"TimeRangeUpperBound", API_KIND_NUMBER, 0, AT(api_list_backups, to), NULL, NULL, 0, 0},
    {"ExclusiveStartBackupArn", API_KIND_STRING, 0, AT(api_list_backups, start_arn), NULL, NULL,
     API_ARN_BYTES_MIN, API_ARN_BYTES_MAX},
    ENUM_ROW("BackupType", api_list_backups, type, "USER, SYSTEM, AWS_BACKUP, ALL"),
};
SHAPE(api_shape_list_backups, list_backups_rows, api_list_backups);
