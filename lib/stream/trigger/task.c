#include "stream/trigger/task.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/backoff.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "stream/trigger/filter.h"

enum {
    BACKOFF_MS_FIRST = 100,
    READ_BACKOFF_MS_MAX = 4000,
    SAVE_RETRY_MS = 200,
    RENEWALS_PER_LEASE = 3,
    REGROWTH_DIVISOR = 128, /* a lowered limit on bytes doubles within 90 delivered batches */
};

static uint64_t backoff_ms(struct trigger_task *t, uint32_t failures, uint64_t limit_ms) {
    uint64_t ms = tc_backoff(BACKOFF_MS_FIRST, failures, limit_ms);
    return tc_prng_between(&t->prng, ms / 2, ms);
}

/* ---- the queue */

static struct trigger_record *queued(const struct trigger_task *t) {
    return (struct trigger_record *)(void *)t->queue.data;
}

static size_t queued_count(const struct trigger_task *t) {
    return t->queue.len / sizeof(struct trigger_record);
}

static size_t record_bytes(const struct trigger_record *r) {
    return r->json.len + sizeof *r;
}

static bool passes_filters(const Tercet__Pb__TriggerRecord *d, struct tc_slice record) {
    for (size_t i = 0; i < d->n_filters; i++)
        if (trigger_filter_matches(tc_slice_str(d->filters[i]), record))
            return true;
    return d->n_filters == 0;
}

static void enqueue(struct trigger_task *t, struct trigger_record r) {
    struct tc_arena arena = {0};
    r.json = trigger_respell_identity(r.json, &arena);
    if (passes_filters(t->config.definition, r.json)) {
        uint8_t *copy = tc_malloc(r.json.len);
        r.json.data = memcpy(copy, r.json.data, r.json.len);
        tc_buf_append(&t->queue, &r, sizeof r);
        t->queued_bytes += record_bytes(&r);
    }
    tc_arena_deinit(&arena);
}

static void free_record(struct trigger_task *t, const struct trigger_record *r) {
    t->queued_bytes -= record_bytes(r);
    free((void *)r->json.data);
}

static bool precedes(const struct trigger_sequence *a, const struct trigger_sequence *b) {
    return strcmp(a->text, b->text) < 0;
}

/* Remove leading records that need no further delivery, and move the checkpoint past them. */
static void retire(struct trigger_task *t, size_t count) {
    TC_ASSERT(count <= queued_count(t));
    struct trigger_record *records = queued(t);
    for (size_t i = 0; i < count; i++) {
        t->checkpoint = records[i].sequence;
        free_record(t, &records[i]);
    }
    t->queue.len -= count * sizeof *records;
    if (t->queue.len > 0) {
        memmove(records, records + count, t->queue.len);
        if (precedes(&t->checkpoint, &t->stored_ahead) &&
            precedes(&t->stored_ahead, &records->sequence))
            t->checkpoint = t->stored_ahead;
    } else {
        t->checkpoint = t->position.after; /* the records in between were filtered out */
        tc_buf_deinit(&t->queue);
    }
    t->batch_count -= min_u64(count, t->batch_count);
    t->attempts = t->send_failures = 0;
    t->dropped_for = NULL;
}

/* Remove the marked records from the batch. The checkpoint stays before its first record. */
static void remove_stored(struct trigger_task *t, const bool *stored) {
    struct trigger_record *records = queued(t);
    const size_t count = queued_count(t);
    size_t kept = 0;
    TC_ASSERT(!stored[0]);
    for (size_t i = 0; i < count; i++) {
        if (i >= t->batch_count || !stored[i]) {
            records[kept++] = records[i];
            continue;
        }
        if (precedes(&t->stored_ahead, &records[i].sequence))
            t->stored_ahead = records[i].sequence;
        free_record(t, &records[i]);
        t->send_failures = 0;
    }
    t->batch_count -= count - kept;
    t->queue.len = kept * sizeof *records;
}

static bool repeats_key(const struct trigger_record *records, size_t index) {
    for (size_t i = 0; i < index; i++)
        if (records[i].key_hash == records[index].key_hash)
            return true;
    return false;
}

static size_t measure_batch(const struct trigger_task *t) {
    const Tercet__Pb__TriggerRecord *d = t->config.definition;
    const struct trigger_record *records = queued(t);
    /* PutRecords may reorder the records of one request. */
    const bool needs_distinct_keys = d->sink == TERCET__PB__TRIGGER_SINK__SINK_KINESIS;
    size_t count = 1, bytes = record_bytes(records);
    for (; count < min_u64(queued_count(t), d->batch_size); count++) {
        bytes += record_bytes(&records[count]) + strlen(t->shard.key.table);
        if (bytes > t->batch_bytes_max || (needs_distinct_keys && repeats_key(records, count)))
            break;
    }
    return count;
}

static void halve_batch_bytes(struct trigger_task *t) {
    size_t bytes = 0;
    for (size_t i = 0; i < t->batch_count; i++)
        bytes += record_bytes(&queued(t)[i]);
    t->batch_bytes_max = bytes / 2;
    t->batch_count = measure_batch(t);
}

static uint64_t record_age_ms(const struct trigger_record *r, uint64_t wall_ms) {
    return wall_ms - min_u64(wall_ms, r->time_us / 1000);
}

static void drop_old_records(struct trigger_task *t, uint64_t wall_ms) {
    const uint64_t limit_ms = t->config.definition->record_age_max_s * UINT64_C(1000);
    size_t count = 0;
    while (limit_ms && count < t->batch_count &&
           record_age_ms(&queued(t)[count], wall_ms) > limit_ms)
        count++;
    if (count > 0) {
        t->batch_count = count;
        t->dropped_for = "RecordAgeExceeded";
    }
}

/* ---- life cycle */

void trigger_task_init(struct trigger_task *t, const struct trigger_task_config *config,
                       uint64_t seed, const struct trigger_shard *shard, uint64_t now_ms) {
    const Tercet__Pb__TriggerRecord *d = config->definition;
    TC_ASSERT(shard->verdict == TRIGGER_RUN && config->owner != 0);
    *t = (struct trigger_task){
        .config = *config,
        .shard = *shard,
        .prng = tc_prng(seed),
        .ends_ms = now_ms + config->lease_ms,
        .checkpoint = shard->lease.checkpoint,
        .position = {.after = shard->lease.checkpoint,
                     .time_s = shard->key.capture_id == d->first_capture_id ? d->start_s : 0},
        .alarm = shard->parent_lost,
        .read_ms = now_ms,
        .batch_bytes_max = TRIGGER_BATCH_BYTES_MAX,
    };
}

void trigger_task_deinit(struct trigger_task *t) {
    retire(t, queued_count(t));
    TC_ASSERT(t->queued_bytes == 0);
}

void trigger_task_replan(struct trigger_task *t, const struct trigger_shard *shard) {
    t->yielding = !shard || (shard->verdict != TRIGGER_RUN && shard->verdict != TRIGGER_AWAIT);
    if (shard) {
        t->shard.last = shard->last;
        t->shard.expired = shard->expired;
        t->shard.microseconds = shard->microseconds;
    }
}

/* ---- decisions */

static bool has_unsaved_checkpoint(const struct trigger_task *t) {
    return strcmp(t->checkpoint.text, t->shard.lease.checkpoint.text) != 0;
}

static bool begin_save(struct trigger_task *t, uint64_t now_ms) {
    if (t->saving.token != 0)
        return now_ms >= t->save_due_ms;
    bool finished = t->at_end && t->queue.len == 0;
    bool is_sending = t->in_flight == TRIGGER_DELIVER || t->in_flight == TRIGGER_REPORT;
    bool releases = t->holds_lease && (finished || (t->yielding && !is_sending));
    if (!releases && !has_unsaved_checkpoint(t) && now_ms < t->save_due_ms)
        return false;
    t->saving = (struct trigger_lease){.token = tc_prng_u64(&t->prng) | 1,
                                       .owner = releases ? 0 : t->config.owner,
                                       .checkpoint = t->checkpoint,
                                       .finished = finished};
    t->save_began_ms = now_ms;
    return true;
}

static enum trigger_action next_send(struct trigger_task *t, const struct trigger_conditions *c) {
    if (c->sends_full || c->now_ms < t->send_due_ms || has_unsaved_checkpoint(t))
        return TRIGGER_IDLE;
    if (t->batch_count == 0)
        t->batch_count = measure_batch(t);
    if (t->dropped_for == NULL)
        drop_old_records(t, c->wall_ms);
    if (TC_MUTANT("trigger-checkpoints-before-ack"))
        t->checkpoint = queued(t)[t->batch_count - 1].sequence;
    return t->dropped_for ? TRIGGER_REPORT : TRIGGER_DELIVER;
}

static enum trigger_action next_work(struct trigger_task *t, const struct trigger_conditions *c) {
    bool is_full = queued_count(t) >= t->config.definition->batch_size ||
                   t->queued_bytes >= t->batch_bytes_max || c->memory_full;
    if (t->queue.len > 0 &&
        (t->batch_count > 0 || is_full || t->at_end || c->now_ms >= t->window_ends_ms))
        return next_send(t, c);
    if (t->at_end || c->reads_full || c->memory_full || c->now_ms < t->read_due_ms)
        return TRIGGER_IDLE;
    return t->iterator[0] ? TRIGGER_READ : TRIGGER_LOCATE;
}

enum trigger_action trigger_task_next(struct trigger_task *t, const struct trigger_conditions *c) {
    /* The alarm precedes the write that would erase the evidence. */
    if (t->alarm) {
        t->alarm = false;
        return TRIGGER_ALARM;
    }
    if (c->now_ms >= t->ends_ms)
        return TRIGGER_END;
    if (!t->save_in_flight && !c->saves_full && begin_save(t, c->now_ms)) {
        t->save_in_flight = true;
        return TRIGGER_SAVE;
    }
    bool is_releasing = t->saving.token != 0 && t->saving.owner == 0;
    if (!t->holds_lease || t->yielding || is_releasing || t->in_flight != TRIGGER_IDLE)
        return TRIGGER_IDLE;
    t->in_flight = next_work(t, c);
    return t->in_flight;
}

uint64_t trigger_task_due_ms(const struct trigger_task *t, uint64_t now_ms) {
    const uint64_t timers[] = {t->save_due_ms, t->read_due_ms, t->send_due_ms, t->window_ends_ms};
    uint64_t due_ms = t->ends_ms;
    for (size_t i = 0; i < sizeof timers / sizeof *timers; i++)
        if (timers[i] > now_ms)
            due_ms = min_u64(due_ms, timers[i]);
    return due_ms;
}

struct trigger_batch trigger_task_batch(const struct trigger_task *t) {
    TC_ASSERT(t->batch_count > 0 && t->batch_count <= queued_count(t));
    return (struct trigger_batch){queued(t), t->batch_count};
}

uint64_t trigger_task_age_ms(const struct trigger_task *t, const struct trigger_conditions *c) {
    if (t->queue.len > 0)
        return record_age_ms(queued(t), c->wall_ms);
    if (t->page_wall_ms > 0)
        return c->wall_ms - min_u64(c->wall_ms, t->page_wall_ms);
    return c->now_ms - min_u64(c->now_ms, t->read_ms);
}

/* ---- results */

void trigger_task_saved(struct trigger_task *t, tc_err err, uint64_t now_ms) {
    TC_ASSERT(t->save_in_flight);
    t->save_in_flight = false;
    if (err == TC_ECONDITION) {
        t->ends_ms = 0;
    } else if (err != TC_OK) {
        t->save_due_ms = now_ms + SAVE_RETRY_MS;
    } else {
        /* Other daemons may have seen the token since the first attempt to write it. */
        t->holds_lease = t->saving.owner != 0;
        t->ends_ms = t->holds_lease ? t->save_began_ms + t->config.lease_ms : 0;
        t->save_due_ms = t->save_began_ms + t->config.lease_ms / RENEWALS_PER_LEASE;
        t->shard.lease = t->saving;
        t->saving.token = 0;
    }
}

/* Delivery resumes after lost records, unless nothing is left of the shard. If the router does not
 * say which is the case, the read and the alarm are repeated until one does or the shard expires.
 */
static void fail_read(struct trigger_task *t, tc_err err, const struct trigger_page *page,
                      uint64_t now_ms) {
    const bool is_lost = err == TC_ENOTFOUND, resumes = is_lost && page->gap_end.text[0];
    const bool waits = is_lost && page->gap_end_unknown && !t->shard.expired;
    const bool is_position_rejected = err == TC_ESTALE && !t->iterator[0];
    if (err == TC_ESTALE || is_lost)
        t->iterator[0] = '\0';
    if (resumes)
        t->position.after = page->gap_end;
    t->alarm = is_lost;
    t->passed_gap |= resumes || waits;
    /* A restore or a recovery can end a shard before a position that was already read. At the last
     * record itself, a failed read is repeated, because a gap may follow that record. */
    const int order = strcmp(t->position.after.text, t->shard.last.text);
    const bool is_past_end =
        t->shard.last.text[0] && (order > 0 || (order == 0 && (is_lost || is_position_rejected)));
    t->at_end = (is_lost && !resumes && !waits) || is_past_end;
    t->read_due_ms = now_ms + backoff_ms(t, t->read_failures++, READ_BACKOFF_MS_MAX);
}

void trigger_task_read(struct trigger_task *t, tc_err err, const struct trigger_page *page,
                       uint64_t now_ms) {
    const enum trigger_action action = t->in_flight;
    TC_ASSERT(action == TRIGGER_LOCATE || action == TRIGGER_READ);
    t->in_flight = TRIGGER_IDLE;
    if (err != TC_OK) {
        fail_read(t, err, page, now_ms);
        return;
    }
    memcpy(t->iterator, page->next, strlen(page->next) + 1);
    if (action == TRIGGER_LOCATE)
        return;
    t->at_end = page->next[0] == '\0';
    t->read_failures = 0;
    t->read_ms = now_ms;
    t->page_wall_ms = page->count ? page->records[page->count - 1].time_us / 1000 : 0;
    if (page->count == 0) { /* idle shards poll together, which saves wake-ups */
        t->read_due_ms = (now_ms / t->config.poll_ms + 1) * t->config.poll_ms;
        return;
    }
    if (t->queue.len == 0)
        t->window_ends_ms = now_ms + t->config.definition->window_ms;
    for (const struct trigger_record *r = page->records; r < page->records + page->count; r++) {
        enqueue(t, *r);
        t->position.after = r->sequence;
    }
    if (t->queue.len == 0)
        t->checkpoint = t->position.after;
}

/* Records are retried only until their shard expires, so that its descendants can continue. */
static void retry_send(struct trigger_task *t, uint64_t now_ms) {
    t->send_due_ms = now_ms + backoff_ms(t, t->send_failures++, TRIGGER_BACKOFF_MS_MAX);
    if (t->shard.expired) {
        retire(t, queued_count(t));
        t->alarm = t->at_end = true;
    }
}

void trigger_task_delivered(struct trigger_task *t, struct trigger_outcome o, uint64_t now_ms) {
    const Tercet__Pb__TriggerRecord *d = t->config.definition;
    TC_ASSERT(t->in_flight == TRIGGER_DELIVER && o.acknowledged <= t->batch_count);
    t->in_flight = TRIGGER_IDLE;
    if (o.acknowledged > 0)
        retire(t, o.acknowledged);
    if (t->batch_count == 0) {
        t->batch_bytes_max = min_u64(t->batch_bytes_max + t->batch_bytes_max / REGROWTH_DIVISOR + 1,
                                     TRIGGER_BATCH_BYTES_MAX);
        return;
    }
    if (o.stored && !TC_MUTANT("trigger-resends-stored-records"))
        remove_stored(t, o.stored + o.acknowledged);
    if (o.cause == TRIGGER_CAUSE_RECORD)
        t->batch_count = 1;
    if (o.cause == TRIGGER_CAUSE_SIZE && t->batch_count > 1) {
        halve_batch_bytes(t);
    } else if (d->bisect && o.cause == TRIGGER_CAUSE_UNKNOWN && t->batch_count > 1) {
        t->batch_count /= 2;
    } else if (++t->attempts == d->attempts_max) {
        t->dropped_for = "RetryAttemptsExhausted";
        t->send_failures = 0;
    } else {
        retry_send(t, now_ms);
    }
}

void trigger_task_reported(struct trigger_task *t, bool accepted, uint64_t now_ms) {
    TC_ASSERT(t->in_flight == TRIGGER_REPORT && t->dropped_for != NULL);
    t->in_flight = TRIGGER_IDLE;
    if (accepted)
        retire(t, t->batch_count);
    else
        retry_send(t, now_ms);
}
