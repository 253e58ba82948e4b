/* Completes the requests that wait for a log index (replica/wait.h). */
#ifndef TC_ENGINE_STORE_SERVE_COMPLETE_H
#define TC_ENGINE_STORE_SERVE_COMPLETE_H

#include "engine/store/store_private.h"

/* Complete every wait that the applied index has reached. */
void store__complete_applied(struct replica *r);
/* What would have stood at first or above was never proposed. */
void store__complete_rejected(struct replica *r, uint64_t first);
/* The term ended: writes may have happened, reads did not. */
void store__complete_term_ended(struct replica *r);

#endif
