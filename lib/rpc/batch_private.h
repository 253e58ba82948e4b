/* Hand-written codec for tercet.pb.Batch (proto/common.proto), the envelope of every stream
 * message.
 *
 * A Batch is the concatenation of its frames, so a send can append directly to the next outgoing
 * message, and a received payload can remain a view into its message. Generated code would copy
 * every payload once more on each side. Tests compare both directions with the generated code. The
 * payloads themselves are packed and unpacked by generated code.
 *
 *   message   { 0x0a varint(frame length) frame }*
 *   frame     08 kind, 10 id, 18 reply, 20 zigzag(err), 28 deadline_ms, 32 varint length, payload
 *
 * As in proto3, zero values are omitted, and the decoder accepts any field order and unknown
 * fields. All functions are pure. The decoder validates all input and returns TC_ECORRUPT if it is
 * malformed.
 */
#ifndef TC_RPC_BATCH_PRIVATE_H
#define TC_RPC_BATCH_PRIVATE_H

#include "base/buf.h"
#include "rpc/frames.h"

#include <protobuf-c/protobuf-c.h>

enum {
    RPC__FRAME_HEAD_BYTES_MAX = 64, /* maximum size of a frame without its payload */
    RPC__BATCH_FRAMES_MAX = 1 << 20,
};

/* A payload: either bytes, or a protobuf message that is packed directly into the batch. */
struct rpc__payload {
    struct tc_slice bytes;
    const ProtobufCMessage *message;
    struct tc_buf *movable; /* holds `bytes`, and an outbox may take its memory; or NULL */
    size_t len;
};

struct rpc__payload rpc__payload_bytes(struct tc_slice bytes);
/* A NULL message is an empty payload. */
struct rpc__payload rpc__payload_message(const ProtobufCMessage *message);
void rpc__payload_write(const struct rpc__payload *p, uint8_t *to);

/* Append all of a frame that precedes its payload of `len` bytes. head->payload is ignored. */
void rpc__batch_append_head(struct tc_buf *message, const struct rpc_frame *head, size_t len);
/* Append a frame with payload p. head->payload is ignored. */
void rpc__batch_append(struct tc_buf *message, const struct rpc_frame *head,
                       const struct rpc__payload *p);
/* Count the frames. Also returns TC_ECORRUPT if there are more than RPC__BATCH_FRAMES_MAX. */
TC_MUST_USE tc_err rpc__batch_count(struct tc_slice message, size_t *ret_count);
/* Decode the frames; `count` comes from rpc__batch_count. The payloads are views into `message`. */
TC_MUST_USE tc_err rpc__batch_decode(struct tc_slice message, struct rpc_frame *frames,
                                     size_t count);

#endif
