/* A bounded queue whose clients take turns, so that one client's flood neither delays nor displaces
 * the entries of another. Each client's entries keep their order. It is thread-safe. */
#ifndef TC_ROUTER_IDENTITY_FAIR_QUEUE_H
#define TC_ROUTER_IDENTITY_FAIR_QUEUE_H

#include "base/err.h"
#include "base/list.h"
#include "base/slice.h"

#include <pthread.h>

enum {
    FAIR_QUEUE_SHARED_MAX = 128, /* entries that any client may use up */
    FAIR_QUEUE_RESERVED = 4,     /* entries that each client may have when those are gone */
    FAIR_QUEUE_ENTRIES_MAX = 1024,
};

struct fair_entry {
    struct tc_list link;
    struct tc_slice client;
    uint64_t round;
};

struct fair_queue {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    struct tc_list entries; /* ordered by round; a client has at most one in each */
    uint64_t round;         /* of the entry that was taken last */
    bool is_closed;
};

void fair_queue_init(struct fair_queue *q);
void fair_queue_deinit(struct fair_queue *q);
/* `client` is borrowed while the entry is queued.
 *   Errors   TC_EBUSY         there is no room for this client
 *            TC_EUNAVAILABLE  the queue is closed */
TC_MUST_USE tc_err fair_queue_push(struct fair_queue *q, struct fair_entry *entry,
                                   struct tc_slice client);
/* Return NULL if the queue is empty and either is closed or the monotonic deadline has passed. */
struct fair_entry *fair_queue_pop(struct fair_queue *q, uint64_t until_ms);
void fair_queue_close(struct fair_queue *q);

#endif
