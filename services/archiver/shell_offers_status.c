/* The archiver's metrics, status page and readiness.
 *
 * Only the worker may access the intake, so it publishes the page under a lock for other threads.
 */
#include "archiver/shell_offers_private.h"
#include "core/json/json.h"

#include <inttypes.h>

void offers__report_metrics(struct offers *o) {
    const struct intake_counters *now = intake_counters(o->intake);
#define X(name, text) daemon_metric_add(o->metrics->name##_total, now->name - o->reported.name);
    INTAKE_COUNTERS(X)
#undef X
    o->reported = *now;
    daemon_metric_set(o->metrics->groups, (int64_t)intake_group_count(o->intake));
    daemon_metric_set(o->metrics->trim_failing, intake_trim_is_failing(o->intake));
    daemon_metric_set(o->metrics->queued_bytes,
                      (int64_t)__atomic_load_n(&o->queued_bytes, __ATOMIC_RELAXED));
}

struct listing {
    struct tc_buf *json;
    size_t count;
};

static void list_group(void *user, const struct intake_group_status *g) {
    struct listing *l = user;
    if (l->count >= (g->problem[0] ? 2 : 1) * (size_t)OFFERS_STATUS_GROUPS_MAX)
        return;
    l->count++;
    json_add_object(l->json, NULL);
    json_add_u64(l->json, "gid", g->group_id);
    json_add_u64(l->json, "archived", g->archived);
    json_add_u64(l->json, "segments", g->segment_count);
    json_add_u64(l->json, "last_ms", g->last_ms);
    json_add_text(l->json, "problem", g->problem);
    json_close(l->json, "}");
}

static void append_why(struct tc_buf *why, const struct offers *o,
                       const struct offers_late_sum *late) {
    if (late->groups > 0)
        tc_buf_printf(why, "%zu groups are not archived, for the last %" PRIu64 " s: %s",
                      late->groups, late->ns / UINT64_C(1000000000), o->late.why);
}

/* The page sorts all groups, so it is rebuilt less often if there are many. */
static uint64_t refresh_interval_ns(const struct offers *o) {
    return UINT64_C(1000000000) + intake_group_count(o->intake) * UINT64_C(10000);
}

void offers__refresh_status(struct offers *o, uint64_t now_ns, bool immediately) {
    if (!immediately && o->status_ns != 0 && now_ns - o->status_ns < refresh_interval_ns(o))
        return;
    o->status_ns = now_ns;
    struct offers_late_sum late = offers__sum_late(o);
    daemon_metric_set(o->metrics->late_groups, (int64_t)late.groups);
    daemon_metric_set(o->metrics->late_seconds, (int64_t)late.ns);
    struct tc_buf json = {0}, why = {0};
    struct listing l = {.json = &json};
    append_why(&why, o, &late);
    json_begin(&json);
    json_add_u64(&json, "late_groups", late.groups);
    json_add_u64(&json, "late_ms", late.ns / 1000000);
    json_add_text(&json, "why", late.groups ? o->late.why : "");
    json_add_array(&json, "groups");
    intake_each_group(o->intake, list_group, &l);
    json_close(&json, "]}");
    (void)pthread_mutex_lock(&o->lock);
    struct tc_buf old[2] = {o->status, o->why};
    o->status = json;
    o->why = why;
    (void)pthread_mutex_unlock(&o->lock);
    tc_buf_deinit(&old[0]);
    tc_buf_deinit(&old[1]);
}

void offers_status(struct offers *o, struct tc_buf *ret_json) {
    (void)pthread_mutex_lock(&o->lock);
    if (o->status.len > 0)
        tc_buf_append_slice(ret_json, tc_buf_slice(&o->status));
    else
        tc_buf_append_str(ret_json, "{\"groups\":[]}");
    (void)pthread_mutex_unlock(&o->lock);
}

bool offers_ready(struct offers *o, struct tc_buf *ret_why) {
    (void)pthread_mutex_lock(&o->lock);
    bool ready = o->why.len == 0;
    tc_buf_append_slice(ret_why, tc_buf_slice(&o->why));
    (void)pthread_mutex_unlock(&o->lock);
    uint64_t busy_since_ns = __atomic_load_n(&o->busy_since_ns, __ATOMIC_RELAXED);
    uint64_t blocked_s =
        busy_since_ns ? (daemon_now_ns() - busy_since_ns) / UINT64_C(1000000000) : 0;
    if (ready && blocked_s > OFFERS_BLOCKED_S_MAX)
        tc_buf_printf(ret_why, "the object store has not responded for %" PRIu64 " s", blocked_s);
    return ready && blocked_s <= OFFERS_BLOCKED_S_MAX;
}
