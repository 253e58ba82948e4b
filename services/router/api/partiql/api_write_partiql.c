/* Responses to ExecuteStatement and BatchExecuteStatement. */
#include "router/api/api_write_private.h"
#include "router/api/partiql/api_partiql.h"

void api_write_statement_end(struct tc_buf *out, struct tc_slice next_token,
                             struct tc_slice last_key, struct api_consumed consumed) {
    tc_buf_append_u8(out, ']');
    if (next_token.len > 0)
        api__member_string(out, "NextToken", next_token);
    if (last_key.len > 0)
        api__member_item(out, "LastEvaluatedKey", last_key);
    api__member_consumed(out, consumed);
    tc_buf_append_u8(out, '}');
}

static const char *code_of(enum api_error error) {
    static const char *const codes[API_ERROR_COUNT] = {
        [API_ACCESS_DENIED] = "AccessDenied",
        [API_CONDITIONAL_CHECK_FAILED] = "ConditionalCheckFailed",
        [API_DUPLICATE_ITEM] = "DuplicateItem",
        [API_ITEM_COLLECTION_SIZE_LIMIT] = "ItemCollectionSizeLimitExceeded",
        [API_PROVISIONED_THROUGHPUT_EXCEEDED] = "ProvisionedThroughputExceeded",
        [API_REQUEST_LIMIT_EXCEEDED] = "RequestLimitExceeded",
        [API_RESOURCE_NOT_FOUND] = "ResourceNotFound",
        [API_THROTTLING] = "ThrottlingError",
        [API_TRANSACTION_CONFLICT] = "TransactionConflict",
        [API_VALIDATION] = "ValidationError",
    };
    return codes[error] != NULL ? codes[error] : "InternalServerError";
}

void api_write_statement_response(struct tc_buf *out, const struct api_statement_response *r) {
    api__comma(out);
    tc_buf_append_u8(out, '{');
    if (r->error != API_VALIDATION)
        api__member_string(out, "TableName", r->table_name);
    if (r->error != API_OK) {
        api__member(out, "Error");
        tc_buf_append_u8(out, '{');
        api__member_string(out, "Code", tc_slice_str(code_of(r->error)));
        api__member_string(out, "Message", r->message);
    }
    if (r->item.len > 0)
        api__member_item(out, "Item", r->item);
    tc_buf_append_str(out, r->error != API_OK ? "}}" : "}");
}
