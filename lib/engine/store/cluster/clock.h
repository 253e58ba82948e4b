/* The cluster time, which does not depend on this node's wall clock being right (core/clocks,
 * docs/internals/protocols/heartbeats.md).
 *
 * Heartbeat acknowledgments carry the peers' clock readings. All code that needs the time calls
 * store__wall_ns, which returns the median of all clocks. If the local clock is far from the
 * median, the store logs that and keeps using the cluster time.
 */
#ifndef TC_ENGINE_STORE_CLUSTER_CLOCK_H
#define TC_ENGINE_STORE_CLUSTER_CLOCK_H

#include "engine/store/store_private.h"

/* Record a peer's acknowledgment of the heartbeat sent at sent_ns, and its clock reading if it
 * has one. */
void store__clock_record_ack(struct store *s, const uint8_t *peer, uint64_t sent_ns,
                             const Tercet__Pb__NodeBeatAck *ack);
/* Return the clock id for a store that does not share its clock with other stores. */
uint32_t store__clock_id_of(const uint8_t *uuid);
/* Return true if the cluster time is known. It is known once any of these holds: most of the
 * clocks heard from since the start agree; every peer has responded; two seconds have passed
 * since the first response from another process; or the store has no peers. Until then, nothing
 * expires and no entry gets a timestamp (group/hybrid_time.h). */
bool store__clock_known(const struct store *s);
/* Return true if two seconds have passed since `since_ns`. That is how long a store waits to
 * hear from other clocks. */
bool store__clock_waited_since(const struct store *s, uint64_t since_ns);
/* Return the cluster time for other daemons to use, in ms since 1970. Returns 0 if no majority
 * of clocks agrees. That happens if no peer has reported its time, as after a start on an empty
 * disk, or if only one peer has reported and its clock disagrees with the local one. When two
 * clocks disagree, the store itself uses the earlier one, but that choice is not safe for every
 * other daemon. */
uint64_t store__clock_agreed_ms(const struct store *s);
/* Log when the local clock is found to be wrong, and when it is correct again. */
void store__clock_tick(struct store *s, uint64_t now_ns);
/* Queue a metadata update for memds, and set its timestamp to the cluster time. */
void store__push(struct store *s, const Tercet__Pb__PushRequest *msg);

#endif
