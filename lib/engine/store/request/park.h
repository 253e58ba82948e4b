/* Runs requests. A request is queued until its table has a turn (schedule/turns.h). It is parked if
 * it then needs another turn or a page from the disk, and runs again when it has that.
 *
 * A handler must change nothing before its last read. After a read has failed, it asks
 * store__request_parks, and if that returns true it returns without a response. The next run starts
 * from the top, so the route, the lease and the request id are checked again. It is not throttled
 * or counted again (store__request_is_resumed). A handler that wants to keep its place names a
 * continuation instead.
 *
 * A request is rejected with TC_EBUSY if it would exceed a limit below, or after
 * STORE_PARKED_MS_MAX. Even with STORE_GRACE_MS, that is shorter than a router's attempt, and far
 * shorter than the time for which request ids are kept, so a parked write cannot outlive the record
 * of its own retry.
 */
#ifndef TC_ENGINE_STORE_REQUEST_PARK_H
#define TC_ENGINE_STORE_REQUEST_PARK_H

#include "engine/store/store_private.h"

enum {
    STORE_PARKED_MS_MAX = 1500,
    STORE_GRACE_MS = 400, /* added for a request that has worked long without a partial result */
    STORE_OVERDUE_MS = 50,
    STORE_OLD_MS = 500,
    STORE_QUEUED_BYTES_MAX = 128 << 20, /* a table may use half of what the others leave */
    STORE_PARKED_GROUP_MAX = 256,
    STORE_PARKED_MAX = 8192,
    STORE_PARKED_BYTES_MAX = 128 << 20, /* the requests and their pinned pages */
    /* Once the store has reached half of a limit, a group gets only this fraction of its own, so
     * that one table cannot use up the rest. */
    STORE_CROWDED_SHARE = 32,
};

typedef void store_handler(struct store *s, uint64_t token, void *state);

struct store_continuation {
    store_handler *run;
    store_handler *expire;     /* responds when the time is up; NULL: reject with TC_EBUSY */
    void (*drop)(void *state); /* frees the state, after the response */
    void *state;
    size_t write_bytes; /* of a new request; see schedule/window.h */
};

/* Run a request of the group. The handler gets `req`, or a copy of it, and must not change it. */
void store__request_run(struct store *s, uint64_t group_id, uint64_t token, store_handler *run,
                        const ProtobufCMessage *req);
/* Like store__request_run, for a request that costs the replicas as much as an item of this size.
 */
void store__request_run_write(struct store *s, uint64_t group_id, uint64_t token,
                              store_handler *run, const ProtobufCMessage *req, size_t write_bytes);
/* Like store__request_run_write, but takes ownership of an unpacked message. */
void store__request_run_message_take(struct store *s, uint64_t group_id, uint64_t token,
                                     store_handler *run, ProtobufCMessage *req, size_t write_bytes);
/* Return false if the running request does not match its checksum. A handler is never started with
 * such a request, which is rejected with TC_ECORRUPT. */
bool store__request_is_intact(const struct store *s);
/* Like store__request_run, for a request that the continuation's state describes. */
void store__request_run_take(struct store *s, uint64_t group_id, uint64_t token,
                             struct store_continuation first);

/* ---- for handlers */

/* Return true if a read of this run was deferred, or the run has yielded. The request is then
 * parked or rejected. */
bool store__request_parks(struct store *s);
/* Return true if the request may be parked and the store has readers. */
bool store__request_may_park(const struct store *s);
static inline bool store__request_is_resumed(const struct store *s) {
    return s->request.resumed;
}
/* Say that this run continues a request that was admitted and counted earlier. */
static inline void store__request_mark_resumed(struct store *s) {
    s->request.resumed = true;
}
/* Return true if the request cannot be parked, or has been for STORE_OVERDUE_MS. A handler that
 * may return a partial result should then do so. */
bool store__request_is_overdue(const struct store *s);
/* Return true if a handler whose next run repeats some work has used its slice. The slice grows
 * with the work before the first call, so that repeating that work at most doubles the cost. */
bool store__request_should_yield(struct store *s);
/* Run the handler again in a later turn, or reject a request that cannot be parked. The store must
 * have readers. */
void store__request_yield(struct store *s);
/* Return a buffer, empty at first, that the request keeps under this key for all its runs. */
struct tc_buf *store__request_memo(struct store *s, struct tc_slice key);
/* Until the request ends, hold the items under whose keys it has a memo. Returns false if another
 * request of the table holds items. With one holder at a time, there can be no deadlock. */
bool store__request_hold_items(struct store *s);
/* Return true if another request holds the item. A change would restart its condition. */
bool store__request_item_is_held(struct store *s, struct tc_slice key);
/* Yield until that request has ended. Returns TC_EPENDING. */
TC_MUST_USE tc_err store__request_await_holder(struct store *s);
/* Park the request. `next` runs when its reads have ended, or in a later round if it has none. The
 * previous state is dropped unless `next` has the same. Requires store__request_may_park. */
void store__request_continue_take(struct store *s, struct store_continuation next);
/* Unpin the pages that the request has read so far, because it has moved on. */
void store__request_progress(struct store *s);
/* Record whether the request can respond with what it has when it expires. */
void store__request_note_partial_result(struct store *s, bool has_result);
/* Give a parked request another STORE_PARKED_MS_MAX. */
void store__request_extend(struct store *s);
void store__request_read_ahead(struct store *s, uint32_t pages);

/* ---- for the round */

/* Reject the requests whose time is up. Call it before resuming any. */
void store__parked_expire(struct store *s, uint64_t now_ns);
/* Reject all parked requests of a replica that is being freed. */
void store__parked_free(struct replica *r);

#endif
