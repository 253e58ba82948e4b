/* history: the traffic of each partition over the last six hours, for the console's heatmap.
 *
 * A "table" here is a table or a global index. A table takes memory only from its first request
 * until its last one has expired. If the history outgrows its budget, it drops the tables with the
 * least recent traffic.
 *
 * Time is counted in ticks. The module does no I/O, reads no clock and is not thread-safe. It
 * allocates on the heap and copies its arguments. A zeroed struct is an empty history.
 */
#ifndef TC_SERVICES_AUTOADMIN_HEAT_HISTORY_H
#define TC_SERVICES_AUTOADMIN_HEAT_HISTORY_H

#include "base/arena.h"
#include "base/map.h"
#include "proto/heat.pb-c.h"

enum {
    HISTORY_TICK_MS = 5000,
    HISTORY_COLUMNS = 120, /* of 5 seconds, 30 seconds and 3 minutes */
    HISTORY_ROWS_MAX = 64,
    HISTORY_EVENTS_MAX = 64,         /* of each kind, for each table */
    HISTORY_INTERVAL_MS_MAX = 30000, /* a longer report does not say when its requests arrived */
    HISTORY_HOT_KEY_PERMILLE = 100,  /* smaller shares are mostly sampling noise */
};

struct history {
    struct tc_map tables; /* by id */
    uint32_t now;         /* the first tick that has not ended; the caller advances it */
};

struct history_partition {
    uint64_t group_id;
    struct tc_slice start;
};

/* A table's partitions in key order. There is at least one, and the first has an empty `start`. */
struct history_layout {
    uint64_t version; /* not 0 */
    const struct history_partition *partitions;
    size_t count;
};

void history_deinit(struct history *h);

/* Add a table, or record the splits and merges that have led to this layout. */
void history_set_layout(struct history *h, uint64_t table_id, const struct history_layout *layout);
/* Return the version of the table's layout, or 0 if the history does not have the table. */
uint64_t history_version(const struct history *h, uint64_t table_id);
/* Iterate over the tables, starting with *at = 0. The caller may change or forget each one. */
bool history_next(const struct history *h, size_t *at, uint64_t *ret_table_id);
void history_forget(struct history *h, uint64_t table_id);

/* Add what a replica has served in the last interval_ms. It counts for the partition that contains
 * its first key, so nothing is lost while the layout lags a split. Unknown tables are ignored. */
void history_add(struct history *h, const Tercet__Pb__ReplicaActivity *a, uint64_t interval_ms);
/* Record why a partition is not being split. Unknown tables and groups are ignored. */
void history_add_refusal(struct history *h, uint64_t table_id, uint64_t group_id,
                         const char *reason);
/* Drop what has expired or exceeds the budget. Call it once per tick. Returns the bytes in use. */
size_t history_trim(struct history *h, size_t bytes_max);

/* Build a heatmap in the arena. `now_ms` is the Unix time of h->now. */
Tercet__Pb__Heatmap *history_heatmap(const struct history *h,
                                     const Tercet__Pb__HeatmapRequest *request, uint64_t now_ms,
                                     struct tc_arena *arena);

#endif
