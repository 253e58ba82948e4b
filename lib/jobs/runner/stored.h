/* Reads the item count and checksum of one partition from its leader, one page at a time.
 *
 * The leader computes them (/tercet.Storage/FillChecksum). A storage node of release 3817545 lacks
 * that method, so with such a leader the items are read with strongly consistent range requests and
 * checksummed here.
 */
#ifndef TC_JOBS_RUNNER_STORED_H
#define TC_JOBS_RUNNER_STORED_H

#include "base/buf.h"
#include "proto/table.pb-c.h"
#include "transfer/tally.h"

struct call;
struct jobs;
struct rpc_peer;

/* Set the first four fields and zero the others. */
struct stored {
    struct jobs *jobs;
    const Tercet__Pb__TableDescriptor *table;
    uint64_t group_id;
    struct transfer_checksum *sum; /* each page is added to it */
    bool done;
    struct tc_buf after;   /* the last key of the previous page */
    struct call *call;     /* the request for the next page, if it is in flight */
    struct rpc_peer *peer; /* open while the leader is a node without FillChecksum */
};

/* Read the next page from the leader at `addr`. After an error nothing has been added, and the call
 * may be retried, even with another leader. The leader then starts on the following page, so a
 * caller that takes turns among partitions reads them in parallel.
 *
 * Errors  TC_ETHROTTLED, TC_EBUSY  retry shortly; after other errors, find the leader again
 */
TC_MUST_USE tc_err stored_next(struct stored *s, const char *addr);
void stored_deinit(struct stored *s);

#endif
