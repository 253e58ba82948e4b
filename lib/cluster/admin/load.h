/* The load of tables and stores, from successive samples of each replica's counters.
 * The functions do no I/O, and only one thread may use a meter at a time. */
#ifndef TC_CLUSTER_ADMIN_LOAD_H
#define TC_CLUSTER_ADMIN_LOAD_H

#include "base/arena.h"
#include "base/map.h"
#include "proto/storage.pb-c.h"

struct load_rates {
    double reads, writes, throttled; /* per second */
    double time_percent;             /* of one thread; older nodes report none */
};

/* A table or a global index. */
struct load_table {
    uint64_t table_id;
    struct load_rates load; /* of all replicas */
    uint64_t items;
    size_t groups; /* that have a leader */
    uint64_t lag;
    uint64_t hottest; /* group id; meaningless if hottest_units is 0 */
    double hottest_units;
};

/* Start with a zeroed struct. The results are valid until the next sample. */
struct load_meter {
    struct load_rates *nodes;  /* one for each report */
    struct load_table *tables; /* ascending by id; the caller may reorder them */
    size_t table_count;
    size_t replica_count;
    uint64_t sampled_ms;
    uint64_t period_ms; /* since the previous sample; 0 if there was none */

    struct tc_map counters; /* private */
    struct tc_arena arena;  /* private */
};

/* Compute the rates since the previous sample. A report is NULL if its store did not respond.
 * A replica adds to the rates only if it is in both samples. `now_ms` is monotonic. */
void load_meter_sample(struct load_meter *m, Tercet__Pb__NodeInfoReply *const *reports,
                       size_t report_count, uint64_t now_ms);
/* Leaves the meter zeroed. */
void load_meter_deinit(struct load_meter *m);

#endif
