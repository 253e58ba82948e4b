/* Holds back a store's campaigns while the archive shows, or may be about to show, that this store
 * or a peer is an old copy. An election in any group would make that copy diverge, and an operator
 * would have to step in (docs/internals/protocols/rollback.md).
 *
 * Campaigns are held in two cases:
 * - A group's quorum is behind the archive, and a voter is unreachable. This has no time limit.
 * - The store is starting, and a group without a leader has not been compared with the archive yet.
 *
 * A store is starting until two leases after it first holds a campaign or appends an entry. The
 * time before that does not count, because opening the store and waiting for a quorum can take
 * arbitrarily long.
 */
#ifndef TC_ENGINE_STORE_ROLLBACK_HOLD_H
#define TC_ENGINE_STORE_ROLLBACK_HOLD_H

#include "engine/store/store_private.h"

/* Release the hold if no replica needs it any more. */
void store__hold_tick(struct store *s, uint64_t now_ns);
/* Apply the hold to `r`. Call this before each of its Paxos steps. */
void store__hold_before_step(struct replica *r);
/* Return true if `r` should query the archive's end however busy the store is. */
bool store__hold_needs_query(const struct replica *r, uint64_t now_ns);
/* Report that `r` has sent a query for the archive's end. */
void store__hold_query_sent(struct replica *r, uint64_t now_ns);
/* Report that a query or an offer of `r` got no response. The hold stops waiting for one. */
void store__hold_offer_failed(struct replica *r);
/* Report that the archiver has responded to `r`. Call this after store__rollback_archive_end. */
void store__hold_archiver_responded(struct replica *r, uint64_t now_ns);

#endif
