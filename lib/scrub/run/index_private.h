/* The state of one comparison between a table and a global index. */
#ifndef TC_SCRUB_RUN_INDEX_PRIVATE_H
#define TC_SCRUB_RUN_INDEX_PRIVATE_H

#include "scrub/run/run_private.h"

#define SCRUB_INDEX_CHECK "index"

struct scrub_side_group {
    const char *addr; /* address of the group's leader */
    const Tercet__Pb__Partition *partition;
    uint64_t index; /* applied log index when its first page was read */
};

/* One side of the comparison: the groups of the table, or those of the index. */
struct scrub_side {
    struct scrub_side_group *group; /* sorted by start key */
    size_t count;
    uint64_t sums[BTREE_BUCKET_COUNT];
    uint64_t rows;
    uint64_t outbox_count;
    bool moved; /* a group was written to during the scan */
};

struct scrub_index_run {
    const struct scrub_env *env;
    const struct scrub_global_index *which;
    struct scrub_side table;
    struct scrub_side index;
};

/* Request one page from a group's leader. Return NULL if there is no valid response. */
Tercet__Pb__ScrubIndexReply *scrub__request_index_page(struct scrub_index_run *x,
                                                       const struct scrub_side *s, size_t group,
                                                       struct tc_slice after, uint32_t bucket);
/* Mark the check as damaged, and add findings for the differing rows in the first few hash buckets
 * whose checksums differ. */
void scrub__find_differing_rows(struct scrub_index_run *x, struct scrub_run *p);

#endif
