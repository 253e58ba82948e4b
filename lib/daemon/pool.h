/* A pool of threads that do the same work, each with its own state.
 *
 * The threads either serve the pool's queue in FIFO order or run a loop of their own. The queue has
 * no capacity, so the owner must bound the entries. Any thread may submit entries or halt the pool,
 * even after it has stopped. Only the owner calls the other functions. */
#ifndef TC_DAEMON_POOL_H
#define TC_DAEMON_POOL_H

#include "base/err.h"
#include "daemon/queue.h"

struct daemon_pool {
    const char *name; /* of the threads; at most 15 bytes */
    void (*serve)(void *state, struct tc_list *entry);
    void (*loop)(void *state);
    struct daemon_queue queue;
    struct tc_list threads;
};

/* Initialize a pool whose threads call `serve` for each submitted entry. */
void daemon_pool_init(struct daemon_pool *p, const char *name,
                      void (*serve)(void *state, struct tc_list *entry));
/* Initialize a pool whose threads call `loop` once. The owner must make that function return. */
void daemon_pool_init_loop(struct daemon_pool *p, const char *name, void (*loop)(void *state));
/* Start one more thread. Returns TC_ENOMEM if it cannot be created. */
TC_MUST_USE tc_err daemon_pool_add_thread(struct daemon_pool *p, void *state);
/* Return false, and leave the entry to the caller, if the pool has been halted. */
bool daemon_pool_submit(struct daemon_pool *p, struct tc_list *entry);
/* Reject further entries, without blocking. Those that are already queued are still served. */
void daemon_pool_halt(struct daemon_pool *p);
/* Halt the pool and wait for its threads to end. */
void daemon_pool_stop(struct daemon_pool *p);

#endif
