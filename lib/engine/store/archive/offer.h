/* Builds offers: the messages in which a replica sends log entries or a query to the archiver. The
 * pack functions append a packed SegmentOffer to `out` and return true, or return false if there is
 * nothing to offer. */
#ifndef TC_ENGINE_STORE_ARCHIVE_OFFER_H
#define TC_ENGINE_STORE_ARCHIVE_OFFER_H

#include "engine/store/store_offer.h"
#include "engine/store/store_private.h"

/* Offer the leader's committed entries that are not archived yet, as many as fit in one message.
 * store_offer_pack completes the offer. */
bool store__offer_entries(struct replica *r, struct store_offer *offer);
/* Offer the chain hashes of the range that the archiver wants to verify, and clear that request. */
bool store__offer_pack_verify(struct replica *r, struct tc_buf *out);
/* Request entries that only the archive still has. */
bool store__offer_pack_read(struct replica *r, uint64_t now_ns, struct tc_buf *out);
/* Query where the archive ends. */
bool store__offer_pack_query(struct replica *r, uint64_t now_ns, struct tc_buf *out);

/* Return true if the format level lets the archiver bundle the entries of many groups. */
bool store__offer_has_bundles(const struct replica *r);
/* Return true if a scrub, split or merge is waiting for committed entries to be archived. */
bool store__offer_is_awaited(const struct replica *r);

#endif
