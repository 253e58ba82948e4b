/* Actions that enable, disable and read streams. Each read starts at the oldest listed shards, and
 * must find the model's writes of the last 24 hours. */
#include "base/assert.h"
#include "base/minmax.h"
#include "base/probe.h"
#include "sim/suite/lifetime/world.h"
#include "sim/suite/stream/consumer.h"
#include "sim/suite/stream/history.h"

#include <string.h>

#define MARGIN_MS    (LIFE_HOUR_MS / 12) /* more than any read takes */
#define READABLE_MS  (LIFE_DAY_MS - MARGIN_MS)
#define SHARD_AGE_MS (4 * LIFE_HOUR_MS - MARGIN_MS)
#define TRIMMED_MS   (28 * LIFE_HOUR_MS)

enum {
    STREAMS_MAX = 128,
    LIMIT_MAX = 100,
    TRIM_ENTRIES = 320, /* enough for the replicas of one group to trim their logs */
};

static_assert((int)LIFE_KEYS == (int)FEED_KEYS, "a feed has the keys of the model");

static struct stream {
    struct life_table *table;
    struct feed_stream known;
    bool restored;
} streams[STREAMS_MAX];
static size_t stream_count;

static bool is_enabled(const struct stream *s) {
    return s->known.until_ns == FEED_NEVER;
}

static struct stream *find_enabled(const struct life_table *t) {
    for (struct stream *s = streams; s < streams + stream_count; s++)
        if (s->table == t && is_enabled(s))
            return s;
    return NULL;
}

bool life_stream_records(const struct life_table *t, const struct life_change *c) {
    for (const struct stream *s = streams; s < streams + stream_count; s++)
        if (s->table == t && c->span.from_ms * SUITE_MS >= s->known.from_ns &&
            c->span.until_ms * SUITE_MS <= s->known.until_ns)
            return !(s->restored && c->request != 0 &&
                     feed_may_be_unfinished(c->span.until_ms * SUITE_MS, s->known.until_ns));
    return false;
}

uint64_t life_stream_since_ms(const struct life_table *t) {
    const struct stream *s = find_enabled(t);
    return (s ? s->known.from_ns : FEED_NEVER) / SUITE_MS;
}

/* ---- reading */

static struct feed_history history_of(const struct life_table *t) {
    struct feed_history h = {.retries = true};
    size_t count;
    const struct life_change *all = life_model_changes(t, &count);
    for (const struct life_change *c = all; count-- > 0; c++)
        (void)feed_history_add(&h, c->key,
                               (struct feed_write){.stamp = c->item.stamp,
                                                   .old_stamp = FEED_ANY,
                                                   .sent_ns = c->span.from_ms * SUITE_MS,
                                                   .acked_ns = (c->span.until_ms + 1) * SUITE_MS,
                                                   .transactional = c->request != 0,
                                                   .expires = life_model_due_ms(t, &c->item) <=
                                                              life_now_ms() + MARGIN_MS});
    return h;
}

static const char *find_pending(const struct stream *s, const struct feed *f,
                                const struct feed_consumer *c, const struct feed_history *h) {
    if (feed_consumer_pending(c))
        return feed_consumer_pending(c);
    for (uint32_t key = 0; key < LIFE_KEYS && is_enabled(s); key++) {
        const struct feed_record *r = f->newest[key];
        if (r && !r->by_ttl && r->new_stamp != life_model_item(s->table, key).stamp)
            return "the record of a stored item (invariant 2)";
    }
    return feed_find_missing(f, h, FEED_NEVER);
}

static struct feed *read_once(const struct stream *s) {
    struct feed_history h = history_of(s->table);
    struct feed *f = feed_new(&s->known);
    uint64_t since_ns = life.suite->now_ns, readable_ns = feed_now_ns() - READABLE_MS * SUITE_MS;
    h.restored = s->restored;
    f->may_expire = f->stream.requested_ns < readable_ns;
    f->stream.from_ns = max_u64(f->stream.from_ns, readable_ns);
    struct feed_consumer *c = feed_consumer_start(f, 0, LIMIT_MAX);
    for (const char *what; !f->expired && (what = find_pending(s, f, c, &h)) != NULL;)
        if (!life_poll(since_ns, "a consumer keeps waiting for %s (%s)", what, s->known.arn))
            break;
    feed_consumer_stop(c);
    feed_check_records(f, &h);
    feed_history_deinit(&h);
    return f;
}

/* Old shards may expire during a read, which then starts again. */
static const struct feed *read_stream(const struct stream *s) {
    uint64_t since_ns = life.suite->now_ns;
    const struct feed *f;
    do
        f = read_once(s);
    while (f->expired &&
           life_poll(since_ns, "%s is not found, or lists trimmed shards", s->known.arn));
    return f;
}

void life_act_read_streams(void) {
    for (const struct stream *s = streams; s < streams + stream_count && life_ok(); s++)
        if (s->known.until_ns > feed_now_ns() - READABLE_MS * SUITE_MS)
            (void)read_stream(s);
}

/* ---- enabling and disabling */

static void add_stream(struct life_table *t, bool old_images, uint64_t requested_ms) {
    struct life_call c = {0};
    (void)life_await_table(t->name, "its stream was enabled");
    life_call_start(&c, "DescribeTable", "{'TableName':'%s'}", t->name);
    (void)life_call_require(&c, NULL);
    TC_ASSERT(stream_count < STREAMS_MAX);
    struct stream *s = &streams[stream_count++];
    *s = (struct stream){.table = t,
                         .known = {.old_images = old_images,
                                   .requested_ns = requested_ms * SUITE_MS,
                                   .from_ns = life_now_ms() * SUITE_MS,
                                   .until_ns = FEED_NEVER}};
    snprintf(s->known.arn, sizeof s->known.arn, "%.*s",
             TC_SLICE_ARGS(life_call_get(&c, "Table.LatestStreamArn")));
    bool is_new = life_call_get(&c, "Table.StreamSpecification").len > 0;
    for (const struct stream *old = streams; old < s; old++)
        is_new &= strcmp(old->known.arn, s->known.arn) != 0;
    if (!is_new)
        suite_fail(life.suite, "table %s did not get a new stream", t->name);
    life_call_deinit(&c);
}

void life_enable_stream(struct life_table *t) {
    struct life_call c = {0};
    bool old_images = !life_one_in(4);
    life_call_start(&c, "UpdateTable",
                    "{'TableName':'%s','StreamSpecification':"
                    "{'StreamEnabled':true,'StreamViewType':'%s'}}",
                    t->name, old_images ? "NEW_AND_OLD_IMAGES" : "NEW_IMAGE");
    if (life_call_require(&c, "Validation|ResourceInUse"))
        add_stream(t, old_images, c.span.from_ms);
    life_call_deinit(&c);
}

void life_require_stream(struct life_table *t) {
    if (find_enabled(t) == NULL)
        life_enable_stream(t);
}

struct life_table *life_streamed_table(void) {
    if (!life.suite->swarm.streams)
        return NULL;
    struct life_table *t = life_any_table();
    life_require_stream(t);
    return t;
}

void life_end_stream(const struct life_table *t) {
    struct stream *s = find_enabled(t);
    if (s)
        s->known.until_ns = feed_now_ns();
}

void life_act_switch_stream(void) {
    struct life_table *t = life_any_table();
    struct life_call c = {0};
    if (t->is_global) /* its stream is fixed */
        return;
    if (find_enabled(t)) {
        life_end_stream(t);
        life_call_start(&c, "UpdateTable",
                        "{'TableName':'%s','StreamSpecification':{'StreamEnabled':false}}",
                        t->name);
        (void)life_call_require(&c, "Validation|ResourceInUse");
        (void)life_await_table(t->name, "its stream was disabled");
        life_call_deinit(&c);
        if (life_one_in(2))
            return;
    }
    life_enable_stream(t);
}

/* ---- retention */

/* Write every key, and return the record of one of these puts. An index may reject a put, and the
 * key's newest record is then an old one. */
static const struct feed_record *write_record(const struct stream *s) {
    const uint32_t last_stamp = life.stamps;
    while (life_ok()) {
        life_write_many(s->table, LIFE_KEYS);
        const struct feed *f = read_stream(s);
        for (uint32_t key = 0; key < LIFE_KEYS && life_ok(); key++)
            if (f->newest[key] && f->newest[key]->new_stamp > last_stamp)
                return f->newest[key];
    }
    return NULL;
}

/* Return true if the record can be read. Otherwise c has the error. */
static bool fetch_record(const struct stream *s, const struct feed_record *r, struct life_call *c) {
    return life_call(c, "GetShardIterator",
                     "{'StreamArn':'%s','ShardId':'%s','ShardIteratorType':'AT_SEQUENCE_NUMBER',"
                     "'SequenceNumber':'%s'}",
                     s->known.arn, r->shard->id, r->sequence) &&
           life_call(c, "GetRecords", "{'ShardIterator':'%.*s','Limit':1}",
                     TC_SLICE_ARGS(life_call_get(c, "ShardIterator"))) &&
           tc_slice_eq(suite_json_at(life_call_get(c, "Records"), 0), tc_buf_slice(&r->json));
}

static void await_children(const struct stream *s, const struct feed_shard *shard) {
    struct life_call c = {0};
    uint64_t since_ns = life.suite->now_ns;
    do
        life_call_start(&c, "DescribeStream",
                        "{'StreamArn':'%s','ShardFilter':{'Type':'CHILD_SHARDS','ShardId':'%s'}}",
                        s->known.arn, shard->id);
    while (life_call_require(&c, NULL) && !life_call_contains(&c, "ParentShardId") &&
           life_poll(since_ns, "%s of %s is open after four hours", shard->id, s->known.arn));
    life_call_deinit(&c);
}

/* Empty the daemons' caches. Return how many files of the archive they have opened so far. */
static uint64_t restart_readers(void) {
    uint64_t opens = 0;
    for (struct suite_proc *p = life.suite->procs; p < life.suite->procs + life.suite->proc_count;
         p++)
        if (suite_proc_is_local(p, "streams")) {
            suite_proc_kill(p, /* power= */ false);
            life_start(p);
            opens += p->archive_opens;
        }
    return opens;
}

/* Follow one record through its life, without faults that would delay the end of its shard. */
void life_act_expire_record(void) {
    const struct stream *s = find_enabled(life_streamed_table());
    const struct feed_record *r = s ? write_record(s) : NULL;
    struct life_call c = {0};
    if (r == NULL)
        return;
    uint64_t written_ms = life_now_ms();
    life_heal();
    life_write_many(s->table, TRIM_ENTRIES);
    life_skip(SHARD_AGE_MS);
    await_children(s, r->shard);
    life.disturbed = false;
    life_idle(written_ms + READABLE_MS - life_now_ms());
    uint64_t opens = restart_readers();
    if (!fetch_record(s, r, &c))
        suite_fail(life.suite, "after 24 hours, reading record %s of %s gives %.*s", r->sequence,
                   s->known.arn, TC_SLICE_ARGS(tc_buf_slice(&c.response)));
    if (restart_readers() > opens)
        TC_PROBE("lifetime: a record is read from the archive after 24 hours");
    life_skip(written_ms + TRIMMED_MS - life_now_ms());
    uint64_t since_ns = life.suite->now_ns;
    while (fetch_record(s, r, &c) && life_poll(since_ns, "record %s of %s remains after 28 hours",
                                               r->sequence, s->known.arn)) {
    }
    if (!life_call_contains(&c, "TrimmedDataAccess"))
        suite_fail(life.suite, "after 28 hours, reading record %s of %s gives %.*s", r->sequence,
                   s->known.arn, TC_SLICE_ARGS(tc_buf_slice(&c.response)));
    TC_PROBE("lifetime: a record is trimmed after 28 hours");
    life_call_deinit(&c);
}

/* ---- disasters */

/* A recovery may lose entries, so a shard that continued could use a sequence number twice. */
void life_streams_recovered(uint64_t lost_ms) {
    for (const struct stream *s = streams; s < streams + stream_count; s++) {
        const struct feed_record *r = is_enabled(s) ? write_record(s) : NULL;
        if (r && feed_shard_ms(r->shard) < lost_ms)
            suite_fail(life.suite, "%s of %s continues after tercet recover", r->shard->id,
                       s->known.arn);
        if (r)
            TC_PROBE("lifetime: a stream is read after tercet recover");
    }
}

void life_streams_restored(uint64_t safe_ms) {
    for (size_t i = 0; i < life.table_count && life_ok(); i++) {
        struct stream *s = find_enabled(life.tables[i]);
        if (s == NULL)
            continue;
        s->known.until_ns = safe_ms * SUITE_MS;
        s->restored = true;
        add_stream(s->table, s->known.old_images, safe_ms);
        life_write_many(s->table, LIFE_KEYS);
        TC_PROBE("lifetime: tercet restore replaced a stream");
    }
    life_act_read_streams();
}
