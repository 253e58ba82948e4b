#include "shell_probe.h"

#include "base/assert.h"
#include "base/period.h"
#include "core/json/json.h"
#include "engine/system/system.h"
#include "http/sigv4/sigv4.h"
#include "shell_request.h"
#include "telemetry/availability/tally/tally.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

enum {
    CREATE_PAUSE_MS = 30000,
    SETTLE_MS = 15000, /* a router keeps retrying a request for 10 s */
    WATCH_MS = 300000,
    RECONNECT_MS = 10000,
    ARENA_BYTES_MAX = 1 << 20,
};

static void set_startup_end(struct probe *p, uint64_t end_ns) {
    p->startup_end_ns = end_ns;
    daemon_metric_set_in(p->config.metrics->starting, p->config.router, NULL, end_ns != 0);
}

/* Record the result of a request, and return true if it succeeded. */
static bool record_result(struct probe *p, const struct request_result *r) {
    bool ok = r->outcome[0] == '\0';
    const struct probe_config *c = &p->config;
    if (!ok && p->startup_end_ns != 0) {
        DAEMON_INFO(c->log, "waiting for the cluster: router=%s op=%s outcome=%s text=\"%s\"",
                    c->router, r->operation, r->outcome, r->text);
        return false;
    }
    if (!ok)
        p->health = PROBE_FAILING;
    daemon_metric_add(daemon_metric_with(p->requests_total, c->router, ok ? "ok" : r->outcome), 1);
    if (ok)
        daemon_metric_observe(daemon_metric_with(p->request_seconds, c->router, r->operation),
                              r->took_ns);
    else
        DAEMON_WARN(c->log, "request failed: router=%s op=%s outcome=%s http=%ld text=\"%s\"",
                    c->router, r->operation, r->outcome, r->http_status, r->text);
    for (uint64_t i = 0; i < p->weight; i++)
        availability_reporter_count(c->availability, tc_slice_str(p->row),
                                    (uint64_t)((int64_t)time(NULL) + p->ahead_s), !ok);
    pthread_mutex_lock(&p->lock);
    p->state.window_count += p->weight;
    p->state.window_ok_count += ok ? p->weight : 0;
    p->state.ok_count += ok;
    p->state.failed_count += !ok;
    if (ok)
        p->state.last_ok_ns = daemon_now_ns();
    else
        snprintf(p->state.last_error, sizeof p->state.last_error, "%s %s: %.120s", r->operation,
                 r->outcome, r->text);
    pthread_mutex_unlock(&p->lock);
    return ok;
}

static void report_inconsistency(struct probe *p, const char *what, uint64_t value) {
    const struct probe_config *c = &p->config;
    p->known = false; /* start again from the stored value */
    daemon_metric_add(daemon_metric_with(c->metrics->inconsistent_total, c->router, NULL), 1);
    DAEMON_ERROR(
        c->log,
        "a response contradicts an acknowledged write: router=%s what=\"%s\" value=%" PRIu64
        " acked=%" PRIu64 " tried=%" PRIu64,
        c->router, what, value, p->acked, p->tried);
    pthread_mutex_lock(&p->lock);
    p->state.inconsistent_count++;
    snprintf(p->state.last_error, sizeof p->state.last_error, "%s: %" PRIu64, what, value);
    pthread_mutex_unlock(&p->lock);
}

/* The counter is higher than any value that this process has sent. That is an inconsistency unless
 * the last write of the previous canary process may still be arriving. */
static void handle_counter_too_high(struct probe *p, const char *what, uint64_t value) {
    if (daemon_now_ns() < p->settled_ns)
        p->known = false;
    else
        report_inconsistency(p, what, value);
}

static void create_table(struct probe *p) {
    tc_buf_clear(&p->body);
    json_begin(&p->body);
    json_add_text(&p->body, "TableName", p->table);
    tc_buf_append_str(
        &p->body, ",\"BillingMode\":\"PAY_PER_REQUEST\","
                  "\"DeletionProtectionEnabled\":true,"
                  "\"AttributeDefinitions\":[{\"AttributeName\":\"pk\",\"AttributeType\":\"S\"}],"
                  "\"KeySchema\":[{\"AttributeName\":\"pk\",\"KeyType\":\"HASH\"}]}");
    struct request_result r = request_send(p, "CreateTable");
    if (r.outcome[0])
        DAEMON_INFO(p->config.log, "table not created: router=%s table=%s outcome=%s",
                    p->config.router, p->table, r.outcome);
    else
        DAEMON_INFO(p->config.log, "table created: router=%s table=%s outcome=ok", p->config.router,
                    p->table);
    if (r.outcome[0] == '\0' || strcmp(r.outcome, "ResourceInUseException") == 0)
        p->create_after_ns = daemon_now_ns() + CREATE_PAUSE_MS * UINT64_C(1000000);
}

/* The zone's table does not exist at first, and an operator may delete it later. */
static void create_table_if_missing(struct probe *p, const struct request_result *r) {
    if (strcmp(r->outcome, "ResourceNotFoundException") != 0)
        return;
    p->known = false;
    if (daemon_now_ns() >= p->create_after_ns)
        create_table(p);
}

/* Read the counter consistently. Returns false if the request failed. A missing item reads as 0. */
static bool read_counter(struct probe *p, uint64_t *ret_value) {
    tc_buf_clear(&p->body);
    json_begin(&p->body);
    json_add_text(&p->body, "TableName", p->table);
    json_add_object(&p->body, "Key");
    json_add_object(&p->body, "pk");
    json_add_text(&p->body, "S", p->key);
    tc_buf_append_str(&p->body, "}},\"ConsistentRead\":true}");
    struct request_result r = request_send(p, "GetItem");
    create_table_if_missing(p, &r);
    if (r.outcome[0] == '\0' && request_counter(p, ret_value) != TC_OK)
        snprintf(r.outcome, sizeof r.outcome, "malformed");
    return record_result(p, &r);
}

static void write_counter(struct probe *p) {
    uint64_t next = ++p->tried;
    tc_buf_clear(&p->body);
    json_begin(&p->body);
    json_add_text(&p->body, "TableName", p->table);
    json_add_object(&p->body, "Item");
    json_add_object(&p->body, "pk");
    json_add_text(&p->body, "S", p->key);
    tc_buf_printf(&p->body,
                  "},\"n\":{\"N\":\"%" PRIu64
                  "\"}},\"ConditionExpression\":\"attribute_not_exists(pk) OR n < :n\","
                  "\"ExpressionAttributeValues\":{\":n\":{\"N\":\"%" PRIu64 "\"}}}",
                  next, next);
    struct request_result r = request_send(p, "PutItem");
    if (strcmp(r.outcome, "ConditionalCheckFailedException") == 0) {
        handle_counter_too_high(p, "the counter has a value that was never written", next);
        return;
    }
    create_table_if_missing(p, &r);
    if (!record_result(p, &r))
        return;
    p->acked = next;
    if (p->settled_ns == UINT64_MAX) {
        p->settled_ns = daemon_now_ns() + SETTLE_MS * UINT64_C(1000000);
        set_startup_end(p, 0);
    }
}

/* A router would count a request that it cannot serve yet as a failure of the canary's table. */
static bool waits_for_router(struct probe *p) {
    if (p->startup_end_ns == 0 || !request_finds_unready(p))
        return false;
    DAEMON_INFO(p->config.log, "waiting for the cluster: router=%s outcome=unready",
                p->config.router);
    return true;
}

static void probe_once(struct probe *p) {
    uint64_t value = 0;
    if (!p->known) {
        if (waits_for_router(p) || !read_counter(p, &value))
            return;
        p->acked = value;
        p->tried = value > p->tried ? value : p->tried; /* an earlier write may still arrive */
        p->known = true;
    }
    write_counter(p);
    if (!p->known || !read_counter(p, &value))
        return;
    if (value < p->acked)
        report_inconsistency(p, "the counter is out of bounds", value);
    else if (value > p->tried)
        handle_counter_too_high(p, "the counter is out of bounds", value);
    else
        p->acked = value; /* this resolves any unknown outcome */
}

static uint64_t problem_count(struct probe *p) {
    struct probe_state s = probe_state(p);
    return s.failed_count + s.inconsistent_count;
}

static void probe_if_due(struct probe *p, uint64_t now_ns) {
    uint64_t interval = now_ns / 1000000U / p->config.options->interval_ms;
    p->weight = pace_begin(&p->pace, interval, now_ns < p->watched_until_ns);
    if (p->weight == 0)
        return;
    /* An open connection outlives an expired certificate, a lost DNS name and a closed port. */
    if (p->config.is_balancer && now_ns >= p->reconnect_ns) {
        request_close(p);
        p->reconnect_ns = now_ns + RECONNECT_MS * UINT64_C(1000000);
    }
    uint64_t before = problem_count(p);
    probe_once(p);
    const bool ok = p->startup_end_ns == 0 && p->known && problem_count(p) == before;
    if (ok)
        p->health = PROBE_SERVED;
    pace_end(&p->pace, ok);
    tc_arena_reset(&p->arena);
}

/* Publish the success ratio when a window ends. */
static void roll_window(struct probe *p, uint64_t now_ns) {
    pthread_mutex_lock(&p->lock);
    struct probe_state *s = &p->state;
    if (s->window_end_ns == 0)
        s->window_end_ns = now_ns + p->config.options->window_ms * 1000000U;
    bool ended = now_ns >= s->window_end_ns && s->window_count > 0;
    uint64_t ppm = ended ? s->window_ok_count * 1000000U / s->window_count : 0;
    if (ended) {
        s->window_count = s->window_ok_count = 0;
        s->window_end_ns = now_ns + p->config.options->window_ms * 1000000U;
    }
    pthread_mutex_unlock(&p->lock);
    if (ended && !p->config.is_balancer)
        daemon_metric_set(
            daemon_metric_with(p->config.metrics->availability_ppm, p->config.router, NULL),
            (int64_t)ppm);
}

/* The worker's run function. Its mailbox is unused, and its timer is the probe interval. Probes are
 * due at multiples of the interval, so that those on one machine share log writes and wake-ups. */
static uint64_t run_probe(void *user, void **entries, size_t count, uint64_t now_ns) {
    struct probe *p = user;
    (void)entries;
    TC_ASSERT(count == 0);
    if (p->startup_end_ns != 0 && now_ns >= p->startup_end_ns)
        set_startup_end(p, 0);
    roll_window(p, now_ns);
    probe_if_due(p, now_ns);
    return period_next_ns(now_ns, p->config.options->interval_ms);
}

/* Prometheus computes rates between two exports, so each counter must be exported as 0 before its
 * first increment. */
static void create_series(struct probe *p) {
    const struct probe_config *c = &p->config;
    const struct canary_metrics *m = c->metrics;
    p->requests_total = c->is_balancer ? m->balancer_requests_total : m->requests_total;
    p->request_seconds = c->is_balancer ? m->balancer_request_seconds : m->request_seconds;
    static const char *const outcomes[] = {"ok", "timeout", "unreachable"};
    for (size_t i = 0; i < sizeof outcomes / sizeof outcomes[0]; i++)
        (void)daemon_metric_with(p->requests_total, c->router, outcomes[i]);
    (void)daemon_metric_with(c->metrics->inconsistent_total, c->router, NULL);
}

tc_err probe_start(struct probe *p, const struct probe_config *config) {
    *p = (struct probe){.config = *config, .pace.slowdown = config->options->unwatched_slowdown};
    create_series(p);
    set_startup_end(p, daemon_now_ns() + config->options->startup_ms * 1000000U);
    snprintf(p->table, sizeof p->table, SYSTEM_TABLE_PREFIX "%s", config->zone);
    /* A load balancer's address may also be listed as a router, and must not share its counter. */
    const char *suffix = config->is_balancer ? AVAILABILITY_BALANCER : "";
    snprintf(p->key, sizeof p->key, "%s/%s%s", config->node, config->router, suffix);
    snprintf(p->row, sizeof p->row, "%s%s", p->table, suffix);
    p->signer = sigv4_new();
    tc_arena_init(&p->arena, ARENA_BYTES_MAX);
    pthread_mutex_init(&p->lock, NULL);
    p->settled_ns = UINT64_MAX;
    request_open(p);
    struct daemon_worker_config worker = {
        .name = "probe", .count_max = 1, .run = run_probe, .user = p};
    const tc_err err = daemon_worker_start(&worker, &p->worker);
    if (err != TC_OK)
        probe_stop(p);
    return err;
}

void probe_stop(struct probe *p) {
    if (p->signer == NULL)
        return;
    daemon_worker_stop(p->worker);
    request_close(p);
    sigv4_free(p->signer);
    tc_buf_deinit(&p->body);
    tc_buf_deinit(&p->answer);
    tc_arena_deinit(&p->arena);
    pthread_mutex_destroy(&p->lock);
    *p = (struct probe){0};
}

void probe_watch(struct probe *p) {
    p->watched_until_ns = daemon_now_ns() + WATCH_MS * UINT64_C(1000000);
}

struct probe_state probe_state(struct probe *p) {
    pthread_mutex_lock(&p->lock);
    struct probe_state s = p->state;
    pthread_mutex_unlock(&p->lock);
    return s;
}
