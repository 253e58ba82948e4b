/* seek: reads single records at the positions that consumer.h does not use: LATEST, AT_TIMESTAMP
 * and a shard's EndingSequenceNumber. The results are checked once the feed is complete. */
#ifndef TC_SIM_SUITE_STREAM_SEEK_H
#define TC_SIM_SUITE_STREAM_SEEK_H

#include "sim/suite/stream/feed.h"

/* Start one such read in a random shard. *stamps is the highest stamp that was sent so far. */
void feed_seek(struct feed *f, struct tc_prng *prng, const uint32_t *stamps);
/* Check all reads that have finished. */
void feed_check_seeks(void);

#endif
