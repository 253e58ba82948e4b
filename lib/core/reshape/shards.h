/* shards: keeps the number of a stream's open shards in one group small
 * (docs/internals/protocols/streams.md).
 *
 * A split inside a shard adds a shard, and a merge removes none. Both functions take the first keys
 * of the open shards, in any order, and a group's range [start, end), where an empty `end` is
 * unbounded. They are pure. */
#ifndef TC_CORE_RESHAPE_SHARDS_H
#define TC_CORE_RESHAPE_SHARDS_H

#include "base/slice.h"

enum {
    RESHAPE_SHARDS_MAX = 16, /* of one stream in a merged group */
};

struct reshape_shards {
    const struct tc_slice *starts;
    size_t count;
};

/* Return the number of shards in the group. The group's own ends count as shard boundaries, even
 * if the journal does not have the split that made them yet. */
size_t reshape_shards_in(struct reshape_shards shards, struct tc_slice start, struct tc_slice end);
/* Return the shard boundary inside the group that is nearest to `key`, or `key` if there is none.
 */
struct tc_slice reshape_shards_nearest(struct reshape_shards shards, struct tc_slice start,
                                       struct tc_slice end, struct tc_slice key);

#endif
