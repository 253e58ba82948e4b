/* Daemons copy and forward the messages that they receive, so whatever can be decoded must survive
 * being packed and decoded again. */
#include "base/assert.h"
#include "proto/bytes.h"
#include "proto/region.pb-c.h"
#include "proto/storage.pb-c.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const ProtobufCMessageDescriptor *const types[] = {
    &tercet__pb__group_request__descriptor,
    &tercet__pb__txn_request__descriptor,
    &tercet__pb__region_request__descriptor,
    &tercet__pb__table_descriptor__descriptor,
};

static void check_copy(const ProtobufCMessage *message) {
    struct tc_buf packed = {0}, again = {0};
    ProtobufCMessage *copy = proto_dup(message);
    proto_append(&packed, message);
    proto_append(&again, copy);
    TC_ASSERT(tc_slice_eq(tc_buf_slice(&packed), tc_buf_slice(&again)));
    protobuf_c_message_free_unpacked(copy, NULL);
    tc_buf_deinit(&packed);
    tc_buf_deinit(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    for (size_t i = 0; i < sizeof types / sizeof(const ProtobufCMessageDescriptor *); i++) {
        ProtobufCMessage *message = proto_unpack(types[i], NULL, size, data);
        if (message)
            check_copy(message);
        protobuf_c_message_free_unpacked(message, NULL);
    }
    return 0;
}
