#include "router/api/transfer/api_write_transfer.h"

#include "base/utf8.h"
#include "core/json/json_item.h"
#include "router/api/api_write_private.h"

static void member_table_arn(struct tc_buf *out, const struct api_job *j) {
    api__member_arn(out, "TableArn",
                    (struct api_arn){.region = j->arn.region, .table = j->arn.table});
}

static void member_ends(struct tc_buf *out, const struct api_job *j) {
    json_add_milli(out, "StartTime", j->started_ms);
    if (j->ended_ms)
        json_add_milli(out, "EndTime", j->ended_ms);
}

/* The message may quote a file name that is not UTF-8 or was truncated within a character. */
static void member_failure(struct tc_buf *out, const struct api_job *j) {
    struct tc_buf text = {0};
    for (struct tc_slice rest = j->failure_text; rest.len > 0;) {
        const size_t len = tc_utf8_char(rest.data, tc_slice_end(rest));
        tc_buf_append_slice(&text, len ? tc_slice(rest.data, len) : TC_SLICE_LIT("?"));
        rest = tc_slice_from(rest, len ? len : 1);
    }
    json_add_nonempty(out, "FailureCode", j->failure_code);
    json_add_nonempty(out, "FailureMessage", tc_buf_slice(&text));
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
    json_add_object(out, name);
    for (size_t i = 0; i < b->list.count; i++) {
        json_add_name(out, b->list.at[i].token);
        put_target(out, b->list.at[i].target);
    }
    json_close(out, "}");
}

void api_write_export_filter(struct tc_buf *out, const struct api_read_page *filter) {
    json_begin(out);
    json_add_nonempty(out, "FilterExpression", filter->filter_expression);
    json_add_nonempty(out, "ProjectionExpression", filter->projection_expression);
    json_add_nonempty(out, "KeyConditionExpression", filter->key_condition_expression);
    member_bindings(out, "ExpressionAttributeNames", &filter->names, json_put_string);
    member_bindings(out, "ExpressionAttributeValues", &filter->values, put_encoded_value);
    json_close(out, "}");
}

/* DynamoDB omits ExportType for a full export. */
static void member_increment(struct tc_buf *out, const struct api_export_description *e) {
    if (e->from_ms == 0)
        return;
    json_add_text(out, "ExportType", "INCREMENTAL_EXPORT");
    json_add_object(out, "IncrementalExportSpecification");
    json_add_milli(out, "ExportFromTime", e->from_ms);
    json_add_milli(out, "ExportToTime", e->at_ms);
    json_add_text(out, "ExportViewType", e->old_images ? "NEW_AND_OLD_IMAGES" : "NEW_IMAGE");
    json_close(out, "}");
}

void api_write_export(struct tc_buf *out, const struct api_export_description *e) {
    const struct api_job *j = &e->job;
    json_begin(out);
    json_add_object(out, "ExportDescription");
    api__member_arn(out, "ExportArn", j->arn);
    json_add_string(out, "ExportStatus", j->status);
    member_ends(out, j);
    json_add_nonempty(out, "ExportManifest", e->manifest);
    member_table_arn(out, j);
    json_add_string(out, "TableId", e->table_uuid);
    if (e->from_ms == 0)
        json_add_milli(out, "ExportTime", e->at_ms);
    json_add_nonempty(out, "ClientToken", j->token);
    json_add_string(out, "S3Bucket", j->bucket);
    json_add_nonempty(out, "S3BucketOwner", j->bucket_owner);
    json_add_nonempty(out, "S3Prefix", j->prefix);
    json_add_nonempty(out, "S3SseAlgorithm", e->sse_algorithm);
    json_add_nonempty(out, "S3SseKmsKeyId", e->sse_key);
    member_failure(out, j);
    json_add_string(out, "ExportFormat", format_name(e->format));
    if (j->ended_ms) {
        json_add_u64(out, "BilledSizeBytes", e->bytes);
        json_add_u64(out, "ItemCount", e->items);
    }
    member_increment(out, e);
    if (e->filter.len)
        json_add_raw(out, "FilterSpecification", e->filter);
    json_close(out, "}}");
}

void api_write_exports_each(struct tc_buf *out, const struct api_export_description *e) {
    json_add_object(out, NULL);
    api__member_arn(out, "ExportArn", e->job.arn);
    json_add_string(out, "ExportStatus", e->job.status);
    json_add_text(out, "ExportType", e->from_ms ? "INCREMENTAL_EXPORT" : "FULL_EXPORT");
    json_close(out, "}");
}

/* ---- imports */

static void member_source(struct tc_buf *out, const struct api_job *j) {
    json_add_object(out, "S3BucketSource");
    json_add_nonempty(out, "S3BucketOwner", j->bucket_owner);
    json_add_string(out, "S3Bucket", j->bucket);
    json_add_nonempty(out, "S3KeyPrefix", j->prefix);
    json_close(out, "}");
}

static void member_options(struct tc_buf *out, const struct api_import_description *i) {
    static const char *const compressions[] = {
        [API_COMPRESSION_GZIP] = "GZIP",
        [API_COMPRESSION_ZSTD] = "ZSTD",
        [API_COMPRESSION_NONE] = "NONE",
    };
    if (i->delimiter.len || i->header_count) {
        json_add_key(out, "InputFormatOptions");
        tc_buf_append_str(out, "{\"Csv\":{");
        json_add_nonempty(out, "Delimiter", i->delimiter);
        if (i->header_count) {
            json_add_array(out, "HeaderList");
            for (size_t k = 0; k < i->header_count; k++)
                json_add_string(out, NULL, i->header[k]);
            json_close(out, "]");
        }
        json_close(out, "}}");
    }
    json_add_text(out, "InputCompressionType", compressions[i->compression]);
}

static void member_table(struct tc_buf *out, const struct api_table_description *t) {
    json_add_object(out, "TableCreationParameters");
    json_add_string(out, "TableName", t->name);
    api__member_definitions(out, t);
    api__member_keys(out, t);
    json_add_text(out, "BillingMode", t->on_demand ? "PAY_PER_REQUEST" : "PROVISIONED");
    if (!t->on_demand)
        api__member_units(out, t->on_demand, t->read_units, t->write_units);
    api__member_maxima(out, t);
    if (t->kms_key.len) {
        json_add_key(out, "SSESpecification");
        tc_buf_append_str(out, "{\"Enabled\":true,\"SSEType\":\"KMS\"");
        json_add_string(out, "KMSMasterKeyId", t->kms_key);
        json_close(out, "}");
    }
    api__member_index_settings(out, t);
    json_close(out, "}");
}

void api_write_import(struct tc_buf *out, const struct api_import_description *i) {
    const struct api_job *j = &i->job;
    json_begin(out);
    json_add_object(out, "ImportTableDescription");
    api__member_arn(out, "ImportArn", j->arn);
    json_add_string(out, "ImportStatus", j->status);
    member_table_arn(out, j);
    json_add_string(out, "TableId", i->table->uuid);
    json_add_nonempty(out, "ClientToken", j->token);
    member_source(out, j);
    json_add_u64(out, "ErrorCount", i->errors);
    json_add_string(out, "InputFormat", format_name(i->format));
    member_options(out, i);
    member_table(out, i->table);
    member_ends(out, j);
    json_add_u64(out, "ProcessedSizeBytes", i->read_bytes);
    json_add_u64(out, "ProcessedItemCount", i->read_items);
    json_add_u64(out, "ImportedItemCount", i->taken_items);
    member_failure(out, j);
    json_close(out, "}}");
}

void api_write_imports_each(struct tc_buf *out, const struct api_import_description *i) {
    json_add_object(out, NULL);
    api__member_arn(out, "ImportArn", i->job.arn);
    json_add_string(out, "ImportStatus", i->job.status);
    member_table_arn(out, &i->job);
    member_source(out, &i->job);
    json_add_string(out, "InputFormat", format_name(i->format));
    member_ends(out, &i->job);
    json_close(out, "}");
}

/* ---- lists */

void api_write_jobs_begin(struct tc_buf *out, const char *member) {
    json_begin(out);
    json_add_array(out, member);
}

void api_write_jobs_end(struct tc_buf *out, struct tc_slice next) {
    json_close(out, "]");
    json_add_nonempty(out, "NextToken", next);
    json_close(out, "}");
}
