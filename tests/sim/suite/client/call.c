/* One API request: signed, sent to a router that listens, classified by what came back. */
#include "sim/suite/client/client.h"

#include "base/assert.h"
#include "sigv4/sigv4.h"

#include <stdlib.h>
#include <string.h>

struct call {
    struct suite *suite;
    struct tc_buf head;
    struct tc_buf body;
    bool orders; /* the caller decides whether a rejection is a failure */
    suite_call_fn done;
    void *user;
    bool over;
};

static struct sigv4 *signer;

static void sign(struct call *c, const char *operation) {
    struct tc_buf target = {0};
    tc_buf_printf(&target, "DynamoDB_20120810.%s", operation);
    const struct sigv4_header headers[] = {
        {TC_SLICE_LIT("host"), TC_SLICE_LIT("router")},
        {TC_SLICE_LIT("content-type"), TC_SLICE_LIT("application/x-amz-json-1.0")},
        {TC_SLICE_LIT("x-amz-target"), tc_buf_slice(&target)},
    };
    const struct sigv4_request request = {.method = TC_SLICE_LIT("POST"),
                                          .path = TC_SLICE_LIT("/"),
                                          .headers = headers,
                                          .header_count = 3,
                                          .body = tc_buf_slice(&c->body)};
    const struct sigv4_sign_params params = {
        .request = &request,
        .credentials = {TC_SLICE_LIT("tercet"), TC_SLICE_LIT("tercet-local-secret")},
        .region = TC_SLICE_LIT("us-east-1"),
        .service = TC_SLICE_LIT("dynamodb"),
        .now_s = suite_true_ns(c->suite) / SUITE_S};
    struct sigv4_signature signature;
    signer = signer ? signer : sigv4_new();
    tc_err err = sigv4_sign(signer, &params, &signature);
    TC_ASSERT(err == TC_OK);
    tc_buf_printf(&c->head,
                  "POST / HTTP/1.1\r\nHost: router\r\nContent-Type: application/x-amz-json-1.0\r\n"
                  "X-Amz-Target: %.*s\r\nX-Amz-Date: %s\r\nAuthorization: %s\r\n"
                  "Content-Length: %zu\r\n\r\n",
                  (int)target.len, (const char *)target.data, signature.amz_date,
                  signature.authorization, c->body.len);
    tc_buf_deinit(&target);
}

static bool has(struct tc_slice body, const char *word) {
    return body.len > 0 && memmem(body.data, body.len, word, strlen(word)) != NULL;
}

static bool reaches_memds(const struct suite *s, const struct suite_proc *p) {
    bool reaches = p->alive && p->paused_until_ns <= s->now_ns;
    for (uint32_t i = 0; i < s->proc_count; i++)
        if (strcmp(s->procs[i].kind, "memds") == 0)
            reaches = reaches && suite_net_open(s, p->id, i) && suite_net_open(s, i, p->id);
    return reaches;
}

/* The routers have both clocks' word that it is another time: they are the majority, until the
 * node whose clock was mended has had time to say so. */
static bool is_outvoted(struct suite *s) {
    const uint64_t told_ns = 10 * SUITE_S;
    if (s->clocks_ns == 0 || s->now_ns >= s->clocks_ns + told_ns)
        return false;
    if (!reaches_memds(s, s->clock_mended))
        s->clocks_ns = s->now_ns;
    return true;
}

static enum suite_class class_of(const struct call *c, const struct suite_answer *a) {
    struct suite *s = c->suite;
    static const char *const nothing[] = {
        "ThrottlingException", "ProvisionedThroughputExceeded",     "RequestLimitExceeded",
        "ResourceInUse",       "does not have the specified index", "Cannot read from backfilling",
        "ThrottlingError",     "IdempotentParameterMismatch",       "TransactionConflict"};
    bool outvoted = is_outvoted(s);
    if (a->status == 200)
        return CLASS_OK;
    if (a->status >= 500 || has(a->body, "TransactionInProgress"))
        return CLASS_UNKNOWN;
    if (has(a->body, "ConditionalCheckFailed"))
        return CLASS_CONDITION;
    if (c->orders || (outvoted && has(a->body, "InvalidSignature")))
        return CLASS_NOTHING;
    for (size_t i = 0; i < sizeof nothing / sizeof nothing[0]; i++)
        if (has(a->body, nothing[i]))
            return CLASS_NOTHING;
    suite_fail(s, "a client was refused: %u %.*s", a->status, (int)a->body.len,
               (const char *)a->body.data);
    return CLASS_NOTHING;
}

static void finish(struct call *c, enum suite_class class, struct tc_slice body) {
    if (c->over)
        return;
    c->over = true;
    if (class != CLASS_OK)
        suite_trace(c->suite, "client  asked %.*s, is told %.*s",
                    TC_SLICE_ARGS(tc_buf_slice(&c->body)), TC_SLICE_ARGS(body));
    c->done(c->user, class, body);
    tc_buf_deinit(&c->head);
    tc_buf_deinit(&c->body);
}

static void answered(void *user, const struct suite_answer *a) {
    struct call *c = user;
    if (!c->over)
        finish(c, class_of(c, a), a->body);
}

static void impatient(struct suite *s, void *arg) {
    (void)s;
    finish(arg, CLASS_UNKNOWN, TC_SLICE_EMPTY);
}

/* One router after the other; when none listens, again soon. */
static void send(struct suite *s, void *arg) {
    struct call *c = arg;
    uint64_t first = suite_below(s, s->proc_count);
    for (uint32_t i = 0; i < s->proc_count && !c->over; i++) {
        struct suite_proc *p = &s->procs[(first + i) % s->proc_count];
        if (strcmp(p->kind, "router") == 0 &&
            suite_front_request(p, tc_buf_slice(&c->head), tc_buf_slice(&c->body), &c->over,
                                answered, c))
            return;
    }
    if (!c->over)
        suite_after(s, 100 * SUITE_MS, send, c);
}

static bool is_order(const char *operation) {
    static const char *const orders[] = {"UpdateTable", "DeleteTable", "RestoreTableToPointInTime"};
    for (size_t i = 0; i < sizeof orders / sizeof orders[0]; i++)
        if (strcmp(operation, orders[i]) == 0)
            return true;
    return false;
}

void suite_call_for(struct suite *s, uint64_t patience_ns, const char *operation,
                    struct tc_slice body, suite_call_fn done, void *user) {
    struct call *c = calloc(1, sizeof *c);
    TC_ASSERT(c != NULL);
    *c = (struct call){.suite = s, .done = done, .user = user};
    c->orders = is_order(operation) || s->scenario == SCENARIO_LIFETIME;
    tc_buf_append_slice(&c->body, body);
    sign(c, operation);
    suite_after(s, suite_net_delay_ns(s), send, c);
    suite_after(s, patience_ns, impatient, c);
}

void suite_call(struct suite *s, const char *operation, struct tc_slice body, suite_call_fn done,
                void *user) {
    suite_call_for(s, SUITE_PATIENCE_NS, operation, body, done, user);
}
