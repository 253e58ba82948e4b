#include "router/api/streams/api_write_streams.h"

#include "router/api/api_write_private.h"

#include <inttypes.h>

static void begin_element(struct tc_buf *out) {
    api__comma(out);
    tc_buf_append_u8(out, '{');
}

static void begin_member(struct tc_buf *out, const char *name, uint8_t bracket) {
    api__member(out, name);
    tc_buf_append_u8(out, bracket);
}

static void member_if_set(struct tc_buf *out, const char *name, struct tc_slice value) {
    if (value.len > 0)
        api__member_string(out, name, value);
}

static void member_label(struct tc_buf *out, const char *name, uint64_t id) {
    begin_member(out, name, '"');
    api_stream_label_write(out, id);
    tc_buf_append_u8(out, '"');
}

static void member_stream_arn(struct tc_buf *out, const char *name,
                              const struct api_stream_arn *s) {
    struct tc_buf label = {0};
    api_stream_label_write(&label, s->id);
    api__member_arn(out, name,
                    (struct api_arn){s->region, s->table, "stream", tc_buf_slice(&label)});
    tc_buf_deinit(&label);
}

/* ---- table descriptions */

void api__member_stream_specification(struct tc_buf *out, const char *name,
                                      const struct api_table_description *t) {
    if (t->stream_view == NULL)
        return;
    begin_member(out, name, '{');
    api__member(out, "StreamEnabled");
    json_put_bool(out, true);
    api__member_string(out, "StreamViewType", tc_slice_str(t->stream_view));
    tc_buf_append_u8(out, '}');
}

void api__member_latest_stream(struct tc_buf *out, const struct api_table_description *t) {
    const struct api_stream_arn stream = {
        .region = t->region, .table = t->name, .id = t->stream_id};
    if (stream.id == 0)
        return;
    member_label(out, "LatestStreamLabel", stream.id);
    member_stream_arn(out, "LatestStreamArn", &stream);
}

/* ---- ListStreams */

void api_write_streams_begin(struct tc_buf *out) {
    tc_buf_append_str(out, "{\"Streams\":[");
}

void api_write_streams_each(struct tc_buf *out, const struct api_stream_arn *stream) {
    begin_element(out);
    member_stream_arn(out, "StreamArn", stream);
    member_label(out, "StreamLabel", stream->id);
    api__member_string(out, "TableName", stream->table);
    tc_buf_append_u8(out, '}');
}

void api_write_streams_end(struct tc_buf *out, const struct api_stream_arn *last) {
    tc_buf_append_u8(out, ']');
    if (last)
        member_stream_arn(out, "LastEvaluatedStreamArn", last);
    tc_buf_append_u8(out, '}');
}

/* ---- DescribeStream */

void api_write_stream_begin(struct tc_buf *out, const struct api_stream_arn *stream,
                            const char *status, const struct api_table_description *table) {
    tc_buf_append_str(out, "{\"StreamDescription\":{");
    api__member_string(out, "StreamArn", stream->text);
    member_label(out, "StreamLabel", stream->id);
    api__member_string(out, "StreamStatus", tc_slice_str(status));
    api__member_string(out, "StreamViewType", tc_slice_str(table->stream_view));
    api__member_time(out, "CreationRequestDateTime", stream->id);
    api__member_string(out, "TableName", stream->table);
    api__member_keys(out, table);
    begin_member(out, "Shards", '[');
}

void api_write_shard(struct tc_buf *out, const struct api_shard *shard) {
    begin_element(out);
    api__member_string(out, "ShardId", shard->id);
    member_if_set(out, "ParentShardId", shard->parent_id);
    begin_member(out, "SequenceNumberRange", '{');
    api__member_string(out, "StartingSequenceNumber", shard->first_sequence);
    member_if_set(out, "EndingSequenceNumber", shard->last_sequence);
    tc_buf_append_str(out, "}}");
}

void api_write_stream_end(struct tc_buf *out, struct tc_slice last_shard_id) {
    tc_buf_append_u8(out, ']');
    member_if_set(out, "LastEvaluatedShardId", last_shard_id);
    tc_buf_append_str(out, "}}");
}

/* ---- GetShardIterator and GetRecords */

static void member_iterator(struct tc_buf *out, const char *name,
                            const struct api_stream_arn *stream, struct tc_slice token) {
    struct tc_buf text = {0};
    tc_buf_append_slice(&text, stream->text);
    tc_buf_append_str(&text, API_ITERATOR_SEPARATOR);
    tc_buf_append_slice(&text, token);
    api__member_string(out, name, tc_buf_slice(&text));
    tc_buf_deinit(&text);
}

void api_write_iterator(struct tc_buf *out, const struct api_stream_arn *stream,
                        struct tc_slice token) {
    tc_buf_append_u8(out, '{');
    member_iterator(out, "ShardIterator", stream, token);
    tc_buf_append_u8(out, '}');
}

void api_write_records_begin(struct tc_buf *out) {
    tc_buf_append_str(out, "{\"Records\":[");
}

/* Returns the item's share of SizeBytes. */
static uint64_t member_image(struct tc_buf *out, const char *name, struct tc_slice item) {
    if (item.len == 0)
        return 0;
    api__member_item(out, name, item);
    return item_size_bytes(item);
}

void api_write_record(struct tc_buf *out, const struct api_stream_record *r) {
    begin_element(out);
    api__member_string(out, "eventID", r->event_id);
    api__member_string(out, "eventName", tc_slice_str(r->event_name));
    tc_buf_append_str(out, ",\"eventVersion\":\"1.1\",\"eventSource\":\"aws:dynamodb\"");
    api__member_string(out, "awsRegion", r->region);
    begin_member(out, "dynamodb", '{');
    api__member_u64(out, "ApproximateCreationDateTime", r->time_us / 1000000);
    if (r->shows_microseconds)
        tc_buf_printf(out, ".%06" PRIu64, r->time_us % 1000000);
    uint64_t bytes = member_image(out, "Keys", r->keys);
    bytes += member_image(out, "NewImage", r->new_image);
    bytes += member_image(out, "OldImage", r->old_image);
    api__member_string(out, "SequenceNumber", r->sequence);
    api__member_u64(out, "SizeBytes", bytes);
    api__member_string(out, "StreamViewType", tc_slice_str(r->view));
    tc_buf_append_u8(out, '}');
    if (r->expired)
        tc_buf_append_str(out, ",\"userIdentity\":{\"PrincipalId\":\"dynamodb.amazonaws.com\","
                               "\"Type\":\"Service\"}");
    tc_buf_append_u8(out, '}');
}

void api_write_records_end(struct tc_buf *out, const struct api_stream_arn *stream,
                           struct tc_slice next_token) {
    tc_buf_append_u8(out, ']');
    if (next_token.len > 0)
        member_iterator(out, "NextShardIterator", stream, next_token);
    tc_buf_append_u8(out, '}');
}

/* ---- Kinesis destinations */

static void member_precision(struct tc_buf *out, const struct api_kinesis_destination *k) {
    api__member_string(out, "ApproximateCreationDateTimePrecision",
                       tc_slice_str(k->microseconds ? "MICROSECOND" : "MILLISECOND"));
}

void api_write_kinesis_change(struct tc_buf *out, struct tc_slice table_name,
                              const struct api_kinesis_destination *k, const char *configuration) {
    tc_buf_append_u8(out, '{');
    api__member_string(out, "TableName", table_name);
    api__member_string(out, "StreamArn", k->arn);
    api__member_string(out, "DestinationStatus", tc_slice_str(k->status));
    begin_member(out, configuration, '{');
    member_precision(out, k);
    tc_buf_append_str(out, "}}");
}

void api_write_kinesis_begin(struct tc_buf *out, struct tc_slice table_name) {
    tc_buf_append_u8(out, '{');
    api__member_string(out, "TableName", table_name);
    begin_member(out, "KinesisDataStreamDestinations", '[');
}

void api_write_kinesis_each(struct tc_buf *out, const struct api_kinesis_destination *k) {
    begin_element(out);
    api__member_string(out, "StreamArn", k->arn);
    api__member_string(out, "DestinationStatus", tc_slice_str(k->status));
    member_precision(out, k);
    tc_buf_append_u8(out, '}');
}

void api_write_kinesis_end(struct tc_buf *out) {
    tc_buf_append_str(out, "]}");
}
