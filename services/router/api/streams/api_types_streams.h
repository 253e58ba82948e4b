/* Decoded requests of DynamoDB Streams and of the Kinesis destination operations, with the
 * conventions of api_types.h. */
#ifndef TC_ROUTER_API_TYPES_STREAMS_H
#define TC_ROUTER_API_TYPES_STREAMS_H

#include "router/api/api_types.h"

enum {
    API_STREAMS_PAGE_MAX = 100, /* streams or shards in one response */
    API_STREAM_RECORDS_MAX = 1000,
};

struct api_list_streams {
    struct tc_slice table_name;
    struct api_integer limit;
    struct tc_slice start_arn;
};

struct api_shard_filter {
    unsigned type; /* CHILD_SHARDS is the only one */
    struct tc_slice shard_id;
};
struct api_describe_stream {
    struct tc_slice arn;
    struct api_integer limit;
    struct tc_slice start_shard_id;
    struct api_shard_filter *filter;
};

enum api_iterator_type {
    API_ITERATOR_TRIM_HORIZON = 1,
    API_ITERATOR_LATEST,
    API_ITERATOR_AT_SEQUENCE,
    API_ITERATOR_AFTER_SEQUENCE,
    API_ITERATOR_AT_TIMESTAMP,
};
struct api_get_iterator {
    struct tc_slice arn;
    struct tc_slice shard_id;
    unsigned type; /* enum api_iterator_type */
    struct tc_slice sequence;
    struct tc_slice timestamp; /* Unix seconds, as a JSON number */
};

struct api_get_records {
    struct tc_slice iterator;
    struct api_integer limit;
};

enum api_precision {
    API_PRECISION_MILLISECOND = 1,
    API_PRECISION_MICROSECOND,
};
struct api_kinesis_configuration {
    unsigned precision; /* enum api_precision */
};
/* Enable-, Disable- and UpdateKinesisStreamingDestination */
struct api_kinesis {
    struct tc_slice table_name;
    struct tc_slice arn;
    struct api_kinesis_configuration *configuration;
};

#endif
