#include "router/tracer/exporter.h"

#include "base/alloc.h"
#include "base/minmax.h"
#include "base/prng.h"
#include "daemon/worker.h"
#include "telemetry/tracing/spans.h"

#define MS_NS UINT64_C(1000000)

enum {
    RETRY_AFTER_S_MAX = 60,
    WARN_INTERVAL_MS = 60000,
    STOP_MS = 1000,
};

struct exporter {
    struct exporter_config config;
    struct daemon_worker *worker;
    /* The worker polls this queue. Its own mailbox would cost each request a wake-up. */
    struct daemon_mailbox *queue;
    size_t queued_bytes; /* including `drained`; atomic */

    /* The fields below belong to the worker. */
    void **drained;
    size_t drained_count;
    struct tc_buf batch;
    uint64_t span_count; /* in the batch */
    unsigned failure_count;
    struct tc_prng jitter;
    uint64_t warn_after_ns;
};

static void count_dropped(const struct exporter *e, const char *reason, uint64_t count) {
    daemon_metric_add_in(e->config.dropped_total, reason, NULL, count);
}

void exporter_add(struct exporter *e, const struct tracing *t) {
    const size_t bytes = tracing_copy_bytes(t);
    if (__atomic_add_fetch(&e->queued_bytes, bytes, __ATOMIC_RELAXED) <= EXPORTER_QUEUE_BYTES) {
        struct tracing *copy = tracing_copy(t);
        if (daemon_mailbox_post(e->queue, copy) == TC_OK)
            return;
        free(copy);
    }
    __atomic_sub_fetch(&e->queued_bytes, bytes, __ATOMIC_RELAXED);
    count_dropped(e, "queue_full", tracing_span_count(t));
}

/* Return the oldest trace, which the caller frees, or NULL. */
static struct tracing *take_trace(struct exporter *e) {
    if (e->drained_count == 0)
        e->drained_count = daemon_mailbox_drain(e->queue, &e->drained);
    if (e->drained_count == 0)
        return NULL;
    struct tracing *t = *e->drained++;
    e->drained_count--;
    __atomic_sub_fetch(&e->queued_bytes, tracing_copy_bytes(t), __ATOMIC_RELAXED);
    return t;
}

static void fill_batch(struct exporter *e) {
    for (struct tracing *t; e->batch.len < EXPORTER_BATCH_BYTES && (t = take_trace(e)); free(t)) {
        tracing_otlp_append(&e->batch, t, &e->config.source);
        e->span_count += tracing_span_count(t);
    }
}

static void warn(struct exporter *e, const struct collector_result *r) {
    const uint64_t now_ns = daemon_now_ns();
    if (now_ns < e->warn_after_ns)
        return;
    e->warn_after_ns = now_ns + WARN_INTERVAL_MS * MS_NS;
    DAEMON_WARN(e->config.log,
                "failed to export traces: why=\"%s\" status=%ld help=\"check that --otlp-endpoint "
                "is the collector's OTLP/HTTP receiver, and read the collector's log\"",
                r->problem ? r->problem : "the collector rejected some spans", r->status);
}

static uint64_t backoff_ms(struct exporter *e, uint64_t retry_after_s) {
    const uint64_t base_ms = (uint64_t)EXPORTER_INTERVAL_MS << e->failure_count;
    return max_u64(tc_prng_between(&e->jitter, base_ms, 2 * base_ms),
                   min_u64(retry_after_s, RETRY_AFTER_S_MAX) * 1000);
}

/* Send one batch, and return the milliseconds to wait before the next attempt. */
static uint64_t send_batch(struct exporter *e) {
    fill_batch(e);
    if (e->batch.len == 0)
        return EXPORTER_INTERVAL_MS;
    const struct collector_result r = collector_send(e->config.collector, tc_buf_slice(&e->batch));
    const uint64_t lost = r.problem ? e->span_count : min_u64(r.rejected_count, e->span_count);
    const uint64_t wait_ms = backoff_ms(e, r.retry_after_s);
    if (lost > 0)
        warn(e, &r);
    if (r.may_retry && ++e->failure_count < EXPORTER_ATTEMPTS_MAX)
        return wait_ms;

    const bool was_full = e->batch.len >= EXPORTER_BATCH_BYTES;
    count_dropped(e, r.may_retry ? "unreachable" : "rejected", lost);
    daemon_metric_add(e->config.exported_total, e->span_count - lost);
    tc_buf_clear(&e->batch);
    e->span_count = e->failure_count = 0;
    if (r.problem)
        return wait_ms;
    return was_full ? 0 : EXPORTER_INTERVAL_MS;
}

static uint64_t run(void *user, void **entries, size_t count, uint64_t now_ns) {
    (void)entries, (void)count, (void)now_ns;
    const uint64_t wait_ms = send_batch(user);
    return daemon_now_ns() + wait_ms * MS_NS;
}

tc_err exporter_start(const struct exporter_config *config, struct exporter **ret_exporter) {
    struct exporter *e = tc_calloc(1, sizeof *e);
    e->config = *config;
    e->jitter = tc_prng(daemon_now_ns());
    const struct daemon_mailbox_config queue = {.count_max = EXPORTER_QUEUE_TRACES};
    const struct daemon_worker_config worker = {
        .name = "otlp", .count_max = 1, .run = run, .user = e};
    tc_err err = daemon_mailbox_new(&queue, &e->queue);
    if (err == TC_OK)
        err = daemon_worker_start(&worker, &e->worker);
    if (err != TC_OK) {
        daemon_mailbox_free(e->queue);
        free(e);
        return err;
    }
    *ret_exporter = e;
    return TC_OK;
}

void exporter_stop(struct exporter *e) {
    if (e == NULL)
        return;
    const uint64_t deadline_ns = daemon_now_ns() + STOP_MS * MS_NS;
    daemon_worker_stop(e->worker);
    for (bool has_more = true; has_more && daemon_now_ns() < deadline_ns;)
        has_more = send_batch(e) == 0;
    for (struct tracing *t; (t = take_trace(e)) != NULL;)
        free(t);
    daemon_mailbox_free(e->queue);
    tc_buf_deinit(&e->batch);
    free(e);
}
