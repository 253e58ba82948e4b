/* Helpers for protobuf-c: converting between bytes fields and slices, and packing, decoding and
 * copying messages.
 *
 * The conversions do not copy the bytes. Packing and copying allocate on the heap. The message
 * types are generated in proto/NAME.pb-c.h. The functions have no shared state.
 */
#ifndef TC_PROTO_BYTES_H
#define TC_PROTO_BYTES_H

#include "base/buf.h"

#include <protobuf-c/protobuf-c.h>

static inline struct tc_slice proto_slice(ProtobufCBinaryData b) {
    return tc_slice(b.data, b.len);
}

/* Convert a slice to a bytes field that points into `s`. If the result is stored in a message, do
 * not free that message with a function that also frees the fields. */
static inline ProtobufCBinaryData proto_bytes(struct tc_slice s) {
    return (ProtobufCBinaryData){.len = s.len, .data = (uint8_t *)(uintptr_t)s.data};
}

/* Append the packed message. */
void proto_append(struct tc_buf *out, const ProtobufCMessage *message);

/* Decode a message, or return NULL if it is malformed. A decoded message can always be packed and
 * decoded again. The generated TYPE__unpack functions call this one. */
ProtobufCMessage *proto_unpack(const ProtobufCMessageDescriptor *type,
                               ProtobufCAllocator *allocator, size_t len, const uint8_t *data);

/* A copy to be freed with protobuf_c_message_free_unpacked. */
ProtobufCMessage *proto_dup(const ProtobufCMessage *message);

#endif
