#include "sim/suite/stream/seek.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "base/probe.h"

#include <stdlib.h>
#include <string.h>

#define POLL_NS (300 * SUITE_MS)

enum {
    POLLS_MAX = 5,
    RECENT_SHARDS = 4,
};

enum seek_kind {
    SEEK_LATEST,
    SEEK_TIME,
    SEEK_LAST_NUMBER,
};

struct seek {
    struct seek *next;
    struct feed *feed;
    const struct feed_shard *shard;
    enum seek_kind kind;
    uint64_t time_s;
    size_t known; /* records of the shard that consumers had read before the request */
    const uint32_t *stamps;
    uint32_t last_stamp; /* that was sent before the iterator arrived */
    uint32_t polls;
    struct tc_buf type, iterator;
    struct tc_buf record; /* empty: the shard ended */
};

static struct seek *finished;

static void request_record(struct suite *s, void *arg);

static void on_record(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct seek *k = user;
    if (!feed_accept(k->feed, outcome, body))
        return;
    tc_buf_append_slice(&k->record, suite_json_at(suite_json_get(body, "Records"), 0));
    tc_buf_clear(&k->iterator);
    tc_buf_append_slice(&k->iterator, suite_json_get(body, "NextShardIterator"));
    if (k->record.len > 0 || k->iterator.len == 0) {
        k->next = finished;
        finished = k;
    } else if (++k->polls < POLLS_MAX) {
        suite_after(suite_current, POLL_NS, request_record, k);
    }
}

static void request_record(struct suite *s, void *arg) {
    struct seek *k = arg;
    (void)s;
    suite_call_json("GetRecords", on_record, k, "{'ShardIterator':'%.*s','Limit':1}",
                    TC_SLICE_ARGS(tc_buf_slice(&k->iterator)));
}

static void on_iterator(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct seek *k = user;
    if (!feed_accept(k->feed, outcome, body))
        return;
    k->last_stamp = *k->stamps;
    tc_buf_append_slice(&k->iterator, suite_json_get(body, "ShardIterator"));
    suite_after(suite_current, POLL_NS, request_record, k);
}

void feed_seek(struct feed *f, struct tc_prng *prng, const uint32_t *stamps) {
    if (f->shard_count == 0)
        return;
    uint64_t among =
        tc_prng_chance(prng, 1, 2) ? f->shard_count : min_u64(f->shard_count, RECENT_SHARDS);
    const struct feed_shard *shard = f->shards[f->shard_count - 1 - tc_prng_below(prng, among)];
    struct seek *k = calloc(1, sizeof *k);
    TC_ASSERT(k != NULL);
    *k = (struct seek){.feed = f, .shard = shard, .known = shard->record_count, .stamps = stamps};
    if (k->known > 0 && tc_prng_chance(prng, 1, 2)) {
        k->kind = SEEK_TIME;
        k->time_s = shard->records[tc_prng_below(prng, k->known)]->time_s - tc_prng_below(prng, 2);
        suite_json_append(&k->type, "'AT_TIMESTAMP','Timestamp':%lu", (unsigned long)k->time_s);
    } else if (shard->last[0] && tc_prng_chance(prng, 1, 2)) {
        k->kind = SEEK_LAST_NUMBER;
        suite_json_append(&k->type, "'AT_SEQUENCE_NUMBER','SequenceNumber':'%s'", shard->last);
    } else {
        k->kind = SEEK_LATEST;
        suite_json_append(&k->type, "'LATEST'");
    }
    suite_call_json("GetShardIterator", on_iterator, k,
                    "{'StreamArn':'%s','ShardId':'%s','ShardIteratorType':%.*s}", f->stream.arn,
                    shard->id, TC_SLICE_ARGS(tc_buf_slice(&k->type)));
}

static bool may_skip(const struct seek *k, const struct feed_record *r) {
    if (k->kind == SEEK_LATEST)
        return r->new_stamp <= k->last_stamp;
    return k->kind == SEEK_TIME ? r->time_s < k->time_s : strcmp(r->sequence, k->shard->last) < 0;
}

static void check_seek(const struct seek *k) {
    const struct feed_shard *shard = k->shard;
    for (size_t i = 0; i < shard->record_count; i++) {
        const struct feed_record *r = shard->records[i];
        bool found = tc_slice_eq(tc_buf_slice(&r->json), tc_buf_slice(&k->record));
        bool must_skip = k->kind == SEEK_LATEST ? i < k->known : may_skip(k, r);
        if (found ? must_skip : !may_skip(k, r))
            feed_fail(k->feed, "an iterator %.*s of %s %s record %s of second %lu",
                      TC_SLICE_ARGS(tc_buf_slice(&k->type)), shard->id,
                      found ? "returned" : "skipped", r->sequence, (unsigned long)r->time_s);
        if (found && k->kind == SEEK_LATEST)
            TC_PROBE("consumer: LATEST returned a record");
        if (found)
            return;
    }
    if (k->record.len > 0 && shard->complete)
        feed_fail(k->feed, "invariant 4: only an iterator %.*s returned %.*s",
                  TC_SLICE_ARGS(tc_buf_slice(&k->type)), TC_SLICE_ARGS(tc_buf_slice(&k->record)));
}

void feed_check_seeks(void) {
    for (const struct seek *k = finished; k; k = k->next)
        check_seek(k);
}
