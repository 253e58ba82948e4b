/* Serves vector searches (engine/vector/search.h) in the turns of their index.
 *
 * A replica gets its cache of codes with its first search. Unlike a page of a scan, a result is not
 * a snapshot, so a paused search holds no view.
 */
#ifndef TC_ENGINE_STORE_SERVE_SEARCH_H
#define TC_ENGINE_STORE_SERVE_SEARCH_H

#include "engine/store/store_private.h"

/* Run an admitted range request that has `search`. Call it from the request's handler. */
void store__search_begin(struct replica *r, uint64_t token, const Tercet__Pb__RangeRequest *req);

#endif
