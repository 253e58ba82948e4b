/* store__leader_write: a WRITE that the leader proposes without a request: it marks index rows as
 * delivered, fills an index, or deletes what has expired. Its request id is drawn by chance.
 */
#ifndef TC_ENGINE_STORE_REQUEST_LEADER_WRITE_H
#define TC_ENGINE_STORE_REQUEST_LEADER_WRITE_H

#include "engine/store/store_private.h"

/* Propose it; its keys are read through the overlay from now on. if_room: not while the log has
 * none for peers (store__log_has_room); the id is drawn all the same.
 *   Errors   those of store__group_propose; TC_EFULL (if_room) */
TC_MUST_USE tc_err store__leader_write(struct replica *r, const struct entry_mutation *mutations,
                                       size_t count, uint64_t hlc_ns, bool if_room,
                                       uint64_t *ret_index);

#endif
