#include "router/api/bulk/api_write_bulk.h"

#include "core/item/capacity.h"
#include "router/api/api_write_private.h"

static void member_text(struct tc_buf *out, const char *name, const char *text) {
    if (text[0])
        json_add_text(out, name, text);
}

static void begin_operation(struct tc_buf *out, struct tc_slice region,
                            const Tercet__Pb__BulkRecord *r) {
    struct tc_buf arn = {0};
    tc_buf_printf(&arn, "arn:aws:dynamodb:%.*s:%s" API_BULK_RESOURCE "%s", TC_SLICE_ARGS(region),
                  tc_account()->id, r->id);
    json_begin(out);
    json_add_string(out, "BulkOperationArn", tc_buf_slice(&arn));
    member_text(out, "BulkOperationStatus", bulk_state_name(r->state));
    tc_buf_deinit(&arn);
}

static void member_times(struct tc_buf *out, const Tercet__Pb__BulkRecord *r) {
    json_add_milli(out, "StartTime", r->started_ms);
    if (bulk_has_ended(r))
        json_add_milli(out, "EndTime", r->updated_ms);
}

/* ---- parameters */

static void begin_location(struct tc_buf *out, const char *name,
                           const Tercet__Pb__BulkLocation *at) {
    json_add_object(out, name);
    member_text(out, "S3BucketOwner", at->owner);
    member_text(out, "S3Bucket", at->bucket);
    member_text(out, "S3KeyPrefix", at->prefix);
}

static void member_request(struct tc_buf *out, const Tercet__Pb__BulkRequest *q) {
    member_text(out, "ClientToken", q->client_token);
    begin_location(out, "InputS3Configuration", q->input);
    member_text(out, "InputFormat",
                q->format == TERCET__PB__DATA_FORMAT__DATA_ION ? "ION" : "DYNAMODB_JSON");
    member_text(out, "InputCompressionType",
                q->compression == TERCET__PB__DATA_COMPRESSION__DATA_GZIP   ? "GZIP"
                : q->compression == TERCET__PB__DATA_COMPRESSION__DATA_ZSTD ? "ZSTD"
                                                                            : "NONE");
    json_close(out, "}");
    begin_location(out, "OutputS3Configuration", q->output);
    member_text(out, "S3SseAlgorithm", q->sse_algorithm);
    member_text(out, "S3SseKmsKeyId", q->sse_kms_key);
    json_add_array(out, "OutputType");
    if (q->reports_errors)
        json_add_text(out, NULL, API_BULK_ERRORS);
    if (q->reports_conditions)
        json_add_text(out, NULL, API_BULK_CONDITIONS);
    json_close(out, "]}");
    if (q->max_write_units)
        json_add_u64(out, "MaxWriteRequestUnits", q->max_write_units);
    member_text(out, "PerformanceTier", q->accelerated ? "ACCELERATED" : "STANDARD");
}

/* ---- results */

static void member_bytes(struct tc_buf *out, const char *name, uint64_t units) {
    json_add_name(out, tc_slice_str(name));
    json_begin(out);
    json_add_u64(out, "BulkPutBytes", units * CAPACITY_WRITE_BYTES);
    json_close(out, "}");
}

static void member_indexes(struct tc_buf *out, const Tercet__Pb__BulkRecord *r, bool global) {
    size_t count = 0;
    for (size_t i = 0; i < r->n_indexes; i++) {
        if ((bool)r->indexes[i]->global != global || r->indexes[i]->units == 0)
            continue;
        if (count++ == 0)
            json_add_object(out, global ? "GlobalSecondaryIndexes" : "LocalSecondaryIndexes");
        member_bytes(out, r->indexes[i]->name, r->indexes[i]->units);
    }
    if (count > 0)
        json_close(out, "}");
}

static void member_vector_indexes(struct tc_buf *out, const Tercet__Pb__BulkRecord *r) {
    size_t count = 0;
    for (size_t i = 0; i < r->n_indexes; i++) {
        if (r->indexes[i]->vector_bytes == 0)
            continue;
        if (count++ == 0)
            json_add_object(out, "VectorIndexes");
        json_add_name(out, tc_slice_str(r->indexes[i]->name));
        json_begin(out);
        json_add_u64(out, "BulkPutVectorBytes", r->indexes[i]->vector_bytes);
        json_close(out, "}");
    }
    if (count > 0)
        json_close(out, "}");
}

static void member_usage(struct tc_buf *out, const Tercet__Pb__BulkRecord *r) {
    uint64_t units = r->table_units;
    for (size_t i = 0; i < r->n_indexes; i++)
        units += r->indexes[i]->units;
    json_add_array(out, "BulkOperationUsage");
    json_add_object(out, NULL);
    member_text(out, "TableName", r->request->table);
    json_add_u64(out, "BulkPutBytes", units * CAPACITY_WRITE_BYTES);
    member_bytes(out, "Table", r->table_units);
    member_indexes(out, r, /* global= */ false);
    member_indexes(out, r, /* global= */ true);
    member_vector_indexes(out, r);
    json_close(out, "}]");
}

static void member_failure(struct tc_buf *out, const Tercet__Pb__BulkRecord *r) {
    if (r->state == TERCET__PB__BULK_STATE__BULK_CANCELLED) {
        member_text(out, "FailureCode", "RequestCancelled");
        member_text(out, "FailureMessage", "The bulk operation was cancelled by a request");
    } else if (r->state == TERCET__PB__BULK_STATE__BULK_FAILED) {
        member_text(out, "FailureCode", r->failure_code);
        member_text(out, "FailureMessage", r->failure_text);
    }
}

void api_write_bulk(struct tc_buf *out, struct tc_slice region, const Tercet__Pb__BulkRecord *r) {
    tc_buf_append_str(out, "{\"BulkOperationDescription\":");
    begin_operation(out, region, r);
    member_times(out, r);
    json_add_array(out, "TableDetails");
    json_add_object(out, NULL);
    member_text(out, "TableName", r->request->table);
    member_text(out, "TableId", r->table_uuid);
    json_close(out, "}]");
    member_request(out, r->request);
    json_add_u64(out, "ProcessedItemCount", r->processed_items);
    json_add_u64(out, "FailedItemCount", r->failed_items);
    json_add_u64(out, "ProcessedInputBytes", r->processed_bytes);
    if (r->input_hash != 0)
        json_add_u64(out, "TotalInputBytes", r->input_bytes);
    member_usage(out, r);
    member_failure(out, r);
    json_close(out, "}}");
}

void api_write_bulk_status(struct tc_buf *out, struct tc_slice region,
                           const Tercet__Pb__BulkRecord *r) {
    begin_operation(out, region, r);
    json_close(out, "}");
}

void api_write_bulk_summary(struct tc_buf *out, struct tc_slice region,
                            const Tercet__Pb__BulkRecord *r) {
    json_add_key(out, NULL);
    begin_operation(out, region, r);
    member_times(out, r);
    json_close(out, "}");
}
