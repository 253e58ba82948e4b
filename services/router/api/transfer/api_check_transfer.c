/* Validation of export and import requests. */
#include "router/api/transfer/api_check_transfer.h"

#include "base/bytes.h"
#include "router/api/decode/api_check_private.h"
#include "router/api/tables/api_check_units.h"
#include "router/api/transfer/api_types_transfer.h"

#define INVALID_REQUEST "Invalid Request: "
#define MISMATCH                                                                                   \
    "1 validation error detected: Value '%.*s' at '%s' failed to satisfy constraint: Member must " \
    "satisfy regular expression pattern: %s"

enum {
    OWNER_DIGITS = 12,
};

bool api__check_bucket(struct api_decoder *d, struct tc_slice bucket, struct tc_slice owner,
                       struct tc_slice prefix) {
    if (owner.data && (owner.len != OWNER_DIGITS || !tc_slice_has_only(owner, '0', '9')))
        return api_invalid(d, MISMATCH, TC_SLICE_ARGS(owner), "s3BucketOwner", "[0-9]{12}");
    if (!tc_slice_has_only(bucket, 1, UINT8_MAX) || !tc_slice_has_only(prefix, 1, UINT8_MAX))
        return api_invalid(d, INVALID_REQUEST "An S3 bucket name or prefix must not contain NUL");
    return true;
}

bool api__check_kms_key(struct api_decoder *d, bool is_kms, struct tc_slice key) {
    if (key.data && !is_kms)
        return api_invalid(d,
                           INVALID_REQUEST "KMS Key Id is not supported for this encryption type");
    return tc_slice_has_only(key, '!', '~') ||
           api_invalid(d, INVALID_REQUEST MISMATCH, TC_SLICE_ARGS(key), "s3SseKmsKeyId", "[!-~]+");
}

static bool check_filter(struct api_decoder *d, const struct api_read_page *f) {
    if (!f->key_condition_expression.data && !f->filter_expression.data &&
        !f->projection_expression.data)
        return api_invalid(d, INVALID_REQUEST
                           "Invalid FilterSpecification: The specification can not be empty");
    return api_check_scan(d, f); /* validates and prepares the placeholders */
}

bool api_check_export(struct api_decoder *d, const void *input) {
    const struct api_export *in = input;
    bool incremental = in->type == API_EXPORT_INCREMENTAL;
    if (incremental && (in->increment == NULL || in->increment->from.data == NULL))
        return api_invalid(d, INVALID_VALUES "ExportType INCREMENTAL_EXPORT needs the "
                                             "ExportFromTime of an IncrementalExportSpecification");
    if (incremental && in->at.data != NULL)
        return api_invalid(d, INVALID_VALUES "ExportTime is not for INCREMENTAL_EXPORT: "
                                             "ExportToTime is");
    if (!incremental && in->increment != NULL)
        return api_invalid(d, INVALID_VALUES "IncrementalExportSpecification is for ExportType "
                                             "INCREMENTAL_EXPORT only");
    return api__check_bucket(d, in->bucket, in->bucket_owner, in->prefix) &&
           api__check_kms_key(d, in->sse_algorithm == API_S3_KMS, in->sse_key) &&
           (in->filter == NULL || check_filter(d, in->filter));
}

static bool check_csv(struct api_decoder *d, const struct api_csv *csv) {
    static const char delimiters[] = ",;:|\t ";
    if (csv->delimiter.len == 1 && strchr(delimiters, csv->delimiter.data[0]) == NULL)
        return api_invalid(d, INVALID_VALUES "Delimiter must be one of , ; : | tab and space");
    for (size_t i = 0; i < csv->header.count; i++)
        for (size_t k = 0; k < i; k++)
            if (tc_slice_eq(csv->header.items[i], csv->header.items[k]))
                return api_invalid(d, INVALID_VALUES "HeaderList has a name twice: %.*s",
                                   TC_SLICE_ARGS(csv->header.items[i]));
    return true;
}

bool api_check_import(struct api_decoder *d, const void *input) {
    const struct api_import *in = input;
    const struct api_csv *csv = in->options ? in->options->csv : NULL;
    if (!api__check_bucket(d, in->source->bucket, in->source->bucket_owner, in->source->prefix))
        return false;
    if (csv && in->format != API_FORMAT_CSV)
        return api_invalid(d, INVALID_VALUES "InputFormatOptions are for InputFormat CSV only");
    return (csv == NULL || check_csv(d, csv)) && api_check_create_table(d, in->table);
}
