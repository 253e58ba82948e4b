#include "daemon/queue.h"

#include "env/posix/millis.h"

#include <time.h>

void daemon_cond_init(pthread_cond_t *cond) {
    pthread_condattr_t monotonic;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(cond, &monotonic);
    pthread_condattr_destroy(&monotonic);
}

bool daemon_cond_wait(pthread_cond_t *cond, pthread_mutex_t *lock, uint64_t until_ms) {
    const struct timespec until = {(time_t)(until_ms / 1000), (long)(until_ms % 1000) * 1000000};
    if (until_ms == UINT64_MAX)
        pthread_cond_wait(cond, lock);
    else if (posix_mono_ms() < until_ms)
        pthread_cond_timedwait(cond, lock, &until);
    else
        return false;
    return true;
}

void daemon_queue_init(struct daemon_queue *q) {
    pthread_mutex_init(&q->lock, NULL);
    daemon_cond_init(&q->changed);
    tc_list_init(&q->entries);
    q->closed = false;
}

bool daemon_queue_push(struct daemon_queue *q, struct tc_list *entry) {
    pthread_mutex_lock(&q->lock);
    const bool open = !q->closed;
    if (open) {
        tc_list_push_back(&q->entries, entry);
        pthread_cond_signal(&q->changed);
    }
    pthread_mutex_unlock(&q->lock);
    return open;
}

struct tc_list *daemon_queue_pop(struct daemon_queue *q, uint64_t until_ms) {
    pthread_mutex_lock(&q->lock);
    while (tc_list_empty(&q->entries) && !q->closed &&
           daemon_cond_wait(&q->changed, &q->lock, until_ms)) {
    }
    struct tc_list *entry = tc_list_pop_front(&q->entries);
    pthread_mutex_unlock(&q->lock);
    return entry;
}

void daemon_queue_close(struct daemon_queue *q) {
    pthread_mutex_lock(&q->lock);
    q->closed = true;
    pthread_cond_broadcast(&q->changed);
    pthread_mutex_unlock(&q->lock);
}
