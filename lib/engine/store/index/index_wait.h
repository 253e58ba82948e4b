/* Delays the response to a write until its global index rows are committed.
 *
 * Global indexes remain eventually consistent: the write is committed regardless of its index
 * rows. But a client that queries the index right after a write should normally see it, and a
 * healthy index has the rows within a millisecond or two. The leader therefore responds when the
 * rows are committed in the index or after options.index_wait_ms, whichever comes first.
 *
 * A group is marked `behind` after a batch was rejected or a wait timed out. The leader then
 * responds immediately until one batch delivers everything that is pending. A slow index
 * therefore delays its table's writes once, not once per write.
 *
 * This state belongs to a store_outbox and is used from one thread. It holds at most
 * STORE_INDEX_WAITS_MAX responses.
 * Invariant: each held response is sent exactly once, at the latest when the term ends.
 */
#ifndef TC_ENGINE_STORE_INDEX_INDEX_WAIT_H
#define TC_ENGINE_STORE_INDEX_INDEX_WAIT_H

#include "engine/store/index/delivery.h"
#include "engine/store/replica/wait.h"

enum {
    STORE_INDEX_WAITS_MAX = 256, /* per group; further responses are sent immediately */
};

struct store_index_waits {
    struct tc_list queue; /* ordered by deadline */
    size_t count;
    bool behind;
};

void store__index_waits_init(struct store_index_waits *waits);
/* Try to hold the response to a write (STORE_WAIT_WRITE) that was just applied. Returns true if
 * it took ownership of `wait`. Otherwise the caller must respond now. */
bool store__index_waits_add(struct replica *r, struct store_wait *wait);
/* After a delivery has finished, respond to the writes whose index rows it has committed. */
void store__index_waits_delivered(struct store *s, struct store_index_waits *waits,
                                  const struct delivery *d);
/* Send the responses that have timed out. Returns the next deadline, or UINT64_MAX. */
uint64_t store__index_waits_tick(struct store *s, struct store_index_waits *waits, uint64_t now_ns);
/* Send all held responses, because the term has ended or no rows are pending. */
void store__index_waits_end(struct store *s, struct store_index_waits *waits);

#endif
