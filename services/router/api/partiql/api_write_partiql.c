/* Responses to ExecuteStatement and BatchExecuteStatement. */
#include "router/api/api_write_private.h"
#include "router/api/partiql/api_partiql.h"

void api_write_statement_end(struct tc_buf *out, struct tc_slice next_token,
                             struct tc_slice last_key, struct api_consumed consumed) {
    json_close(out, "]");
    if (next_token.len > 0)
        json_add_string(out, "NextToken", next_token);
    if (last_key.len > 0)
        json_add_item(out, "LastEvaluatedKey", last_key);
    api__member_consumed(out, consumed);
    json_close(out, "}");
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
    json_add_object(out, NULL);
    if (r->error != API_VALIDATION)
        json_add_string(out, "TableName", r->table_name);
    if (r->error != API_OK) {
        json_add_object(out, "Error");
        json_add_text(out, "Code", code_of(r->error));
        json_add_string(out, "Message", r->message);
    }
    if (r->item.len > 0)
        json_add_item(out, "Item", r->item);
    tc_buf_append_str(out, r->error != API_OK ? "}}" : "}");
}
