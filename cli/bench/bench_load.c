/* Requests over libcurl: one handle for each connection, all on one thread. */
#include "bench.h"

#include "base/assert.h"
#include "sigv4/sigv4.h"

#include <curl/curl.h>
#include <math.h>
#include <stdlib.h>
#include <time.h>

enum {
    ANSWER_BYTES_MAX = 4 << 20,
    TIMEOUT_S = 30,
    STEPS_PER_OCTAVE = 20,
};

struct client {
    CURL *curl;
    struct curl_slist *headers;
    struct tc_buf body;
    struct tc_buf answer;
    uint64_t began_ns;
    uint64_t record;
    enum bench_op op;
    bool modifies; /* it has read, and writes next */
    struct client *next_idle;
};

struct load {
    const struct bench_run *run;
    struct sigv4 *signer;
    CURLM *multi;
    struct client *clients;
    struct client *idle;
    uint64_t inserted; /* without keys */
    uint64_t due_ns;   /* with a rate: the next request's time */
    struct bench_figures second;
    bool told; /* the first failure */
};

static uint64_t now_ns(void) {
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

/* ---- figures */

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

static size_t take(char *data, size_t size, size_t count, void *user) {
    struct tc_buf *answer = user;
    if (answer->len + size * count > ANSWER_BYTES_MAX)
        return 0;
    tc_buf_append(answer, data, size * count);
    return size * count;
}

static void add_header(struct client *c, const char *name, const char *value) {
    char line[1200];
    snprintf(line, sizeof line, "%s: %s", name, value);
    c->headers = curl_slist_append(c->headers, line);
    TC_ASSERT(c->headers != NULL);
}

/* Signs what is in c->body. */
static void prepare(struct client *c, struct sigv4 *signer, const struct bench_target *t,
                    const char *operation) {
    char target[64];
    const char *host = strstr(t->endpoint, "://");
    host = host ? host + 3 : t->endpoint;
    snprintf(target, sizeof target, "DynamoDB_20120810.%s", operation);
    struct sigv4_header headers[] = {
        {TC_SLICE_LIT("host"), tc_slice(host, strcspn(host, "/"))},
        {TC_SLICE_LIT("x-amz-target"), tc_slice_str(target)},
        {TC_SLICE_LIT("content-type"), TC_SLICE_LIT("application/x-amz-json-1.0")},
    };
    const struct sigv4_request r = {.method = TC_SLICE_LIT("POST"),
                                    .path = TC_SLICE_LIT("/"),
                                    .headers = headers,
                                    .header_count = 3,
                                    .body = tc_buf_slice(&c->body)};
    const struct sigv4_sign_params params = {
        .request = &r,
        .credentials = {tc_slice_str(t->key_id), tc_slice_str(t->secret)},
        .region = tc_slice_str(t->region),
        .service = TC_SLICE_LIT("dynamodb"),
        .now_s = (uint64_t)time(NULL)};
    struct sigv4_signature s = {0};
    TC_IGNORE(sigv4_sign(signer, &params, &s)); /* unsigned it is refused, which is told */
    curl_slist_free_all(c->headers);
    c->headers = NULL;
    add_header(c, "X-Amz-Target", target);
    add_header(c, "Content-Type", "application/x-amz-json-1.0");
    add_header(c, "X-Amz-Date", s.amz_date);
    add_header(c, "Authorization", s.authorization);
    add_header(c, "Expect", "");
    tc_buf_clear(&c->answer);
    curl_easy_setopt(c->curl, CURLOPT_HTTPHEADER, c->headers);
    curl_easy_setopt(c->curl, CURLOPT_POSTFIELDS, (const char *)c->body.data);
    curl_easy_setopt(c->curl, CURLOPT_POSTFIELDSIZE, (long)c->body.len);
}

static void client_init(struct client *c, const struct bench_target *t) {
    c->curl = curl_easy_init();
    TC_ASSERT(c->curl != NULL);
    curl_easy_setopt(c->curl, CURLOPT_URL, t->endpoint);
    curl_easy_setopt(c->curl, CURLOPT_WRITEFUNCTION, take);
    curl_easy_setopt(c->curl, CURLOPT_WRITEDATA, &c->answer);
    curl_easy_setopt(c->curl, CURLOPT_PRIVATE, c);
    curl_easy_setopt(c->curl, CURLOPT_TIMEOUT, (long)TIMEOUT_S);
    curl_easy_setopt(c->curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(c->curl, CURLOPT_PROTOCOLS_STR, "http,https");
    if (t->ca)
        curl_easy_setopt(c->curl, CURLOPT_CAINFO, t->ca);
}

static void client_deinit(struct client *c) {
    curl_easy_cleanup(c->curl);
    curl_slist_free_all(c->headers);
    tc_buf_deinit(&c->body);
    tc_buf_deinit(&c->answer);
}

tc_err bench_call(const struct bench_target *t, const char *operation, struct tc_slice body,
                  long *ret_status, struct tc_buf *ret_answer) {
    struct client c = {0};
    struct sigv4 *signer = sigv4_new();
    client_init(&c, t);
    tc_buf_append_slice(&c.body, body);
    prepare(&c, signer, t, operation);
    CURLcode code = curl_easy_perform(c.curl);
    curl_easy_getinfo(c.curl, CURLINFO_RESPONSE_CODE, ret_status);
    tc_buf_clear(ret_answer);
    tc_buf_append_slice(ret_answer, code == CURLE_OK ? tc_buf_slice(&c.answer)
                                                     : tc_slice_str(curl_easy_strerror(code)));
    client_deinit(&c);
    sigv4_free(signer);
    return code == CURLE_OK ? TC_OK : TC_EUNAVAILABLE;
}

/* ---- items */

static void append_key(struct tc_buf *b, uint64_t record) {
    tc_buf_printf(b, "\"pk\":{\"S\":\"user%012llu\"},\"sk\":{\"N\":\"%llu\"}",
                  (unsigned long long)(record / BENCH_ITEMS_PER_KEY),
                  (unsigned long long)(record % BENCH_ITEMS_PER_KEY));
}

static const char *append_put(struct tc_buf *b, const struct bench_target *t, uint64_t record) {
    tc_buf_printf(b, "{\"TableName\":\"%s\",\"Item\":{", t->table);
    append_key(b, record);
    tc_buf_append_str(b, ",\"field\":{\"S\":\"");
    uint8_t *at = tc_buf_extend(b, t->item_bytes);
    for (uint32_t i = 0; i < t->item_bytes; i++)
        at[i] = (uint8_t)('a' + (record * 31 + i * 7) % 26);
    tc_buf_append_str(b, "\"}}}");
    return "PutItem";
}

static const char *append_get(struct tc_buf *b, const struct bench_target *t, uint64_t record) {
    tc_buf_printf(b, "{\"TableName\":\"%s\",\"ConsistentRead\":true,\"Key\":{", t->table);
    append_key(b, record);
    tc_buf_append_str(b, "}}");
    return "GetItem";
}

static const char *append_query(struct tc_buf *b, const struct bench_target *t, uint64_t record) {
    tc_buf_printf(b,
                  "{\"TableName\":\"%s\",\"KeyConditionExpression\":\"pk = :p\","
                  "\"ExpressionAttributeValues\":{\":p\":{\"S\":\"user%012llu\"}}}",
                  t->table, (unsigned long long)(record / BENCH_ITEMS_PER_KEY));
    return "Query";
}

/* ---- the loop */

static void send_request(struct load *l, struct client *c) {
    const struct bench_target *t = &l->run->target;
    const char *operation;
    enum bench_op op = BENCH_INSERT;
    tc_buf_clear(&c->body);
    if (c->modifies) {
        operation = append_put(&c->body, t, c->record);
        prepare(c, l->signer, t, operation);
        curl_multi_add_handle(l->multi, c->curl);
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
    c->began_ns = now_ns();
    prepare(c, l->signer, t, operation);
    curl_multi_add_handle(l->multi, c->curl);
}

static void note(struct load *l, struct client *c, CURLcode code, long status) {
    bool ok = code == CURLE_OK && status == 200;
    const char *why = code == CURLE_OK ? (const char *)c->answer.data : curl_easy_strerror(code);
    size_t len = code == CURLE_OK ? c->answer.len : strlen(why);
    if (ok) {
        l->second.ok++;
        l->second.latency[c->op][bucket_of(now_ns() - c->began_ns)]++;
        return;
    }
    if (status == 400 && memmem(why, len, "Throughput", 10))
        l->second.throttled++;
    else
        l->second.failed++;
    if (!l->told)
        fprintf(stderr, "the first request that did not succeed: %.*s\n",
                (int)(len < 300 ? len : 300), why);
    l->told = true;
}

static void finish(struct load *l, const CURLMsg *m) {
    struct client *c = NULL;
    long status = 0;
    CURLcode code = m->data.result;
    curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, &c);
    curl_easy_getinfo(m->easy_handle, CURLINFO_RESPONSE_CODE, &status);
    curl_multi_remove_handle(l->multi, c->curl);
    if (c->modifies && code == CURLE_OK && status == 200) {
        send_request(l, c);
        c->modifies = false;
        return;
    }
    note(l, c, code, status);
    c->modifies = false;
    c->next_idle = l->idle;
    l->idle = c;
}

static bool wants_more(const struct load *l) {
    return l->run->keys || l->inserted < l->run->records;
}

/* Milliseconds until there is something to send again. */
static int start_idle(struct load *l, uint64_t now) {
    while (l->idle && wants_more(l)) {
        if (l->run->rate) {
            if (now < l->due_ns)
                return 1;
            l->due_ns += UINT64_C(1000000000) / l->run->rate;
        }
        struct client *c = l->idle;
        l->idle = c->next_idle;
        send_request(l, c);
    }
    return 50;
}

static void turn(struct load *l, int wait_ms) {
    int running = 0, left = 0;
    curl_multi_perform(l->multi, &running);
    for (CURLMsg *m; (m = curl_multi_info_read(l->multi, &left)) != NULL;)
        if (m->msg == CURLMSG_DONE)
            finish(l, m);
    if (l->idle == NULL || !wants_more(l) || wait_ms == 1)
        curl_multi_poll(l->multi, NULL, 0, wait_ms, NULL);
}

static bool all_idle(const struct load *l) {
    uint32_t count = 0;
    for (const struct client *c = l->idle; c; c = c->next_idle)
        count++;
    return count == l->run->connections;
}

static void run_all(struct load *l) {
    const struct bench_run *run = l->run;
    uint64_t began = now_ns(), second = began, end = began + run->seconds * UINT64_C(1000000000);
    l->due_ns = began;
    for (uint64_t now = began; wants_more(l) || !all_idle(l); now = now_ns()) {
        if (run->keys && now >= end)
            break;
        turn(l, start_idle(l, now));
        if (now - second < UINT64_C(1000000000))
            continue;
        run->second(run->user, &l->second);
        l->second = (struct bench_figures){0};
        second += UINT64_C(1000000000);
    }
    run->second(run->user, &l->second);
}

tc_err bench_load(const struct bench_run *run) {
    struct load l = {.run = run, .signer = sigv4_new(), .multi = curl_multi_init()};
    l.clients = calloc(run->connections, sizeof *l.clients);
    TC_ASSERT(l.multi != NULL && l.clients != NULL);
    curl_multi_setopt(l.multi, CURLMOPT_MAXCONNECTS, (long)run->connections);
    for (uint32_t i = 0; i < run->connections; i++) {
        client_init(&l.clients[i], &run->target);
        l.clients[i].next_idle = l.idle;
        l.idle = &l.clients[i];
    }
    run_all(&l);
    for (uint32_t i = 0; i < run->connections; i++) {
        curl_multi_remove_handle(l.multi, l.clients[i].curl);
        client_deinit(&l.clients[i]);
    }
    curl_multi_cleanup(l.multi);
    sigv4_free(l.signer);
    free(l.clients);
    return TC_OK;
}
