#include "base/alloc.h"
#include "base/assert.h"
#include "base/utf8.h"
#include "core/txn/txn.h"
#include "env/posix/posix.h"
#include "http/server/http_gzip.h"
#include "router/api/api_private.h"
#include "router/api/api_unbuilt.h"

#include <libdeflate.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/random.h>

struct api *api_new(const struct api_config *config) {
    TC_ASSERT(config->executor.execute != NULL && config->region != NULL);
    TC_ASSERT(config->loop_count >= 1 && config->loop_count <= HTTP_LOOP_COUNT_MAX);
    struct api *a = tc_calloc(1, sizeof *a);
    a->config = *config;
    a->first =
        (struct api_credentials){.list = config->credentials, .count = config->credential_count};
    a->credentials = &a->first;
    const unsigned thread_count = config->loop_count + config->pool_thread_count;
    a->threads = tc_calloc(thread_count, sizeof *a->threads);
    for (unsigned i = 0; i < thread_count; i++) {
        uint64_t seed = i;
        ssize_t got = getrandom(&seed, sizeof seed, 0);
        (void)got; /* request ids need not be secret */
        a->threads[i].ids = tc_prng(seed);
        a->threads[i].sigv4 = sigv4_new();
    }
    return a;
}

void api_set_credentials(struct api *a, const struct api_credentials *credentials) {
    __atomic_store_n(&a->credentials, credentials, __ATOMIC_RELEASE);
}

void api_free(struct api *a) {
    if (a == NULL)
        return;
    for (unsigned i = 0; i < a->config.loop_count + a->config.pool_thread_count; i++) {
        sigv4_free(a->threads[i].sigv4);
        api_decoder_deinit(&a->threads[i].decoder);
    }
    free(a->threads);
    free(a);
}

/* Each random number yields twelve base32 digits. */
void api__request_id(struct tc_prng *ids, char ret_id[API_REQUEST_ID_CHARS + 1]) {
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
    uint64_t bits = 0;
    for (int i = 0; i < API_REQUEST_ID_CHARS; i++) {
        if (i % 12 == 0)
            bits = tc_prng_u64(ids);
        ret_id[i] = digits[bits & 31];
        bits >>= 5;
    }
    ret_id[API_REQUEST_ID_CHARS] = 0;
}

static void compress_response(struct http_request *r) {
    struct tc_buf packed = {0};
    if (http_gzip_compress(tc_buf_slice(&r->answer), &packed)) {
        struct tc_buf plain = r->answer;
        r->answer = packed;
        packed = plain;
        tc_buf_append_str(&r->headers, "Content-Encoding: gzip\r\n");
    }
    tc_buf_deinit(&packed);
}

bool api_is_forwarded(const struct http_request *r) {
    struct tc_slice origin;
    return http_head_get(r->head, TC_SLICE_LIT("x-tercet-forwarded"), &origin);
}

/* The response to a forwarded request loses its headers, so only the first router compresses it. */
void api__respond(struct http_request *r, unsigned status, const char *type,
                  const char *request_id) {
    if (r->answer.len >= API__GZIP_BYTES_MIN && http_gzip_is_accepted(r->head) &&
        !api_is_forwarded(r))
        compress_response(r);
    uint32_t crc = libdeflate_crc32(0, r->answer.data, r->answer.len);
    r->status = status;
    tc_buf_printf(&r->headers, "Content-Type: %s\r\nx-amzn-RequestId: %s\r\nx-amz-crc32: %u\r\n",
                  type, request_id, crc);
    http_respond(r);
}

static void notify_observer(const struct api_request *req, enum api_error error) {
    const struct api_observer *o = &req->api->config.observer;
    if (o->done != NULL)
        o->done(o->user, req, error);
    api__release_caller(req); /* the observer is its last user */
}

bool api_reserve_output(struct api_request *req) {
    size_t len = req->out->len, reserved = req->http->reserved_bytes;
    return len <= HTTP_SMALL_RESPONSE_BYTES || len <= reserved ||
           http_response_reserve(req->http, len - reserved);
}

static bool reads_items(const struct api_op_info *op) {
    return op->op == API_OP_GET_ITEM || op->op == API_OP_QUERY || op->op == API_OP_SCAN ||
           op->op == API_OP_BATCH_GET_ITEM || op->op == API_OP_GET_RECORDS ||
           op->op == API_OP_SEARCH || op->shape == &api_shape_transact_get;
}

/* Return the usual upper bound on the response's size. It limits how many requests one connection
 * runs concurrently, before the actual sizes are known. */
static size_t expected_bytes(const struct api_op_info *op) {
    if (op->op == API_OP_BATCH_GET_ITEM || op->op == API_OP_STATEMENT_BATCH ||
        op->op == API_OP_SEARCH)
        return HTTP_BODY_BYTES_MAX;
    if (op->op == API_OP_TRANSACT || op->op == API_OP_STATEMENT_TRANSACT)
        return TXN_BYTES_MAX;
    if (op->op == API_OP_QUERY || op->op == API_OP_SCAN || op->op == API_OP_GET_RECORDS ||
        op->op == API_OP_STATEMENT)
        return API_RESPONSE_PAGE_BYTES_MAX;
    return ITEM_BYTES_MAX;
}

void api_complete(struct api_request *req) {
    TC_ASSERT(req->out == &req->http->answer && req->out->len != 1);
    if ((reads_items(req->op) || req->is_select) && !api_reserve_output(req)) {
        tc_buf_deinit(req->out);
        api_fail_with(req, API_SERVICE_UNAVAILABLE, TC_SLICE_LIT(API_NO_MEMORY_TEXT),
                      TC_SLICE_EMPTY);
        return;
    }
    notify_observer(req, API_OK);
    api__respond(req->http, 200, req->content_type, req->request_id);
}

/* Recognize the exception in an error response, for the metrics. */
static enum api_error relayed_error(unsigned status, struct tc_slice body) {
    (void)tc_slice_cut(&body, '#');
    struct tc_slice name = tc_slice_cut(&body, '"');
    for (enum api_error error = API_OK + 1; error < API_ERROR_COUNT; error++)
        if (tc_slice_eq(name, tc_slice_str(api_error_name(error))))
            return error;
    return status < 500 ? API_VALIDATION : API_INTERNAL_SERVER_ERROR;
}

void api_relay(struct api_request *req, unsigned status, struct tc_slice body) {
    tc_buf_clear(req->out);
    tc_buf_append_slice(req->out, body);
    notify_observer(req, status == 200 ? API_OK : relayed_error(status, body));
    api__respond(req->http, status, req->content_type, req->request_id);
}

void api_fail_with(struct api_request *req, enum api_error error, struct tc_slice text,
                   struct tc_slice more_members) {
    TC_ASSERT(error != API_OK);
    tc_buf_clear(req->out);
    api_error_write(req->out, error, text, more_members);
    if (!api_reserve_output(req)) {
        error = API_SERVICE_UNAVAILABLE;
        tc_buf_deinit(req->out);
        api_error_write(req->out, error, TC_SLICE_LIT(API_NO_MEMORY_TEXT), TC_SLICE_EMPTY);
    }
    notify_observer(req, error);
    api__respond(req->http, api_error_status(error), req->content_type, req->request_id);
}

void api_fail(struct api_request *req, enum api_error error, const char *fmt, ...) {
    char text[2048];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    api_fail_with(req, error, api_error_clip(tc_slice_str(text)), TC_SLICE_EMPTY);
}

static bool is_item_write(enum api_op op) {
    return op == API_OP_PUT_ITEM || op == API_OP_UPDATE_ITEM || op == API_OP_DELETE_ITEM;
}

void api_fail_request(struct api_request *req, enum api_error error, struct tc_slice text) {
    struct tc_buf whole = {0};
    if (error == API_VALIDATION && is_item_write(req->op->op))
        tc_buf_append_str(&whole, "1 validation error detected: ");
    tc_buf_append_slice(&whole, text);
    api_fail_with(req, error, tc_buf_slice(&whole), TC_SLICE_EMPTY);
    tc_buf_deinit(&whole);
}

/* Get the request body, decompressing it if necessary. The signature covers the compressed bytes.
 * On failure, responds with an error and returns false. */
static bool get_plain_body(struct api_request *req, struct tc_slice *ret_body) {
    struct http_request *r = req->http;
    struct tc_slice coding;
    *ret_body = r->body;
    if (!http_head_get(r->head, TC_SLICE_LIT("content-encoding"), &coding) ||
        tc_ascii_eq(coding, TC_SLICE_LIT("identity")))
        return true;
    tc_err err = TC_EINVAL;
    if (tc_ascii_eq(coding, TC_SLICE_LIT("gzip")))
        err = http_gzip_decompress(r->body, HTTP_BODY_BYTES_MAX, &r->plain);
    *ret_body = tc_buf_slice(&r->plain);
    if (err == TC_OK && !http_request_charge(r, r->plain.len))
        api_fail(req, API_SERVICE_UNAVAILABLE, "Too many large requests at once");
    else if (err == TC_ELIMIT)
        api_fail(req, API_REQUEST_ENTITY_TOO_LARGE, "Request body is larger than 16 MB");
    else if (err == TC_EINVAL)
        api_fail(req, API_SERIALIZATION, "Content-Encoding: gzip is the only one supported");
    else if (err != TC_OK)
        api_fail(req, API_SERIALIZATION, "The request body is not valid gzip");
    else
        return true;
    return false;
}

static void decode_and_execute(struct api_request *req) {
    struct api_decoder *d = &req->api->threads[req->thread_index].decoder;
    struct api_op_info op = *req->op;
    struct tc_slice body;
    if (!get_plain_body(req, &body))
        return;
    if (op.op == API_OP_UNBUILT)
        op.shape = api_unbuilt_find(op.name)->shape;
    req->input = api_decode(d, &op, body, req->arena);
    if (req->input == NULL) {
        if (d->is_final_text)
            api_fail_with(req, d->error, tc_buf_slice(&d->text), TC_SLICE_EMPTY);
        else
            api_fail_request(req, d->error, tc_buf_slice(&d->text));
        return;
    }
    req->has_nul_in_schema = d->has_nul_in_schema;
    req->arns = d->arns;
    req->named_table = d->named_table;
    req->checksums = d->checksums;
    req->api->config.executor.execute(req->api->config.executor.user, req);
}

static struct api_request *request_new(struct api *a, struct http_request *r, const char *type) {
    r->arena.max_bytes = API_ARENA_BYTES_MAX;
    struct api_request *req = tc_arena_calloc(&r->arena, 1, sizeof *req);
    TC_ASSERT(req != NULL); /* the first allocation from a large arena cannot fail */
    req->api = a;
    req->http = r;
    req->arena = &r->arena;
    req->out = &r->answer;
    req->content_type = type;
    req->thread_index = r->loop_index;
    req->started_ns = posix_mono_ns();
    api__request_id(&a->threads[r->loop_index].ids, req->request_id);
    if (http_head_get(r->head, TC_SLICE_LIT("host"), &req->host) && !tc_utf8_valid(req->host))
        req->host = TC_SLICE_EMPTY;
    return req;
}

void api__query(struct api *a, struct http_request *r) {
    const struct api_identities *identities = a->config.identities;
    identities->serve_query(identities->user, request_new(a, r, "text/xml"));
}

void api_query_respond(struct api_request *req, unsigned status) {
    api__release_caller(req);
    api__respond(req->http, status, req->content_type, req->request_id);
}

enum {
    REJECTED_BODY_BYTES_MAX = 64 * 1024,
};

/* Return true if the body of a rejected request is not valid JSON. Long or compressed bodies are
 * not examined. */
static bool is_invalid_json(const struct api_request *req) {
    const struct http_request *r = req->http;
    struct tc_slice coding;
    if (r->body.len == 0 || r->body.len > REJECTED_BODY_BYTES_MAX ||
        http_head_get(r->head, TC_SLICE_LIT("content-encoding"), &coding))
        return false;
    struct json_reader reader = json_reader(r->body, req->arena, API_JSON_DEPTH_MAX);
    return json_skip(&reader) != TC_OK || json_end(&reader) != TC_OK;
}

/* DynamoDB reports invalid JSON in preference to an unknown operation or a bad signature. */
static void reject_request(struct api_request *req, enum api_error error, struct tc_slice text) {
    if (is_invalid_json(req))
        api_fail_with(req, API_SERIALIZATION, TC_SLICE_EMPTY, TC_SLICE_EMPTY);
    else
        api_fail_with(req, error, text, TC_SLICE_EMPTY);
}

static void serve_call(struct api_request *req) {
    enum api_error error = api__authenticate(req);
    if (error != API_OK)
        reject_request(req, error,
                       tc_buf_slice(&req->api->threads[req->thread_index].decoder.text));
    else
        decode_and_execute(req);
}

static void serve_test_call(struct api_request *req) {
    const struct api_config *config = &req->api->config;
    req->region = req->signed_region = tc_slice_str(config->region);
    if (config->is_test)
        decode_and_execute(req);
    else
        api_fail(req, API_VALIDATION,
                 "%s is available only in test mode; start a test cluster with `tercet local up "
                 "--test`",
                 req->op->name);
}

static const struct api_op_info *find_test_op(const struct api_request *req, struct tc_slice name) {
    struct tc_buf target = {0};
    tc_buf_append_str(&target, API_TEST_NAME ".");
    tc_buf_append_slice(&target, name);
    const struct api_op_info *op = req->api->config.find_op(tc_buf_slice(&target));
    tc_buf_deinit(&target);
    return op;
}

void api__call(struct api *a, struct http_request *r, const char *type) {
    struct api_request *req = request_new(a, r, type);
    const struct tc_slice explain = TC_SLICE_LIT(API_EXPLAIN_NAME "."),
                          test_path = TC_SLICE_LIT(API_TEST_PATH);
    struct tc_slice target;
    if (http_head_get(r->head, TC_SLICE_LIT("x-amz-target"), &target)) {
        req->is_explain = tc_slice_has_prefix(target, explain);
        req->op =
            req->api->config.find_op(tc_slice_from(target, req->is_explain ? explain.len : 0));
    } else if (tc_slice_has_prefix(r->head->path, test_path)) {
        req->op = find_test_op(req, tc_slice_from(r->head->path, test_path.len));
    }
    if (req->op == NULL) {
        reject_request(req, API_UNKNOWN_OPERATION, TC_SLICE_EMPTY);
        return;
    }
    r->expected_bytes = expected_bytes(req->op);
    api__schedule(req, req->op->service == API_SERVICE_TEST ? serve_test_call : serve_call);
}
