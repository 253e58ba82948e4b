#include "router/api/streams/api_write_streams.h"

#include "router/api/api_write_private.h"

#include <inttypes.h>

static void member_label(struct tc_buf *out, const char *name, uint64_t id) {
    json_add_key(out, name);
    tc_buf_append_u8(out, '"');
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
    json_add_object(out, name);
    json_add_bool(out, "StreamEnabled", true);
    json_add_text(out, "StreamViewType", t->stream_view);
    json_close(out, "}");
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
    json_add_object(out, NULL);
    member_stream_arn(out, "StreamArn", stream);
    member_label(out, "StreamLabel", stream->id);
    json_add_string(out, "TableName", stream->table);
    json_close(out, "}");
}

void api_write_streams_end(struct tc_buf *out, const struct api_stream_arn *last) {
    json_close(out, "]");
    if (last)
        member_stream_arn(out, "LastEvaluatedStreamArn", last);
    json_close(out, "}");
}

/* ---- DescribeStream */

void api_write_stream_begin(struct tc_buf *out, const struct api_stream_arn *stream,
                            const char *status, const struct api_table_description *table) {
    tc_buf_append_str(out, "{\"StreamDescription\":{");
    json_add_string(out, "StreamArn", stream->text);
    member_label(out, "StreamLabel", stream->id);
    json_add_text(out, "StreamStatus", status);
    json_add_text(out, "StreamViewType", table->stream_view);
    json_add_milli(out, "CreationRequestDateTime", stream->id);
    json_add_string(out, "TableName", stream->table);
    api__member_keys(out, table);
    json_add_array(out, "Shards");
}

void api_write_shard(struct tc_buf *out, const struct api_shard *shard) {
    json_add_object(out, NULL);
    json_add_string(out, "ShardId", shard->id);
    json_add_nonempty(out, "ParentShardId", shard->parent_id);
    json_add_object(out, "SequenceNumberRange");
    json_add_string(out, "StartingSequenceNumber", shard->first_sequence);
    json_add_nonempty(out, "EndingSequenceNumber", shard->last_sequence);
    json_close(out, "}}");
}

void api_write_stream_end(struct tc_buf *out, struct tc_slice last_shard_id) {
    json_close(out, "]");
    json_add_nonempty(out, "LastEvaluatedShardId", last_shard_id);
    json_close(out, "}}");
}

/* ---- GetShardIterator and GetRecords */

static void member_iterator(struct tc_buf *out, const char *name,
                            const struct api_stream_arn *stream, struct tc_slice token) {
    struct tc_buf text = {0};
    tc_buf_append_slice(&text, stream->text);
    tc_buf_append_str(&text, API_ITERATOR_SEPARATOR);
    tc_buf_append_slice(&text, token);
    json_add_string(out, name, tc_buf_slice(&text));
    tc_buf_deinit(&text);
}

void api_write_iterator(struct tc_buf *out, const struct api_stream_arn *stream,
                        struct tc_slice token) {
    json_begin(out);
    member_iterator(out, "ShardIterator", stream, token);
    json_close(out, "}");
}

void api_write_records_begin(struct tc_buf *out) {
    tc_buf_append_str(out, "{\"Records\":[");
}

/* Returns the item's share of SizeBytes. */
static uint64_t member_image(struct tc_buf *out, const char *name, struct tc_slice item) {
    if (item.len == 0)
        return 0;
    json_add_item(out, name, item);
    return item_size_bytes(item);
}

void api_write_record(struct tc_buf *out, const struct api_stream_record *r) {
    json_add_object(out, NULL);
    json_add_string(out, "eventID", r->event_id);
    json_add_text(out, "eventName", r->event_name);
    tc_buf_append_str(out, ",\"eventVersion\":\"1.1\",\"eventSource\":\"aws:dynamodb\"");
    json_add_string(out, "awsRegion", r->region);
    json_add_object(out, "dynamodb");
    json_add_u64(out, "ApproximateCreationDateTime", r->time_us / 1000000);
    if (r->shows_microseconds)
        tc_buf_printf(out, ".%06" PRIu64, r->time_us % 1000000);
    uint64_t bytes = member_image(out, "Keys", r->keys);
    bytes += member_image(out, "NewImage", r->new_image);
    bytes += member_image(out, "OldImage", r->old_image);
    json_add_string(out, "SequenceNumber", r->sequence);
    json_add_u64(out, "SizeBytes", bytes);
    json_add_text(out, "StreamViewType", r->view);
    json_close(out, "}");
    if (r->expired)
        tc_buf_append_str(out, ",\"userIdentity\":{\"PrincipalId\":\"dynamodb.amazonaws.com\","
                               "\"Type\":\"Service\"}");
    json_close(out, "}");
}

void api_write_records_end(struct tc_buf *out, const struct api_stream_arn *stream,
                           struct tc_slice next_token) {
    json_close(out, "]");
    if (next_token.len > 0)
        member_iterator(out, "NextShardIterator", stream, next_token);
    json_close(out, "}");
}

/* ---- Kinesis destinations */

static void member_precision(struct tc_buf *out, const struct api_kinesis_destination *k) {
    json_add_text(out, "ApproximateCreationDateTimePrecision",
                  k->microseconds ? "MICROSECOND" : "MILLISECOND");
}

void api_write_kinesis_change(struct tc_buf *out, struct tc_slice table_name,
                              const struct api_kinesis_destination *k, const char *configuration) {
    json_begin(out);
    json_add_string(out, "TableName", table_name);
    json_add_string(out, "StreamArn", k->arn);
    json_add_text(out, "DestinationStatus", k->status);
    json_add_object(out, configuration);
    member_precision(out, k);
    json_close(out, "}}");
}

void api_write_kinesis_begin(struct tc_buf *out, struct tc_slice table_name) {
    json_begin(out);
    json_add_string(out, "TableName", table_name);
    json_add_array(out, "KinesisDataStreamDestinations");
}

void api_write_kinesis_each(struct tc_buf *out, const struct api_kinesis_destination *k) {
    json_add_object(out, NULL);
    json_add_string(out, "StreamArn", k->arn);
    json_add_text(out, "DestinationStatus", k->status);
    member_precision(out, k);
    json_close(out, "}");
}

void api_write_kinesis_end(struct tc_buf *out) {
    json_close(out, "]}");
}
