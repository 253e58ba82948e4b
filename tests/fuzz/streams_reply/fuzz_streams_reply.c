/* Parses the input as a shard iterator, and as each reply of tercet-streams. An iterator must be
 * equal to its parts, and a reply that the router accepts must result in valid JSON. */
#include "base/assert.h"
#include "core/json/json.h"
#include "proto/bytes.h"
#include "router/exec/streams/exec_streams_reply.h"

static void check_iterator(struct tc_slice text) {
    struct api_stream_arn arn;
    struct tc_slice token;
    if (!api_iterator_read(text, &arn, &token))
        return;
    struct tc_buf end = {0};
    tc_buf_printf(&end, ":table/%.*s/stream/", TC_SLICE_ARGS(arn.table));
    api_stream_label_write(&end, arn.id);
    tc_buf_append_str(&end, API_ITERATOR_SEPARATOR);
    tc_buf_append_slice(&end, token);
    TC_ASSERT(end.len < text.len);
    TC_ASSERT(tc_slice_eq(tc_slice_from(text, text.len - end.len), tc_buf_slice(&end)));
    tc_buf_deinit(&end);
}

static bool write_reply(struct tc_buf *out, const ProtobufCMessageDescriptor *type,
                        const void *reply) {
    const struct api_stream_arn arn = {TC_SLICE_LIT("arn"), TC_SLICE_LIT("us-east-1"),
                                       TC_SLICE_LIT("tab"), 1};
    if (type == &tercet__pb__list_streams_reply__descriptor)
        return exec__write_streams(out, arn.region, reply);
    if (type == &tercet__pb__describe_stream_reply__descriptor)
        return exec__write_stream(out, &arn, reply);
    if (type == &tercet__pb__get_iterator_reply__descriptor)
        return exec__write_iterator(out, &arn, reply);
    return exec__write_records(out, &arn, reply);
}

static void check_reply(const ProtobufCMessageDescriptor *type, struct tc_slice bytes) {
    ProtobufCMessage *reply = proto_unpack(type, NULL, bytes.len, bytes.data);
    if (reply == NULL)
        return;
    struct tc_buf out = {0};
    struct tc_arena arena = {0};
    if (write_reply(&out, type, reply)) {
        struct json_reader reader = json_reader(tc_buf_slice(&out), &arena, JSON_DEPTH_MAX);
        bool valid = json_skip(&reader) == TC_OK && json_end(&reader) == TC_OK;
        TC_ASSERT(valid);
    }
    tc_arena_deinit(&arena);
    tc_buf_deinit(&out);
    protobuf_c_message_free_unpacked(reply, NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len) {
    struct tc_slice input = tc_slice(data, len);
    check_iterator(input);
    check_reply(&tercet__pb__list_streams_reply__descriptor, input);
    check_reply(&tercet__pb__describe_stream_reply__descriptor, input);
    check_reply(&tercet__pb__get_iterator_reply__descriptor, input);
    check_reply(&tercet__pb__get_records_reply__descriptor, input);
    return 0;
}
