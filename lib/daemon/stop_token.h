/* Waits that a background thread makes and that a shutdown can interrupt.
 *
 * Only one thread waits, and any thread may call stop_token_stop. After that, every wait returns
 * immediately. For RPC calls, see daemon/rpc/stop_token.h. */
#ifndef TC_DAEMON_STOP_TOKEN_H
#define TC_DAEMON_STOP_TOKEN_H

#include <pthread.h>
#include <stdint.h>

struct stop_token {
    pthread_mutex_t lock;
    pthread_cond_t cond;
    bool stopping;
    uint32_t refs; /* one per owner and one per call in flight */
};

struct stop_token *stop_token_new(void);
struct stop_token *stop_token_ref(struct stop_token *b);
void stop_token_unref(struct stop_token *b);
void stop_token_stop(struct stop_token *b);
/* Sleep for ms milliseconds. If stop_token_stop has been called, the sleep ends early and returns
 * false. */
bool stop_token_sleep(struct stop_token *b, uint64_t ms);
/* Like stop_token_sleep, until the next multiple of the period (base/period.h). */
bool stop_token_sleep_period(struct stop_token *b, uint64_t period_ms);

#endif
