/* store__crowd: who is refused when this node, or one that follows its writes, cannot take all that
 * is asked for (core/fair).
 *
 * The shell says how long requests waited. While that is short nothing here runs but a counter;
 * once it is long every partition that is asked for anything gets a rate, anew every FAIR_STEP_MS.
 * Costs are milli-units of reads; a write is worth three, as in a partition's limits.
 */
#ifndef TC_ENGINE_STORE_REQUEST_OVERLOAD_H
#define TC_ENGINE_STORE_REQUEST_OVERLOAD_H

#include "engine/store/store_private.h"

/* The router says what the partition's even part of its table's provisioned throughput is; 0: none
 * is promised. */
static inline void store__overload_set_provisioned(struct replica *r, uint32_t units, bool write) {
    if (write)
        r->request.provisioned_writes = units;
    else
        r->request.provisioned_reads = units;
}
/* May it be served? Cheap while the node is not crowded. */
bool store__overload_admits(struct replica *r);
void store__overload_charge(struct replica *r, uint64_t mu, bool write);
/* What this node takes of writes beyond promises, in permille, for the leaders that it follows. */
uint32_t store__overload_share(const struct store *s);
void store__overload_tick(struct store *s, uint64_t now_ns);
void store__overload_free(struct replica *r);

#endif
