#include "router/api/transfer/api_write_transfer.h"

#include "base/utf8.h"
#include "core/json/json_item.h"
#include "router/api/api_write_private.h"

static void member_text(struct tc_buf *out, const char *name, struct tc_slice text) {
    if (text.len)
        api__member_string(out, name, text);
}

static void member_table_arn(struct tc_buf *out, const struct api_job *j) {
    api__member_arn(out, "TableArn",
                    (struct api_arn){.region = j->arn.region, .table = j->arn.table});
}

static void member_ends(struct tc_buf *out, const struct api_job *j) {
    api__member_time(out, "StartTime", j->started_ms);
    if (j->ended_ms)
        api__member_time(out, "EndTime", j->ended_ms);
}

/* The message may quote a file name that is not UTF-8 or was truncated within a character. */
static void member_failure(struct tc_buf *out, const struct api_job *j) {
    struct tc_buf text = {0};
    for (struct tc_slice rest = j->failure_text; rest.len > 0;) {
        const size_t len = tc_utf8_char(rest.data, tc_slice_end(rest));
        tc_buf_append_slice(&text, len ? tc_slice(rest.data, len) : TC_SLICE_LIT("?"));
        rest = tc_slice_from(rest, len ? len : 1);
    }
    member_text(out, "FailureCode", j->failure_code);
    member_text(out, "FailureMessage", tc_buf_slice(&text));
    tc_buf_deinit(&text);
}

static struct tc_slice format_name(unsigned format) {
    return tc_slice_str(format == API_FORMAT_CSV   ? "CSV"
                        : format == API_FORMAT_ION ? "ION"
                                                   : "DYNAMODB_JSON");
}

/* ---- exports */

static void put_encoded_value(struct tc_buf *out, struct tc_slice encoded) {
    json_item_write_value(out, item_value_at(encoded));
}

static void member_bindings(struct tc_buf *out, const char *name, const struct api_bindings *b,
                            void (*put_target)(struct tc_buf *out, struct tc_slice target)) {
    if (!b->set)
        return;
    api__member(out, name);
    tc_buf_append_u8(out, '{');
    for (size_t i = 0; i < b->list.count; i++) {
        api__key(out, b->list.at[i].token);
        put_target(out, b->list.at[i].target);
    }
    tc_buf_append_u8(out, '}');
}

void api_write_export_filter(struct tc_buf *out, const struct api_read_page *filter) {
    tc_buf_append_u8(out, '{');
    member_text(out, "FilterExpression", filter->filter_expression);
    member_text(out, "ProjectionExpression", filter->projection_expression);
    member_text(out, "KeyConditionExpression", filter->key_condition_expression);
    member_bindings(out, "ExpressionAttributeNames", &filter->names, json_put_string);
    member_bindings(out, "ExpressionAttributeValues", &filter->values, put_encoded_value);
    tc_buf_append_u8(out, '}');
}

/* DynamoDB omits ExportType for a full export. */
static void member_increment(struct tc_buf *out, const struct api_export_description *e) {
    if (e->from_ms == 0)
        return;
    api__member_string(out, "ExportType", TC_SLICE_LIT("INCREMENTAL_EXPORT"));
    api__member(out, "IncrementalExportSpecification");
    tc_buf_append_u8(out, '{');
    api__member_time(out, "ExportFromTime", e->from_ms);
    api__member_time(out, "ExportToTime", e->at_ms);
    api__member_string(out, "ExportViewType",
                       e->old_images ? TC_SLICE_LIT("NEW_AND_OLD_IMAGES")
                                     : TC_SLICE_LIT("NEW_IMAGE"));
    tc_buf_append_u8(out, '}');
}

void api_write_export(struct tc_buf *out, const struct api_export_description *e) {
    const struct api_job *j = &e->job;
    tc_buf_append_u8(out, '{');
    api__member(out, "ExportDescription");
    tc_buf_append_u8(out, '{');
    api__member_arn(out, "ExportArn", j->arn);
    api__member_string(out, "ExportStatus", j->status);
    member_ends(out, j);
    member_text(out, "ExportManifest", e->manifest);
    member_table_arn(out, j);
    api__member_string(out, "TableId", e->table_uuid);
    if (e->from_ms == 0)
        api__member_time(out, "ExportTime", e->at_ms);
    member_text(out, "ClientToken", j->token);
    api__member_string(out, "S3Bucket", j->bucket);
    member_text(out, "S3BucketOwner", j->bucket_owner);
    member_text(out, "S3Prefix", j->prefix);
    member_text(out, "S3SseAlgorithm", e->sse_algorithm);
    member_text(out, "S3SseKmsKeyId", e->sse_key);
    member_failure(out, j);
    api__member_string(out, "ExportFormat", format_name(e->format));
    if (j->ended_ms) {
        api__member_u64(out, "BilledSizeBytes", e->bytes);
        api__member_u64(out, "ItemCount", e->items);
    }
    member_increment(out, e);
    if (e->filter.len) {
        api__member(out, "FilterSpecification");
        tc_buf_append_slice(out, e->filter);
    }
    tc_buf_append_str(out, "}}");
}

void api_write_exports_each(struct tc_buf *out, const struct api_export_description *e) {
    api__comma(out);
    tc_buf_append_u8(out, '{');
    api__member_arn(out, "ExportArn", e->job.arn);
    api__member_string(out, "ExportStatus", e->job.status);
    api__member_string(out, "ExportType",
                       e->from_ms ? TC_SLICE_LIT("INCREMENTAL_EXPORT")
                                  : TC_SLICE_LIT("FULL_EXPORT"));
    tc_buf_append_u8(out, '}');
}

/* ---- imports */

static void member_source(struct tc_buf *out, const struct api_job *j) {
    api__member(out, "S3BucketSource");
    tc_buf_append_u8(out, '{');
    member_text(out, "S3BucketOwner", j->bucket_owner);
    api__member_string(out, "S3Bucket", j->bucket);
    member_text(out, "S3KeyPrefix", j->prefix);
    tc_buf_append_u8(out, '}');
}

static void member_options(struct tc_buf *out, const struct api_import_description *i) {
    static const char *const compressions[] = {
        [API_COMPRESSION_GZIP] = "GZIP",
        [API_COMPRESSION_ZSTD] = "ZSTD",
        [API_COMPRESSION_NONE] = "NONE",
    };
    if (i->delimiter.len || i->header_count) {
        api__member(out, "InputFormatOptions");
        tc_buf_append_str(out, "{\"Csv\":{");
        member_text(out, "Delimiter", i->delimiter);
        if (i->header_count) {
            api__member(out, "HeaderList");
            tc_buf_append_u8(out, '[');
            for (size_t k = 0; k < i->header_count; k++) {
                api__comma(out);
                json_put_string(out, i->header[k]);
            }
            tc_buf_append_u8(out, ']');
        }
        tc_buf_append_str(out, "}}");
    }
    api__member_string(out, "InputCompressionType", tc_slice_str(compressions[i->compression]));
}

static void member_table(struct tc_buf *out, const struct api_table_description *t) {
    api__member(out, "TableCreationParameters");
    tc_buf_append_u8(out, '{');
    api__member_string(out, "TableName", t->name);
    api__member_definitions(out, t);
    api__member_keys(out, t);
    api__member_string(out, "BillingMode",
                       t->on_demand ? TC_SLICE_LIT("PAY_PER_REQUEST")
                                    : TC_SLICE_LIT("PROVISIONED"));
    if (!t->on_demand)
        api__member_units(out, t->on_demand, t->read_units, t->write_units);
    api__member_maxima(out, t);
    if (t->kms_key.len) {
        api__member(out, "SSESpecification");
        tc_buf_append_str(out, "{\"Enabled\":true,\"SSEType\":\"KMS\"");
        api__member_string(out, "KMSMasterKeyId", t->kms_key);
        tc_buf_append_u8(out, '}');
    }
    api__member_index_settings(out, "GlobalSecondaryIndexes", t, /* global= */ true);
    tc_buf_append_u8(out, '}');
}

void api_write_import(struct tc_buf *out, const struct api_import_description *i) {
    const struct api_job *j = &i->job;
    tc_buf_append_u8(out, '{');
    api__member(out, "ImportTableDescription");
    tc_buf_append_u8(out, '{');
    api__member_arn(out, "ImportArn", j->arn);
    api__member_string(out, "ImportStatus", j->status);
    member_table_arn(out, j);
    api__member_string(out, "TableId", i->table->uuid);
    member_text(out, "ClientToken", j->token);
    member_source(out, j);
    api__member_u64(out, "ErrorCount", i->errors);
    api__member_string(out, "InputFormat", format_name(i->format));
    member_options(out, i);
    member_table(out, i->table);
    member_ends(out, j);
    api__member_u64(out, "ProcessedSizeBytes", i->read_bytes);
    api__member_u64(out, "ProcessedItemCount", i->read_items);
    api__member_u64(out, "ImportedItemCount", i->taken_items);
    member_failure(out, j);
    tc_buf_append_str(out, "}}");
}

void api_write_imports_each(struct tc_buf *out, const struct api_import_description *i) {
    api__comma(out);
    tc_buf_append_u8(out, '{');
    api__member_arn(out, "ImportArn", i->job.arn);
    api__member_string(out, "ImportStatus", i->job.status);
    member_table_arn(out, &i->job);
    member_source(out, &i->job);
    api__member_string(out, "InputFormat", format_name(i->format));
    member_ends(out, &i->job);
    tc_buf_append_u8(out, '}');
}

/* ---- lists */

void api_write_jobs_begin(struct tc_buf *out, const char *member) {
    tc_buf_append_u8(out, '{');
    api__member(out, member);
    tc_buf_append_u8(out, '[');
}

void api_write_jobs_end(struct tc_buf *out, struct tc_slice next) {
    tc_buf_append_u8(out, ']');
    member_text(out, "NextToken", next);
    tc_buf_append_u8(out, '}');
}
