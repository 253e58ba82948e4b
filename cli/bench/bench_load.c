/* Generates load with one connection per concurrent request, all on one thread. */
#include "bench.h"

#include "base/alloc.h"
#include "base/bytes.h"
#include "core/json/json.h"
#include "env/posix/posix.h"
#include "http/sigv4/sigv4.h"

#include <math.h>
#include <stdio.h>
#include <time.h>

enum {
    RESPONSE_BYTES_MAX = 4 << 20,
    TIMEOUT_MS = 30000,
    STEPS_PER_OCTAVE = 20,
};

struct worker {
    struct load *load;
    struct client_connection connection;
    struct tc_buf body;
    struct tc_buf response;
    uint64_t began_ns;
    uint64_t record;
    enum bench_op op;
    bool modifies; /* a read-modify-write has yet to send its write */
    struct worker *next_idle;
};

struct load {
    const struct bench_run *run;
    struct sigv4 *signer;
    struct http_driver *driver;
    struct worker *workers;
    struct worker *idle;
    uint64_t inserted; /* records inserted by the initial load */
    uint64_t due_ns;   /* when the next request is due, if the rate is limited */
    struct bench_figures second;
    bool reported; /* the first failure has been printed */
};

/* ---- results */

static uint32_t bucket_of(uint64_t ns) {
    double us = (double)ns / 1e3;
    double at = us > 1 ? log2(us) * STEPS_PER_OCTAVE : 0;
    return at < BENCH_BUCKETS - 1 ? (uint32_t)at : BENCH_BUCKETS - 1;
}

void bench_figures_add(struct bench_figures *sum, const struct bench_figures *f) {
    sum->ok += f->ok;
    sum->throttled += f->throttled;
    sum->failed += f->failed;
    for (uint32_t op = 0; op < BENCH_OPS; op++)
        for (uint32_t i = 0; i < BENCH_BUCKETS; i++)
            sum->latency[op][i] += f->latency[op][i];
}

static uint64_t in_bucket(const struct bench_figures *f, enum bench_op op, uint32_t i) {
    uint64_t count = 0;
    for (uint32_t k = 0; k < BENCH_OPS; k++)
        if (op == BENCH_OPS || k == (uint32_t)op)
            count += f->latency[k][i];
    return count;
}

uint64_t bench_count(const struct bench_figures *f, enum bench_op op) {
    uint64_t all = 0;
    for (uint32_t i = 0; i < BENCH_BUCKETS; i++)
        all += in_bucket(f, op, i);
    return all;
}

double bench_latency_ms(const struct bench_figures *f, enum bench_op op, double share) {
    uint64_t all = bench_count(f, op), seen = 0;
    for (uint32_t i = 0; i < BENCH_BUCKETS; i++) {
        seen += in_bucket(f, op, i);
        if (all && (double)seen >= share * (double)all)
            return pow(2, (i + 0.5) / STEPS_PER_OCTAVE) / 1e3;
    }
    return 0;
}

/* ---- requests */

static void prepare_request(struct worker *c, struct sigv4 *signer, const char *operation) {
    /* The server rejects a request that could not be signed, and that error is reported. */
    TC_IGNORE(client_connection_prepare(&c->connection, signer, operation, tc_buf_slice(&c->body),
                                        (uint64_t)time(NULL)));
}

static void finish_request(void *user);

static void worker_init(struct worker *c, const struct bench_target *t) {
    c->connection.target = t->api;
    c->connection.http.request = (struct http_outgoing){.response = &c->response,
                                                        .response_bytes_max = RESPONSE_BYTES_MAX,
                                                        .timeout_ms = TIMEOUT_MS,
                                                        .uses_proxy = true,
                                                        .on_done = finish_request,
                                                        .user = c};
}

static void worker_deinit(struct worker *c) {
    client_connection_close(&c->connection);
    tc_buf_deinit(&c->body);
    tc_buf_deinit(&c->response);
}

tc_err bench_call(const struct bench_target *t, const char *operation, struct tc_slice body,
                  long *ret_status, struct tc_buf *ret_response) {
    struct worker c = {0};
    struct sigv4 *signer = sigv4_new();
    worker_init(&c, t);
    tc_buf_append_slice(&c.body, body);
    prepare_request(&c, signer, operation);
    const struct http_result *result = http_exchange_run(&c.connection.http);
    *ret_status = result->head_status;
    tc_buf_clear(ret_response);
    tc_buf_append_slice(ret_response, result->err == TC_OK ? tc_buf_slice(&c.response)
                                                           : tc_slice_str(result->problem));
    worker_deinit(&c);
    sigv4_free(signer);
    return result->err == TC_OK ? TC_OK : TC_EUNAVAILABLE;
}

/* ---- items */

static void append_key(struct tc_buf *b, uint64_t record) {
    tc_buf_printf(b, "\"pk\":{\"S\":\"user%012llu\"},\"sk\":{\"N\":\"%llu\"}",
                  (unsigned long long)(record / BENCH_ITEMS_PER_KEY),
                  (unsigned long long)(record % BENCH_ITEMS_PER_KEY));
}

static const char *append_put(struct tc_buf *b, const struct bench_target *t, uint64_t record) {
    json_begin(b);
    json_add_text(b, "TableName", t->table);
    tc_buf_append_str(b, ",\"Item\":{");
    append_key(b, record);
    tc_buf_append_str(b, ",\"field\":{\"S\":\"");
    uint8_t *at = tc_buf_extend(b, t->item_bytes);
    for (uint32_t i = 0; i < t->item_bytes; i++)
        at[i] = (uint8_t)('a' + (record * 31 + i * 7) % 26);
    tc_buf_append_str(b, "\"}}}");
    return "PutItem";
}

static const char *append_get(struct tc_buf *b, const struct bench_target *t, uint64_t record) {
    json_begin(b);
    json_add_text(b, "TableName", t->table);
    tc_buf_append_str(b, ",\"ConsistentRead\":true,\"Key\":{");
    append_key(b, record);
    json_close(b, "}}");
    return "GetItem";
}

static const char *append_query(struct tc_buf *b, const struct bench_target *t, uint64_t record) {
    json_begin(b);
    json_add_text(b, "TableName", t->table);
    tc_buf_printf(b,
                  ",\"KeyConditionExpression\":\"pk = :p\","
                  "\"ExpressionAttributeValues\":{\":p\":{\"S\":\"user%012llu\"}}}",
                  (unsigned long long)(record / BENCH_ITEMS_PER_KEY));
    return "Query";
}

/* ---- the loop */

static void send_request(struct load *l, struct worker *c) {
    const struct bench_target *t = &l->run->target;
    const char *operation;
    enum bench_op op = BENCH_INSERT;
    tc_buf_clear(&c->body);
    if (c->modifies) {
        operation = append_put(&c->body, t, c->record);
        prepare_request(c, l->signer, operation);
        http_driver_start(l->driver, &c->connection.http);
        return;
    }
    if (l->run->keys)
        op = bench_keys_next(l->run->keys, &c->record);
    else
        c->record = l->inserted++;
    if (op == BENCH_READ || op == BENCH_MODIFY)
        operation = append_get(&c->body, t, c->record);
    else
        operation = op == BENCH_SCAN ? append_query(&c->body, t, c->record)
                                     : append_put(&c->body, t, c->record);
    c->op = op;
    c->modifies = op == BENCH_MODIFY;
    c->began_ns = posix_mono_ns();
    prepare_request(c, l->signer, operation);
    http_driver_start(l->driver, &c->connection.http);
}

static void record_result(struct load *l, struct worker *c, const struct http_result *result) {
    const char *why = result->err == TC_OK ? (const char *)c->response.data : result->problem;
    size_t len = result->err == TC_OK ? c->response.len : strlen(why);
    if (result->status == 200) {
        l->second.ok++;
        l->second.latency[c->op][bucket_of(posix_mono_ns() - c->began_ns)]++;
        return;
    }
    if (result->status == 400 && tc_slice_contains(tc_slice(why, len), TC_SLICE_LIT("Throughput")))
        l->second.throttled++;
    else
        l->second.failed++;
    if (!l->reported)
        fprintf(stderr, "the first request that did not succeed: %.*s\n",
                (int)(len < 300 ? len : 300), why);
    l->reported = true;
}

static void finish_request(void *user) {
    struct worker *c = user;
    struct load *l = c->load;
    const struct http_result *result = &c->connection.http.result;
    if (c->modifies && result->status == 200) {
        send_request(l, c);
        c->modifies = false;
        return;
    }
    record_result(l, c, result);
    c->modifies = false;
    c->next_idle = l->idle;
    l->idle = c;
}

static bool has_more_requests(const struct load *l) {
    return l->run->keys || l->inserted < l->run->records;
}

/* Send requests on idle connections. Returns the milliseconds to wait before calling this again. */
static int start_idle(struct load *l, uint64_t now) {
    while (l->idle && has_more_requests(l)) {
        if (l->run->rate) {
            if (now < l->due_ns)
                return 1;
            l->due_ns += UINT64_C(1000000000) / l->run->rate;
        }
        struct worker *c = l->idle;
        l->idle = c->next_idle;
        send_request(l, c);
    }
    return 50;
}

static void poll_requests(struct load *l, int wait_ms) {
    http_driver_poll(l->driver, 0);
    if (l->idle == NULL || !has_more_requests(l) || wait_ms == 1)
        http_driver_wait(l->driver, (uint64_t)wait_ms);
}

static bool all_idle(const struct load *l) {
    uint32_t count = 0;
    for (const struct worker *c = l->idle; c; c = c->next_idle)
        count++;
    return count == l->run->connections;
}

static void run_load(struct load *l) {
    const struct bench_run *run = l->run;
    uint64_t began = posix_mono_ns(), second = began,
             end = began + run->seconds * UINT64_C(1000000000);
    l->due_ns = began;
    for (uint64_t now = began; has_more_requests(l) || !all_idle(l); now = posix_mono_ns()) {
        if (run->keys && now >= end)
            break;
        poll_requests(l, start_idle(l, now));
        if (now - second < UINT64_C(1000000000))
            continue;
        run->second(run->user, &l->second);
        l->second = (struct bench_figures){0};
        second += UINT64_C(1000000000);
    }
    run->second(run->user, &l->second);
}

tc_err bench_load(const struct bench_run *run) {
    struct load l = {
        .run = run, .signer = sigv4_new(), .driver = http_driver_new(run->connections)};
    l.workers = tc_calloc(run->connections, sizeof *l.workers);
    for (uint32_t i = 0; i < run->connections; i++) {
        worker_init(&l.workers[i], &run->target);
        l.workers[i].load = &l;
        l.workers[i].next_idle = l.idle;
        l.idle = &l.workers[i];
    }
    run_load(&l);
    for (uint32_t i = 0; i < run->connections; i++) {
        http_driver_cancel(l.driver, &l.workers[i].connection.http);
        worker_deinit(&l.workers[i]);
    }
    http_driver_free(l.driver);
    sigv4_free(l.signer);
    free(l.workers);
    return TC_OK;
}
