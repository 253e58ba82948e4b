/* Blocking unary calls with protobuf messages, over a transport that the caller supplies. */
#ifndef TC_PROTO_CALL_H
#define TC_PROTO_CALL_H

#include "base/err.h"
#include "proto/bytes.h"
#include "proto/methods.h"
#include "proto/scrubber.pb-c.h"
#include "proto/storage.pb-c.h"
#include "proto/stream.pb-c.h"

struct proto_target {
    /* Make the call and append the response to ret_reply. */
    tc_err (*call)(void *user, const char *addr, const char *method, struct tc_slice request,
                   uint32_t deadline_ms, struct tc_buf *ret_reply);
    void *user;
    const char *addr; /* if NULL, calls fail with TC_EUNAVAILABLE */
    uint32_t deadline_ms;
};

/* Send `request`, or an empty message if it is NULL, and append the packed response to ret_reply
 * unless that is NULL. Returns the transport's error. */
TC_MUST_USE tc_err proto_call(struct proto_target to, const char *method,
                              const ProtobufCMessage *request, struct tc_buf *ret_reply);

/* Each row defines proto_call_NAME, which also decodes the reply. The caller frees it. A successful
 * call whose reply is malformed returns TC_ECORRUPT. After an error the reply is NULL, unless the
 * method's errors have replies too. */
#define PROTO_METHOD(name, Type, path, errors_have_replies)                                        \
    TC_MUST_USE static inline tc_err proto_call_##name(struct proto_target to,                     \
                                                       const Tercet__Pb__##Type##Request *request, \
                                                       Tercet__Pb__##Type##Reply **ret_reply) {    \
        struct tc_buf packed = {0};                                                                \
        const tc_err err = proto_call(to, path, (const ProtobufCMessage *)request, &packed);       \
        *ret_reply = NULL;                                                                         \
        if (err == TC_OK || (errors_have_replies))                                                 \
            *ret_reply = tercet__pb__##name##_reply__unpack(NULL, packed.len, packed.data);        \
        tc_buf_deinit(&packed);                                                                    \
        return err == TC_OK && *ret_reply == NULL ? TC_ECORRUPT : err;                             \
    }

PROTO_METHOD(fill, Fill, RPC_STORAGE_FILL, false)
PROTO_METHOD(node_info, NodeInfo, RPC_STORAGE_NODE_INFO, false)
PROTO_METHOD(read_log, ReadLog, RPC_STORAGE_READ_LOG, true)
PROTO_METHOD(recover, Recover, RPC_STORAGE_RECOVER, false)
PROTO_METHOD(replica_alive, ReplicaAlive, RPC_STORAGE_REPLICA_ALIVE, false)
PROTO_METHOD(scrub_bucket, ScrubBucket, RPC_STORAGE_SCRUB_BUCKET, false)
PROTO_METHOD(scrub_index, ScrubIndex, RPC_STORAGE_SCRUB_INDEX, false)
PROTO_METHOD(scrub_mark, ScrubMark, RPC_STORAGE_SCRUB_MARK, false)
PROTO_METHOD(scrub_pages, ScrubPages, RPC_STORAGE_SCRUB_PAGES, true)
PROTO_METHOD(scrub_progress, ScrubProgress, RPC_SCRUBBER_PROGRESS, false)
PROTO_METHOD(scrub_rows, ScrubRows, RPC_STORAGE_SCRUB_ROWS, false)
PROTO_METHOD(scrub_vector, ScrubVector, RPC_STORAGE_SCRUB_VECTOR, false)

#endif
