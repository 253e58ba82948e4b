/* bell: blocking waits and RPC calls for a background thread, interrupted by shutdown.
 *
 * Threads: bell_ring from any thread; the waits belong to one thread. A wait ends at once
 * when the bell is stopped, also in the middle of a call, whose answer is then dropped when it
 * comes.
 */
#ifndef TC_DAEMON_RPC_BELL_H
#define TC_DAEMON_RPC_BELL_H

#include "base/buf.h"
#include "rpc/rpc.h"

#include <pthread.h>

struct bell {
    pthread_mutex_t lock;
    pthread_cond_t cond;
    bool stopping;
    uint32_t refs; /* the owner and every call under way */
};

struct bell *bell_new(void);
void bell_unref(struct bell *b);
void bell_ring(struct bell *b);
void bell_stop(struct bell *b);
/* Wait ms or until the stop; false: stopping. */
bool bell_pause(struct bell *b, uint64_t ms);

/* A unary call; the reply is appended. TC_ECLOSED: stopping. Other errors as rpc/unary.h. */
tc_err bell_call(struct bell *b, struct rpc *rpc, const char *addr, const char *method,
                 struct tc_slice request, uint32_t deadline_ms, struct tc_buf *ret_reply);

/* The same in two halves, for who has something to do meanwhile. Whatever began must be ended. */
struct call;
TC_MUST_USE tc_err bell_call_begin(struct bell *b, struct rpc *rpc, const char *addr,
                                   const char *method, struct tc_slice request,
                                   uint32_t deadline_ms, struct call **ret_call);
/* Wait for the answer; frees the call. */
tc_err bell_call_end(struct call *c, struct tc_buf *ret_reply);

#endif
