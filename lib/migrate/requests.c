/* Decides which request is sent next, and retries those that fail for a reason that can pass. */
#include "migrate/private.h"

#include "base/assert.h"
#include "base/backoff.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "core/json/json_fields.h"
#include "core/json/json_view.h"
#include "core/number/number.h"

#include <stdio.h>

enum {
    BACKOFF_MS = 25,
    BACKOFF_MS_MAX = 3200,
    TROUBLE_MS = 10000,
    LISTING_MS = 110, /* DynamoDB allows ten DescribeStream calls a second */
    UNIT_BYTES = 4096,
    REQUEST_UNITS_MAX = 20000, /* more than 100 items of the largest size cost */
};

/* ---- queues */

void migrate__request_init(struct request *r, struct table *t, enum queue_kind queue) {
    *r = (struct request){.table = t, .queue = queue};
    tc_list_init(&r->node);
}

void migrate__request_deinit(struct request *r) {
    tc_list_remove(&r->node);
    tc_buf_deinit(&r->call.body);
}

struct tc_buf *migrate__begin(struct request *r, enum migrate_side side, const char *operation) {
    TC_ASSERT(!r->is_in_flight);
    r->call.side = side;
    r->call.operation = operation;
    r->is_write = false;
    r->estimate_mu = r->late_until_ms = 0;
    tc_buf_clear(&r->call.body);
    json_begin(&r->call.body);
    return &r->call.body;
}

static void enqueue(struct migrate *m, struct request *r, uint64_t delay_ms) {
    struct queue *q = &m->queues[r->queue];
    TC_ASSERT(!r->is_in_flight);
    r->due_ms = m->now_ms + delay_ms;
    q->due_ms = min_u64(q->due_ms, r->due_ms);
    tc_list_remove(&r->node);
    tc_list_push_back(&q->waiting, &r->node);
}

void migrate__send(struct migrate *m, struct request *r, uint64_t delay_ms) {
    r->failures = 0;
    enqueue(m, r, delay_ms);
}

void migrate__expedite(struct migrate *m, struct request *r) {
    TC_ASSERT(!r->is_in_flight);
    tc_list_remove(&r->node);
    tc_list_push_front(&m->queues[r->queue].waiting, &r->node);
}

static bool is_open(const struct migrate *m, enum queue_kind kind) {
    const uint32_t in_flight = m->queues[kind].in_flight;
    if (kind == QUEUE_LISTING)
        return in_flight == 0 && m->now_ms - m->listed_ms >= LISTING_MS;
    if (kind == QUEUE_STREAM)
        return in_flight < m->config.connections && !m->is_quiet &&
               m->key_counts[KEY_QUEUED] + m->key_counts[KEY_LATE] < MIGRATE_KEYS_MAX;
    return m->now_ms >= m->hold_until_ms ||
           (kind == QUEUE_SCAN && TC_MUTANT("migrate-scan-during-wait"));
}

static struct request *pick_from(struct migrate *m, struct queue *q) {
    uint64_t due_ms = UINT64_MAX;
    for (struct tc_list *n = q->waiting.next; n != &q->waiting; n = n->next) {
        struct request *r = TC_CONTAINER(n, struct request, node);
        if (r->due_ms <= m->now_ms &&
            (r->estimate_mu == 0 || migrate__capacity_admit(&m->capacity, r, m->now_ms)))
            return r;
        due_ms = min_u64(due_ms, r->due_ms);
    }
    q->due_ms = due_ms;
    return NULL;
}

struct request *migrate__pick(struct migrate *m) {
    for (enum queue_kind kind = 0; kind < QUEUE_KINDS; kind++) {
        struct queue *q = &m->queues[kind];
        struct request *r = q->due_ms <= m->now_ms && is_open(m, kind) ? pick_from(m, q) : NULL;
        if (r == NULL)
            continue;
        tc_list_remove(&r->node);
        r->is_in_flight = true;
        r->sent_ms = m->now_ms;
        q->in_flight++;
        m->writes_in_flight += r->is_write;
        if (kind == QUEUE_LISTING)
            m->listed_ms = m->now_ms;
        return r;
    }
    return NULL;
}

/* ---- failures */

static void describe(char ret_text[MIGRATE_MESSAGE_BYTES], const struct request *r,
                     const char *why) {
    (void)snprintf(ret_text, MIGRATE_MESSAGE_BYTES, "%s of the table %s in the %s: %s",
                   r->call.operation, r->table->saved->sides[r->call.side].name,
                   r->call.side == MIGRATE_SOURCE ? "source" : "target", why);
}

void migrate__fail(struct migrate *m, const struct request *r, const char *why) {
    if (m->error[0] == '\0')
        describe(m->error, r, why);
}

struct explanation {
    char text[sizeof((struct outcome *)NULL)->error + sizeof((struct outcome *)NULL)->text + 2];
};

static struct explanation explain(const struct outcome *o) {
    struct explanation e;
    (void)snprintf(e.text, sizeof e.text, "%s%s%s", o->error, o->error[0] && o->text[0] ? ": " : "",
                   o->text);
    return e;
}

void migrate__fail_with(struct migrate *m, const struct request *r, const struct outcome *o) {
    migrate__fail(m, r, o->ok ? "the response is not valid" : explain(o).text);
}

void migrate__retry(struct migrate *m, struct request *r, const char *why) {
    if (r->failures == 0)
        r->failing_ms = m->now_ms;
    const uint64_t failed_ms = m->now_ms - r->failing_ms;
    if (m->config.patience_ms && failed_ms >= m->config.patience_ms)
        migrate__fail(m, r, why);
    if (failed_ms >= TROUBLE_MS) {
        describe(m->trouble, r, why);
        m->trouble_ms = m->now_ms;
    }
    const uint64_t bound_ms = tc_backoff(BACKOFF_MS, r->failures, BACKOFF_MS_MAX);
    r->failures += r->failures < UINT32_MAX;
    enqueue(m, r, tc_prng_between(&m->prng, bound_ms / 2, bound_ms));
}

/* ---- responses */

static void read_error(struct migrate *m, const struct migrate_response *response,
                       struct outcome *o) {
    struct tc_slice type = TC_SLICE_EMPTY, text = TC_SLICE_EMPTY;
    const struct json_field fields[] = {
        {"__type", .text = &type}, {"message", .text = &text}, {"Message", .text = &text}, {0}};
    if (json_fields_read(response->body, &m->arena, fields) != TC_OK || type.len + text.len == 0)
        text = response->body;
    struct tc_slice name = TC_SLICE_EMPTY;
    while (type.len > 0)
        name = tc_slice_cut(&type, '#');
    if (name.len > 0 || response->status == 0)
        (void)snprintf(o->error, sizeof o->error, "%.*s", TC_SLICE_ARGS(name));
    else
        (void)snprintf(o->error, sizeof o->error, "HTTP status %ld", response->status);
    (void)snprintf(o->text, sizeof o->text, "%.*s", TC_SLICE_ARGS(text));
    /* After a wrong signature, further lines quote the request, including its session token. */
    o->text[strcspn(o->text, "\r\n")] = '\0';
    if (strstr(o->error, "Signature"))
        o->text[0] = '\0';
}

static bool is_one_of(const char *name, const char *const *names) {
    while (*names && strcmp(name, *names) != 0)
        names++;
    return *names != NULL;
}

static bool is_throttling(const struct migrate_response *response, const struct outcome *o) {
    static const char *const NAMES[] = {"ProvisionedThroughputExceededException",
                                        "ThrottlingException",
                                        "RequestLimitExceeded",
                                        "LimitExceededException",
                                        "Throttling",
                                        "ThrottledException",
                                        "RequestThrottledException",
                                        "TooManyRequestsException",
                                        NULL};
    return response->status == 429 || is_one_of(o->error, NAMES);
}

static bool is_conflict(const struct outcome *o) {
    static const char *const NAMES[] = {"TransactionConflictException",
                                        "ReplicatedWriteConflictException",
                                        "TransactionInProgressException", NULL};
    return is_one_of(o->error, NAMES);
}

static bool has_timed_out(const struct migrate_response *response, const struct outcome *o) {
    static const char *const NAMES[] = {"RequestTimeout", "RequestTimeoutException", NULL};
    return response->status == 408 || is_one_of(o->error, NAMES);
}

/* ConsumedCapacity is an object, or for a batch an array with one. An endpoint that reports none
 * is charged by the size of its response. */
static uint64_t cost_of(struct migrate *m, struct tc_slice body) {
    struct tc_slice consumed = json_view_get(body, "ConsumedCapacity");
    struct json_cursor c = json_view_open(consumed, &m->arena);
    if (!c.is_object && json_view_next(&c))
        consumed = c.value;
    struct number units, twice;
    uint64_t halves = 0;
    if (number_parse(json_view_get(consumed, "CapacityUnits"), &units, NULL) != TC_OK ||
        number_add(number_slice(&units), number_slice(&units), &twice, NULL) != TC_OK ||
        number_ceil_u64(number_slice(&twice), &halves) != TC_OK || halves / 2 > REQUEST_UNITS_MAX)
        return (body.len / UNIT_BYTES + 1) * MIGRATE_UNIT_MU;
    return halves * MIGRATE_UNIT_MU / 2;
}

void migrate__finish(struct migrate *m, struct request *r,
                     const struct migrate_response *response) {
    TC_ASSERT(r->is_in_flight);
    r->is_in_flight = false;
    m->queues[r->queue].in_flight--;
    m->writes_in_flight -= r->is_write;
    struct outcome o = {.ok = response->status == 200,
                        .is_too_large = response->is_too_long || response->status == 413,
                        .body = response->body};
    if (!o.ok)
        read_error(m, response, &o);
    const bool has_failed =
        response->status == 0 || response->status >= 500 || has_timed_out(response, &o);
    const bool is_unknown = has_failed && !response->was_not_sent;
    if (r->estimate_mu > 0) {
        r->cost_mu = o.ok ? cost_of(m, o.body) : is_unknown ? r->estimate_mu : 0;
        migrate__capacity_settle(&m->capacity, r, m->now_ms);
        if (is_throttling(response, &o))
            migrate__capacity_throttled(&m->capacity, m->now_ms);
    }
    if (r->is_write && is_unknown && !TC_MUTANT("migrate-late-write-forgotten"))
        m->late_until_ms = r->late_until_ms = m->now_ms + m->config.late_write_ms;

    if (m->is_drained) /* the positions stay where the drain has left them */
        enqueue(m, r, 0);
    else if ((has_failed && !o.is_too_large) || response->is_transient ||
             is_throttling(response, &o) || is_conflict(&o))
        migrate__retry(m, r, explain(&o).text);
    else
        r->done(m, r, &o);
}
