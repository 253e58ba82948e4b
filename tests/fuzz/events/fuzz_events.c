/* Any health report can be merged into a history, assessed, and filtered for a support bundle. */
#include "base/assert.h"
#include "cli/support/shareable.h"
#include "cluster/status/load.h"
#include "daemon/events/events.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void check_copy(const Tercet__Pb__EventBatch *batch, struct tc_arena *arena) {
    struct events *first = events_new(), *second = events_new();
    events_merge(first, EVENTS_ALL_KINDS, batch, UINT32_MAX);
    const Tercet__Pb__EventBatch *kept = events_after(first, 0, arena);
    for (int i = 0; i < 2; i++)
        events_merge(second, EVENTS_ALL_KINDS, kept, UINT32_MAX);
    TC_ASSERT(events_after(second, 0, arena)->n_events == kept->n_events);
    events_free(first);
    events_free(second);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len) {
    struct status s = {0};
    struct status_daemon *d = status_add_daemon(&s);
    *d = (struct status_daemon){.role = "storage",
                                .report = tercet__pb__health_reply__unpack(NULL, len, data)};
    if (d->report && d->report->events)
        check_copy(d->report->events, &s.arena);
    shareable_filter_status(&s);
    TC_ASSERT(!(load_assess(&s).services[0].saturation > 1));
    status_deinit(&s);
    return 0;
}
