/* The progress of the current scrub run, as shown to clients that wait for it.
 *
 * Threads: the scrub thread writes, and any thread may read. Times are monotonic.
 */
#ifndef TC_SERVICES_SCRUBBER_SHELL_PROGRESS_H
#define TC_SERVICES_SCRUBBER_SHELL_PROGRESS_H

#include "base/buf.h"

#include <pthread.h>

struct progress {
    pthread_mutex_t lock;
    bool running;
    bool demanded;
    uint64_t done; /* groups and indexes completed before group_id */
    uint64_t total;
    uint64_t group_id; /* 0: none yet */
    struct tc_buf waits_for;
    uint64_t wait_ns; /* when the wait began */
    uint32_t wait_max_ms;
};

void progress_init(struct progress *p);
void progress_deinit(struct progress *p);
/* progress_begin reports the start of a run over `total` groups, and progress_end reports its
 * end. */
void progress_begin(struct progress *p, bool demanded, uint64_t total);
void progress_end(struct progress *p);
/* Add `count` to the total. */
void progress_add_total(struct progress *p, uint64_t count);
/* Report that the run has moved on to the next group. */
void progress_next(struct progress *p, uint64_t group_id);
/* Report what the run is waiting for. "" means that the wait is over. */
void progress_waits(struct progress *p, const char *what, uint32_t max_ms, uint64_t now_ns);
/* Append a packed ScrubProgressReply. */
void progress_pack(struct progress *p, uint64_t now_ns, struct tc_buf *ret_reply);

#endif
