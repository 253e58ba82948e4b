/* Decoded backup and point-in-time recovery requests, with the conventions of api_types.h. Times
 * are JSON number literals in seconds, possibly with a fraction. */
#ifndef TC_ROUTER_API_TYPES_RECOVERY_H
#define TC_ROUTER_API_TYPES_RECOVERY_H

#include "router/api/api_types.h"

enum {
    API_LIST_BACKUPS_MAX = 100,
    API_ARN_BYTES_MIN = 37,
    API_ARN_BYTES_MAX = 1024,
};

struct api_recovery_specification {
    unsigned enabled;
    struct api_integer days;
};
struct api_update_recovery {
    struct tc_slice table_name;
    struct api_recovery_specification *recovery;
};

/* RestoreTableToPointInTime and RestoreTableFromBackup. An absent override keeps the source table's
 * setting. An empty index list omits those indexes. */
struct api_restore {
    struct tc_slice target;
    struct tc_slice source_arn, source_name; /* point-in-time restore: exactly one is set */
    unsigned latest;
    struct tc_slice at;
    struct tc_slice backup_arn;                                    /* from a backup */
    unsigned billing_mode;                                         /* enum api_billing */
    struct api_list global_indexes, local_indexes, vector_indexes; /* api_index */
    struct api_throughput *throughput;
    struct api_on_demand *on_demand;
    struct api_sse_specification *sse;
};

struct api_create_backup {
    struct tc_slice table_name;
    struct tc_slice name;
};

/* DescribeBackup, DeleteBackup, DescribeExport, DescribeImport */
struct api_arn_only {
    struct tc_slice arn;
};

enum api_backup_type {
    API_BACKUP_USER = 1,
    API_BACKUP_SYSTEM,
    API_BACKUP_AWS, /* made by AWS Backup; Tercet has none */
    API_BACKUP_ALL,
};
struct api_list_backups {
    struct tc_slice table_name;
    struct api_integer limit;
    struct tc_slice from, to; /* creation time in the range [from, to) */
    struct tc_slice start_arn;
    unsigned type; /* enum api_backup_type; none: USER */
};

#endif
