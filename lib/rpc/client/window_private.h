/* The requests of one peer that wait for a response. Each occupies a slot, which is found by the
 * request id.
 *
 * An id is generation << 16 | slot, so a late response never matches a newer request in the same
 * slot. Generations start at 1, which leaves the ids below 65536 for other uses (heartbeats).
 *
 * Threads: the peer's lock guards the window. Memory: one array of frames_max slots, whose pages
 * are touched only up to the high-water mark.
 */
#ifndef TC_RPC_WINDOW_PRIVATE_H
#define TC_RPC_WINDOW_PRIVATE_H

#include "rpc/peer.h"

struct rpc__slot {
    uint64_t id; /* 0 if the slot is free */
    rpc_reply_fn done;
    void *user;
    uint64_t deadline_ns; /* UINT64_MAX: none */
    uint64_t seq;         /* the outbox chunk that carries the request */
    uint64_t bytes;       /* bytes charged to the window */
    uint32_t session;     /* the session that carries the request */
    uint32_t next_free;   /* index + 1, or 0 at the end of the free list */
};

struct rpc__window {
    struct rpc__slot *slots;
    uint32_t slot_max, slot_used; /* slot_used is the high-water mark */
    uint32_t free_head;           /* index + 1 */
    uint32_t count;               /* outstanding requests */
    uint64_t generation;
    uint64_t bytes, bytes_max; /* outstanding requests and queued one-way frames */
    uint64_t next_deadline_ns; /* no request expires before this time */
};

void rpc__window_init(struct rpc__window *w, uint32_t slot_max, uint64_t bytes_max);
void rpc__window_deinit(struct rpc__window *w);
/* Check whether a frame fits in the window. Returns TC_EBUSY if its bytes do not fit, or if it is a
 * request and no slot is free. An empty window has room for any size. */
TC_MUST_USE tc_err rpc__window_room(const struct rpc__window *w, uint64_t bytes, bool request);
/* Allocate a slot and its id. The caller has checked that there is room. */
struct rpc__slot *rpc__window_add(struct rpc__window *w, uint64_t bytes, uint64_t deadline_ns);
struct rpc__slot *rpc__window_find(struct rpc__window *w, uint64_t id);
void rpc__window_remove(struct rpc__window *w, struct rpc__slot *slot);
/* Return the next expired slot at or after *at, or NULL. Once this returns NULL, next_deadline_ns
 * is the exact earliest deadline, provided that the scan began at slot 0 and no request was added
 * during the scan. */
struct rpc__slot *rpc__window_expired(struct rpc__window *w, uint64_t now_ns, uint32_t *at);
/* Return the session's next slot at or after *at, or NULL. */
struct rpc__slot *rpc__window_of_session(struct rpc__window *w, uint32_t session, uint32_t *at);

#endif
