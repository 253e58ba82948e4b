/* In place of tercet-streams: a daemon that has no records, and reports a fault that depends on the
 * request. tests/fuzz/streams_reply covers the other replies. */
#include "base/hash.h"
#include "cluster/streams/streams_client.h"
#include "proto/stream.pb-c.h"

void __wrap_streams_client_call(struct streams_client *client, const struct streams_call *call) {
    const ProtobufCMessageDescriptor *type = call->request->descriptor;
    /* The fault is field 1 of every reply that has one. */
    Tercet__Pb__GetRecordsReply reply = TERCET__PB__GET_RECORDS_REPLY__INIT;
    struct tc_buf bytes = {0};
    (void)client;
    proto_append(&bytes, call->request);
    uint64_t choice = tc_hash64(tc_buf_slice(&bytes), 0);
    if (type == &tercet__pb__get_records_request__descriptor)
        reply.fault = choice % (TERCET__PB__STREAM_FAULT__FAULT_SEQUENCE_INVALID + 1);
    else if (type == &tercet__pb__describe_stream_request__descriptor ||
             type == &tercet__pb__get_iterator_request__descriptor)
        reply.fault = 1 + choice % TERCET__PB__STREAM_FAULT__FAULT_TRIMMED;
    tc_buf_clear(&bytes);
    proto_append(&bytes, &reply.base);
    if (call->done)
        call->done(call->user, TC_OK, tc_buf_slice(&bytes));
    tc_buf_deinit(&bytes);
}
