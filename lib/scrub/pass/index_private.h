/* The state of one comparison between a table and a global index. */
#ifndef TC_SERVICES_SCRUBBER_INDEX_PRIVATE_H
#define TC_SERVICES_SCRUBBER_INDEX_PRIVATE_H

#include "scrub/pass/pass_private.h"

#define PASS_INDEX_CHECK "index"

enum {
    PASS_SIDE_GROUPS_MAX = 4096,
};

struct pass_side_group {
    const char *addr; /* address of the group's leader */
    const Tercet__Pb__Partition *partition;
    uint64_t index; /* applied log index when its first page was read */
};

/* One side of the comparison: the groups of the table, or those of the index. */
struct pass_side {
    struct pass_side_group group[PASS_SIDE_GROUPS_MAX]; /* sorted by start key */
    size_t count;
    uint64_t sums[BTREE_BUCKET_COUNT];
    uint64_t rows;
    uint64_t outbox_count;
    bool moved; /* a group was written to during the scan */
};

struct pass_index_run {
    const struct pass_env *env;
    const struct pass_index *which;
    struct pass_side table;
    struct pass_side index;
};

/* Request one page from a group's leader. Return NULL if there is no valid response. */
Tercet__Pb__ScrubIndexReply *pass__index_ask(struct pass_index_run *x, const struct pass_side *s,
                                             size_t group, struct tc_slice after, uint32_t bucket);
/* Mark the check as damaged, and add findings for the differing rows in the first few buckets. */
void pass__index_narrow(struct pass_index_run *x, struct pass *p);

#endif
