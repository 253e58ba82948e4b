/* Responses to the backup operations. */
#include "router/api/api_write_private.h"
#include "router/api/backups/api_write_recovery.h"

static struct api_arn arn_of(const struct api_backup *b) {
    return (struct api_arn){b->table->region, b->table->name, "backup", b->id};
}

static void put_details(struct tc_buf *out, const struct api_backup *b) {
    api__member_arn(out, "BackupArn", arn_of(b));
    api__member_string(out, "BackupName", b->name);
    api__member_u64(out, "BackupSizeBytes", b->bytes);
    api__member_string(out, "BackupStatus",
                       b->deleted      ? TC_SLICE_LIT("DELETED")
                       : b->damage.len ? TC_SLICE_LIT("DAMAGED")
                       : b->available  ? TC_SLICE_LIT("AVAILABLE")
                                       : TC_SLICE_LIT("CREATING"));
    api__member_string(out, "BackupType",
                       b->system ? TC_SLICE_LIT("SYSTEM") : TC_SLICE_LIT("USER"));
    api__member_time(out, "BackupCreationDateTime", b->created_ms);
    if (b->expires_ms)
        api__member_time(out, "BackupExpiryDateTime", b->expires_ms);
    if (b->verified_ms)
        api__member_time(out, "TercetLastVerifiedDateTime", b->verified_ms);
    if (b->damage.len)
        api__member_string(out, "TercetDamage", b->damage);
}

static void member_details(struct tc_buf *out, const struct api_backup *b) {
    api__member(out, "BackupDetails");
    tc_buf_append_u8(out, '{');
    put_details(out, b);
    tc_buf_append_u8(out, '}');
}

void api_write_backup_details(struct tc_buf *out, const struct api_backup *b) {
    tc_buf_append_u8(out, '{');
    member_details(out, b);
    tc_buf_append_u8(out, '}');
}

/* ---- the source table */

static void member_source(struct tc_buf *out, const struct api_backup *b) {
    const struct api_table_description *t = b->table;
    api__member(out, "SourceTableDetails");
    tc_buf_append_u8(out, '{');
    api__member_string(out, "TableName", t->name);
    api__member_string(out, "TableId", t->uuid);
    api__member_arn(out, "TableArn", (struct api_arn){.region = t->region, .table = t->name});
    api__member_u64(out, "TableSizeBytes", b->bytes);
    api__member_keys(out, t);
    api__member_time(out, "TableCreationDateTime", t->created_ms);
    api__member_units(out, t->on_demand, t->read_units, t->write_units);
    api__member_maxima(out, t);
    api__member_u64(out, "ItemCount", b->items);
    api__member_string(out, "BillingMode",
                       t->on_demand ? TC_SLICE_LIT("PAY_PER_REQUEST")
                                    : TC_SLICE_LIT("PROVISIONED"));
    tc_buf_append_u8(out, '}');
}

static void member_features(struct tc_buf *out, const struct api_backup *b) {
    api__member(out, "SourceTableFeatureDetails");
    tc_buf_append_u8(out, '{');
    api__member_index_settings(out, "LocalSecondaryIndexes", b->table, /* global= */ false);
    api__member_index_settings(out, "GlobalSecondaryIndexes", b->table, /* global= */ true);
    api__member_stream_specification(out, "StreamDescription", b->table);
    api__member_encryption(out, b->table);
    if (b->ttl_attribute.len) {
        api__member(out, "TimeToLiveDescription");
        tc_buf_append_u8(out, '{');
        api__member_string(out, "TimeToLiveStatus", TC_SLICE_LIT("ENABLED"));
        api__member_string(out, "AttributeName", b->ttl_attribute);
        tc_buf_append_u8(out, '}');
    }
    tc_buf_append_u8(out, '}');
}

void api_write_backup(struct tc_buf *out, const struct api_backup *b) {
    tc_buf_append_u8(out, '{');
    api__member(out, "BackupDescription");
    tc_buf_append_u8(out, '{');
    member_details(out, b);
    member_source(out, b);
    member_features(out, b);
    tc_buf_append_str(out, "}}");
}

/* ---- ListBackups */

void api_write_backups_begin(struct tc_buf *out) {
    tc_buf_append_u8(out, '{');
    api__member(out, "BackupSummaries");
    tc_buf_append_u8(out, '[');
}

void api_write_backups_each(struct tc_buf *out, const struct api_backup *b) {
    const struct api_table_description *t = b->table;
    api__comma(out);
    tc_buf_append_u8(out, '{');
    api__member_string(out, "TableName", t->name);
    api__member_string(out, "TableId", t->uuid);
    api__member_arn(out, "TableArn", (struct api_arn){.region = t->region, .table = t->name});
    put_details(out, b);
    tc_buf_append_u8(out, '}');
}

void api_write_backups_end(struct tc_buf *out, const struct api_arn *last) {
    tc_buf_append_u8(out, ']');
    if (last)
        api__member_arn(out, "LastEvaluatedBackupArn", *last);
    tc_buf_append_u8(out, '}');
}
