#include "http/apiclient/client.h"

#include "base/assert.h"
#include "env/posix/posix.h"
#include "http/sigv4/sigv4.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum {
    RESPONSE_BYTES_MAX = 64 << 20,
    TIMEOUT_MS = 60000,
    CONNECT_S = 5,
    BACKOFF_MS = 25,
    BACKOFF_DOUBLINGS = 7,
};

struct client {
    struct client_target target;
    struct sigv4 *signer;
    CURLM *multi;
    struct client_call *waiting; /* calls that are delayed or wait for a retry */
    struct tc_prng prng;
};

/* ---- one request */

static uint64_t now_ms(void) {
    return posix_mono_ns() / 1000000;
}

static bool may_send(const struct client_call *call) {
    return !call->at_most_once || call->attempts_not_rejected == 0;
}

/* This also sees the attempt that libcurl adds on its own when a reused connection breaks. */
static int before_attempt(void *user, char *peer, char *local, int peer_port, int local_port) {
    struct client_call *call = user;
    (void)peer, (void)local, (void)peer_port, (void)local_port;
    if (!may_send(call))
        return CURL_PREREQFUNC_ABORT;
    call->attempts_not_rejected++;
    return CURL_PREREQFUNC_OK;
}

static void open_call(const struct client *c, struct client_call *call) {
    call->connection = (struct client_connection){.target = c->target,
                                                  .response = &call->response,
                                                  .response_bytes_max = RESPONSE_BYTES_MAX,
                                                  .timeout_ms = TIMEOUT_MS};
    tc_err err = client_connection_open(&call->connection);
    TC_ASSERT(err == TC_OK);
    curl_easy_setopt(call->connection.curl, CURLOPT_PRIVATE, call);
    curl_easy_setopt(call->connection.curl, CURLOPT_CONNECTTIMEOUT, (long)CONNECT_S);
    curl_easy_setopt(call->connection.curl, CURLOPT_PREREQFUNCTION, before_attempt);
    curl_easy_setopt(call->connection.curl, CURLOPT_PREREQDATA, call);
}

static void start_call(struct client *c, struct client_call *call) {
    if (!call->connection.curl)
        open_call(c, call);
    /* The server rejects a request that could not be signed, and the caller sees that error. */
    TC_IGNORE(client_connection_prepare(&call->connection, c->signer, call->operation,
                                        tc_buf_slice(&call->body), (uint64_t)time(NULL)));
    curl_multi_add_handle(c->multi, call->connection.curl);
}

/* ---- responses */

struct client_fault client_fault(const struct client_call *call) {
    struct client_fault f = client_fault_parse(tc_buf_slice(&call->response));
    if (call->status != 200 && !f.text[0] && !f.name[0])
        (void)snprintf(f.text, sizeof f.text, "%.*s", TC_SLICE_ARGS(tc_buf_slice(&call->response)));
    return f;
}

/* Return true if the failure is transient. */
static bool is_retryable(const struct client_call *call, CURLcode code) {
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

static void delay_call(struct client *c, struct client_call *call, uint64_t delay_ms) {
    call->due_ms = now_ms() + delay_ms;
    call->next = c->waiting;
    c->waiting = call;
}

static void finish_call(struct client *c, const CURLMsg *m) {
    struct client_call *call = NULL;
    const CURLcode code =
        m->data.result == CURLE_ABORTED_BY_CALLBACK ? CURLE_GOT_NOTHING : m->data.result;
    curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, &call);
    curl_easy_getinfo(m->easy_handle, CURLINFO_RESPONSE_CODE, &call->status);
    curl_multi_remove_handle(c->multi, call->connection.curl);
    const uint64_t patience = call->patience_ms ? call->patience_ms : CLIENT_PATIENCE_MS;
    if (code == CURLE_OK && call->status / 100 == 4)
        call->attempts_not_rejected--;
    if (may_send(call) && is_retryable(call, code) && now_ms() - call->began_ms < patience) {
        unsigned doublings = call->tries < BACKOFF_DOUBLINGS ? call->tries : BACKOFF_DOUBLINGS;
        call->tries++;
        delay_call(c, call, 1 + tc_prng_below(&c->prng, (uint64_t)BACKOFF_MS << doublings));
        return;
    }
    if (code != CURLE_OK) {
        call->status = 0;
        tc_buf_clear(&call->response);
        tc_buf_append_str(&call->response, curl_easy_strerror(code));
    }
    call->done(call);
}

/* ---- concurrent requests */

void client_send(struct client *c, struct client_call *call, uint64_t delay_ms) {
    call->began_ms = now_ms();
    call->tries = call->attempts_not_rejected = 0;
    if (delay_ms > 0)
        delay_call(c, call, delay_ms);
    else
        start_call(c, call);
}

/* Start the calls that are due. Returns wait_ms, or less if another call is due sooner. */
static int start_waiting(struct client *c, int wait_ms) {
    const uint64_t now = now_ms();
    for (struct client_call **at = &c->waiting; *at;) {
        struct client_call *call = *at;
        if (call->due_ms <= now) {
            *at = call->next;
            start_call(c, call);
            continue;
        }
        if (call->due_ms - now < (uint64_t)wait_ms)
            wait_ms = (int)(call->due_ms - now);
        at = &call->next;
    }
    return wait_ms;
}

void client_poll(struct client *c, int wait_ms) {
    int running = 0, left = 0;
    bool any = false;
    wait_ms = start_waiting(c, wait_ms);
    curl_multi_perform(c->multi, &running);
    for (CURLMsg *m; (m = curl_multi_info_read(c->multi, &left)) != NULL;)
        if (m->msg == CURLMSG_DONE) {
            finish_call(c, m);
            any = true;
        }
    if (!any && wait_ms > 0)
        curl_multi_poll(c->multi, NULL, 0, wait_ms, NULL);
}

static void set_done_flag(struct client_call *call) {
    *(bool *)call->user = true;
}

void client_send_and_wait(struct client *c, struct client_call *call) {
    bool is_done = false;
    call->done = set_done_flag;
    call->user = &is_done;
    client_send(c, call, 0);
    while (!is_done)
        client_poll(c, 1000);
}

struct client *client_new(const struct client_target *t, uint32_t connections) {
    struct client *c = calloc(1, sizeof *c);
    TC_ASSERT(c != NULL);
    *c = (struct client){
        .target = *t, .signer = sigv4_new(), .multi = curl_multi_init(), .prng = tc_prng(now_ms())};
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
    if (call->connection.curl)
        curl_multi_remove_handle(c->multi, call->connection.curl);
    client_connection_close(&call->connection);
    tc_buf_deinit(&call->body);
    tc_buf_deinit(&call->response);
}
