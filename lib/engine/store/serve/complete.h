/* Completes the requests that wait for a log index (replica/wait.h). */
#ifndef TC_ENGINE_STORE_SERVE_COMPLETE_H
#define TC_ENGINE_STORE_SERVE_COMPLETE_H

#include "engine/store/store_private.h"

/* Complete every request that is waiting for an index that has now been applied. */
void store__complete_applied(struct replica *r);
/* Reject the requests that wait for index `first` or higher, because those entries were never
 * logged. */
void store__complete_rejected(struct replica *r, uint64_t first);
/* Fail all waiting requests at the end of a term. The outcome of writes is unknown; reads are
 * redirected. */
void store__complete_term_ended(struct replica *r);

#endif
