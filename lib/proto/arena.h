/* Protobuf messages whose memory belongs to an arena without a limit. Their fields may be changed
 * and shared freely, because nothing is freed before the arena is. */
#ifndef TC_PROTO_ARENA_H
#define TC_PROTO_ARENA_H

#include "base/arena.h"
#include "proto/bytes.h"

/* Return a message with default values. */
void *proto_arena_new(struct tc_arena *arena, const ProtobufCMessageDescriptor *type);
/* Return NULL if the bytes are invalid. */
void *proto_arena_unpack(struct tc_arena *arena, const ProtobufCMessageDescriptor *type,
                         struct tc_slice bytes);
struct tc_slice proto_arena_pack(struct tc_arena *arena, const ProtobufCMessage *message);
/* Return a deep copy. */
void *proto_arena_copy(struct tc_arena *arena, const ProtobufCMessage *message);
/* Return a copy of `text` with a terminating NUL. */
char *proto_arena_text(struct tc_arena *arena, struct tc_slice text);
/* Return a copy of a repeated field's array that has room for one more element. */
void *proto_arena_grow(struct tc_arena *arena, const void *array, size_t count, size_t size);

#endif
