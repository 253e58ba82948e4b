/* The scratch cluster of a drill: one storage node, memds, an archiver and a scrubber without jobs.
 *
 * The restored catalog names the original nodes, regions, buckets and the destinations of triggers.
 * Only the other daemons connect to those, so they must never be added here. The daemons end with
 * the calling process. Calls block, and print their failures. */
#ifndef TC_CLI_RECOVERY_DRILL_CLUSTER_H
#define TC_CLI_RECOVERY_DRILL_CLUSTER_H

#include "restore_place.h"

enum {
    DRILL_DAEMONS = 4,
    DRILL_PORTS = 2 * DRILL_DAEMONS,
};

/* The caller sets `layout`, with its `data` and `bin`. */
struct drill_cluster {
    struct layout *layout;
    int reserved[DRILL_PORTS]; /* sockets that hold the ports until the daemons start */
};

/* Reserve ports from `port` on, or any if it is 0. Set the place's archive and node. */
bool drill_cluster_prepare(struct drill_cluster *c, uint16_t port, struct restore_place *place);
bool drill_cluster_start(const struct drill_cluster *c, const char *root_key_urls);
/* Wait until `group_count` groups serve, scrub them, and print the result. */
bool drill_cluster_verify(const struct drill_cluster *c, size_t group_count);

#endif
