/* Lets one of the caller's threads poll for RPC events in place of the queue threads.
 *
 * RPC callbacks then run on that thread, inside rpc_poll, so it can handle their results without
 * another thread being woken. Between rpc_poll_begin and rpc_poll_end the queue threads are parked,
 * and RPC makes progress only while the thread polls. Streams are closed after silence_ms without
 * traffic, so during long stretches of other work the polling thread must call rpc_poll_ready from
 * time to time.
 *
 * Frames sent from callbacks are held back (see rpc_hold) until the thread's next rpc_release or
 * rpc_poll.
 *
 * Outside callbacks, the polling thread may call blocking RPC functions; the queue threads run
 * during such calls. Only rpc_stop requires that polling has ended.
 */
#ifndef TC_RPC_POLL_H
#define TC_RPC_POLL_H

#include "rpc/rpc.h"

/* Make the calling thread the polling thread. It may replace an earlier polling thread that has
 * stopped polling. */
void rpc_poll_begin(struct rpc *rpc);
/* Run callbacks until rpc_poll_wake is called or the monotonic time until_ns is reached (UINT64_MAX
 * for no timeout). rpc_poll_wake may be called from a callback or from another thread. It also
 * takes effect if it was called before rpc_poll. The timeout may be up to 1 ms late. Callbacks that
 * are ready at the wake-up may be left to a later call. */
void rpc_poll(struct rpc *rpc, uint64_t until_ns);
/* Run the callbacks that are ready, without waiting. */
void rpc_poll_ready(struct rpc *rpc);
/* Return true if recent polls have usually found several messages waiting. Only the polling thread
 * may call this. */
bool rpc_poll_is_busy(const struct rpc *rpc);
/* Make rpc_poll return. Thread-safe. */
void rpc_poll_wake(struct rpc *rpc);
/* Stop polling and resume the queue threads. */
void rpc_poll_end(struct rpc *rpc);

#endif
