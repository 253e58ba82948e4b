#include "shell_serving.h"

#include "base/period.h"
#include "engine/system/system.h"

#define MS_NS UINT64_C(1000000)

static void on_probe_reply(struct route_call *c, tc_err err, const ProtobufCMessage *reply,
                           const Tercet__Pb__Partition *partition) {
    struct serving *s = c->user;
    (void)err, (void)partition; /* any response from a leader counts */
    __atomic_store_n(&s->probe_failed, reply == NULL, __ATOMIC_RELAXED);
    __atomic_store_n(&s->probing, 0, __ATOMIC_RELEASE);
}

/* Probe the system group. After a failed probe, rotate through the partitions of other tables
 * too. */
static uint64_t choose_probe_key(struct serving *s) {
    uint64_t table_id = SYSTEM_TABLE_ID;
    bool probe_failed = __atomic_load_n(&s->probe_failed, __ATOMIC_RELAXED);
    tc_buf_clear(&s->key);
    if (probe_failed && s->turn++ % 4 != 0 && route_some_key(s->route, s->turn, &table_id, &s->key))
        return table_id;
    tc_buf_clear(&s->key);
    system_key(&s->key, SYSTEM_KIND_LEASE, TC_SLICE_LIT("autoadmin"));
    return SYSTEM_TABLE_ID;
}

static void send_probe(struct serving *s, uint64_t now_ns) {
    s->call = (struct route_call){.kind = ROUTE_ITEM,
                                  .deadline_ns = now_ns + SERVING_PROBE_MS * MS_NS,
                                  .done = on_probe_reply,
                                  .user = s};
    s->call.table_id = choose_probe_key(s);
    s->call.key = tc_buf_slice(&s->key);
    tercet__pb__item_request__init(&s->call.request.item);
    s->call.request.item.op = TERCET__PB__ITEM_OP__ITEM_GET;
    s->call.request.item.key = (ProtobufCBinaryData){s->key.len, s->key.data};
    s->call.request.item.consistent = true;
    __atomic_store_n(&s->probing, 1, __ATOMIC_RELAXED);
    route_call(s->route, &s->call);
}

/* Return true once the cluster's time is known or the wait for it has ended. */
static bool poll_cluster_time(struct serving *s, uint64_t now_ns) {
    if (__atomic_load_n(&s->waited_for_time, __ATOMIC_RELAXED))
        return true;
    if (s->first_served_ns == 0)
        s->first_served_ns = now_ns;
    if (route_wall_ms(s->route) == 0 && now_ns < s->first_served_ns + SERVING_TIME_WAIT_MS * MS_NS)
        return false;
    __atomic_store_n(&s->waited_for_time, 1, __ATOMIC_RELAXED);
    return true;
}

static uint64_t run_serving(void *user, void **entries, size_t count, uint64_t now_ns) {
    struct serving *s = user;
    (void)entries, (void)count;
    uint64_t served_ns = route_served_ns(s->route);
    uint64_t quiet_ns = served_ns + SERVING_QUIET_MS * MS_NS;
    if (quiet_ns < now_ns && !__atomic_load_n(&s->probing, __ATOMIC_ACQUIRE) &&
        route_ready(s->route))
        send_probe(s, now_ns);
    if (served_ns == 0 || !poll_cluster_time(s, now_ns))
        return now_ns + SERVING_STARTUP_POLL_MS * MS_NS;
    if (quiet_ns < now_ns)
        return now_ns + SERVING_POLL_MS * MS_NS;
    return period_next_ns(quiet_ns, SERVING_QUIET_MS);
}

tc_err serving_start(struct serving *s, struct route *route) {
    struct daemon_worker_config config = {
        .name = "serving", .count_max = 1, .run = run_serving, .user = s};
    s->route = route;
    return daemon_worker_start(&config, &s->worker);
}

void serving_stop(struct serving *s) {
    if (s->worker)
        daemon_worker_stop(s->worker);
    s->worker = NULL;
    tc_buf_deinit(&s->key);
}

bool serving_now(const struct serving *s, struct tc_buf *ret_why) {
    uint64_t now_ns = daemon_now_ns(), served_ns = s->route ? route_served_ns(s->route) : 0;
    bool reaches_storage = served_ns != 0 && now_ns < served_ns + SERVING_WINDOW_MS * MS_NS;
    if (reaches_storage && __atomic_load_n(&s->waited_for_time, __ATOMIC_RELAXED))
        return true;
    if (reaches_storage)
        tc_buf_append_str(ret_why, "the storage nodes have not reported the cluster's time yet");
    else if (served_ns != 0)
        tc_buf_printf(ret_why,
                      "no storage leader has responded for %llu s, so requests cannot be "
                      "served",
                      (unsigned long long)((now_ns - served_ns) / (1000 * MS_NS)));
    else if (s->route && route_ready(s->route))
        tc_buf_append_str(ret_why,
                          "no storage leader has responded yet, so requests cannot be served");
    else
        tc_buf_append_str(ret_why, "no metadata node knows the system group yet");
    return false;
}
