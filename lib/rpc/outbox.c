#include "rpc/rpc_private.h"

#include "base/alloc.h"

#include <grpc/byte_buffer.h>
#include <grpc/slice.h>

/* Frames are added to a message until it reaches CHUNK_BYTES_MAX; a larger frame gets its own
 * message. The limit is small enough that heartbeats and other frames never wait long behind a
 * message. */
enum {
    CHUNK_BYTES_MAX = 256 << 10,
    CHUNK_BYTES_MIN = 512,
    MOVED_BYTES_MIN =
        64 << 10, /* a moved payload ends its message, which costs more than a small copy */
};

static struct rpc__chunk *chunk_new(struct rpc__outbox *o, size_t need_bytes) {
    struct rpc__chunk *c = tc_calloc(1, sizeof *c);
    size_t reserve = o->hint_bytes > need_bytes ? o->hint_bytes : need_bytes;
    if (reserve >= MOVED_BYTES_MIN && reserve < CHUNK_BYTES_MAX)
        reserve = CHUNK_BYTES_MAX; /* growing would copy the large frames again */
    tc_buf_reserve(&c->bytes, reserve < CHUNK_BYTES_MIN ? CHUNK_BYTES_MIN : reserve);
    c->seq = ++o->next_seq;
    if (o->tail)
        o->tail->next = c;
    else
        o->head = c;
    o->tail = c;
    return c;
}

uint64_t rpc__outbox_push(struct rpc__outbox *o, const struct rpc_frame *head,
                          const struct rpc__payload *p, uint64_t release_bytes) {
    const size_t head_bytes = RPC__FRAME_HEAD_BYTES_MAX + 16;
    const bool moves = p->movable && p->len >= MOVED_BYTES_MIN;
    struct rpc__chunk *c = o->tail;
    if (c == NULL || c->moved.len > 0 || c->bytes.len + head_bytes + p->len > CHUNK_BYTES_MAX)
        c = chunk_new(o, head_bytes + (moves ? 0 : p->len));
    size_t before = c->bytes.len;
    if (moves) {
        rpc__batch_append_head(&c->bytes, head, p->len);
        c->moved = *p->movable;
        *p->movable = (struct tc_buf){0};
    } else {
        rpc__batch_append(&c->bytes, head, p);
    }
    c->frames++;
    c->release_bytes += release_bytes;
    o->bytes += rpc__chunk_bytes(c) - before;
    return c->seq;
}

struct rpc__chunk *rpc__outbox_pop(struct rpc__outbox *o) {
    struct rpc__chunk *c = o->head;
    if (c == NULL)
        return NULL;
    o->head = c->next;
    if (o->head == NULL)
        o->tail = NULL;
    TC_ASSERT(o->bytes >= rpc__chunk_bytes(c));
    o->bytes -= rpc__chunk_bytes(c);
    o->hint_bytes = c->bytes.len < CHUNK_BYTES_MAX ? c->bytes.len : CHUNK_BYTES_MAX;
    c->next = NULL;
    return c;
}

uint64_t rpc__outbox_clear(struct rpc__outbox *o) {
    uint64_t release_bytes = 0;
    for (struct rpc__chunk *c = rpc__outbox_pop(o); c; c = rpc__outbox_pop(o)) {
        release_bytes += c->release_bytes;
        rpc__chunk_free(c);
    }
    return release_bytes;
}

void rpc__chunk_free(struct rpc__chunk *c) {
    if (c == NULL)
        return;
    tc_buf_deinit(&c->bytes);
    tc_buf_deinit(&c->moved);
    free(c);
}

static grpc_slice slice_take(struct tc_buf *b) {
    grpc_slice slice = b->data ? grpc_slice_new(b->data, b->len, free) : grpc_empty_slice();
    *b = (struct tc_buf){0};
    return slice;
}

grpc_byte_buffer *rpc__chunk_take_buffer(struct rpc__chunk *c) {
    const size_t count = c->moved.len > 0 ? 2 : 1;
    grpc_slice slices[] = {slice_take(&c->bytes), slice_take(&c->moved)};
    grpc_byte_buffer *buffer = grpc_raw_byte_buffer_create(slices, count);
    for (size_t i = 0; i < count; i++)
        grpc_slice_unref(slices[i]);
    return buffer;
}
