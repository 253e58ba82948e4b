/* Responses to the backup and point-in-time recovery operations, with the conventions of
 * api_write.h. */
#ifndef TC_ROUTER_API_WRITE_RECOVERY_H
#define TC_ROUTER_API_WRITE_RECOVERY_H

#include "router/api/api_write.h"
#include "router/api/backups/api_types_recovery.h"
#include "schema/arn.h"

/* DescribeContinuousBackups and UpdateContinuousBackups. */
struct api_recovery_description {
    bool enabled; /* if false, the other fields are omitted */
    uint64_t days, earliest_ms, latest_ms;
};
void api_write_recovery(struct tc_buf *out, const struct api_recovery_description *r);

struct api_backup {
    const struct api_table_description *table; /* as of the backup */
    struct tc_slice id, name;
    bool available, system, deleted;
    uint64_t created_ms, expires_ms; /* 0: never */
    uint64_t verified_ms;            /* of the last test restore that succeeded; 0: none */
    struct tc_slice damage;          /* why it cannot be restored; empty: no damage is known */
    uint64_t bytes, items;
    struct tc_slice ttl_attribute; /* empty if TTL was disabled */
};
/* CreateBackup */
void api_write_backup_details(struct tc_buf *out, const struct api_backup *b);
/* DescribeBackup, DeleteBackup */
void api_write_backup(struct tc_buf *out, const struct api_backup *b);
/* ListBackups: call api_write_backups_begin, then api_write_backups_each for every backup, then
 * api_write_backups_end. `last` is the ARN of the last backup if more follow, and NULL
 * otherwise. */
void api_write_backups_begin(struct tc_buf *out);
void api_write_backups_each(struct tc_buf *out, const struct api_backup *b);
void api_write_backups_end(struct tc_buf *out, const struct api_arn *last);

#endif
