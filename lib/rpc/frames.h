/* The frames of one received message, which are passed on as one batch.
 *
 * The receiver gets one reference with each batch. It can post the pointer to its mailbox as a
 * single entry, which costs one lock and one wake-up per batch.
 *
 * Memory: the batch has an atomic reference count. Frames and payloads are views that are valid
 * while a reference is held. A batch that a server received also holds a reference to its
 * connection, so that responses can be sent on it.
 */
#ifndef TC_RPC_FRAMES_H
#define TC_RPC_FRAMES_H

#include "base/err.h"
#include "base/slice.h"
#include "rpc/role.h"

struct rpc_conn;
struct rpc_peer;

struct rpc_frame {
    uint64_t id; /* 0 for a one-way frame */
    uint32_t kind;
    uint32_t deadline_ms; /* time left until the caller's deadline when it was queued; 0 for none */
    tc_err err;           /* result, in a reply */
    bool reply;
    struct tc_slice payload;
};

struct rpc_frames {
    struct rpc_conn *conn; /* set if a server received the batch; otherwise NULL */
    struct rpc_peer *peer; /* set if a client received the batch; valid while the peer is open */
    enum rpc_role role;    /* role of the sender */
    uint64_t received_ns;  /* CLOCK_MONOTONIC */
    size_t count;
    const struct rpc_frame *frames;
};

struct rpc_frames *rpc_frames_ref(struct rpc_frames *f);
/* NULL is a no-op. */
void rpc_frames_unref(struct rpc_frames *f);
/* Respond with `err` to every request in the batch, and drop the reference. The batch must have
 * been received by a server. A typical error is TC_EBUSY, when the mailbox is full. */
void rpc_frames_reject(struct rpc_frames *f, tc_err err);

#endif
