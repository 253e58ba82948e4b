/* The representation of the heat history. */
#ifndef TC_SERVICES_AUTOADMIN_HEAT_HISTORY_PRIVATE_H
#define TC_SERVICES_AUTOADMIN_HEAT_HISTORY_PRIVATE_H

#include "base/buf.h"
#include "history.h"

enum {
    HISTORY_TIERS = 3,
};

/* As in HeatCell, but `column` counts from tick 0. */
struct history_sample {
    uint32_t column;
    float read_units;
    float write_units;
    float throttled_by_partition;
    float throttled_by_node;
    uint32_t load_permille;
};

struct history_series {
    struct history_sample *at; /* sorted by column, without idle columns */
    size_t count;
};

/* One partition during the ticks [from, to). */
struct history_track {
    uint64_t group_id;
    struct tc_buf start;
    struct tc_buf end; /* empty: unbounded */
    uint32_t from;
    uint32_t to; /* UINT32_MAX while it exists */
    struct history_series tiers[HISTORY_TIERS];
};

/* As in HeatEvent, but in ticks. */
struct history_event {
    Tercet__Pb__HeatEventKind kind;
    uint32_t from;
    uint32_t to;
    uint32_t permille;
    uint64_t group_id;
    struct tc_buf key;
    struct tc_buf reason;
};

struct history_table {
    uint64_t id;
    uint64_t version;
    uint32_t active;     /* the tick of its last report */
    double recent_units; /* a decaying sum */
    /* The current partitions in key order, followed by those that were split or merged. */
    struct history_track *tracks;
    size_t current_count;
    size_t track_count;
    struct history_event *events; /* sorted by `from` */
    size_t event_count;
};

struct history_table *history__table(const struct history *h, uint64_t table_id);
uint32_t history__column_ticks(size_t tier);
/* Return the oldest column that has not expired. */
uint32_t history__first_column(const struct history *h, size_t tier);

#endif
