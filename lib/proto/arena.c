#include "proto/arena.h"

#include "base/assert.h"

static void *allocate(void *arena, size_t size) {
    void *memory = tc_arena_alloc(arena, size ? size : 1);
    TC_ASSERT(memory != NULL);
    return memory;
}

static void keep(void *arena, void *memory) {
    (void)arena;
    (void)memory;
}

void *proto_arena_new(struct tc_arena *arena, const ProtobufCMessageDescriptor *type) {
    void *message = allocate(arena, type->sizeof_message);
    protobuf_c_message_init(type, message);
    return message;
}

void *proto_arena_unpack(struct tc_arena *arena, const ProtobufCMessageDescriptor *type,
                         struct tc_slice bytes) {
    ProtobufCAllocator allocator = {.alloc = allocate, .free = keep, .allocator_data = arena};
    return proto_unpack(type, &allocator, bytes.len, bytes.data);
}

struct tc_slice proto_arena_pack(struct tc_arena *arena, const ProtobufCMessage *message) {
    uint8_t *bytes = allocate(arena, protobuf_c_message_get_packed_size(message));
    return tc_slice(bytes, protobuf_c_message_pack(message, bytes));
}

void *proto_arena_copy(struct tc_arena *arena, const ProtobufCMessage *message) {
    struct tc_buf packed = {0};
    proto_append(&packed, message);
    void *copy = proto_arena_unpack(arena, message->descriptor, tc_buf_slice(&packed));
    tc_buf_deinit(&packed);
    TC_ASSERT(copy != NULL);
    return copy;
}

char *proto_arena_text(struct tc_arena *arena, struct tc_slice text) {
    char *copy = proto_arena_grow(arena, text.data, text.len, 1);
    copy[text.len] = 0;
    return copy;
}

void *proto_arena_grow(struct tc_arena *arena, const void *array, size_t count, size_t size) {
    void *grown = allocate(arena, (count + 1) * size);
    if (count > 0)
        memcpy(grown, array, count * size);
    return grown;
}
