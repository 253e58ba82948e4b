/* Reads the history of events (daemon/events/events.h) from the daemons of a cluster. */
#ifndef TC_CLUSTER_STATUS_TIMELINE_H
#define TC_CLUSTER_STATUS_TIMELINE_H

#include "base/arena.h"
#include "proto/health.pb-c.h"

struct rpc;

/* A zeroed struct is an empty timeline. */
struct timeline {
    Tercet__Pb__ClusterEvent **events; /* oldest first */
    size_t count;
    size_t source_count; /* daemons that sent their history */
    struct tc_arena arena;
};

/* A zeroed field selects everything. */
struct timeline_filter {
    const char *kind;
    uint64_t since_ms; /* Unix time */
    size_t count_max;  /* the newest are kept */
};

struct timeline_time {
    char text[32];
};

/* Merge the histories of the daemons at these addresses, of which any may be NULL. In a large
 * cluster only some are asked, because the histories differ just in their latest events. Blocks. */
void timeline_request(struct timeline *t, struct rpc *rpc, const char *const *addresses,
                      size_t count, uint32_t deadline_ms);
/* Remove the events that the filter does not select. */
void timeline_select(struct timeline *t, const struct timeline_filter *filter);
/* Apply the filter, and write the member "events" of the current object (cluster/emit). */
void timeline_emit(struct timeline *t, const struct timeline_filter *filter);
void timeline_deinit(struct timeline *t);

/* Format a Unix time as "2026-01-02T03:04:05Z". */
struct timeline_time timeline_time(uint64_t time_ms);

#endif
