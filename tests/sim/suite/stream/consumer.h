/* consumer: reads a stream into a feed in the background, as the Kinesis Client Library would.
 *
 * It reads shards concurrently, and each only after its ParentShardId. It retries server errors,
 * and sometimes drops an iterator and resumes from a sequence number. */
#ifndef TC_SIM_SUITE_STREAM_CONSUMER_H
#define TC_SIM_SUITE_STREAM_CONSUMER_H

#include "sim/suite/stream/feed.h"

struct feed_consumer;

/* Start after delay_ns. Each request has a random Limit of at most limit_max. */
struct feed_consumer *feed_consumer_start(struct feed *f, uint64_t delay_ns, uint32_t limit_max);
void feed_consumer_stop(struct feed_consumer *c);
/* Return NULL if the consumer has read all that the feed has and found no more. Otherwise return
 * what it is still reading. */
const char *feed_consumer_pending(const struct feed_consumer *c);

#endif
