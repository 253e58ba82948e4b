#include "gauges.h"

#include "base/alloc.h"
#include "base/assert.h"

#include <stdlib.h>
#include <string.h>

struct gauge {
    const struct gauges *gauges;
    size_t offset; /* offset in struct storage_metrics */
    bool sums;
};

static const char *const not_summed[] = {
    "leaderless_seconds",
    "outbox_age_ms",
    "archive_late_seconds",
    "transaction_age_seconds",
    "disk_used_permille",
    "disk_fill",
    "disk_slow",
    "disk_write_outstanding_ms",
    "disk_errors_day",
    "disk_draining",
    "clock_offset_seconds",
    "clock_wrong",
    "key_generation",
    "rekey_stalled_seconds",
    "busy_permille",
    "busiest_partition_permille",
    "extra_refused_permille",
    "promises_refused_permille",
};

static bool is_summed(const char *name) {
    for (size_t i = 0; i < sizeof not_summed / sizeof not_summed[0]; i++)
        if (strcmp(name, not_summed[i]) == 0)
            return false;
    return true;
}

static struct daemon_metric **metric_field(struct storage_metrics *m, size_t offset) {
    return (struct daemon_metric **)(void *)((char *)m + offset);
}

static int64_t read_combined(void *user) {
    const struct gauge *g = user;
    int64_t sum = 0, furthest = 0;
    for (uint32_t i = 0; i < g->gauges->count; i++) {
        struct storage_metrics of = g->gauges->of[i];
        int64_t value = (int64_t)daemon_metric_value(*metric_field(&of, g->offset));
        sum += value;
        if (llabs(value) > llabs(furthest))
            furthest = value;
    }
    return g->sums ? sum : furthest;
}

void gauges_init(struct gauges *g, struct storage_metrics *all, uint32_t count) {
    struct daemon_metric_table table = storage_metrics_table();
    g->count = count;
    g->together = tc_calloc(table.count, sizeof g->together[0]);
    TC_ASSERT(count <= PLACE_COUNT_MAX);
    for (uint32_t i = 0; i < count; i++) {
        g->own[i] = daemon_metrics_new();
        daemon_metrics_add(g->own[i], table, &g->of[i]);
    }
    for (size_t r = 0; r < table.count; r++) {
        const struct daemon_metric_row *row = &table.rows[r];
        struct daemon_metric *exported = *metric_field(all, row->offset);
        g->together[r] = (struct gauge){g, row->offset, is_summed(row->name)};
        if (row->kind == DAEMON_METRIC_GAUGE)
            daemon_metric_set_read(exported, read_combined, &g->together[r]);
        else
            for (uint32_t i = 0; i < count; i++)
                *metric_field(&g->of[i], row->offset) = exported;
    }
}

void gauges_deinit(struct gauges *g) {
    for (uint32_t i = 0; i < g->count; i++)
        daemon_metrics_free(g->own[i]);
    free(g->together);
}
