/* Exports the metrics of several stores in one process as those of one node.
 *
 * Counters and histograms are shared. Each store has its own gauges. The exported value of a gauge
 * is the sum over all stores or, where a sum would be meaningless, the value that is furthest from
 * zero.
 */
#ifndef TC_SERVICES_STORAGE_GAUGES_H
#define TC_SERVICES_STORAGE_GAUGES_H

#include "metrics.h"
#include "place.h"

struct gauges {
    struct storage_metrics of[PLACE_COUNT_MAX]; /* per store; counters point to the daemon's */
    struct daemon_metrics *own[PLACE_COUNT_MAX];
    struct gauge *together;
    uint32_t count;
};

/* `all` holds the daemon's exported metrics. Call gauges_deinit only after the last export. */
void gauges_init(struct gauges *g, struct storage_metrics *all, uint32_t count);
void gauges_deinit(struct gauges *g);

#endif
