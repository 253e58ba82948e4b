#include "request.h"

#include "base/assert.h"

enum {
    RANGED_ITEMS = 10, /* per partition key */
    BATCH_ITEMS = 25,
};

void request_append_name(struct tc_buf *out, uint64_t key) {
    tc_buf_printf(out, "user%012llu", (unsigned long long)key);
}

static void append_key(struct tc_buf *body, const struct request_shape *shape, uint64_t key) {
    tc_buf_append_str(body, "\"pk\":{\"S\":\"");
    request_append_name(body, shape->ranged ? key / RANGED_ITEMS : key);
    tc_buf_append_str(body, "\"}");
    if (shape->ranged)
        tc_buf_printf(body, ",\"sk\":{\"N\":\"%u\"}", (unsigned)(key % RANGED_ITEMS));
}

static void append_attributes(struct tc_buf *body, const struct request_shape *shape,
                              uint64_t key) {
    append_key(body, shape, key);
    tc_buf_append_str(body, ",\"field\":{\"S\":\"");
    uint8_t *at = tc_buf_extend(body, shape->item_bytes);
    for (uint32_t i = 0; i < shape->item_bytes; i++)
        at[i] = (uint8_t)('a' + (key * 31 + i * 7) % 26);
    tc_buf_append_str(body, "\"}");
}

static void append_item(struct tc_buf *body, const struct request_shape *shape, uint64_t key) {
    tc_buf_printf(body, "{\"TableName\":\"%s\",\"Item\":{", shape->table);
    append_attributes(body, shape, key);
    tc_buf_append_str(body, "}");
}

static void append_batch(struct tc_buf *body, const struct request_shape *shape, bool put,
                         uint64_t batch) {
    tc_buf_printf(body, "{\"RequestItems\":{\"%s\":[", shape->table);
    for (uint64_t i = 0; i < BATCH_ITEMS; i++) {
        tc_buf_append_str(body, i ? "," : "");
        tc_buf_append_str(body,
                          put ? "{\"PutRequest\":{\"Item\":{" : "{\"DeleteRequest\":{\"Key\":{");
        (put ? append_attributes : append_key)(body, shape, batch * BATCH_ITEMS + i);
        tc_buf_append_str(body, "}}}");
    }
    tc_buf_append_str(body, "]}}");
}

static void append_put(struct tc_buf *body, const struct request_shape *shape, uint64_t key) {
    append_item(body, shape, key);
    tc_buf_append_str(body, "}");
}

static uint64_t key_of(const struct request_shape *shape, uint64_t first, uint32_t i) {
    if (shape->ranged)
        return first / RANGED_ITEMS * RANGED_ITEMS + i;
    return (first + i * (shape->keys / shape->actions)) % shape->keys;
}

static void append_transact(struct tc_buf *body, const struct request_shape *shape, bool put,
                            uint64_t key) {
    tc_buf_append_str(body, "{");
    if (put && shape->token != 0)
        tc_buf_printf(body, "\"ClientRequestToken\":\"%llx\",", (unsigned long long)shape->token);
    tc_buf_append_str(body, "\"TransactItems\":[");
    for (uint32_t i = 0; i < shape->actions; i++) {
        tc_buf_append_str(body, i ? "," : "");
        if (put) {
            tc_buf_append_str(body, "{\"Put\":");
            append_item(body, shape, key_of(shape, key, i));
            tc_buf_append_str(body, "}}");
        } else {
            tc_buf_printf(body, "{\"Get\":{\"TableName\":\"%s\",\"Key\":{", shape->table);
            append_key(body, shape, key_of(shape, key, i));
            tc_buf_append_str(body, "}}}");
        }
    }
    tc_buf_append_str(body, "]}");
}

static void append_get(struct tc_buf *body, const struct request_shape *shape, uint64_t key,
                       bool consistent) {
    tc_buf_printf(body, "{\"TableName\":\"%s\",\"Key\":{", shape->table);
    append_key(body, shape, key);
    tc_buf_printf(body, "},\"ConsistentRead\":%s}", consistent ? "true" : "false");
}

static void append_select(struct tc_buf *body, const struct request_shape *shape, uint64_t key,
                          bool literal) {
    tc_buf_printf(body, "{\"Statement\":\"SELECT * FROM \\\"%s\\\" WHERE ", shape->table);
    if (shape->ranged)
        tc_buf_printf(body, "sk = %u AND ", (unsigned)(key % RANGED_ITEMS));
    tc_buf_append_str(body, literal ? "pk = '" : "pk = ?\",\"Parameters\":[{\"S\":\"");
    request_append_name(body, shape->ranged ? key / RANGED_ITEMS : key);
    tc_buf_printf(body, "%s,\"ConsistentRead\":true}", literal ? "'\"" : "\"}]");
}

static void append_query(struct tc_buf *body, const struct request_shape *shape, uint64_t key) {
    tc_buf_printf(body,
                  "{\"TableName\":\"%s\",\"KeyConditionExpression\":\"pk = :p\","
                  "\"ExpressionAttributeValues\":{\":p\":{\"S\":\"",
                  shape->table);
    request_append_name(body, key / RANGED_ITEMS);
    tc_buf_append_str(body, "\"}}}");
}

static void append_body(struct tc_buf *body, const struct request_shape *shape, enum request_op op,
                        uint64_t key) {
    if (op == REQUEST_PUT)
        append_put(body, shape, key);
    else if (op == REQUEST_BATCH_PUT || op == REQUEST_BATCH_DELETE)
        append_batch(body, shape, op == REQUEST_BATCH_PUT, key);
    else if (op == REQUEST_SELECT || op == REQUEST_SELECT_LITERAL)
        append_select(body, shape, key, op == REQUEST_SELECT_LITERAL);
    else if (op == REQUEST_QUERY)
        append_query(body, shape, key);
    else if (op == REQUEST_TRANSACT_PUT || op == REQUEST_TRANSACT_GET)
        append_transact(body, shape, op == REQUEST_TRANSACT_PUT, key);
    else
        append_get(body, shape, key, op == REQUEST_GET);
}

static const char *target_of(enum request_op op) {
    if (op == REQUEST_BATCH_PUT || op == REQUEST_BATCH_DELETE)
        return "DynamoDB_20120810.BatchWriteItem";
    if (op == REQUEST_SELECT || op == REQUEST_SELECT_LITERAL)
        return "DynamoDB_20120810.ExecuteStatement";
    return op == REQUEST_PUT            ? "DynamoDB_20120810.PutItem"
           : op == REQUEST_QUERY        ? "DynamoDB_20120810.Query"
           : op == REQUEST_TRANSACT_PUT ? "DynamoDB_20120810.TransactWriteItems"
           : op == REQUEST_TRANSACT_GET ? "DynamoDB_20120810.TransactGetItems"
                                        : "DynamoDB_20120810.GetItem";
}

void request_append(struct tc_buf *out, struct sigv4 *signer, const struct request_shape *shape,
                    enum request_op op, uint64_t key, uint64_t now_s) {
    struct tc_buf body = {0};
    append_body(&body, shape, op, key);
    const char *target = target_of(op);
    struct tc_slice session = tc_slice_str(shape->credentials);
    struct tc_slice key_id = tc_slice_cut(&session, ':'), secret = tc_slice_cut(&session, ':');
    struct sigv4_header headers[] = {
        {TC_SLICE_LIT("host"), tc_slice_str(shape->host)},
        {TC_SLICE_LIT("x-amz-target"), tc_slice_str(target)},
        {TC_SLICE_LIT("content-type"), TC_SLICE_LIT("application/x-amz-json-1.0")},
        {TC_SLICE_LIT("x-amz-security-token"), session},
    };
    struct sigv4_request r = {.method = TC_SLICE_LIT("POST"),
                              .path = TC_SLICE_LIT("/"),
                              .headers = headers,
                              .header_count = session.len > 0 ? 4 : 3,
                              .body = tc_buf_slice(&body)};
    struct sigv4_sign_params params = {.request = &r,
                                       .credentials = {key_id, secret},
                                       .region = TC_SLICE_LIT("us-east-1"),
                                       .service = TC_SLICE_LIT("dynamodb"),
                                       .now_s = now_s};
    struct sigv4_signature signature;
    tc_err err = sigv4_sign(signer, &params, &signature);
    TC_ASSERT(err == TC_OK);
    tc_buf_printf(out,
                  "POST / HTTP/1.1\r\nHost: %s\r\nX-Amz-Target: %s\r\n"
                  "Content-Type: application/x-amz-json-1.0\r\nX-Amz-Date: %s\r\n"
                  "Authorization: %s\r\nContent-Length: %zu\r\n",
                  shape->host, target, signature.amz_date, signature.authorization, body.len);
    if (session.len > 0)
        tc_buf_printf(out, "X-Amz-Security-Token: %.*s\r\n", TC_SLICE_ARGS(session));
    tc_buf_append_str(out, "\r\n");
    tc_buf_append_slice(out, tc_buf_slice(&body));
    tc_buf_deinit(&body);
}
