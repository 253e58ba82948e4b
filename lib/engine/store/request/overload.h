/* Decides which requests to throttle when this node, or a follower in a group that it leads, is
 * overloaded (core/fair).
 *
 * The shell reports how long requests were queued. While the delay is short, only a counter is
 * updated. When the delay is long, every partition with traffic gets a rate limit, which is
 * recomputed every FAIR_STEP_MS. Costs are measured in thousandths of a read unit. A write unit
 * counts as three read units, as in the partition limits.
 */
#ifndef TC_ENGINE_STORE_REQUEST_OVERLOAD_H
#define TC_ENGINE_STORE_REQUEST_OVERLOAD_H

#include "engine/store/store_private.h"

/* Record the throughput that the router reports for this partition: the table's provisioned
 * throughput, divided evenly among its partitions. 0 means that nothing is provisioned. */
static inline void store__overload_set_provisioned(struct replica *r, uint32_t units, bool write) {
    if (write)
        r->request.provisioned_writes = units;
    else
        r->request.provisioned_reads = units;
}
/* Return true if the partition may serve a request. Cheap unless a node is overloaded. */
bool store__overload_admits(struct replica *r);
void store__overload_charge(struct replica *r, uint64_t mu, bool write);
/* Of the writes that exceed provisioned throughput, return the fraction that this node accepts, in
 * permille. The node sends this value to the leaders that it follows. */
uint32_t store__overload_share(const struct store *s);
void store__overload_tick(struct store *s, uint64_t now_ns);
void store__overload_free(struct replica *r);

#endif
