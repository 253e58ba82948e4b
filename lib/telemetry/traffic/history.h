/* A router's last six hours of traffic: in total, and for each active table and global index.
 *
 * An event updates only the current step of a series. The first event of the next step, or a read,
 * moves that step into the rings. The history therefore needs no timer, and costs nothing while the
 * router is idle.
 *
 * A series grows with use from 4 to about 150 KiB. When all are in use, a new table replaces the
 * least recently used one if that is idle, and otherwise counts only in the total. Reading a table
 * always gives it a series, so a table that is being watched is recorded however many others are
 * active.
 *
 * All functions except traffic_new and traffic_free are thread-safe. None reads a clock. */
#ifndef TC_TELEMETRY_TRAFFIC_HISTORY_H
#define TC_TELEMETRY_TRAFFIC_HISTORY_H

#include "telemetry/traffic/ring.h"

enum {
    TRAFFIC_SERIES_MAX = 256,
    TRAFFIC_IDLE_S = 900,
};

struct traffic;

struct traffic_event {
    struct tc_slice table; /* not empty */
    struct tc_slice index; /* if not empty, the event counts for this index instead of the table */
    uint64_t counts[TRAFFIC_COUNTERS];
    uint64_t took_us; /* the latency of counts[TRAFFIC_REQUESTS] */
    bool is_repeat;   /* the total includes this request already, because it has another table */
};

/* `mono_ms` is a monotonic time, and `now` is the wall-clock time. */
struct traffic *traffic_new(uint64_t mono_ms);
void traffic_free(struct traffic *t);

void traffic_record(struct traffic *t, const struct traffic_event *event, uint64_t now_s);
/* Return NULL if the period is unknown. The arena must have no limit. */
Tercet__Pb__TrafficReply *traffic_read(struct traffic *t, const Tercet__Pb__TrafficRequest *request,
                                       uint64_t now_ms, uint64_t mono_ms, struct tc_arena *arena);

#endif
