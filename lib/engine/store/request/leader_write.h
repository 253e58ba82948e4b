/* Proposes a WRITE that the leader generates itself, for example to delete delivered outbox
 * rows, backfill an index or delete expired items. The entry gets a random request id. */
#ifndef TC_ENGINE_STORE_REQUEST_LEADER_WRITE_H
#define TC_ENGINE_STORE_REQUEST_LEADER_WRITE_H

#include "engine/store/store_private.h"

/* Propose the mutations and add them to the overlay. If if_room is set, fail unless
 * store__log_has_room.
 *   Errors   those of store__group_propose; TC_EFULL (only with if_room) */
TC_MUST_USE tc_err store__leader_write(struct replica *r, const struct entry_mutation *mutations,
                                       size_t count, uint64_t hlc_ns, bool if_room,
                                       uint64_t *ret_index);

#endif
