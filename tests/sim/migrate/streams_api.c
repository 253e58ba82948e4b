/* DescribeStream, GetShardIterator and GetRecords. An iterator is "ARN|shard|record|time". */
#include "base/probe.h"
#include "base/sort.h"
#include "sim/migrate/world.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    ITERATOR_LIFE_MS = 15 * MINUTE_MS,
    PAGE_SHARDS_MAX = 100,
    PAGE_RECORDS_MAX = 1000,
};

/* Sequence numbers grow by a digit during a run, so they do not compare as strings. */
static const char *sequence_suffix(const struct world *w) {
    return w->has_short_sequences ? "" : "000000000123456789";
}

static void add_sequence(const struct world *w, struct tc_buf *out, const char *name,
                         uint64_t sequence) {
    json_add_key(out, name);
    tc_buf_printf(out, "\"%" PRIu64 "%s\"", sequence, sequence_suffix(w));
}

uint64_t streams_read_sequence(const struct world *w, const char *text) {
    const char *suffix = sequence_suffix(w);
    const size_t len = strlen(text), suffix_len = strlen(suffix);
    if (len <= suffix_len || strcmp(text + len - suffix_len, suffix) != 0)
        fail(w, "the stream has not issued the sequence number '%s'", text);
    return (uint64_t)items_number(tc_slice(text, len - suffix_len));
}

struct place {
    const struct table *table;
    const struct stream *stream;
    const struct shard *shard;
};

/* Returns false after storing an error in the request. `shard_id` may be empty. */
static bool find(struct world *w, struct request *r, struct tc_slice arn, struct tc_slice shard_id,
                 struct place *ret) {
    *ret = (struct place){0};
    for (struct table *t = w->tables; t < w->tables + w->table_count; t++) {
        const struct replica *replica = &t->replicas[r->endpoint];
        for (size_t i = 0; i < replica->stream_count; i++)
            if (tc_slice_eq(arn, tc_slice_str(replica->streams[i]->arn)))
                *ret = (struct place){.table = t, .stream = replica->streams[i]};
    }
    const struct stream *s = ret->stream;
    if (!s)
        fail(w, "endpoint %u never had the stream %.*s", r->endpoint, TC_SLICE_ARGS(arn));
    for (size_t i = s->shard_count; i > 0 && shard_id.len && !ret->shard; i--)
        if (tc_slice_eq(shard_id, tc_slice_str(s->shards[i - 1]->id)))
            ret->shard = s->shards[i - 1];
    if (shard_id.len && !ret->shard)
        fail(w, "the stream never had the shard %.*s", TC_SLICE_ARGS(shard_id));
    if ((s->disabled_ms && w->now_ms > s->disabled_ms + RETENTION_MS) ||
        (ret->shard && ret->shard->has_vanished)) {
        endpoint_error(r, 400, "ResourceNotFoundException", "Requested resource not found");
        return false;
    }
    return true;
}

static struct tc_slice text_member(struct world *w, const struct request *r, const char *name) {
    return json_view_text(json_view_get(tc_buf_slice(&r->body), name), &w->arena);
}

static int compare_shards(const void *a, const void *b) {
    return strcmp((*(const struct shard *const *)a)->id, (*(const struct shard *const *)b)->id);
}

static void add_shard(const struct world *w, const struct shard *shard, struct tc_buf *out) {
    json_add_object(out, NULL);
    if (shard->parent)
        json_add_text(out, "ParentShardId", shard->parent->id);
    json_add_object(out, "SequenceNumberRange");
    if (shard->closed_ms || w->ends_open_shards)
        add_sequence(w, out, "EndingSequenceNumber", shard->last_sequence);
    add_sequence(w, out, "StartingSequenceNumber", shard->first_sequence);
    json_close(out, "}");
    json_add_text(out, "ShardId", shard->id);
    json_close(out, "}");
}

void streams_describe(struct world *w, struct request *r) {
    struct place p;
    if (!find(w, r, text_member(w, r, "StreamArn"), TC_SLICE_EMPTY, &p))
        return;
    const struct stream *s = p.stream;
    const struct tc_slice after = text_member(w, r, "ExclusiveStartShardId");
    const struct shard **listed =
        (const struct shard **)tc_arena_calloc(&w->arena, s->shard_count, sizeof *listed);
    size_t count = 0;
    for (size_t i = 0; i < s->shard_count; i++)
        if (!s->shards[i]->has_vanished && s->shards[i]->listed_ms <= w->now_ms &&
            tc_slice_cmp(tc_slice_str(s->shards[i]->id), after) > 0)
            listed[count++] = s->shards[i];
    tc_sort((void *)listed, count, sizeof *listed, compare_shards);
    const size_t room =
        chance(&w->endpoint_prng, 500) ? PAGE_SHARDS_MAX : 1 + below(&w->endpoint_prng, 8);
    struct tc_buf *out = &r->response;
    tc_buf_append_str(out, "{\"StreamDescription\":{\"CreationRequestDateTime\":1.4794997E9");
    if (count >= room)
        json_add_text(out, "LastEvaluatedShardId", listed[room - 1]->id);
    json_add_array(out, "Shards");
    for (size_t i = 0; i < min_u64(count, room); i++)
        add_shard(w, listed[i], out);
    json_close(out, "]");
    json_add_text(out, "StreamArn", s->arn);
    json_add_text(out, "StreamStatus",
                  !s->disabled_ms              ? "ENABLED"
                  : w->now_ms < s->disabled_ms ? "DISABLING"
                                               : "DISABLED");
    json_close(out, "}}");
}

static void add_iterator(const struct world *w, struct request *r, const char *name,
                         const struct place *p, size_t record) {
    json_add_key(&r->response, name);
    tc_buf_printf(&r->response, "\"%s|%s|%zu|%" PRIu64 "\"", p->stream->arn, p->shard->id, record,
                  w->now_ms);
}

static void report_trimmed(const struct world *w, struct request *r, const struct shard *shard) {
    char message[128] = "The operation attempted to read past the oldest stream record in a shard.";
    if (shard->gap_end && !shard->is_trimmed)
        (void)snprintf(message, sizeof message, "Continue with AFTER_SEQUENCE_NUMBER %" PRIu64 "%s",
                       shard->gap_end, sequence_suffix(w));
    TC_PROBE("a position is trimmed");
    endpoint_error(r, 400, "TrimmedDataAccessException", message);
}

void streams_get_iterator(struct world *w, struct request *r) {
    struct place p;
    if (!find(w, r, text_member(w, r, "StreamArn"), text_member(w, r, "ShardId"), &p))
        return;
    if (!p.shard)
        fail(w, "GetShardIterator names no shard");
    if (!p.shard->closed_ms && w->now_ms < p.shard->listed_ms + DELAY_MS_MAX &&
        chance(&w->endpoint_prng, w->faults.unknown_shard)) {
        endpoint_error(r, 400, "ResourceNotFoundException", "Shard does not exist");
        return;
    }
    const struct tc_slice type = text_member(w, r, "ShardIteratorType");
    const bool is_after = tc_slice_eq(type, TC_SLICE_LIT("AFTER_SEQUENCE_NUMBER"));
    size_t record = p.shard->trimmed;
    if (is_after || tc_slice_eq(type, TC_SLICE_LIT("AT_SEQUENCE_NUMBER"))) {
        char text[64];
        (void)json_view_copy(json_view_get(tc_buf_slice(&r->body), "SequenceNumber"), text,
                             sizeof text);
        const uint64_t sequence = streams_read_sequence(w, text);
        if (sequence < p.shard->first_sequence ||
            (p.shard->closed_ms && sequence > p.shard->last_sequence))
            fail(w, "the sequence number %s is not in %s", text, p.shard->id);
        if (w->rejects_empty_shards && p.shard->count == 0) {
            endpoint_error(r, 400, "ValidationException", "Invalid SequenceNumber");
            return;
        }
        for (record = 0; record < p.shard->count; record++)
            if (p.shard->records[record].sequence >= sequence + is_after)
                break;
        /* The error may also mean that only the position itself is too old. */
        if (record < p.shard->trimmed ||
            (record == p.shard->trimmed && p.shard->is_trimmed && chance(&w->endpoint_prng, 500))) {
            report_trimmed(w, r, p.shard);
            return;
        }
    } else if (tc_slice_eq(type, TC_SLICE_LIT("LATEST"))) {
        record = p.shard->count;
    } else if (!tc_slice_eq(type, TC_SLICE_LIT("TRIM_HORIZON"))) {
        fail(w, "DynamoDB has no iterator type '%.*s'", TC_SLICE_ARGS(type));
    }
    json_begin(&r->response);
    add_iterator(w, r, "ShardIterator", &p, record);
    json_close(&r->response, "}");
}

static void add_record(struct world *w, const struct table *t, const struct record *record,
                       struct tc_buf *out) {
    const uint64_t time_s = record->written_ms / 1000;
    json_add_object(out, NULL);
    json_add_object(out, "dynamodb");
    json_add_key(out, "ApproximateCreationDateTime");
    if (chance(&w->text_prng, 500))
        tc_buf_printf(out, "1.%09" PRIu64 "E9", time_s - 1000000000);
    else
        json_put_u64(out, time_s);
    json_add_key(out, "Keys");
    items_put_key(w, t, record->key, out);
    add_sequence(w, out, "SequenceNumber", record->sequence);
    json_close(out, "}");
    json_add_text(out, "eventName", record->is_removal ? "REMOVE" : "MODIFY");
    if (record->is_ttl)
        tc_buf_append_str(out, ",\"userIdentity\":{\"PrincipalId\":\"dynamodb.amazonaws.com\","
                               "\"Type\":\"Service\"}");
    json_close(out, "}");
}

void streams_get_records(struct world *w, struct request *r) {
    struct tc_slice rest = text_member(w, r, "ShardIterator");
    const struct tc_slice arn = tc_slice_cut(&rest, '|'), shard_id = tc_slice_cut(&rest, '|');
    size_t at = (size_t)items_number(tc_slice_cut(&rest, '|'));
    struct place p;
    if (w->now_ms > (uint64_t)items_number(rest) + ITERATOR_LIFE_MS ||
        chance(&w->endpoint_prng, w->faults.expired_iterator)) {
        endpoint_error(r, 400, "ExpiredIteratorException", "Iterator expired");
        return;
    }
    if (!find(w, r, arn, shard_id, &p))
        return;
    if (!p.shard)
        fail(w, "the iterator is invalid");
    if (at < p.shard->trimmed) {
        report_trimmed(w, r, p.shard);
        return;
    }
    const struct tc_slice limit = json_view_get(tc_buf_slice(&r->body), "Limit");
    size_t room = limit.len ? (size_t)items_number(limit) : PAGE_RECORDS_MAX;
    if (room < 1 || room > PAGE_RECORDS_MAX)
        fail(w, "GetRecords has a Limit of %zu", room);
    const bool is_empty = chance(&w->endpoint_prng, w->faults.empty_page);
    if (is_empty || chance(&w->endpoint_prng, w->faults.empty_page))
        room = is_empty ? 0 : min_u64(room, 1 + below(&w->endpoint_prng, 5));
    tc_buf_append_str(&r->response, "{\"Records\":[");
    for (; room > 0 && at < p.shard->count && p.shard->records[at].visible_ms <= w->now_ms;
         at++, room--) {
        add_record(w, p.table, &p.shard->records[at], &r->response);
        r->has_changes |= !p.shard->records[at].is_ttl;
    }
    json_close(&r->response, "]");
    if (is_empty || at < p.shard->count || !p.shard->closed_ms)
        add_iterator(w, r, "NextShardIterator", &p, at);
    else if (chance(&w->text_prng, 500))
        json_add_null(&r->response, "NextShardIterator");
    json_close(&r->response, "}");
}
