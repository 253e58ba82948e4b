/* Validation of the bulk operations' requests. */
#include "base/bytes.h"
#include "router/api/bulk/api_types_bulk.h"
#include "router/api/decode/api_check_private.h"
#include "router/api/tables/api_check_units.h"
#include "router/api/transfer/api_check_transfer.h"

enum {
    TOKEN_BYTES_MAX = 1024, /* the token is stored with every checkpoint */
};

struct tc_slice api_bulk_id(struct tc_slice arn) {
    if (!tc_slice_has_prefix(arn, TC_SLICE_LIT("arn:")))
        return TC_SLICE_EMPTY;
    return tc_slice_after(arn, TC_SLICE_LIT(API_BULK_RESOURCE));
}

bool api_check_bulk_only(struct api_decoder *d, const void *input) {
    const struct api_arn_only *in = input;
    return api_bulk_id(in->arn).len > 0 ||
           api_invalid(d, "Invalid BulkOperationArn: expected "
                          "arn:aws:dynamodb:REGION:ACCOUNT" API_BULK_RESOURCE "ID");
}

static bool check_location(struct api_decoder *d, const struct api_bulk_location *at) {
    if (at->bucket.len == 0)
        return api_invalid(d, INVALID_VALUES "S3Bucket is required");
    return api__check_bucket(d, at->bucket, at->owner, at->prefix);
}

static bool check_output(struct api_decoder *d, const struct api_bulk_output *o) {
    for (size_t i = 0; i < o->types.count; i++)
        if (!tc_slice_eq(o->types.items[i], TC_SLICE_LIT(API_BULK_ERRORS)) &&
            !tc_slice_eq(o->types.items[i], TC_SLICE_LIT(API_BULK_CONDITIONS)))
            return api_invalid(d, INVALID_VALUES "OutputType may contain only " API_BULK_ERRORS
                                                 " and " API_BULK_CONDITIONS);
    if (!api__check_kms_key(d, o->sse_algorithm == API_S3_KMS, o->sse_key))
        return false;
    bool is_wanted = o->types.count > 0 || o->at.bucket.data || o->at.owner.data ||
                     o->at.prefix.data || o->sse_algorithm;
    return !is_wanted || check_location(d, &o->at);
}

bool api_check_start_bulk(struct api_decoder *d, const void *input) {
    const struct api_start_bulk *in = input;
    const struct tc_slice token = in->token;
    if (token.data && (token.len == 0 || token.len > TOKEN_BYTES_MAX ||
                       tc_slice_has_byte(token, '$') || tc_slice_has_byte(token, 0)))
        return api_invalid(
            d, INVALID_VALUES "ClientToken must have 1 to %d bytes other than $ and NUL",
            TOKEN_BYTES_MAX);
    return check_location(d, &in->input->at) && check_output(d, in->output);
}
