/* Traffic in consecutive steps of equal length. Steps start at multiples of their length, so the
 * rings of different routers can be added up. The module is pure. */
#ifndef TC_TELEMETRY_TRAFFIC_RING_H
#define TC_TELEMETRY_TRAFFIC_RING_H

#include "base/arena.h"
#include "proto/traffic.pb-c.h"
#include "telemetry/traffic/reason.h"

/* These numbers are sent over the network. Add new counters at the end. */
enum traffic_counter {
    TRAFFIC_REQUESTS,
    TRAFFIC_FAILED, /* requests with a 5xx status */
    TRAFFIC_READ_MU,
    TRAFFIC_WRITE_MU,
    TRAFFIC_THROTTLED, /* requests and batch items; one counter for each traffic_reason() */
    TRAFFIC_COUNTERS = TRAFFIC_THROTTLED + TRAFFIC_REASONS,
};

enum {
    TRAFFIC_LATENCY_BUCKETS = 96, /* up to 33 s */
    TRAFFIC_RING_STEPS = 91,      /* the most steps of a period, and the unfinished one */
    TRAFFIC_PERIODS = 3,
    TRAFFIC_WINDOW_PERIOD = 2, /* its steps are the five-minute windows of availability */
};

struct traffic_period {
    uint32_t minutes;
    uint32_t step_s;
};

/* The first period has the shortest step, which divides the others. */
extern const struct traffic_period traffic_periods[TRAFFIC_PERIODS];

struct traffic_step {
    uint64_t start_s;
    uint64_t counts[TRAFFIC_COUNTERS];
    uint32_t latencies[TRAFFIC_LATENCY_BUCKETS];
};

/* A ring that is zero except for `step_s` is empty. */
struct traffic_ring {
    uint32_t step_s;
    struct traffic_step *steps[TRAFFIC_RING_STEPS]; /* each is allocated on first use */
};

/* The start times of the first and the last step of a period. */
struct traffic_span {
    uint64_t first_s;
    uint64_t last_s;
};

/* Return NULL if no period has this length. */
const struct traffic_period *traffic_period_find(uint64_t minutes);

void traffic_ring_deinit(struct traffic_ring *r);
/* Return the steps that overlap the last `minutes`, which must fit in the ring. */
struct traffic_span traffic_ring_span(const struct traffic_ring *r, uint64_t now_s,
                                      uint32_t minutes);
/* Add `step` to the step of the ring that contains its start. */
void traffic_ring_add(struct traffic_ring *r, const struct traffic_step *step);
/* Return a zeroed step if there was no traffic. */
const struct traffic_step *traffic_ring_at(const struct traffic_ring *r, uint64_t start_s);

/* Copy the steps that had traffic into an arena without a limit, and return their number. */
size_t traffic_ring_export(const struct traffic_ring *r, struct traffic_span span,
                           struct tc_arena *arena, Tercet__Pb__TrafficStep ***ret_steps);
/* Add steps that were exported with a clock that is `ahead_s` ahead, which is corrected in whole
 * steps. Steps outside the span, and unknown counters and buckets, are ignored. */
void traffic_ring_merge(struct traffic_ring *r, struct traffic_span span, int64_t ahead_s,
                        Tercet__Pb__TrafficStep *const *steps, size_t count);

/* Estimate a quantile in (0, 1] to within 25 %. Returns NAN if the step has no latencies. */
double traffic_step_latency_us(const struct traffic_step *step, double quantile);

#endif
