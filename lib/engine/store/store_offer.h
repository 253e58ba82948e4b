/* Offers for the archiver are built in two steps. Copying megabytes of log entries takes
 * milliseconds, so a shell may leave the second step to another thread. */
#ifndef TC_ENGINE_STORE_STORE_OFFER_H
#define TC_ENGINE_STORE_STORE_OFFER_H

#include "engine/store/store.h"

/* An offer does not refer to its store, and may outlive it. */
struct store_offer {
    uint64_t group_id;
    struct tc_buf packed;        /* a SegmentOffer, which lacks the entries below */
    struct paxos_entry *entries; /* each holds a reference to its body */
    size_t entry_count;
    uint64_t entry_bytes;
};

/* Get the next due offer, or return TC_EEND. Call from the owner thread only. Each group has at
 * most one offer in flight, until store_archived or store_archive_offer_failed is called. An offer
 * may also request archived entries that no replica has any more. */
TC_MUST_USE tc_err store_offer_next(struct store *s, struct store_offer *ret_offer);
/* Move the entries into `packed`, which the caller must deinitialize. Any thread may call this. */
void store_offer_pack(struct store_offer *offer);

#endif
