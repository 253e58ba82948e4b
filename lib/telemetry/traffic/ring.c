#include "telemetry/traffic/ring.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/histogram.h"
#include "base/minmax.h"
#include "proto/arena.h"

#include <math.h>

const struct traffic_period traffic_periods[TRAFFIC_PERIODS] = {
    {.minutes = 15, .step_s = 10},
    {.minutes = 60, .step_s = 60},
    [TRAFFIC_WINDOW_PERIOD] = {.minutes = 360, .step_s = 300},
};

const struct traffic_period *traffic_period_find(uint64_t minutes) {
    for (size_t i = 0; i < TRAFFIC_PERIODS; i++)
        if (traffic_periods[i].minutes == minutes)
            return &traffic_periods[i];
    return NULL;
}

void traffic_ring_deinit(struct traffic_ring *r) {
    for (size_t i = 0; i < TRAFFIC_RING_STEPS; i++)
        free(r->steps[i]);
}

struct traffic_span traffic_ring_span(const struct traffic_ring *r, uint64_t now_s,
                                      uint32_t minutes) {
    const uint64_t length_s = (uint64_t)minutes * 60, last_s = now_s - now_s % r->step_s;
    TC_ASSERT(length_s % r->step_s == 0 && length_s / r->step_s < TRAFFIC_RING_STEPS);
    return (struct traffic_span){last_s - min_u64(length_s, last_s), last_s};
}

static size_t slot_of(const struct traffic_ring *r, uint64_t time_s) {
    return time_s / r->step_s % TRAFFIC_RING_STEPS;
}

void traffic_ring_add(struct traffic_ring *r, const struct traffic_step *step) {
    const uint64_t start_s = step->start_s - step->start_s % r->step_s;
    const size_t slot = slot_of(r, start_s);
    if (r->steps[slot] == NULL)
        r->steps[slot] = tc_calloc(1, sizeof *step);
    struct traffic_step *sum = r->steps[slot];
    if (sum->start_s != start_s)
        *sum = (struct traffic_step){.start_s = start_s};
    for (size_t i = 0; i < TRAFFIC_COUNTERS; i++)
        sum->counts[i] += step->counts[i];
    for (size_t i = 0; i < TRAFFIC_LATENCY_BUCKETS; i++)
        sum->latencies[i] += step->latencies[i];
}

const struct traffic_step *traffic_ring_at(const struct traffic_ring *r, uint64_t start_s) {
    static const struct traffic_step idle;
    const struct traffic_step *step = r->steps[slot_of(r, start_s)];
    return step && step->start_s == start_s ? step : &idle;
}

static Tercet__Pb__TrafficStep *export_step(const struct traffic_step *step,
                                            struct tc_arena *arena) {
    Tercet__Pb__TrafficStep *out = proto_arena_new(arena, &tercet__pb__traffic_step__descriptor);
    struct traffic_step *copy = tc_arena_alloc(arena, sizeof *copy);
    TC_ASSERT(copy != NULL);
    *copy = *step;
    out->start_s = copy->start_s;
    out->counts = copy->counts;
    out->n_counts = TRAFFIC_COUNTERS;
    out->latencies = copy->latencies;
    out->n_latencies = TRAFFIC_LATENCY_BUCKETS;
    while (out->n_latencies > 0 && copy->latencies[out->n_latencies - 1] == 0)
        out->n_latencies--;
    return out;
}

size_t traffic_ring_export(const struct traffic_ring *r, struct traffic_span span,
                           struct tc_arena *arena, Tercet__Pb__TrafficStep ***ret_steps) {
    Tercet__Pb__TrafficStep **steps = tc_arena_calloc(arena, TRAFFIC_RING_STEPS, sizeof(void *));
    TC_ASSERT(steps != NULL);
    size_t count = 0;
    for (uint64_t at_s = span.first_s; at_s <= span.last_s; at_s += r->step_s) {
        const struct traffic_step *step = traffic_ring_at(r, at_s);
        if (step->start_s != 0)
            steps[count++] = export_step(step, arena);
    }
    *ret_steps = steps;
    return count;
}

void traffic_ring_merge(struct traffic_ring *r, struct traffic_span span, int64_t ahead_s,
                        Tercet__Pb__TrafficStep *const *steps, size_t count) {
    const uint64_t shift_s = (uint64_t)(ahead_s - ahead_s % r->step_s);
    for (size_t i = 0; i < count; i++) {
        const Tercet__Pb__TrafficStep *in = steps[i];
        struct traffic_step step = {.start_s = in->start_s - shift_s};
        if (step.start_s < span.first_s || step.start_s > span.last_s)
            continue;
        for (size_t k = 0; k < in->n_counts && k < TRAFFIC_COUNTERS; k++)
            step.counts[k] = in->counts[k];
        for (size_t k = 0; k < in->n_latencies && k < TRAFFIC_LATENCY_BUCKETS; k++)
            step.latencies[k] = in->latencies[k];
        traffic_ring_add(r, &step);
    }
}

double traffic_step_latency_us(const struct traffic_step *step, double quantile) {
    TC_ASSERT(quantile > 0 && quantile <= 1);
    uint64_t total = 0;
    for (size_t i = 0; i < TRAFFIC_LATENCY_BUCKETS; i++)
        total += step->latencies[i];
    double rank = quantile * (double)total, low_us = 0;
    for (size_t i = 0; i < TRAFFIC_LATENCY_BUCKETS; i++) {
        const double count = step->latencies[i], high_us = (double)tc_histogram_end(i);
        if (count > 0 && rank <= count)
            return low_us + (high_us - low_us) * rank / count;
        rank -= count;
        low_us = high_us;
    }
    return NAN;
}
