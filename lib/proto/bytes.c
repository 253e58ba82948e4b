#include "proto/bytes.h"

#include "base/assert.h"

void proto_append(struct tc_buf *out, const ProtobufCMessage *message) {
    size_t len = protobuf_c_message_get_packed_size(message);
    size_t packed = protobuf_c_message_pack(message, tc_buf_extend(out, len));
    TC_ASSERT(packed == len);
}

struct children {
    const ProtobufCMessage *const *messages;
    size_t count;
};

static struct children children_of(const ProtobufCMessage *message,
                                   const ProtobufCFieldDescriptor *field) {
    const void *value = (const char *)message + field->offset;
    const void *quantifier = (const char *)message + field->quantifier_offset;
    if (field->label == PROTOBUF_C_LABEL_REPEATED)
        return (struct children){*(const ProtobufCMessage *const *const *)value,
                                 *(const size_t *)quantifier};
    if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) && *(const uint32_t *)quantifier != field->id)
        return (struct children){0};
    return (struct children){value, *(const ProtobufCMessage *const *)value != NULL};
}

/* The field number 0 is illegal, but protobuf-c rejects it only in a tag of one byte. It keeps a
 * longer tag as an unknown field, and packs that into one byte, which it then cannot decode. */
static bool has_field_zero(const ProtobufCMessage *message) {
    const ProtobufCMessageDescriptor *type = message->descriptor;
    for (unsigned i = 0; i < message->n_unknown_fields; i++)
        if (message->unknown_fields[i].tag == 0)
            return true;
    for (unsigned i = 0; i < type->n_fields; i++) {
        if (type->fields[i].type != PROTOBUF_C_TYPE_MESSAGE)
            continue;
        const struct children children = children_of(message, &type->fields[i]);
        for (size_t k = 0; k < children.count; k++)
            if (has_field_zero(children.messages[k]))
                return true;
    }
    return false;
}

ProtobufCMessage *proto_unpack(const ProtobufCMessageDescriptor *type,
                               ProtobufCAllocator *allocator, size_t len, const uint8_t *data) {
    ProtobufCMessage *message = protobuf_c_message_unpack(type, allocator, len, data);
    if (message == NULL || !has_field_zero(message))
        return message;
    protobuf_c_message_free_unpacked(message, allocator);
    return NULL;
}

ProtobufCMessage *proto_dup(const ProtobufCMessage *message) {
    struct tc_buf packed = {0};
    proto_append(&packed, message);
    ProtobufCMessage *copy = proto_unpack(message->descriptor, NULL, packed.len, packed.data);
    TC_ASSERT(copy != NULL);
    tc_buf_deinit(&packed);
    return copy;
}
