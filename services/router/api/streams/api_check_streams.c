/* Validation rules of DynamoDB Streams and of Kinesis destinations. The executor parses stream ARNs
 * and iterators. */
#include "base/bytes.h"
#include "router/api/decode/api_decode.h"
#include "router/api/streams/api_types_streams.h"

static bool check_shard_id(struct api_decoder *d, struct tc_slice id) {
    return tc_slice_has_only(id, ' ', '~') || api_invalid(d, "Invalid ShardId");
}

bool api_check_describe_stream(struct api_decoder *d, const void *input) {
    const struct api_describe_stream *in = input;
    if (in->filter && (in->filter->type == 0 || in->filter->shard_id.data == NULL))
        return api_invalid(d, "A ShardFilter must have both a Type and a ShardId");
    return check_shard_id(d, in->start_shard_id) &&
           (in->filter == NULL || check_shard_id(d, in->filter->shard_id));
}

bool api_check_get_iterator(struct api_decoder *d, const void *input) {
    const struct api_get_iterator *in = input;
    bool by_sequence =
        in->type == API_ITERATOR_AT_SEQUENCE || in->type == API_ITERATOR_AFTER_SEQUENCE;
    if (by_sequence != (in->sequence.data != NULL))
        return api_invalid(d, "A SequenceNumber must be specified with AT_SEQUENCE_NUMBER and "
                              "AFTER_SEQUENCE_NUMBER, and with no other ShardIteratorType");
    if ((in->type == API_ITERATOR_AT_TIMESTAMP) != (in->timestamp.data != NULL))
        return api_invalid(d, "A Timestamp must be specified with AT_TIMESTAMP, and with no other "
                              "ShardIteratorType");
    if (in->sequence.data && !tc_slice_has_only(in->sequence, '0', '9'))
        return api_invalid(d, "Invalid SequenceNumber: it must be a decimal number");
    return check_shard_id(d, in->shard_id);
}

bool api_check_disable_kinesis(struct api_decoder *d, const void *input) {
    const struct api_kinesis *in = input;
    return in->configuration == NULL || in->configuration->precision == 0 ||
           api_invalid(d, "EnableKinesisStreamingConfiguration cannot be specified when a "
                          "destination is disabled");
}

bool api_check_update_kinesis(struct api_decoder *d, const void *input) {
    const struct api_kinesis *in = input;
    return (in->configuration != NULL && in->configuration->precision != 0) ||
           api_invalid(d, "Streaming destination cannot be updated with given parameters: "
                          "UpdateKinesisStreamingConfiguration cannot be null or contain only "
                          "null values");
}
