/* Admission control: decides whether a replica may serve a request now. A request that runs again
 * after it was parked is checked again, but is neither throttled nor recorded a second time. */
#ifndef TC_ENGINE_STORE_REQUEST_ADMIT_H
#define TC_ENGINE_STORE_REQUEST_ADMIT_H

#include "engine/store/store_private.h"

/* Initialize the partition's token buckets from the store's options. The system group has no
 * limits. */
void store__admit_init(struct replica *r);

/* Check that the request was routed to the right replica. `r` is NULL if the group is not on
 * this store. For a range request, `key` is empty and is not checked; the requested range is
 * clamped to the group's range instead.
 *   Errors   TC_EMOVED      wrong group or key range, an old epoch, or the group was split
 *            TC_EBUSY       a split is proposed but not yet decided
 *            TC_ENOTLEADER  the router knows a newer epoch than this replica */
TC_MUST_USE tc_err store__admit_route(const struct replica *r, uint64_t epoch, struct tc_slice key);
/* Admit a read.
 *   Errors   TC_ENOTLEADER, TC_EUNAVAILABLE (no lease, or too stale), TC_ETHROTTLED */
TC_MUST_USE tc_err store__admit_read(struct replica *r, bool consistent);
/* Like store__admit_read, without the throughput limits. */
TC_MUST_USE tc_err store__admit_unlimited_read(struct replica *r, bool consistent);
/* Admit a write. The leader needs a lease for this, because reporting a failed condition amounts
 * to a consistent read.
 *   Errors   those of store__admit_read; TC_EBUSY, TC_EFULL */
TC_MUST_USE tc_err store__admit_write(struct replica *r, bool deletes);
/* Check that the phase of a global table's group allows a client's read or write. This may read
 * the replication row, so the caller asks whether the request parks.
 *   Errors   TC_EEND         the replica is not filled yet, or it or its table is being deleted
 *            TC_ENOTLEADER   this follower is not filled yet, but its leader may be
 *            TC_EUNAVAILABLE the row cannot be read now */
TC_MUST_USE tc_err store__admit_client(struct replica *r, bool writes);
/* Record the admission result of a client's item request, for load tracking, overload control
 * and Contributor Insights. */
void store__admit_note(struct replica *r, const Tercet__Pb__ItemRequest *req, bool write,
                       tc_err admitted);
/* Return true if the log has no room for client writes once it uses `more_segments` more. */
bool store__admit_log_is_full(const struct store *s, uint64_t more_segments);
/* Like store__admit_write, without the throughput limits. */
TC_MUST_USE tc_err store__admit_room(struct replica *r, bool deletes);
/* Debit the consumed capacity from the partition's bucket. Requests are admitted before their
 * cost is known. */
void store__admit_charge_read(struct replica *r, uint64_t bytes, bool consistent);
void store__admit_charge_write(struct replica *r, uint64_t bytes);

#endif
