/* A FIFO queue of intrusive entries, from which any number of threads take one entry at a time.
 * Unlike a mailbox it has no capacity, so its users must bound the entries. It is thread-safe. */
#ifndef TC_DAEMON_QUEUE_H
#define TC_DAEMON_QUEUE_H

#include "base/list.h"

#include <pthread.h>
#include <stdint.h>

struct daemon_queue {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    struct tc_list entries;
    bool closed;
};

void daemon_queue_init(struct daemon_queue *q);
/* Return false, and leave the entry to the caller, if the queue is closed. */
bool daemon_queue_push(struct daemon_queue *q, struct tc_list *entry);
/* Return NULL if the queue is empty and either is closed or the deadline has passed. */
struct tc_list *daemon_queue_pop(struct daemon_queue *q, uint64_t until_ms);
void daemon_queue_close(struct daemon_queue *q);

/* Condition variables whose deadlines, like the queue's, are monotonic; UINT64_MAX means none. */
void daemon_cond_init(pthread_cond_t *cond);
/* Wait once. Return false, without waiting, if the deadline has passed. */
bool daemon_cond_wait(pthread_cond_t *cond, pthread_mutex_t *lock, uint64_t until_ms);

#endif
