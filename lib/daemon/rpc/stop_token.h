/* Blocking waits and RPC calls that a background thread makes and that a shutdown can interrupt.
 *
 * Threads: only one thread waits, and any thread may call stop_token_stop. After that,
 * every wait returns immediately. A call in flight is then abandoned, and its response is dropped
 * when it arrives.
 */
#ifndef TC_DAEMON_RPC_STOP_TOKEN_H
#define TC_DAEMON_RPC_STOP_TOKEN_H

#include "base/buf.h"
#include "rpc/rpc.h"

#include <pthread.h>

struct stop_token {
    pthread_mutex_t lock;
    pthread_cond_t cond;
    bool stopping;
    uint32_t refs; /* one for the owner and one per call in flight */
};

struct stop_token *stop_token_new(void);
void stop_token_unref(struct stop_token *b);
void stop_token_stop(struct stop_token *b);
/* Sleep for ms milliseconds. If stop_token_stop has been called, the sleep ends early and returns
 * false. */
bool stop_token_sleep(struct stop_token *b, uint64_t ms);
/* Like stop_token_sleep, until the next multiple of the period (base/period.h). */
bool stop_token_sleep_period(struct stop_token *b, uint64_t period_ms);

/* Make a unary call and append its response to ret_reply. Returns TC_ECLOSED after stop_token_stop;
 * for other errors see rpc/unary.h. */
tc_err stop_token_call(struct stop_token *b, struct rpc *rpc, const char *addr, const char *method,
                       struct tc_slice request, uint32_t deadline_ms, struct tc_buf *ret_reply);

/* Like stop_token_call, but in two steps, for callers that have other work to do meanwhile. Every
 * successful stop_token_call_begin must be followed by stop_token_call_end. */
struct call;
TC_MUST_USE tc_err stop_token_call_begin(struct stop_token *b, struct rpc *rpc, const char *addr,
                                         const char *method, struct tc_slice request,
                                         uint32_t deadline_ms, struct call **ret_call);
/* Wait for the response and free the call. */
tc_err stop_token_call_end(struct call *c, struct tc_buf *ret_reply);

#endif
