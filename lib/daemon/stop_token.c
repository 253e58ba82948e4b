#include "daemon/stop_token.h"

#include "base/alloc.h"
#include "base/period.h"
#include "daemon/queue.h"
#include "daemon/worker.h"

#include <time.h>

struct stop_token *stop_token_new(void) {
    struct stop_token *b = tc_calloc(1, sizeof *b);
    daemon_cond_init(&b->cond);
    pthread_mutex_init(&b->lock, NULL);
    b->refs = 1;
    return b;
}

struct stop_token *stop_token_ref(struct stop_token *b) {
    pthread_mutex_lock(&b->lock);
    b->refs++;
    pthread_mutex_unlock(&b->lock);
    return b;
}

void stop_token_unref(struct stop_token *b) {
    if (!b)
        return;
    pthread_mutex_lock(&b->lock);
    bool last = --b->refs == 0;
    pthread_mutex_unlock(&b->lock);
    if (!last)
        return;
    pthread_cond_destroy(&b->cond);
    pthread_mutex_destroy(&b->lock);
    free(b);
}

void stop_token_stop(struct stop_token *b) {
    pthread_mutex_lock(&b->lock);
    b->stopping = true;
    pthread_cond_broadcast(&b->cond);
    pthread_mutex_unlock(&b->lock);
}

static struct timespec deadline_after(uint64_t ms) {
    uint64_t at_ns = daemon_now_ns() + ms * 1000000;
    return (struct timespec){.tv_sec = (time_t)(at_ns / 1000000000),
                             .tv_nsec = (long)(at_ns % 1000000000)};
}

bool stop_token_sleep(struct stop_token *b, uint64_t ms) {
    struct timespec end = deadline_after(ms);
    int rc = 0;
    pthread_mutex_lock(&b->lock);
    while (!b->stopping && rc == 0 && ms > 0) /* even an expired wait costs a context switch */
        rc = pthread_cond_timedwait(&b->cond, &b->lock, &end);
    bool stopping = b->stopping;
    pthread_mutex_unlock(&b->lock);
    return !stopping;
}

bool stop_token_sleep_period(struct stop_token *b, uint64_t period_ms) {
    uint64_t now_ns = daemon_now_ns();
    return stop_token_sleep(b, (period_next_ns(now_ns, period_ms) - now_ns) / 1000000 + 1);
}
