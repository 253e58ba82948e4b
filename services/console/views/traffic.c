/* The routers' histories of traffic, added up: `traffic` for the cluster, and `table_traffic` for
 * a table or its ?index=. ?minutes= selects the period. Rates are per second, and are null for
 * steps that no router remembers. */
#include "list.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "descriptor.h"
#include "env/posix/posix.h"
#include "proto/arena.h"
#include "proto/methods.h"
#include "telemetry/traffic/history.h"

#include <math.h>

enum {
    SECOND_MS = 1000,
    RATE_MS_MIN = 2000, /* a rate over a shorter time is mostly noise */
};

struct merged {
    uint64_t now_ms;
    uint64_t since_ms;    /* at least one router remembers the traffic since this time */
    uint64_t complete_ms; /* all routers that responded do */
    struct traffic_ring steps, windows;
    struct traffic_span step_span, window_span;
};

static void merge_times(struct merged *m, struct roster_members routers) {
    m->now_ms = posix_wall_ms();
    m->since_ms = UINT64_MAX;
    for (size_t i = 0; i < routers.count; i++) {
        const Tercet__Pb__TrafficReply *reply = routers.at[i].reply;
        if (reply == NULL)
            continue;
        const uint64_t since_ms = m->now_ms - min_u64(reply->known_for_ms, m->now_ms);
        m->since_ms = min_u64(m->since_ms, since_ms);
        m->complete_ms = max_u64(m->complete_ms, since_ms);
    }
}

static void merge_steps(struct merged *m, struct roster_members routers,
                        const struct traffic_period *period) {
    m->steps.step_s = period->step_s;
    m->windows.step_s = traffic_periods[TRAFFIC_WINDOW_PERIOD].step_s;
    m->step_span = traffic_ring_span(&m->steps, m->now_ms / SECOND_MS, period->minutes);
    m->window_span = traffic_ring_span(&m->windows, m->now_ms / SECOND_MS, period->minutes);
    for (size_t i = 0; i < routers.count; i++) {
        const Tercet__Pb__TrafficReply *reply = routers.at[i].reply;
        if (reply == NULL)
            continue;
        const int64_t ahead_s =
            (int64_t)(reply->now_ms / SECOND_MS) - (int64_t)(m->now_ms / SECOND_MS);
        traffic_ring_merge(&m->steps, m->step_span, ahead_s, reply->steps, reply->n_steps);
        traffic_ring_merge(&m->windows, m->window_span, ahead_s, reply->windows, reply->n_windows);
    }
}

static void emit_throttles(const struct traffic_step *step, double seconds) {
    uint64_t total = 0;
    emit_object("throttles");
    for (unsigned reason = 0; reason < TRAFFIC_REASONS; reason++) {
        const uint64_t count = step->counts[TRAFFIC_THROTTLED + reason];
        if (count > 0)
            emit_uint(traffic_reason_name(reason), count);
        total += count;
    }
    emit_end();
    emit_rounded("throttled", (double)total / seconds);
}

static void emit_step(const struct merged *m, uint64_t start_s) {
    const struct traffic_step *step = traffic_ring_at(&m->steps, start_s);
    const uint64_t from_ms = max_u64(start_s * SECOND_MS, m->since_ms);
    const uint64_t to_ms = min_u64((start_s + m->steps.step_s) * SECOND_MS, m->now_ms);
    const double seconds =
        to_ms > from_ms ? (double)max_u64(to_ms - from_ms, RATE_MS_MIN) / SECOND_MS : (double)NAN;
    emit_object(NULL);
    emit_uint("timeMs", start_s * SECOND_MS);
    emit_rounded("requests", (double)step->counts[TRAFFIC_REQUESTS] / seconds);
    emit_rounded("failed", (double)step->counts[TRAFFIC_FAILED] / seconds);
    emit_throttles(step, seconds);
    emit_rounded("readUnits", (double)step->counts[TRAFFIC_READ_MU] / 1000 / seconds);
    emit_rounded("writeUnits", (double)step->counts[TRAFFIC_WRITE_MU] / 1000 / seconds);
    emit_rounded("p50Ms", traffic_step_latency_us(step, 0.5) / 1000);
    emit_rounded("p99Ms", traffic_step_latency_us(step, 0.99) / 1000);
    emit_end();
}

static void emit_window(const struct merged *m, uint64_t start_s) {
    const struct traffic_step *window = traffic_ring_at(&m->windows, start_s);
    emit_object(NULL);
    emit_uint("timeMs", start_s * SECOND_MS);
    emit_uint("requests", window->counts[TRAFFIC_REQUESTS]);
    emit_uint("failed", window->counts[TRAFFIC_FAILED]);
    emit_end();
}

static void emit_merged(const struct merged *m, struct roster_members routers) {
    size_t missing = 0;
    for (size_t i = 0; i < routers.count; i++)
        missing += routers.at[i].reply == NULL;
    emit_object(NULL);
    emit_uint("routers", routers.count);
    emit_uint("missingRouters", missing);
    emit_uint("completeSinceMs", m->complete_ms);
    emit_array("steps");
    for (uint64_t s = m->step_span.first_s; s <= m->step_span.last_s; s += m->steps.step_s)
        if (m->now_ms - s * SECOND_MS >= RATE_MS_MIN)
            emit_step(m, s);
    emit_end();
    emit_array("windows");
    for (uint64_t s = m->window_span.first_s; s <= m->window_span.last_s; s += m->windows.step_s)
        emit_window(m, s);
    emit_end();
    emit_end();
}

static tc_err report(struct view *v, const char *table, const char *index) {
    uint64_t minutes = traffic_periods[0].minutes;
    TC_TRY(view_number(v, "minutes", 0, UINT32_MAX, &minutes));
    const struct traffic_period *period = traffic_period_find(minutes);
    if (period == NULL)
        return view_fail(v, TC_EINVAL, "The parameter minutes must be 15, 60 or 360.");

    Tercet__Pb__TrafficRequest request = TERCET__PB__TRAFFIC_REQUEST__INIT;
    request.minutes = period->minutes;
    request.table = proto_arena_text(v->arena, tc_slice_str(table));
    request.index = proto_arena_text(v->arena, tc_slice_str(index));
    const struct roster_call call = {.method = RPC_ROUTER_TRAFFIC,
                                     .request = &request.base,
                                     .reply_type = &tercet__pb__traffic_reply__descriptor};
    const struct roster_members routers = roster_call_role(v->roster, "router", &call, v->arena);
    if (routers.count == 0)
        return view_fail(v, TC_EUNAVAILABLE, "List the routers in the console's --daemons-file.");

    struct merged *m = tc_arena_calloc(v->arena, 1, sizeof *m);
    TC_ASSERT(m != NULL);
    merge_times(m, routers);
    if (m->since_ms == UINT64_MAX)
        return view_fail(v, TC_EUNAVAILABLE,
                         "No router reported its traffic. Check that the routers are running and "
                         "have been upgraded.");
    merge_steps(m, routers, period);
    emit_merged(m, routers);
    traffic_ring_deinit(&m->steps);
    traffic_ring_deinit(&m->windows);
    return TC_OK;
}

tc_err view_traffic(struct view *v) {
    return report(v, "", "");
}

static bool has_global_index(const Tercet__Pb__TableDescriptor *d, const char *name) {
    for (size_t i = 0; i < d->n_indexes; i++)
        if (d->indexes[i]->global && strcmp(d->indexes[i]->name, name) == 0)
            return true;
    return false;
}

/* A read makes the routers record a name, so names that do not exist must not reach them. */
tc_err view_table_traffic(struct view *v) {
    const char *index = form_get(&v->query, "index");
    Tercet__Pb__TableDescriptor *d = NULL;
    TC_TRY(descriptor_read(v, &d));
    if (index && !has_global_index(d, index))
        return view_fail(v, TC_ENOTFOUND, "The table has no global index of this name.");
    return report(v, d->name, index ? index : "");
}
