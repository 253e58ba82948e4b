/* Converts the replies of tercet-streams to response bodies. The functions are pure, and do not
 * look at a reply's `fault`. They return false if the reply is invalid, and may then have appended
 * a part of the body. */
#ifndef TC_ROUTER_EXEC_STREAMS_REPLY_H
#define TC_ROUTER_EXEC_STREAMS_REPLY_H

#include "proto/stream.pb-c.h"
#include "router/api/streams/api_write_streams.h"

bool exec__write_streams(struct tc_buf *out, struct tc_slice region,
                         const Tercet__Pb__ListStreamsReply *reply);
bool exec__write_stream(struct tc_buf *out, const struct api_stream_arn *stream,
                        const Tercet__Pb__DescribeStreamReply *reply);
bool exec__write_iterator(struct tc_buf *out, const struct api_stream_arn *stream,
                          const Tercet__Pb__GetIteratorReply *reply);
bool exec__write_records(struct tc_buf *out, const struct api_stream_arn *stream,
                         const Tercet__Pb__GetRecordsReply *reply);

#endif
