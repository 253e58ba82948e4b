/* Responses of DynamoDB Streams and of the Kinesis destination operations, with the conventions of
 * api_write.h. An empty slice omits its member. */
#ifndef TC_ROUTER_API_WRITE_STREAMS_H
#define TC_ROUTER_API_WRITE_STREAMS_H

#include "router/api/api_write.h"
#include "router/api/streams/api_stream_arn.h"
#include "router/api/streams/api_types_streams.h"

/* ListStreams. `last` is NULL on the final page. The ARNs need no `text`. */
void api_write_streams_begin(struct tc_buf *out);
void api_write_streams_each(struct tc_buf *out, const struct api_stream_arn *stream);
void api_write_streams_end(struct tc_buf *out, const struct api_stream_arn *last);

/* DescribeStream. Only the keys and stream_view of `table` are used. */
struct api_shard {
    struct tc_slice id, parent_id, first_sequence, last_sequence;
};
void api_write_stream_begin(struct tc_buf *out, const struct api_stream_arn *stream,
                            const char *status, const struct api_table_description *table);
void api_write_shard(struct tc_buf *out, const struct api_shard *shard);
void api_write_stream_end(struct tc_buf *out, struct tc_slice last_shard_id);

/* GetShardIterator */
void api_write_iterator(struct tc_buf *out, const struct api_stream_arn *stream,
                        struct tc_slice token);

/* GetRecords */
struct api_stream_record {
    struct tc_slice event_id, sequence, region;
    const char *event_name, *view;
    uint64_t time_us;
    bool shows_microseconds;
    bool expired; /* TTL deleted the item */
    struct tc_slice keys, new_image, old_image;
};
void api_write_records_begin(struct tc_buf *out);
void api_write_record(struct tc_buf *out, const struct api_stream_record *r);
void api_write_records_end(struct tc_buf *out, const struct api_stream_arn *stream,
                           struct tc_slice next_token);

struct api_kinesis_destination {
    struct tc_slice arn;
    const char *status;
    bool microseconds;
};
/* The response to a change. `configuration` names the member that holds the precision. */
void api_write_kinesis_change(struct tc_buf *out, struct tc_slice table_name,
                              const struct api_kinesis_destination *k, const char *configuration);
/* DescribeKinesisStreamingDestination */
void api_write_kinesis_begin(struct tc_buf *out, struct tc_slice table_name);
void api_write_kinesis_each(struct tc_buf *out, const struct api_kinesis_destination *k);
void api_write_kinesis_end(struct tc_buf *out);

#endif
