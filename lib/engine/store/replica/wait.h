/* The responses of one group that wait until a log index is applied.
 *
 * A write waits for its own entry. A response that depends on pending writes, such as a failed
 * condition, waits for the latest pending write that the request saw. Responding earlier would be
 * unsafe, because that write might never be committed.
 *
 * The queue is single-threaded. Waits are heap-allocated and hold references to entry bodies.
 * Invariant: the queue is ordered by index.
 */
#ifndef TC_ENGINE_STORE_REPLICA_WAIT_H
#define TC_ENGINE_STORE_REPLICA_WAIT_H

#include "base/blob.h"
#include "base/buf.h"
#include "base/err.h"
#include "base/list.h"
#include "base/map.h"
#include "core/entry/entry.h"

enum store_wait_kind {
    STORE_WAIT_WRITE,  /* the response is built from the entry's body */
    STORE_WAIT_READ,   /* the response is already packed */
    STORE_WAIT_INDEX,  /* responds with the index of a scrub marker */
    STORE_WAIT_ROWS,   /* responds with the index of a batch of global index rows */
    STORE_WAIT_AGAIN,  /* a deferred read that runs again */
    STORE_WAIT_GLOBAL, /* a GroupReply whose result is already packed */
};

struct store_wait {
    struct tc_list link;
    enum store_wait_kind kind;
    uint64_t index;
    uint64_t token;
    uint32_t want;        /* WRITE: bits of ItemRequest.want */
    struct tc_blob *body; /* WRITE: the entry's body */
    uint8_t id[ENTRY_REQUEST_ID_BYTES];
    tc_err err;           /* READ */
    struct tc_buf answer; /* READ, GLOBAL: packed reply */
    bool proposed;        /* READ: the request proposed an entry, which may still be committed */
    void *again;          /* AGAIN: the deferred read (struct txn_query); owned */
    bool is_range;        /* AGAIN */
};

struct store_waits {
    struct tc_list queue;
    size_t count;
    struct tc_map writes; /* request id -> the first struct store_wait with that id */
};

void store_waits_init(struct store_waits *w);
/* The queue must be empty. */
void store_waits_deinit(struct store_waits *w);
/* Insert a heap-allocated wait in index order, taking ownership. */
void store_waits_add_take(struct store_waits *w, struct store_wait *wait);
/* Return the pending write with this request id, or NULL. */
const struct store_wait *store_waits_find(const struct store_waits *w,
                                          const uint8_t id[ENTRY_REQUEST_ID_BYTES]);
/* Remove and return the first wait with index <= applied, or NULL. The caller frees it. */
struct store_wait *store_waits_pop(struct store_waits *w, uint64_t applied);
/* Remove and return the last wait with index >= first, or NULL. */
struct store_wait *store_waits_pop_last(struct store_waits *w, uint64_t first);
void store_wait_free(struct store_wait *wait);

#endif
