/* Fuzzes complete requests through decoding, execution and storage. An input drives a generator
 * (generate.h) that produces a few requests, which run in order against a new store (node.h).
 *
 * No request may fail an assertion. Each must get exactly one JSON response that is not a server
 * error, because nothing behind the router ever fails here. FUZZ_TRACE=1 prints the requests.
 */
#include "generate.h"
#include "node.h"

#include "base/assert.h"
#include "core/json/json.h"
#include "engine/system/system.h"
#include "http/server/http_peer.h"
#include "http/sigv4/sigv4.h"
#include "iam/caller.h"
#include "router/exec/exec.h"
#include "router/exec/exec_operations.h"
#include "router/exec/exec_traffic.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    REQUESTS_MAX = 8,
    CLOSING_BYTES = 64 * 1024, /* what the generator usually needs after its budget is spent */
    TRACE_BYTES = 300,
};

#define KEY(name, type)       "{\"AttributeName\":\"" name "\",\"KeyType\":\"" type "\"}"
#define ATTRIBUTE(name, type) "{\"AttributeName\":\"" name "\",\"AttributeType\":\"" type "\"}"
#define INDEX(name, keys)                                                                          \
    "{\"IndexName\":\"" name "\",\"KeySchema\":[" keys                                             \
    "],\"Projection\":{\"ProjectionType\":\"ALL\"}}"
#define ELEMENT(name, type)                                                                        \
    "{\"AttributeName\":\"" name "\",\"SearchSchemaElementType\":\"" type "\"}"
#define VECTOR_INDEX(name, type_of_g)                                                              \
    "{\"IndexName\":\"" name "\",\"VectorAttribute\":{\"AttributeName\":\"v\"},\"Dimensions\":1,"  \
    "\"DistanceFunction\":\"DOT_PRODUCT\",\"Projection\":{\"ProjectionType\":\"ALL\"},"            \
    "\"SearchSchema\":[" ELEMENT("g", type_of_g) "," ELEMENT("n", "INLINE_FILTER") "]}"
#define TABLE(name, attributes, indexes)                                                           \
    "{\"TableName\":\"" name                                                                       \
    "\",\"BillingMode\":\"PAY_PER_REQUEST\",\"KeySchema\":[" KEY("pk", "HASH") "," KEY(            \
        "sk", "RANGE") "],\"AttributeDefinitions\":[" ATTRIBUTE("pk", "S") "," ATTRIBUTE("sk",     \
                                                                                         "S")      \
        attributes "]" indexes "}"

#define TARGET                                                                                     \
    "\"ServiceNamespace\":\"dynamodb\",\"ResourceId\":\"table/scaled\","                           \
    "\"ScalableDimension\":\"dynamodb:table:ReadCapacityUnits\""

/* clang-format off */
static const char *const scaling_setup[][2] = {
    {"RegisterScalableTarget", "{" TARGET ",\"MinCapacity\":1,\"MaxCapacity\":9}"},
    {"PutScalingPolicy", "{" TARGET ",\"PolicyName\":\"track\","
        "\"TargetTrackingScalingPolicyConfiguration\":{\"TargetValue\":70,"
        "\"PredefinedMetricSpecification\":"
        "{\"PredefinedMetricType\":\"DynamoDBReadCapacityUtilization\"}}}"},
};
static const char *const setup[][2] = {
    {"CreateTable", "{\"TableName\":\"scaled\",\"KeySchema\":[" KEY("pk", "HASH") "],"
        "\"AttributeDefinitions\":[" ATTRIBUTE("pk", "S") "],"
        "\"ProvisionedThroughput\":{\"ReadCapacityUnits\":5,\"WriteCapacityUnits\":5}}"},
    {"CreateTable", TABLE("plain", "", "")},
    {"CreateTable", TABLE("indexed", "," ATTRIBUTE("g", "S") "," ATTRIBUTE("n", "N"),
        ",\"StreamSpecification\":{\"StreamEnabled\":true,\"StreamViewType\":\"OLD_IMAGE\"}"
        ",\"VectorIndexes\":[" VECTOR_INDEX("hashed", "HASH") ","
        VECTOR_INDEX("whole", "INLINE_FILTER") "]"
        ",\"LocalSecondaryIndexes\":[" INDEX("local", KEY("pk", "HASH") "," KEY("g", "RANGE")) "]"
        ",\"GlobalSecondaryIndexes\":[" INDEX("global", KEY("g", "HASH")) ","
        INDEX("composite", KEY("g", "HASH") "," KEY("sk", "RANGE") "," KEY("n", "RANGE")) "]")},
    /* Tables become active only between requests, so a transaction could not wait for this one. */
    {"CreateTable", "{\"TableName\":\"" SYSTEM_TOKEN_TABLE "\","
        "\"BillingMode\":\"PAY_PER_REQUEST\",\"KeySchema\":[" KEY("token", "HASH") "],"
        "\"AttributeDefinitions\":[" ATTRIBUTE("token", "B") "]}"},
    {"UpdateContinuousBackups", "{\"TableName\":\"indexed\","
        "\"PointInTimeRecoverySpecification\":{\"PointInTimeRecoveryEnabled\":true}}"},
    {"PutItem", "{\"TableName\":\"indexed\",\"Item\":{\"pk\":{\"S\":\"s\"},\"sk\":{\"S\":\"s\"},"
        "\"v\":{\"L\":[{\"N\":\"0.1\"}]},"
        "\"g\":{\"S\":\"s\"},\"n\":{\"N\":\"1\"},\"a\":{\"L\":[{\"M\":{}}]},\"b\":{\"N\":\"1\"}}}"},
};
/* clang-format on */

/* ---- in place of the HTTP server, the signature check and admission control */

void __wrap_http_respond(struct http_request *r) {
    TC_ASSERT(!r->done);
    r->done = true;
}

bool __wrap_http_request_hung_up(const struct http_request *r) {
    (void)r;
    return false;
}

struct http_peer __wrap_http_request_peer(const struct http_request *r) {
    return http_peer_of(NULL, r->head, in6addr_loopback, /* has_tls= */ false);
}

bool __wrap_http_request_charge(struct http_request *r, size_t len) {
    (void)r, (void)len;
    return true;
}

bool __wrap_http_response_reserve(struct http_request *r, size_t len) {
    (void)r, (void)len;
    return true;
}

enum sigv4_verdict __wrap_sigv4_verify(struct sigv4 *s, const struct sigv4_verify_params *params,
                                       struct sigv4_identity *ret_identity) {
    (void)s, (void)params;
    *ret_identity = (struct sigv4_identity){TC_SLICE_LIT("fuzzer"), TC_SLICE_LIT("us-east-1")};
    return SIGV4_OK;
}

bool __wrap_admit_open(struct admit *a, const Tercet__Pb__TableDescriptor *table, bool write) {
    (void)a, (void)table, (void)write;
    return true;
}

bool __wrap_admit_is_held_by_account(const struct admit *a,
                                     const Tercet__Pb__TableDescriptor *table, bool write) {
    (void)a, (void)table, (void)write;
    return false;
}

void __wrap_admit_charge(struct admit *a, const Tercet__Pb__TableDescriptor *table, bool write,
                         uint64_t cost_mu) {
    (void)a, (void)table, (void)write, (void)cost_mu;
}

/* ---- the caller */

#define DENY_IF(key)                                                                               \
    ",{\"Effect\":\"Deny\",\"Action\":\"*\",\"Resource\":\"*\",\"Condition\":{\"ForAnyValue:"      \
    "StringEquals\":{\"" key "\":\"denied\"}}}"

/* It allows nearly everything, but only after computing the condition keys. */
/* clang-format off */
static const char user_policy[] =
    "{\"Statement\":[{\"Effect\":\"Allow\",\"Action\":\"*\",\"Resource\":\"*\"}"
    DENY_IF("dynamodb:LeadingKeys") DENY_IF("dynamodb:Attributes") DENY_IF("dynamodb:Select")
    DENY_IF("dynamodb:ReturnValues") DENY_IF("dynamodb:ReturnConsumedCapacity")
    DENY_IF("aws:TagKeys") DENY_IF("aws:RequestTag/a") DENY_IF("aws:ResourceTag/a") "]}";
/* clang-format on */

static struct iam_caller *caller; /* NULL: the root user */

static void become_user(void) {
    static struct policy_ref ref = {.name = "fuzzer"};
    struct iam_account *account = iam_account_new();
    caller = iam_caller_new(account, NULL);
    iam_account_unref(account);
    tc_err err = policy_compile(TC_SLICE_LIT(user_policy), POLICY_IDENTITY, &caller->arena,
                                &ref.policy, NULL);
    TC_ASSERT(err == TC_OK);
    caller->principal.type = POLICY_CALLER_USER;
    caller->policies.identity = (struct policy_list){&ref, 1};
}

static void execute_as_caller(void *exec, struct api_request *req) {
    req->caller = caller;
    exec_execute(exec, req);
}

/* ---- one request */

static bool contains_text(struct tc_slice text, const char *part) {
    return memmem(text.data, text.len, part, strlen(part)) != NULL;
}

static bool is_sound(struct http_request *r) {
    struct tc_slice body = tc_buf_slice(&r->answer);
    if (!r->done || r->status >= 500)
        return false;
    if (body.len == 0)
        return r->status == 200;
    /* Storage returns this message for requests that the router should have rejected. */
    if (r->status != 200 && contains_text(body, "not well formed"))
        return false;
    r->arena.max_bytes = 0;
    struct json_reader reader = json_reader(body, &r->arena, JSON_DEPTH_MAX);
    return json_skip(&reader) == TC_OK && json_end(&reader) == TC_OK;
}

static void trace_request(const char *op, const struct http_request *r) {
    fprintf(stderr, "%s, %zu bytes: %.*s\n  %u %.*s\n", op, r->body.len,
            (int)(r->body.len < TRACE_BYTES ? r->body.len : TRACE_BYTES),
            (const char *)r->body.data, r->status,
            (int)(r->answer.len < TRACE_BYTES ? r->answer.len : TRACE_BYTES),
            r->answer.len ? (const char *)r->answer.data : "");
}

/* Returns the status. A response that has an ARN replaces *with_arn. */
static unsigned serve_request(struct api *api, enum api_service service, const char *op,
                              struct tc_slice body, struct tc_buf *with_arn) {
    struct http_request r = {.body = body, .head = &r.parsed};
    tc_buf_printf(&r.bytes,
                  "POST / HTTP/1.1\r\nHost: a\r\nContent-Type: application/x-amz-json-1.0\r\n"
                  "X-Amz-Target: %s.%.*s\r\n\r\n",
                  api_service_prefix(service), (int)strcspn(op, "_"), op);
    unsigned fault = http_head_parse(tc_buf_slice(&r.bytes), &r.parsed);
    TC_ASSERT(fault == 0);
    api_handle(api, &r);
    node_run();
    catalog_activate();
    bool sound = is_sound(&r);
    if (!sound || getenv("FUZZ_TRACE"))
        trace_request(op, &r);
    TC_ASSERT(sound);
    if (r.status == 200 && r.answer.len > 0 && contains_text(tc_buf_slice(&r.answer), "Arn\":\"")) {
        tc_buf_clear(with_arn);
        tc_buf_append_slice(with_arn, tc_buf_slice(&r.answer));
        tc_buf_append_u8(with_arn, 0);
    }
    tc_buf_deinit(&r.bytes);
    tc_buf_deinit(&r.headers);
    tc_buf_deinit(&r.answer);
    tc_arena_deinit(&r.arena);
    return r.status;
}

static void serve_all(struct api *api, struct tc_slice input) {
    struct generator g = {.input = input, .budget_bytes = HTTP_BODY_BYTES_MAX - CLOSING_BYTES};
    struct tc_buf with_arn = {0};
    for (size_t i = 0; i < sizeof setup / sizeof *setup; i++) {
        unsigned status = serve_request(api, API_SERVICE_TABLES, setup[i][0],
                                        tc_slice_str(setup[i][1]), &with_arn);
        TC_ASSERT(status == 200);
    }
    for (size_t i = 0; i < sizeof scaling_setup / sizeof *scaling_setup; i++) {
        unsigned status = serve_request(api, API_SERVICE_SCALING, scaling_setup[i][0],
                                        tc_slice_str(scaling_setup[i][1]), &with_arn);
        TC_ASSERT(status == 200);
    }
    node_settle();
    tc_buf_clear(&with_arn);
    if (input.len % 2 == 1)
        become_user();
    for (int i = 0; i < REQUESTS_MAX && g.at < input.len; i++) {
        g.reply = tc_buf_slice(&with_arn);
        const struct api_op_info *op = generate_request(&g);
        if (g.out.len <= HTTP_BODY_BYTES_MAX) /* the HTTP server rejects longer ones */
            (void)serve_request(api, op->service, op->name, tc_buf_slice(&g.out), &with_arn);
        if (g.out.len >= g.budget_bytes)
            break;
        g.budget_bytes -= g.out.len; /* of all requests together, so that an input stays quick */
    }
    iam_caller_free(caller);
    caller = NULL;
    generator_deinit(&g);
    tc_buf_deinit(&with_arn);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len) {
    struct router_metrics metrics;
    struct daemon_metrics *registry = daemon_metrics_new();
    daemon_metrics_add(registry, router_metrics_table(), &metrics);
    struct exec exec = {.metrics = &metrics,
                        .endpoint = "a",
                        .kms_key_names = "*",
                        .limits = {.table_units_max = 40000,
                                   .account_units_max = 80000,
                                   .tables_max = 2500,
                                   .increment_min_ms = 1000}};
    pthread_mutex_init(&exec.connected.lock, NULL);
    exec.region = "us-east-1";
    exec.traffic = traffic_new(0);
    exec.streams = (struct streams_client *)&exec; /* streams.c only needs it to be set */
    struct api_config config = {.region = exec.region,
                                .loop_count = 1,
                                .find_op = api_op_find,
                                .executor = {.execute = execute_as_caller, .user = &exec}};
    struct api *api = api_new(&config);
    node_open();
    catalog_allow_captures(GEN_KINESIS_ARN);
    serve_all(api, tc_slice(data, len));
    catalog_clear();
    node_close();
    api_free(api);
    traffic_free(exec.traffic);
    daemon_metrics_free(registry);
    return 0;
}
