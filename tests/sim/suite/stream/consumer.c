#include "sim/suite/stream/consumer.h"

#include "base/assert.h"
#include "base/minmax.h"

#include <stdlib.h>

#define POLL_NS (400 * SUITE_MS) /* the longest wait after an error or an empty page */
#define LIST_NS (2 * SUITE_S)

enum {
    LIST_LIMIT_MAX = 100,
};

struct reader {
    struct feed_consumer *consumer;
    struct feed_shard *shard;
    struct tc_buf iterator;
    size_t position; /* of the next record */
    uint32_t limit;
    bool idle;     /* the last page was empty */
    bool ended;    /* the last page had no iterator */
    bool finished; /* and its children were requested */
};

struct feed_consumer {
    struct feed *feed;
    struct tc_prng prng;
    uint32_t limit_max;
    struct feed_listing listing;
    bool is_listing, has_listed, stopped;
    struct reader *readers[FEED_SHARDS_MAX]; /* by shard number */
};

static bool is_running(const struct feed_consumer *c) {
    return !c->stopped && !c->feed->expired;
}

static uint64_t draw_wait_ns(struct feed_consumer *c) {
    return tc_prng_between(&c->prng, SUITE_MS, POLL_NS);
}

/* ---- one shard */

static void read_shard(struct suite *s, void *arg);
static void start_readers(struct feed_consumer *c);
static void start_listing(struct feed_consumer *c);

/* Return true on success, and otherwise schedule a retry. */
static bool accept_or_retry(struct reader *r, enum suite_outcome outcome, struct tc_slice body) {
    struct feed_consumer *c = r->consumer;
    if (is_running(c) && feed_accept(c->feed, outcome, body))
        return true;
    if (outcome == OUTCOME_REJECTED)
        tc_buf_clear(&r->iterator);
    suite_after(suite_current, draw_wait_ns(c), read_shard, r);
    return false;
}

static void on_children(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct reader *r = user;
    if (!accept_or_retry(r, outcome, body))
        return;
    feed_add_children(r->consumer->feed, r->shard, body);
    r->finished = true;
    start_readers(r->consumer);
    if (r->shard->child_count < r->shard->children_at_end)
        start_listing(r->consumer);
}

static void on_records(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct reader *r = user;
    struct feed_consumer *c = r->consumer;
    if (!accept_or_retry(r, outcome, body))
        return;
    struct tc_slice rest = suite_json_get(body, "Records"), json;
    struct tc_slice next = suite_json_get(body, "NextShardIterator");
    uint32_t count = 0;
    for (; (json = suite_json_next(&rest)).len > 0; count++)
        feed_add_record(c->feed, r->shard, r->position++, json);
    if (count > r->limit)
        feed_fail(c->feed, "GetRecords returned %u records with Limit %u", count, r->limit);
    r->idle = count == 0;
    r->ended = next.len == 0;
    tc_buf_clear(&r->iterator);
    if (r->ended)
        feed_add_end(c->feed, r->shard, r->position);
    else if (!tc_prng_chance(&c->prng, 1, 12))
        tc_buf_append_slice(&r->iterator, next);
    suite_after(suite_current, r->idle && !r->ended ? draw_wait_ns(c) : 0, read_shard, r);
}

static void on_iterator(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct reader *r = user;
    if (!accept_or_retry(r, outcome, body))
        return;
    tc_buf_append_slice(&r->iterator, suite_json_get(body, "ShardIterator"));
    if (r->iterator.len == 0)
        feed_fail(r->consumer->feed, "GetShardIterator returned no iterator for %s", r->shard->id);
    suite_after(suite_current, 0, read_shard, r);
}

static void request_iterator(struct reader *r) {
    struct tc_buf type = {0};
    bool at = tc_prng_chance(&r->consumer->prng, 1, 3);
    if (r->position == 0 && !at)
        suite_json_append(&type, "'TRIM_HORIZON'");
    else
        suite_json_append(&type, "'%s_SEQUENCE_NUMBER','SequenceNumber':'%s'", at ? "AT" : "AFTER",
                          r->position ? r->shard->records[r->position - 1]->sequence
                                      : r->shard->first);
    r->position -= at && r->position > 0;
    suite_call_json("GetShardIterator", on_iterator, r,
                    "{'StreamArn':'%s','ShardId':'%s','ShardIteratorType':%.*s}",
                    r->consumer->feed->stream.arn, r->shard->id,
                    TC_SLICE_ARGS(tc_buf_slice(&type)));
    tc_buf_deinit(&type);
}

static void read_shard(struct suite *s, void *arg) {
    struct reader *r = arg;
    struct feed_consumer *c = r->consumer;
    (void)s;
    if (!is_running(c))
        return;
    r->limit = (uint32_t)tc_prng_between(&c->prng, 1, c->limit_max);
    if (r->ended)
        suite_call_json("DescribeStream", on_children, r,
                        "{'StreamArn':'%s','ShardFilter':{'Type':'CHILD_SHARDS','ShardId':'%s'}}",
                        c->feed->stream.arn, r->shard->id);
    else if (r->iterator.len == 0)
        request_iterator(r);
    else
        suite_call_json("GetRecords", on_records, r, "{'ShardIterator':'%.*s','Limit':%u}",
                        TC_SLICE_ARGS(tc_buf_slice(&r->iterator)), r->limit);
}

static bool has_finished(const struct feed_consumer *c, const struct feed_shard *shard) {
    return c->readers[shard->number] && c->readers[shard->number]->finished;
}

static void start_readers(struct feed_consumer *c) {
    for (size_t i = 0; i < c->feed->shard_count; i++) {
        struct feed_shard *shard = c->feed->shards[i];
        if (c->readers[i] || (shard->parent && !has_finished(c, shard->parent)))
            continue;
        struct reader *r = c->readers[i] = calloc(1, sizeof *r);
        TC_ASSERT(r != NULL);
        *r = (struct reader){.consumer = c, .shard = shard};
        suite_after(suite_current, 0, read_shard, r);
    }
}

/* ---- the list of shards */

static void request_page(struct suite *s, void *arg);

static void on_page(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct feed_consumer *c = user;
    if (!is_running(c))
        return;
    if (!feed_accept(c->feed, outcome, body)) {
        suite_after(suite_current, draw_wait_ns(c), request_page, c);
    } else if (feed_add_listing(c->feed, &c->listing, body)) {
        suite_after(suite_current, 0, request_page, c);
    } else {
        c->is_listing = false;
        c->has_listed = true;
        start_readers(c);
    }
}

static void request_page(struct suite *s, void *arg) {
    struct feed_consumer *c = arg;
    const struct feed *f = c->feed;
    struct tc_buf b = {0};
    /* Shards that expire between two pages would leave a gap in the feed. */
    uint64_t limit =
        f->may_expire
            ? LIST_LIMIT_MAX
            : min_u64(tc_prng_between(&c->prng, 1, UINT64_C(4) * c->limit_max), LIST_LIMIT_MAX);
    c->listing.known = f->shard_count;
    c->listing.sent_ns = feed_now_ns();
    suite_json_append(&b, "{'StreamArn':'%s','Limit':%u", f->stream.arn, (unsigned)limit);
    if (c->listing.next > 0)
        suite_json_append(&b, ",'ExclusiveStartShardId':'%s'", f->shards[c->listing.next - 1]->id);
    suite_json_append(&b, "}");
    suite_call(s, "DescribeStream", tc_buf_slice(&b), on_page, c);
    tc_buf_deinit(&b);
}

/* Most listings resume after the last shard of the previous one. */
static void start_listing(struct feed_consumer *c) {
    if (c->is_listing)
        return;
    c->is_listing = true;
    if (tc_prng_chance(&c->prng, 1, 6))
        c->listing.next = 0;
    request_page(suite_current, c);
}

static void list_periodically(struct suite *s, void *arg) {
    struct feed_consumer *c = arg;
    if (!is_running(c) || (c->feed->disabled && feed_consumer_pending(c) == NULL))
        return;
    start_listing(c);
    suite_after(s, LIST_NS, list_periodically, c);
}

struct feed_consumer *feed_consumer_start(struct feed *f, uint64_t delay_ns, uint32_t limit_max) {
    static uint32_t count;
    struct feed_consumer *c = calloc(1, sizeof *c);
    TC_ASSERT(c != NULL);
    c->feed = f;
    c->prng = sim_stream(suite_current->seed, "consumer", count++);
    c->limit_max = limit_max;
    suite_after(suite_current, delay_ns, list_periodically, c);
    return c;
}

void feed_consumer_stop(struct feed_consumer *c) {
    c->stopped = true;
}

const char *feed_consumer_pending(const struct feed_consumer *c) {
    const struct feed *f = c->feed;
    bool ends = f->stream.until_ns != FEED_NEVER;
    if (!c->has_listed)
        return "the list of shards";
    for (size_t i = 0; i < f->shard_count; i++) {
        const struct feed_shard *shard = f->shards[i];
        const struct reader *r = c->readers[i];
        if (has_finished(c, shard) && shard->child_count == shard->children_at_end)
            continue;
        if (r == NULL || ends || shard->closed_ns != FEED_NEVER || !r->idle ||
            r->position < shard->record_count)
            return shard->id;
    }
    return ends && !f->disabled ? "a stream that should be DISABLED" : NULL;
}
