/* store__clock: what time it is for this store, whatever its own clock of the wall says
 * (core/clocks, docs/internals/protocols/beats.md).
 *
 * Acknowledgements of beats bring the peers' clocks. Everything that needs to know the time asks
 * store__wall_ns (store_private.h): the median of all clocks. A store whose own clock is far from
 * that says so and goes on by the others'.
 */
#ifndef TC_ENGINE_STORE_CLUSTER_CLOCK_H
#define TC_ENGINE_STORE_CLUSTER_CLOCK_H

#include "engine/store/store_private.h"

/* A peer acknowledged what was sent at sent_ns, and told its clock, or did not. */
void store__clock_record_ack(struct store *s, const uint8_t *peer, uint64_t sent_ns,
                             const Tercet__Pb__NodeBeatAck *ack);
/* Of a store that has a clock to itself. */
uint32_t store__clock_id_of(const uint8_t *uuid);
/* Return true if the time is known: most clocks heard since the start agree, every peer has
 * answered, the first answer of another process is two seconds old, or the store has no peers.
 * Until then nothing expires and no entry gets a time (group/hybrid_time.h). */
bool store__clock_known(const struct store *s);
/* Return true if the two seconds for which a store waits for other clocks have passed. */
bool store__clock_waited_since(const struct store *s, uint64_t since_ns);
/* The time for others to go by, ms since 1970. 0: no other store has told his, as after a start on
 * an empty disk, or just one has and says another time: an earlier one would do here, but not
 * everywhere. */
uint64_t store__clock_agreed_ms(const struct store *s);
/* Tell when the own clock turned out to be wrong, and when it is right again. */
void store__clock_tick(struct store *s, uint64_t now_ns);
/* Queue a push to memds, stamped with the cluster time. */
void store__push(struct store *s, const Tercet__Pb__PushRequest *msg);

#endif
