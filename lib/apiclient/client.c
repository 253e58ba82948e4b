#include "apiclient/client.h"

#include "base/assert.h"
#include "core/json/json.h"
#include "cli/local/process.h"
#include "sigv4/sigv4.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum {
    ANSWER_BYTES_MAX = 64 << 20,
    TIMEOUT_S = 60,
    CONNECT_S = 5,
    BACKOFF_MS = 25,
    BACKOFF_DOUBLINGS = 7,
    FAULT_DEPTH = 16,
};

struct client {
    struct client_target target;
    struct sigv4 *signer;
    CURLM *multi;
    struct client_call *waiting; /* for their time */
    struct tc_prng prng;
};

static const char *variable(const char *name, const char *otherwise) {
    const char *value = getenv(name);
    return value && value[0] ? value : otherwise;
}

void client_target_init(struct client_target *t) {
    const char *region = variable("AWS_DEFAULT_REGION", "us-east-1");
    const char *endpoint = variable("AWS_ENDPOINT_URL", "http://127.0.0.1:8000");
    *t = (struct client_target){.endpoint = variable("AWS_ENDPOINT_URL_DYNAMODB", endpoint),
                                .region = variable("AWS_REGION", region),
                                .key_id = variable("AWS_ACCESS_KEY_ID", "tercet"),
                                .secret = variable("AWS_SECRET_ACCESS_KEY", "tercet-local-secret"),
                                .token = variable("AWS_SESSION_TOKEN", NULL)};
}

/* ---- one request */

static size_t take(char *data, size_t size, size_t count, void *user) {
    struct client_call *call = user;
    if (call->answer.len + size * count > ANSWER_BYTES_MAX)
        return 0;
    tc_buf_append(&call->answer, data, size * count);
    return size * count;
}

static void add_header(struct client_call *call, const char *name, const char *value) {
    struct tc_buf line = {0};
    tc_buf_printf(&line, "%s: %s", name, value);
    tc_buf_append_u8(&line, 0);
    call->headers = curl_slist_append(call->headers, (const char *)line.data);
    TC_ASSERT(call->headers != NULL);
    tc_buf_deinit(&line);
}

static void sign(struct client *c, struct client_call *call) {
    const struct client_target *t = &c->target;
    char operation[96];
    const char *host = strstr(t->endpoint, "://");
    host = host ? host + 3 : t->endpoint;
    (void)snprintf(operation, sizeof operation, "DynamoDB_20120810.%s", call->operation);
    struct sigv4_header headers[] = {
        {TC_SLICE_LIT("host"), tc_slice(host, strcspn(host, "/"))},
        {TC_SLICE_LIT("x-amz-target"), tc_slice_str(operation)},
        {TC_SLICE_LIT("content-type"), TC_SLICE_LIT("application/x-amz-json-1.0")},
        {TC_SLICE_LIT("x-amz-security-token"), tc_slice_str(t->token ? t->token : "")},
    };
    const struct sigv4_request r = {.method = TC_SLICE_LIT("POST"),
                                    .path = TC_SLICE_LIT("/"),
                                    .headers = headers,
                                    .header_count = t->token ? 4 : 3,
                                    .body = tc_buf_slice(&call->body)};
    const struct sigv4_sign_params params = {
        .request = &r,
        .credentials = {tc_slice_str(t->key_id), tc_slice_str(t->secret)},
        .region = tc_slice_str(t->region),
        .service = TC_SLICE_LIT("dynamodb"),
        .now_s = (uint64_t)time(NULL)};
    struct sigv4_signature s = {0};
    TC_IGNORE(sigv4_sign(c->signer, &params, &s)); /* unsigned it is refused, which is told */
    curl_slist_free_all(call->headers);
    call->headers = NULL;
    add_header(call, "X-Amz-Target", operation);
    add_header(call, "Content-Type", "application/x-amz-json-1.0");
    add_header(call, "X-Amz-Date", s.amz_date);
    add_header(call, "Authorization", s.authorization);
    if (t->token)
        add_header(call, "X-Amz-Security-Token", t->token);
    add_header(call, "Expect", "");
}

static void open_call(const struct client *c, struct client_call *call) {
    call->curl = curl_easy_init();
    TC_ASSERT(call->curl != NULL);
    curl_easy_setopt(call->curl, CURLOPT_URL, c->target.endpoint);
    curl_easy_setopt(call->curl, CURLOPT_WRITEFUNCTION, take);
    curl_easy_setopt(call->curl, CURLOPT_WRITEDATA, call);
    curl_easy_setopt(call->curl, CURLOPT_PRIVATE, call);
    curl_easy_setopt(call->curl, CURLOPT_TIMEOUT, (long)TIMEOUT_S);
    curl_easy_setopt(call->curl, CURLOPT_CONNECTTIMEOUT, (long)CONNECT_S);
    curl_easy_setopt(call->curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(call->curl, CURLOPT_PROTOCOLS_STR, "http,https");
    if (c->target.ca)
        curl_easy_setopt(call->curl, CURLOPT_CAINFO, c->target.ca);
}

static void start(struct client *c, struct client_call *call) {
    if (!call->curl)
        open_call(c, call);
    tc_buf_clear(&call->answer);
    sign(c, call);
    curl_easy_setopt(call->curl, CURLOPT_HTTPHEADER, call->headers);
    curl_easy_setopt(call->curl, CURLOPT_POSTFIELDS, (const char *)call->body.data);
    curl_easy_setopt(call->curl, CURLOPT_POSTFIELDSIZE, (long)call->body.len);
    curl_multi_add_handle(c->multi, call->curl);
}

/* ---- answers */

struct client_fault client_fault(const struct client_call *call) {
    struct client_fault f = {"", ""};
    struct tc_arena arena = {0};
    struct json_reader r = json_reader(tc_buf_slice(&call->answer), &arena, FAULT_DEPTH);
    bool more = json_object_begin(&r) == TC_OK;
    struct tc_slice key, text;
    while (more && json_object_next(&r, &more, &key) == TC_OK && more) {
        if (json_peek(&r) != JSON_STRING) {
            if (json_skip(&r) != TC_OK)
                break;
            continue;
        }
        if (json_string(&r, &text) != TC_OK)
            break;
        if (tc_slice_eq(key, TC_SLICE_LIT("__type"))) {
            const uint8_t *hash = memchr(text.data, '#', text.len);
            struct tc_slice name =
                hash ? tc_slice_from(text, (size_t)(hash - text.data) + 1) : text;
            (void)snprintf(f.name, sizeof f.name, "%.*s", TC_SLICE_ARGS(name));
        } else if (tc_slice_eq(key, TC_SLICE_LIT("message")) ||
                   tc_slice_eq(key, TC_SLICE_LIT("Message"))) {
            (void)snprintf(f.text, sizeof f.text, "%.*s", TC_SLICE_ARGS(text));
        }
    }
    tc_arena_deinit(&arena);
    if (call->status != 200 && !f.text[0] && !f.name[0])
        (void)snprintf(f.text, sizeof f.text, "%.*s", TC_SLICE_ARGS(tc_buf_slice(&call->answer)));
    return f;
}

/* Will time help? */
static bool passes(const struct client_call *call, CURLcode code) {
    static const char *const NAMES[] = {"ProvisionedThroughputExceededException",
                                        "ThrottlingException", "RequestLimitExceeded",
                                        "TransactionInProgressException", "LimitExceededException"};
    if (code != CURLE_OK)
        return code != CURLE_PEER_FAILED_VERIFICATION && code != CURLE_URL_MALFORMAT &&
               code != CURLE_UNSUPPORTED_PROTOCOL && code != CURLE_SSL_CACERT_BADFILE &&
               code != CURLE_WRITE_ERROR;
    if (call->status >= 500 || call->status == 429)
        return true;
    if (call->status != 400)
        return false;
    struct client_fault f = client_fault(call);
    for (size_t i = 0; i < sizeof NAMES / sizeof *NAMES; i++)
        if (strcmp(f.name, NAMES[i]) == 0)
            return true;
    return false;
}

static void wait_for(struct client *c, struct client_call *call, uint64_t delay_ms) {
    call->due_ms = process_now_ms() + delay_ms;
    call->next = c->waiting;
    c->waiting = call;
}

static void finish(struct client *c, const CURLMsg *m) {
    struct client_call *call = NULL;
    const CURLcode code = m->data.result;
    curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, &call);
    curl_easy_getinfo(m->easy_handle, CURLINFO_RESPONSE_CODE, &call->status);
    curl_multi_remove_handle(c->multi, call->curl);
    const uint64_t patience = call->patience_ms ? call->patience_ms : CLIENT_PATIENCE_MS;
    if (passes(call, code) && process_now_ms() - call->began_ms < patience) {
        unsigned doublings = call->tries < BACKOFF_DOUBLINGS ? call->tries : BACKOFF_DOUBLINGS;
        call->tries++;
        wait_for(c, call, 1 + tc_prng_below(&c->prng, (uint64_t)BACKOFF_MS << doublings));
        return;
    }
    if (code != CURLE_OK) {
        call->status = 0;
        tc_buf_clear(&call->answer);
        tc_buf_append_str(&call->answer, curl_easy_strerror(code));
    }
    call->done(call);
}

/* ---- many */

void client_send(struct client *c, struct client_call *call, uint64_t delay_ms) {
    call->began_ms = process_now_ms();
    call->tries = 0;
    if (delay_ms > 0)
        wait_for(c, call, delay_ms);
    else
        start(c, call);
}

/* Starts those whose time has come; how long the next one has. */
static int start_waiting(struct client *c, int wait_ms) {
    const uint64_t now = process_now_ms();
    for (struct client_call **at = &c->waiting; *at;) {
        struct client_call *call = *at;
        if (call->due_ms <= now) {
            *at = call->next;
            start(c, call);
            continue;
        }
        if (call->due_ms - now < (uint64_t)wait_ms)
            wait_ms = (int)(call->due_ms - now);
        at = &call->next;
    }
    return wait_ms;
}

void client_turn(struct client *c, int wait_ms) {
    int running = 0, left = 0;
    bool any = false;
    wait_ms = start_waiting(c, wait_ms);
    curl_multi_perform(c->multi, &running);
    for (CURLMsg *m; (m = curl_multi_info_read(c->multi, &left)) != NULL;)
        if (m->msg == CURLMSG_DONE) {
            finish(c, m);
            any = true;
        }
    if (!any && wait_ms > 0)
        curl_multi_poll(c->multi, NULL, 0, wait_ms, NULL);
}

static void answered(struct client_call *call) {
    *(bool *)call->user = true;
}

void client_ask(struct client *c, struct client_call *call) {
    bool is_done = false;
    call->done = answered;
    call->user = &is_done;
    client_send(c, call, 0);
    while (!is_done)
        client_turn(c, 1000);
}

struct client *client_new(const struct client_target *t, uint32_t connections) {
    struct client *c = calloc(1, sizeof *c);
    TC_ASSERT(c != NULL);
    *c = (struct client){.target = *t,
                         .signer = sigv4_new(),
                         .multi = curl_multi_init(),
                         .prng = tc_prng(process_now_ms())};
    TC_ASSERT(c->multi != NULL);
    curl_multi_setopt(c->multi, CURLMOPT_MAXCONNECTS, (long)connections);
    return c;
}

const char *client_endpoint(const struct client *c) {
    return c->target.endpoint;
}

void client_free(struct client *c) {
    curl_multi_cleanup(c->multi);
    sigv4_free(c->signer);
    free(c);
}

void client_call_deinit(struct client *c, struct client_call *call) {
    for (struct client_call **at = &c->waiting; *at; at = &(*at)->next)
        if (*at == call) {
            *at = call->next;
            break;
        }
    if (call->curl) {
        curl_multi_remove_handle(c->multi, call->curl);
        curl_easy_cleanup(call->curl);
    }
    curl_slist_free_all(call->headers);
    tc_buf_deinit(&call->body);
    tc_buf_deinit(&call->answer);
}
