/* The text forms of streams and shard iterators. The functions are pure.
 *
 *   label     the stream's id, a Unix time in milliseconds, as 2024-11-18T14:36:44.149
 *   ARN       the table's ARN, "/stream/" and the label
 *   iterator  the ARN, "|1|" and a token of hex digits that only tercet-streams interprets */
#ifndef TC_ROUTER_API_STREAM_ARN_H
#define TC_ROUTER_API_STREAM_ARN_H

#include "schema/arn.h"

#define API_ITERATOR_SEPARATOR "|1|"

/* The slices point into the parsed text. */
struct api_stream_arn {
    struct tc_slice text, region, table;
    uint64_t id; /* 0 if the label is not a time, in which case no such stream exists */
};

void api_stream_label_write(struct tc_buf *out, uint64_t id);
/* These return false if the text has another form. */
bool api_stream_arn_read(struct tc_slice text, struct api_stream_arn *ret_arn);
bool api_iterator_read(struct tc_slice text, struct api_stream_arn *ret_arn,
                       struct tc_slice *ret_token);

#endif
