#include "base/assert.h"
#include "router/api/api_write_private.h"
#include "schema/kms_key.h"

void api_write_table_arn(struct tc_buf *out, struct tc_slice region, struct tc_slice table_name) {
    api_arn_write(out, (struct api_arn){.region = region, .table = table_name});
}

void api__member_arn(struct tc_buf *out, const char *name, struct api_arn arn) {
    struct tc_buf text = {0};
    api_arn_write(&text, arn);
    json_add_string(out, name, tc_buf_slice(&text)); /* the client chooses the region */
    tc_buf_deinit(&text);
}

struct tc_slice api__table_status(enum api_table_status status) {
    switch (status) {
    case API_TABLE_CREATING:
        return TC_SLICE_LIT("CREATING");
    case API_TABLE_ACTIVE:
        return TC_SLICE_LIT("ACTIVE");
    case API_TABLE_UPDATING:
        return TC_SLICE_LIT("UPDATING");
    case API_TABLE_DELETING:
        return TC_SLICE_LIT("DELETING");
    }
    TC_ASSERT(!"status");
    return TC_SLICE_EMPTY;
}

void api__member_definitions(struct tc_buf *out, const struct api_table_description *t) {
    bool own = t->definition_count == 0;
    const struct api_table_key *list = own ? t->keys : t->definitions;
    size_t count = own ? t->key_count : t->definition_count;
    json_add_array(out, "AttributeDefinitions");
    for (size_t i = 0; i < count; i++) {
        json_add_object(out, NULL);
        json_add_string(out, "AttributeName", list[i].name);
        json_add_string(out, "AttributeType", list[i].type);
        json_close(out, "}");
    }
    json_close(out, "]");
}

void api__member_keys(struct tc_buf *out, const struct api_table_description *t) {
    json_add_array(out, "KeySchema");
    for (size_t i = 0; i < t->key_count; i++) {
        json_add_object(out, NULL);
        json_add_string(out, "AttributeName", t->keys[i].name);
        json_add_text(out, "KeyType", i == 0 ? "HASH" : "RANGE");
        json_close(out, "}");
    }
    json_close(out, "]");
}

static void write_throughput(struct tc_buf *out, const struct api_table_description *t) {
    json_add_object(out, "ProvisionedThroughput");
    if (t->last_increase_ms)
        json_add_milli(out, "LastIncreaseDateTime", t->last_increase_ms);
    if (t->last_decrease_ms)
        json_add_milli(out, "LastDecreaseDateTime", t->last_decrease_ms);
    json_add_u64(out, "NumberOfDecreasesToday", t->decreases_today);
    json_add_u64(out, "ReadCapacityUnits", t->on_demand ? 0 : t->read_units);
    json_add_u64(out, "WriteCapacityUnits", t->on_demand ? 0 : t->write_units);
    json_close(out, "}");
}

void api__member_units(struct tc_buf *out, bool on_demand, uint64_t read_units,
                       uint64_t write_units) {
    json_add_object(out, "ProvisionedThroughput");
    json_add_u64(out, "ReadCapacityUnits", on_demand ? 0 : read_units);
    json_add_u64(out, "WriteCapacityUnits", on_demand ? 0 : write_units);
    json_close(out, "}");
}

static void write_billing(struct tc_buf *out, const struct api_table_description *t) {
    if (!t->on_demand && t->on_demand_switch_ms == 0)
        return;
    json_add_object(out, "BillingModeSummary");
    json_add_text(out, "BillingMode", t->on_demand ? "PAY_PER_REQUEST" : "PROVISIONED");
    if (t->on_demand_switch_ms && !t->creating)
        json_add_milli(out, "LastUpdateToPayPerRequestDateTime", t->on_demand_switch_ms);
    json_close(out, "}");
}

void api__member_maxima(struct tc_buf *out, const struct api_table_description *t) {
    if (t->max_read_units == 0 && t->max_write_units == 0)
        return;
    json_add_object(out, "OnDemandThroughput");
    if (t->max_read_units)
        json_add_i64(out, "MaxReadRequestUnits", t->max_read_units);
    if (t->max_write_units)
        json_add_i64(out, "MaxWriteRequestUnits", t->max_write_units);
    json_close(out, "}");
}

static void write_warm(struct tc_buf *out, const struct api_table_description *t) {
    bool growing = t->warm_growing || t->status == API_TABLE_CREATING;
    if ((t->creating || t->deleting) && !t->warm_asked)
        return;
    json_add_object(out, "WarmThroughput");
    json_add_u64(out, "ReadUnitsPerSecond", t->warm_read_units);
    json_add_u64(out, "WriteUnitsPerSecond", t->warm_write_units);
    json_add_text(out, "Status", growing ? "UPDATING" : "ACTIVE");
    json_close(out, "}");
}

void api__member_encryption(struct tc_buf *out, const struct api_table_description *t) {
    struct tc_buf arn = {0};
    if (t->kms_key.len == 0)
        return;
    schema_kms_key_arn_write(&arn, t->region, t->kms_key);
    json_add_object(out, "SSEDescription");
    json_add_text(out, "Status", "ENABLED");
    json_add_text(out, "SSEType", "KMS");
    json_add_string(out, "KMSMasterKeyArn", tc_buf_slice(&arn));
    json_close(out, "}");
    tc_buf_deinit(&arn);
}

static void write_identity(struct tc_buf *out, const struct api_table_description *t) {
    api__member_arn(out, "TableArn", (struct api_arn){.region = t->region, .table = t->name});
    json_add_string(out, "TableId", t->uuid);
    api__member_encryption(out, t);
}

/* The settings that have a summary object come earlier in a description than the others. */
static void write_settings(struct tc_buf *out, const struct api_table_description *t,
                           bool summaries) {
    for (size_t i = 0; i < SCHEMA_SETTING_COUNT; i++) {
        const struct schema_setting *s = &schema_simple_settings[i];
        const struct schema_setting_value *value = &t->settings[i];
        if ((s->summary != NULL) != summaries || (s->values && value->text.len == 0))
            continue;
        if (summaries)
            json_add_object(out, s->summary);
        if (s->values)
            json_add_string(out, s->name, value->text);
        else
            json_add_bool(out, s->name, value->enabled);
        if (summaries && value->changed_ms)
            json_add_milli(out, "LastUpdateDateTime", value->changed_ms);
        if (summaries)
            json_close(out, "}");
    }
}

static void write_restore(struct tc_buf *out, const struct api_table_description *t) {
    json_add_object(out, "RestoreSummary");
    if (t->restored_backup.len)
        api__member_arn(
            out, "SourceBackupArn",
            (struct api_arn){t->region, t->restored_table, "backup", t->restored_backup});
    api__member_arn(out, "SourceTableArn",
                    (struct api_arn){.region = t->region, .table = t->restored_table});
    json_add_milli(out, "RestoreDateTime", t->restored_ms);
    json_add_bool(out, "RestoreInProgress", true);
    json_close(out, "}");
}

void api_write_table(struct tc_buf *out, const char *member,
                     const struct api_table_description *t) {
    TC_ASSERT(t->key_count >= 1 && t->key_count <= 2);
    json_begin(out);
    json_add_object(out, member);
    if (!t->deleting) {
        api__member_definitions(out, t);
        api__member_keys(out, t);
    }
    json_add_string(out, "TableName", t->name);
    json_add_string(out, "TableStatus", api__table_status(t->status));
    if (!t->deleting)
        json_add_milli(out, "CreationDateTime", t->created_ms);
    write_throughput(out, t);
    json_add_u64(out, "TableSizeBytes", t->size_bytes);
    json_add_u64(out, "ItemCount", t->item_count);
    write_identity(out, t);
    write_settings(out, t, /* summaries= */ true);
    write_billing(out, t);
    api__member_maxima(out, t);
    write_warm(out, t);
    if (!t->deleting) {
        api__member_indexes(out, t);
    }
    api__member_stream_specification(out, "StreamSpecification", t);
    api__member_latest_stream(out, t);
    api__member_replicas(out, t);
    if (t->restored_table.len)
        write_restore(out, t);
    write_settings(out, t, /* summaries= */ false);
    json_close(out, "}}");
}

void api_write_list_tables_begin(struct tc_buf *out) {
    json_begin(out);
    json_add_array(out, "TableNames");
}

void api_write_list_tables_name(struct tc_buf *out, struct tc_slice name) {
    json_add_string(out, NULL, name);
}

void api_write_list_tables_end(struct tc_buf *out, struct tc_slice last) {
    json_close(out, "]");
    if (last.data != NULL)
        json_add_string(out, "LastEvaluatedTableName", last);
    json_close(out, "}");
}

void api_write_endpoints(struct tc_buf *out, struct tc_slice address, uint64_t cache_minutes) {
    json_begin(out);
    json_add_key(out, "Endpoints");
    tc_buf_append_str(out, "[{");
    json_add_string(out, "Address", address);
    json_add_u64(out, "CachePeriodInMinutes", cache_minutes);
    json_close(out, "}]}");
}
