/* ListStreams and DescribeStream. */
#include "streams/serve/journal.h"

#include "core/stream/position.h"
#include "streams/serve/check.h"

enum {
    LIMIT_MAX = 100,
    /* A description starts a check, so that polling shows a split soon, at a bounded cost. */
    CHECK_PAUSE_MS = 1000,
    CHECK_PAUSE_MS_PER_SHARD = 20,
};

static size_t limit_of(uint32_t requested) {
    return requested > 0 && requested < LIMIT_MAX ? requested : LIMIT_MAX;
}

tc_err stream_list(struct stream_task *t, const Tercet__Pb__ListStreamsRequest *request,
                   Tercet__Pb__ListStreamsReply *reply) {
    struct stream_name first = {""}, last = {""}, after = {""};
    struct catalog_records found;
    if (request->after)
        first = after = stream_name(request->after->table, request->after->capture_id);
    if (request->table[0]) {
        first = stream_name(request->table, 0);
        last = stream_name(request->table, UINT64_MAX);
    }
    TC_TRY(stream__read_records(t, SYSTEM_KIND_STREAM, first.text, last.text, &found));
    reply->streams = stream__alloc(t, LIMIT_MAX, sizeof *reply->streams);
    for (size_t i = 0; i < found.count; i++) {
        const Tercet__Pb__StreamRecord *r = stream__unpack_record(t, found.at[i].data);
        if (r == NULL)
            return STREAM_FAIL(t, TC_ECORRUPT, "stream record %.*s is invalid",
                               TC_SLICE_ARGS(found.at[i].name));
        if (r->capture->kind != TERCET__PB__CAPTURE_KIND__CAPTURE_STREAM || r->keep_from_ms == 0 ||
            (request->table[0] && strcmp(r->table, request->table) != 0) ||
            tc_slice_cmp(found.at[i].name, tc_slice_str(after.text)) <= 0)
            continue;
        reply->more = reply->n_streams == limit_of(request->limit);
        if (reply->more)
            break;
        Tercet__Pb__StreamRef *ref = stream__alloc(t, 1, sizeof *ref);
        tercet__pb__stream_ref__init(ref);
        ref->table = r->table;
        ref->capture_id = r->capture->id;
        reply->streams[reply->n_streams++] = ref;
    }
    return TC_OK;
}

static char *format_sequence(struct stream_task *t, struct stream_position position) {
    char *text = stream__alloc(t, STREAM_SEQUENCE_BYTES, 1);
    stream_sequence_format(position, text);
    return text;
}

static Tercet__Pb__ShardInfo *describe_shard(struct stream_task *t, const struct stream_shard *s) {
    Tercet__Pb__ShardInfo *info = stream__alloc(t, 1, sizeof *info);
    tercet__pb__shard_info__init(info);
    info->id = stream__strdup(t, s->id);
    info->parent_id = stream__strdup(t, s->parent_id);
    info->first_sequence =
        format_sequence(t, (struct stream_position){s->number, s->after_index + 1, 0});
    if (s->closed_by != 0)
        info->last_sequence = format_sequence(
            t, (struct stream_position){s->number, s->ending_index, s->ending_number});
    return info;
}

static void describe_stream(struct stream_task *t, struct stream *stream,
                            const Tercet__Pb__DescribeStreamRequest *request,
                            Tercet__Pb__DescribeStreamReply *reply) {
    const struct stream_state *state = &stream->state;
    const char *parent_id = request->parent_shard_id;
    reply->stream = stream__copy(t, &stream->record->base);
    /* The stream record lags behind the journal, and consumers fail if an ENABLED stream has a
     * closed shard without a child. */
    if (state->ending && reply->stream->capture->state != STREAM_DISABLED &&
        !TC_MUTANT("stream-enabled-after-end"))
        reply->stream->capture->state = STREAM_DISABLING;
    reply->shards = stream__alloc(t, LIMIT_MAX, sizeof *reply->shards);
    for (size_t i = stream_state_after_id(state, request->after_shard_id); i < state->count; i++) {
        const struct stream_shard *shard = &state->shards[i];
        if (stream__is_expired(stream, shard) ||
            (parent_id[0] && strcmp(shard->parent_id, parent_id) != 0))
            continue;
        reply->more = reply->n_shards == limit_of(request->limit);
        if (reply->more)
            break;
        reply->shards[reply->n_shards++] = describe_shard(t, shard);
    }
    const uint64_t pause_ms = CHECK_PAUSE_MS + CHECK_PAUSE_MS_PER_SHARD * state->open_count;
    if (!stream->checking && stream__mono_ms(t) >= stream->checked_ms + pause_ms)
        stream__request_check(t, stream);
}

tc_err stream_describe(struct stream_task *t, const Tercet__Pb__DescribeStreamRequest *request,
                       Tercet__Pb__DescribeStreamReply *reply) {
    if (request->stream == NULL)
        return TC_EINVAL;
    struct stream *stream =
        stream__acquire(t->service, request->stream->table, request->stream->capture_id);
    tc_err err = stream__refresh_or_create(t, stream);
    if (err == TC_OK)
        describe_stream(t, stream, request, reply);
    if (err == TC_ENOTFOUND)
        reply->fault = TERCET__PB__STREAM_FAULT__FAULT_NO_STREAM;
    stream__release(t->service, stream);
    return err == TC_ENOTFOUND ? TC_OK : err;
}
