#include "shell_job.h"

#include "base/alloc.h"
#include "env/posix/millis.h"

/* Requests in flight for one trigger. */
enum {
    SAVES_MAX = 32,
    READS_MAX = 8,
    SENDS_MAX = 64,
};

static void count(const struct job *j, struct daemon_metric *family, uint64_t amount) {
    daemon_metric_add_in(family, j->pool->name, NULL, amount);
}

/* Add the task's use of shared resources to the pool's totals, or subtract it. */
static void account(const struct job *j, bool add) {
    const struct trigger_task *t = &j->task;
    const size_t sign = add ? 1 : SIZE_MAX;
    j->pool->saves += sign * t->save_in_flight;
    j->pool->reads += sign * (t->in_flight == TRIGGER_LOCATE || t->in_flight == TRIGGER_READ);
    j->pool->sends += sign * (t->in_flight == TRIGGER_DELIVER || t->in_flight == TRIGGER_REPORT);
    j->pool->queued_bytes += sign * t->queued_bytes;
}

struct job *job_new(struct job_pool *pool, const struct trigger_shard *shard) {
    const struct context *c = pool->context;
    const struct trigger_task_config config = {.definition = pool->definition,
                                               .owner = c->owner,
                                               .lease_ms = c->options.shard_lease_ms,
                                               .poll_ms = c->options.shard_poll_ms};
    struct job *j = tc_calloc(1, sizeof *j);
    j->pool = pool;
    trigger_task_init(&j->task, &config, context_random(), shard, posix_mono_ms());
    trigger_stream_arn(c->options.region, shard->key.table, shard->key.capture_id, j->arn);
    return j;
}

void job_free(struct job *j) {
    struct job_pool *p = j->pool;
    if (j->task.holds_lease && !j->task.yielding)
        DAEMON_WARN(p->context->log,
                    "lost the lease of a shard; delivery will resume at its checkpoint: "
                    "trigger=%s shard=%s",
                    p->name, j->task.shard.key.shard_id);
    account(j, /* add= */ false);
    http_reset(&p->http, &j->save.http);
    http_reset(&p->http, &j->read.http);
    http_reset(&p->http, &j->send);
    kafka_release(&p->kafka, j->messages);
    trigger_task_deinit(&j->task);
    free(j);
}

/* ---- results */

static void finish_read(struct job *j, uint64_t now_ms) {
    struct context *c = j->pool->context;
    const struct tc_slice response = tc_buf_slice(&j->read.http.response);
    struct tc_arena arena = {0};
    struct trigger_page page = {0};
    tc_err err = api_result(c, &j->read);
    if (err == TC_OK) {
        err = j->task.in_flight == TRIGGER_LOCATE ? trigger_parse_iterator(response, page.next)
                                                  : trigger_parse_page(response, &arena, &page);
        err = api_check_parsed(c, &j->read, err);
    } else if (err == TC_ENOTFOUND) {
        page.gap_end = trigger_parse_gap_end(response);
        page.gap_end_unknown = trigger_is_gap_end_unknown(response);
    }
    if (page.gap_end_unknown && !j->task.shard.expired)
        DAEMON_WARN(c->log,
                    "delivery waits at lost records; upgrade the routers: trigger=%s shard=%s",
                    j->pool->name, j->task.shard.key.shard_id);
    trigger_task_read(&j->task, err, &page, now_ms);
    tc_arena_deinit(&arena);
    http_reset(&j->pool->http, &j->read.http);
}

static void finish_delivery(struct job *j, struct sink_outcome o, uint64_t now_ms) {
    const struct context *c = j->pool->context;
    const struct trigger_batch batch = trigger_task_batch(&j->task);
    size_t delivered = o.records.acknowledged;
    for (size_t i = delivered; o.records.stored && i < batch.count; i++)
        delivered += o.records.stored[i];
    count(j, c->metrics.records_delivered_total, delivered);
    if (o.records.acknowledged < batch.count) {
        count(j, c->metrics.delivery_failures_total, 1);
        DAEMON_WARN(c->log, "delivery failed: trigger=%s shard=%s sequence=%s err=\"%s\"",
                    j->pool->name, j->task.shard.key.shard_id,
                    batch.records[o.records.acknowledged].sequence.text, o.problem.text);
    }
    trigger_task_delivered(&j->task, o.records, now_ms);
}

static void drop_batch(struct job *j, uint64_t now_ms) {
    const struct context *c = j->pool->context;
    const struct trigger_batch batch = trigger_task_batch(&j->task);
    count(j, c->metrics.batches_dropped_total, 1);
    DAEMON_ERROR(c->log,
                 "dropped a batch; its records stay in the stream until they expire: "
                 "trigger=%s reason=%s stream=%s shard=%s first=%s last=%s",
                 j->pool->name, j->task.dropped_for, j->arn, j->task.shard.key.shard_id,
                 batch.records[0].sequence.text, batch.records[batch.count - 1].sequence.text);
    trigger_task_reported(&j->task, /* accepted= */ true, now_ms);
}

static void finish_report(struct job *j, struct sink_outcome o, uint64_t now_ms) {
    const struct context *c = j->pool->context;
    if (o.records.acknowledged == trigger_task_batch(&j->task).count) {
        drop_batch(j, now_ms);
        return;
    }
    count(j, c->metrics.delivery_failures_total, 1);
    DAEMON_WARN(c->log,
                "the shard waits until the failure destination accepts a report: "
                "trigger=%s shard=%s err=\"%s\"",
                j->pool->name, j->task.shard.key.shard_id, o.problem.text);
    trigger_task_reported(&j->task, /* accepted= */ false, now_ms);
}

static void finish_send(struct job *j, uint64_t now_ms) {
    const struct trigger_batch batch = trigger_task_batch(&j->task);
    bool stored[TRIGGER_KINESIS_BATCH_SIZE_MAX];
    if (j->task.in_flight == TRIGGER_REPORT)
        finish_report(j, sink_webhook_outcome(&j->send, batch), now_ms);
    else if (j->pool->definition->sink == TERCET__PB__TRIGGER_SINK__SINK_KINESIS)
        finish_delivery(j, sink_kinesis_outcome(&j->send, batch, stored), now_ms);
    else
        finish_delivery(j, sink_webhook_outcome(&j->send, batch), now_ms);
    http_reset(&j->pool->http, &j->send);
}

void job_collect(struct job *j, uint64_t now_ms) {
    account(j, /* add= */ false);
    if (j->save.http.done) {
        trigger_task_saved(&j->task, api_result(j->pool->context, &j->save), now_ms);
        http_reset(&j->pool->http, &j->save.http);
    }
    if (j->read.http.done)
        finish_read(j, now_ms);
    if (j->send.done)
        finish_send(j, now_ms);
    const struct sink_outcome *outcome = j->messages ? kafka_outcome(j->messages) : NULL;
    if (outcome) {
        finish_delivery(j, *outcome, now_ms);
        kafka_release(&j->pool->kafka, j->messages);
        j->messages = NULL;
    }
    account(j, /* add= */ true);
}

/* ---- actions */

/* A renewal of the role's key can outlast the shard's lease. */
static void start_kinesis(struct job *j, struct trigger_batch batch) {
    struct job_pool *p = j->pool;
    const struct trigger_kinesis_format format = {p->name, j->task.shard.key.table,
                                                  j->task.shard.microseconds};
    const bool uses_role = p->definition->kinesis_key_id[0] == '\0';
    struct archive_key key;
    struct sink_outcome failure = {.records.cause = TRIGGER_CAUSE_RECEIVER,
                                   .problem = {"the provider of the role's key is too slow"}};
    if (uses_role &&
        (!sink_get_role_key(&key, &failure.problem) || posix_mono_ms() >= j->task.ends_ms)) {
        finish_delivery(j, failure, posix_mono_ms());
    } else {
        trigger_put_kinesis(&j->send.body, batch, &format);
        sink_start_kinesis(&p->http, &j->send, p->definition, trigger_kinesis_arn(p->name).region,
                           uses_role ? &key : NULL);
    }
    explicit_bzero(&key, sizeof key);
}

static void start_delivery(struct job *j) {
    struct job_pool *p = j->pool;
    const Tercet__Pb__TriggerRecord *d = p->definition;
    const struct trigger_batch batch = trigger_task_batch(&j->task);
    if (d->sink == TERCET__PB__TRIGGER_SINK__SINK_KAFKA) {
        j->messages = kafka_batch_new(batch, j->arn);
    } else if (d->sink == TERCET__PB__TRIGGER_SINK__SINK_KINESIS) {
        start_kinesis(j, batch);
    } else {
        trigger_put_event(&j->send.body, batch, j->arn);
        sink_start_webhook(&p->http, &j->send, d, d->endpoint);
    }
}

static void start_report(struct job *j, const struct trigger_conditions *c) {
    struct job_pool *p = j->pool;
    if (p->definition->failure_url[0] == '\0') {
        drop_batch(j, c->now_ms);
        return;
    }
    const struct trigger_failure failure = {.trigger = p->name,
                                            .arn = j->arn,
                                            .shard_id = j->task.shard.key.shard_id,
                                            .condition = j->task.dropped_for,
                                            .attempts = j->task.attempts,
                                            .wall_ms = c->wall_ms};
    trigger_put_failure(&j->send.body, trigger_task_batch(&j->task), &failure);
    sink_start_webhook(&p->http, &j->send, p->definition, p->definition->failure_url);
}

static void raise_alarm(const struct job *j) {
    const struct context *c = j->pool->context;
    const struct trigger_shard *s = &j->task.shard;
    count(j, c->metrics.shards_lost_total, 1);
    DAEMON_ERROR(c->log,
                 "records expired or were lost before they were delivered; "
                 "resynchronize the receiver from the table: trigger=%s stream=%s shard=%s",
                 j->pool->name, j->arn,
                 j->task.at_end || j->task.passed_gap ? s->key.shard_id : s->parent);
}

static void perform(struct job *j, enum trigger_action action, const struct trigger_conditions *c) {
    struct job_pool *p = j->pool;
    const struct trigger_task *t = &j->task;
    switch (action) {
    case TRIGGER_SAVE:
        trigger_put_save(&j->save.http.body, &t->shard.key, &t->saving, &t->shard.lease);
        api_start(p->context, &p->http, &j->save, "PutItem");
        break;
    case TRIGGER_LOCATE:
        trigger_put_locate(&j->read.http.body, j->arn, t->shard.key.shard_id, &t->position);
        api_start(p->context, &p->http, &j->read, "GetShardIterator");
        break;
    case TRIGGER_READ:
        trigger_put_read(&j->read.http.body, t->iterator);
        api_start(p->context, &p->http, &j->read, "GetRecords");
        break;
    case TRIGGER_DELIVER:
        start_delivery(j);
        break;
    case TRIGGER_REPORT:
        start_report(j, c);
        break;
    case TRIGGER_ALARM:
        raise_alarm(j);
        break;
    case TRIGGER_IDLE:
    case TRIGGER_END:
        break;
    }
}

bool job_advance(struct job *j, struct trigger_conditions c) {
    const struct job_pool *p = j->pool;
    enum trigger_action action;
    do {
        c.saves_full = p->saves >= SAVES_MAX;
        c.reads_full = p->reads >= READS_MAX;
        c.sends_full = p->sends >= SENDS_MAX;
        c.memory_full = p->queued_bytes >= p->context->options.trigger_buffer_bytes;
        account(j, /* add= */ false);
        action = trigger_task_next(&j->task, &c);
        perform(j, action, &c);
        account(j, /* add= */ true);
    } while (action != TRIGGER_IDLE && action != TRIGGER_END);
    if (j->messages && action != TRIGGER_END) /* the lease is still valid */
        kafka_send(&j->pool->kafka, j->messages);
    return action != TRIGGER_END;
}
