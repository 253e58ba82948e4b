#include "shell_sink.h"

#include "base/assert.h"
#include "base/encode.h"
#include "env/posix/posix.h"
#include "http/sigv4/sigv4.h"

#include <inttypes.h>
#include <openssl/hmac.h>
#include <stdio.h>
#include <stdlib.h>

#define KINESIS_CONTENT_TYPE "application/x-amz-json-1.1"
#define KINESIS_TARGET       "Kinesis_20131202.PutRecords"

enum {
    RESPONSE_BYTES_MAX = 1 << 20, /* enough to name every record of the largest batch as failed */
};

static void open_call(struct http_call *call, const Tercet__Pb__TriggerRecord *d, const char *url) {
    call->connection.http.request = (struct http_outgoing){
        .method = "POST",
        .url = url,
        .response_bytes_max = RESPONSE_BYTES_MAX,
        .timeout_ms = d->timeout_ms,
        .trust = {.ca_pem = d->ca_pem, .is_exclusive = true},
        .uses_proxy = true,
    };
    http_add_header(call, "User-Agent", "tercet-trigger");
    http_add_header(call, "Expect", ""); /* do not wait for "100 Continue" */
}

/* The signature covers the time, so that a receiver can reject replays of old requests. */
static void sign_webhook(struct http_call *call, const char *secret) {
    char timestamp[24], hex[2 * EVP_MAX_MD_SIZE + 1] = "";
    uint8_t mac[EVP_MAX_MD_SIZE];
    unsigned mac_len = 0;
    struct tc_buf text = {0};
    snprintf(timestamp, sizeof timestamp, "%" PRIu64, posix_wall_ms() / 1000);
    tc_buf_printf(&text, "%s.", timestamp);
    tc_buf_append_slice(&text, tc_buf_slice(&call->body));
    const uint8_t *result =
        HMAC(EVP_sha256(), secret, (int)strlen(secret), text.data, text.len, mac, &mac_len);
    TC_ASSERT(result != NULL);
    tc_buf_deinit(&text);
    tc_hex_encode(tc_slice(mac, mac_len), hex);
    http_add_header(call, "X-Tercet-Timestamp", timestamp);
    http_add_header(call, "X-Tercet-Signature", hex);
}

void sink_start_webhook(struct http *h, struct http_call *call, const Tercet__Pb__TriggerRecord *d,
                        const char *url) {
    open_call(call, d, url);
    http_add_header(call, "Content-Type", "application/json");
    if (d->signing_secret[0])
        sign_webhook(call, d->signing_secret);
    http_start(h, call);
}

void sink_start_kinesis(struct http *h, struct http_call *call, const Tercet__Pb__TriggerRecord *d,
                        struct tc_slice region, const struct archive_key *role) {
    const char *token = role ? role->token : "";
    const char *authority = strchr(d->endpoint, '/') + 2;
    char host[512];
    snprintf(host, sizeof host, "%.*s", (int)strcspn(authority, "/"), authority);
    const struct sigv4_header headers[] = {
        {TC_SLICE_LIT("host"), tc_slice_str(host)},
        {TC_SLICE_LIT("content-type"), TC_SLICE_LIT(KINESIS_CONTENT_TYPE)},
        {TC_SLICE_LIT("x-amz-target"), TC_SLICE_LIT(KINESIS_TARGET)},
        {TC_SLICE_LIT("x-amz-security-token"), tc_slice_str(token)},
    };
    const struct sigv4_request request = {.method = TC_SLICE_LIT("POST"),
                                          .path = TC_SLICE_LIT("/"),
                                          .headers = headers,
                                          .header_count =
                                              sizeof headers / sizeof *headers - (token[0] ? 0 : 1),
                                          .body = tc_buf_slice(&call->body)};
    const struct sigv4_sign_params params = {
        .request = &request,
        .credentials = {tc_slice_str(role ? role->id : d->kinesis_key_id),
                        tc_slice_str(role ? role->secret : d->kinesis_secret)},
        .region = region,
        .service = TC_SLICE_LIT("kinesis"),
        .now_s = posix_wall_ms() / 1000};
    struct sigv4_signature signature = {0};
    /* The server rejects a request that could not be signed, which counts as a failed delivery. */
    TC_IGNORE(sigv4_sign(h->signer, &params, &signature));
    open_call(call, d, d->endpoint);
    http_add_header(call, "Host", host);
    http_add_header(call, "Content-Type", KINESIS_CONTENT_TYPE);
    http_add_header(call, "X-Amz-Target", KINESIS_TARGET);
    if (token[0])
        http_add_header(call, "X-Amz-Security-Token", token);
    http_add_header(call, "X-Amz-Date", signature.amz_date);
    http_add_header(call, "Authorization", signature.authorization);
    http_start(h, call);
}

static const char *read_environment(const char *name) {
    return getenv(name);
}

bool sink_get_role_key(struct archive_key *ret_key, struct http_problem *ret_problem) {
    struct posix_fs fs;
    struct posix_clock clock;
    struct objstore_credentials c;
    posix_fs_init(&fs);
    posix_clock_init(&clock);
    const struct objstore_credentials_config config = {
        .fs = &fs.fs, .clock = &clock.clock, .variable = read_environment};
    objstore_credentials_use_role(&config, &c);
    const bool has_key = objstore_credentials_refresh(&c) == TC_OK;
    if (has_key)
        *ret_key = c.key;
    else
        snprintf(ret_problem->text, sizeof ret_problem->text, "%.*s",
                 (int)sizeof ret_problem->text - 1, c.why);
    objstore_credentials_wipe(&c);
    return has_key;
}

static struct sink_outcome failed_request(const struct http_call *call) {
    const bool was_sent = call->connection.http.result.began_body;
    struct sink_outcome o = {.problem = http_problem(call)};
    if ((call->status == 0 && !was_sent) || call->status == 429 || call->status == 503)
        o.records.cause = TRIGGER_CAUSE_RECEIVER;
    if (call->status == 413)
        o.records.cause = TRIGGER_CAUSE_SIZE;
    return o;
}

struct sink_outcome sink_webhook_outcome(const struct http_call *call, struct trigger_batch batch) {
    if (call->status / 100 != 2)
        return failed_request(call);
    if (http_exchange_response_header(&call->connection.http, "X-Amz-Function-Error"))
        return (struct sink_outcome){.problem = {"the response has X-Amz-Function-Error"}};
    return (struct sink_outcome){
        .records.acknowledged = trigger_webhook_acknowledged(tc_buf_slice(&call->response), batch),
        .problem = {"the response has batchItemFailures, or is malformed JSON"}};
}

/* Kinesis does not look into records, so it can object only to their size. */
static struct sink_outcome failed_put_records(const struct http_call *call) {
    const struct client_fault fault = client_fault_parse(tc_buf_slice(&call->response));
    struct sink_outcome o = failed_request(call);
    if (strcmp(fault.name, "ValidationException") == 0 ||
        strcmp(fault.name, "InvalidArgumentException") == 0)
        o.records.cause = TRIGGER_CAUSE_SIZE;
    else if (fault.name[0] && o.records.cause == TRIGGER_CAUSE_UNKNOWN)
        o.records.cause = TRIGGER_CAUSE_RECEIVER;
    return o;
}

struct sink_outcome sink_kinesis_outcome(const struct http_call *call, struct trigger_batch batch,
                                         bool ret_stored[TRIGGER_KINESIS_BATCH_SIZE_MAX]) {
    TC_ASSERT(batch.count <= TRIGGER_KINESIS_BATCH_SIZE_MAX);
    if (call->status != 200)
        return failed_put_records(call);
    /* Single records fail only because of throttling or internal errors. */
    struct sink_outcome o = {.records = {.stored = ret_stored, .cause = TRIGGER_CAUSE_RECEIVER},
                             .problem = {"the response is malformed"}};
    struct tc_slice code;
    o.records.acknowledged =
        trigger_kinesis_acknowledged(tc_buf_slice(&call->response), batch, ret_stored, &code);
    if (code.len > 2)
        snprintf(o.problem.text, sizeof o.problem.text, "%.*s", (int)code.len - 2,
                 (const char *)code.data + 1);
    return o;
}
