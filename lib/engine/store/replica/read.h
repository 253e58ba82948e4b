/* Reads one key of a replica, with or without the leader's pending writes.
 *
 * The returned slices are valid until the overlay or the B-tree is next used.
 */
#ifndef TC_ENGINE_STORE_REPLICA_READ_H
#define TC_ENGINE_STORE_REPLICA_READ_H

#include "engine/store/store_private.h"

/* Read the key from the B-tree. A missing key gives TC_OK and an empty value. An unreadable page
 * marks the replica as damaged. TC_EPENDING is possible here and below (reading.h). */
TC_MUST_USE tc_err store__read_applied(struct replica *r, struct tc_slice key,
                                       struct tc_slice *ret_value);
/* Read the key including pending writes. If the value comes from a pending entry, *ret_index is
 * raised to that entry's index; otherwise it is unchanged. */
TC_MUST_USE tc_err store__read_latest(struct replica *r, struct tc_slice key,
                                      struct tc_slice *ret_value, uint64_t *ret_index);
/* Start reading the key's pages, so that the reads for several keys run side by side. */
void store__read_prefetch(struct replica *r, struct tc_slice key);

#endif
