#include "cluster/status/timeline.h"

#include "base/minmax.h"
#include "cluster/catalog/fan.h"
#include "cluster/emit/emit.h"
#include "daemon/events/events.h"
#include "proto/arena.h"
#include "proto/methods.h"

#include <time.h>

/* A reader accepts any time that it can print, because its own clock may be the wrong one. */
#define YEAR_9999_MS UINT64_C(253370764800000)

enum {
    ASKED_MAX = 64, /* further daemons are asked only if none of these has a history */
};

static bool merge_response(struct events *merged, const struct catalog_response *r) {
    struct tc_arena arena = {0};
    const Tercet__Pb__HealthReply *reply = proto_arena_unpack(
        &arena, &tercet__pb__health_reply__descriptor, tc_buf_slice(&r->payload));
    const bool has_history = r->err == TC_OK && reply && reply->events;
    if (has_history)
        events_merge(merged, EVENTS_ALL_KINDS, reply->events, YEAR_9999_MS);
    tc_arena_deinit(&arena);
    return has_history;
}

void timeline_request(struct timeline *t, struct rpc *rpc, const char *const *addresses,
                      size_t count, uint32_t deadline_ms) {
    Tercet__Pb__HealthRequest request = TERCET__PB__HEALTH_REQUEST__INIT;
    request.events = proto_arena_new(&t->arena, &tercet__pb__event_batch__descriptor);
    const struct catalog_fan fan = {rpc, RPC_DAEMON_HEALTH,
                                    proto_arena_pack(&t->arena, &request.base),
                                    .deadline_ms = deadline_ms};
    struct events *merged = events_new();
    t->source_count = 0;
    for (size_t first = 0; first < count && t->source_count == 0; first += ASKED_MAX) {
        struct catalog_response responses[ASKED_MAX] = {0};
        const size_t asked = min_u64(count - first, ASKED_MAX);
        catalog_fan(&fan, addresses + first, asked, responses);
        for (size_t i = 0; i < asked; i++) {
            t->source_count +=
                responses[i].payload.len > 0 && merge_response(merged, &responses[i]);
            tc_buf_deinit(&responses[i].payload);
        }
    }
    const Tercet__Pb__EventBatch *all = events_after(merged, /* sequence= */ 0, &t->arena);
    t->events = all->events;
    t->count = all->n_events;
    events_free(merged);
}

void timeline_select(struct timeline *t, const struct timeline_filter *filter) {
    size_t kept = 0;
    for (size_t i = 0; i < t->count; i++)
        if (t->events[i]->time_ms >= filter->since_ms &&
            (filter->kind == NULL || strcmp(t->events[i]->kind, filter->kind) == 0))
            t->events[kept++] = t->events[i];
    t->count = kept;
    if (filter->count_max > 0 && kept > filter->count_max) {
        t->events += kept - filter->count_max;
        t->count = filter->count_max;
    }
}

void timeline_emit(struct timeline *t, const struct timeline_filter *filter) {
    timeline_select(t, filter);
    emit_array("events");
    for (size_t i = 0; i < t->count; i++) {
        const Tercet__Pb__ClusterEvent *e = t->events[i];
        emit_object(NULL);
        emit_uint("time_ms", e->time_ms);
        emit_text("time", timeline_time(e->time_ms).text);
        emit_text("kind", e->kind);
        emit_text("node", e->node);
        emit_text("text", e->text);
        emit_end();
    }
    emit_end();
}

void timeline_deinit(struct timeline *t) {
    tc_arena_deinit(&t->arena);
    *t = (struct timeline){0};
}

struct timeline_time timeline_time(uint64_t time_ms) {
    const time_t seconds = (time_t)(time_ms / 1000);
    struct timeline_time result = {""};
    struct tm tm;
    if (gmtime_r(&seconds, &tm))
        (void)strftime(result.text, sizeof result.text, "%Y-%m-%dT%H:%M:%SZ", &tm);
    return result;
}
