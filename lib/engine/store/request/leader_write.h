/* Proposes a WRITE that the leader generates itself, for example to delete delivered outbox
 * rows, backfill an index or delete expired items. The entry gets a random request id. */
#ifndef TC_ENGINE_STORE_REQUEST_LEADER_WRITE_H
#define TC_ENGINE_STORE_REQUEST_LEADER_WRITE_H

#include "engine/store/request/capture.h"

/* Propose mutations that change no item, and add them to the overlay. If if_room is set, fail
 * unless store__log_has_room.
 *   Errors   those of store__group_propose; TC_EFULL (only with if_room) */
TC_MUST_USE tc_err store__leader_write(struct replica *r, const struct entry_mutation *mutations,
                                       size_t count, uint64_t hlc_ns, bool if_room,
                                       uint64_t *ret_index);
/* Like store__leader_write without if_room, for mutations that may change items. */
TC_MUST_USE tc_err store__leader_write_changes(struct replica *r,
                                               const struct entry_mutation *mutations, size_t count,
                                               const struct store_change_list *changes,
                                               uint64_t hlc_ns, uint64_t *ret_index);

#endif
