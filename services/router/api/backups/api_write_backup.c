/* Responses to the backup operations. */
#include "router/api/api_write_private.h"
#include "router/api/backups/api_write_recovery.h"

static struct api_arn arn_of(const struct api_backup *b) {
    return (struct api_arn){b->table->region, b->table->name, "backup", b->id};
}

static void put_details(struct tc_buf *out, const struct api_backup *b) {
    api__member_arn(out, "BackupArn", arn_of(b));
    json_add_string(out, "BackupName", b->name);
    json_add_u64(out, "BackupSizeBytes", b->bytes);
    json_add_string(out, "BackupStatus",
                    b->deleted      ? TC_SLICE_LIT("DELETED")
                    : b->damage.len ? TC_SLICE_LIT("DAMAGED")
                    : b->available  ? TC_SLICE_LIT("AVAILABLE")
                                    : TC_SLICE_LIT("CREATING"));
    json_add_text(out, "BackupType", b->system ? "SYSTEM" : "USER");
    json_add_milli(out, "BackupCreationDateTime", b->created_ms);
    if (b->expires_ms)
        json_add_milli(out, "BackupExpiryDateTime", b->expires_ms);
    if (b->verified_ms)
        json_add_milli(out, "TercetLastVerifiedDateTime", b->verified_ms);
    if (b->damage.len)
        json_add_string(out, "TercetDamage", b->damage);
}

static void member_details(struct tc_buf *out, const struct api_backup *b) {
    json_add_object(out, "BackupDetails");
    put_details(out, b);
    json_close(out, "}");
}

void api_write_backup_details(struct tc_buf *out, const struct api_backup *b) {
    json_begin(out);
    member_details(out, b);
    json_close(out, "}");
}

/* ---- the source table */

static void member_source(struct tc_buf *out, const struct api_backup *b) {
    const struct api_table_description *t = b->table;
    json_add_object(out, "SourceTableDetails");
    json_add_string(out, "TableName", t->name);
    json_add_string(out, "TableId", t->uuid);
    api__member_arn(out, "TableArn", (struct api_arn){.region = t->region, .table = t->name});
    json_add_u64(out, "TableSizeBytes", b->bytes);
    api__member_keys(out, t);
    json_add_milli(out, "TableCreationDateTime", t->created_ms);
    api__member_units(out, t->on_demand, t->read_units, t->write_units);
    api__member_maxima(out, t);
    json_add_u64(out, "ItemCount", b->items);
    json_add_text(out, "BillingMode", t->on_demand ? "PAY_PER_REQUEST" : "PROVISIONED");
    json_close(out, "}");
}

static void member_features(struct tc_buf *out, const struct api_backup *b) {
    json_add_object(out, "SourceTableFeatureDetails");
    api__member_index_settings(out, b->table);
    api__member_stream_specification(out, "StreamDescription", b->table);
    api__member_encryption(out, b->table);
    if (b->ttl_attribute.len) {
        json_add_object(out, "TimeToLiveDescription");
        json_add_text(out, "TimeToLiveStatus", "ENABLED");
        json_add_string(out, "AttributeName", b->ttl_attribute);
        json_close(out, "}");
    }
    json_close(out, "}");
}

void api_write_backup(struct tc_buf *out, const struct api_backup *b) {
    json_begin(out);
    json_add_object(out, "BackupDescription");
    member_details(out, b);
    member_source(out, b);
    member_features(out, b);
    json_close(out, "}}");
}

/* ---- ListBackups */

void api_write_backups_begin(struct tc_buf *out) {
    json_begin(out);
    json_add_array(out, "BackupSummaries");
}

void api_write_backups_each(struct tc_buf *out, const struct api_backup *b) {
    const struct api_table_description *t = b->table;
    json_add_object(out, NULL);
    json_add_string(out, "TableName", t->name);
    json_add_string(out, "TableId", t->uuid);
    api__member_arn(out, "TableArn", (struct api_arn){.region = t->region, .table = t->name});
    put_details(out, b);
    json_close(out, "}");
}

void api_write_backups_end(struct tc_buf *out, const struct api_arn *last) {
    json_close(out, "]");
    if (last)
        api__member_arn(out, "LastEvaluatedBackupArn", *last);
    json_close(out, "}");
}
