#include "daemon/rpc/health.h"

#include "daemon/metrics/process_metrics.h"
#include "daemon/periodic.h"
#include "daemon/rpc/cpu_usage.h"
#include "daemon/rpc/event_exchange.h"
#include "daemon/rpc/settings.h"
#include "proto/arena.h"
#include "proto/health.pb-c.h"
#include "proto/methods.h"

enum {
    ROUND_MS = 2000,
    ROUNDS_PER_SAMPLE = 5,
    EXCHANGE_DEADLINE_MS = 500, /* short, because a daemon that stops waits for it */
};

static char *as_string(struct tc_buf *text) {
    tc_buf_append_u8(text, 0);
    return (char *)text->data;
}

static Tercet__Pb__CpuUsage *recent_usage(struct daemon_health *h, struct tc_arena *arena) {
    struct cpu_sample *now = cpu_sample_new();
    pthread_mutex_lock(&h->samples_lock);
    Tercet__Pb__CpuUsage *usage = cpu_usage_between(h->older ? h->older : h->newer, now, arena);
    pthread_mutex_unlock(&h->samples_lock);
    cpu_sample_free(now);
    return usage;
}

static void pack_report(struct daemon_health *h, bool with_settings, struct tc_buf *ret_packed) {
    struct daemon *d = h->daemon;
    struct tc_arena arena = {0};
    Tercet__Pb__HealthReply reply = TERCET__PB__HEALTH_REPLY__INIT;
    struct tc_buf why = {0}, metrics = {0}, recent = {0}, hour_ago = {0};
    struct daemon_reload changes = {0};
    daemon_compare_options(d, &changes);
    reply.ready = daemon_report(d, &why, &metrics);
    tc_buf_append_slice(&recent, daemon_history_recent(&d->history));
    tc_buf_append_slice(&hour_ago, daemon_history_hour_ago(&d->history));
    reply.daemon = (char *)(uintptr_t)d->spec.name;
    reply.node = d->node;
    reply.zone = (char *)(uintptr_t)d->common.zone;
    reply.version = (char *)(uintptr_t)daemon_version();
    reply.why_not_ready = as_string(&why);
    reply.metrics = as_string(&metrics);
    reply.counters_recent = as_string(&recent);
    reply.counters_hour_ago = as_string(&hour_ago);
    reply.archive = (char *)(uintptr_t)daemon_options_string(&d->options, "archive");
    reply.pending_options = as_string(&changes.waiting);
    reply.config_problem = as_string(&changes.problem);
    reply.usage = recent_usage(h, &arena);
    if (with_settings)
        daemon_settings_report(&d->options, &arena, &reply);
    proto_append(ret_packed, &reply.base);
    tc_arena_deinit(&arena);
    daemon_reload_deinit(&changes);
    tc_buf_deinit(&why);
    tc_buf_deinit(&metrics);
    tc_buf_deinit(&recent);
    tc_buf_deinit(&hour_ago);
}

static struct daemon_health_call take_call(struct daemon_health *h) {
    pthread_mutex_lock(&h->lock);
    struct daemon_health_call call = {0};
    if (h->call_count > 0)
        call = h->calls[--h->call_count];
    pthread_mutex_unlock(&h->lock);
    return call;
}

static void respond_to_calls(void *user) {
    struct daemon_health *h = user;
    struct tc_buf packed = {0};
    for (struct daemon_health_call c; (c = take_call(h)).call != NULL; tc_buf_clear(&packed)) {
        pack_report(h, c.wants_settings, &packed);
        rpc_call_reply(c.call, TC_OK, tc_buf_slice(&packed));
    }
    tc_buf_deinit(&packed);
}

static void queue_call(struct daemon_health *h, struct rpc_call *call, bool wants_settings) {
    pthread_mutex_lock(&h->lock);
    tc_err err = h->closed                                  ? TC_EUNAVAILABLE
                 : h->call_count == DAEMON_HEALTH_CALLS_MAX ? TC_EBUSY
                                                            : TC_OK;
    if (err == TC_OK) {
        h->calls[h->call_count++] = (struct daemon_health_call){call, wants_settings};
        daemon_wake(h->daemon);
    }
    pthread_mutex_unlock(&h->lock);
    if (err != TC_OK)
        rpc_call_reply(call, err, TC_SLICE_EMPTY);
}

static void on_call(void *user, struct rpc_call *call, struct tc_slice payload) {
    struct daemon_health *h = user;
    struct tc_arena arena = {0};
    const Tercet__Pb__HealthRequest *request =
        proto_arena_unpack(&arena, &tercet__pb__health_request__descriptor, payload);
    if (request == NULL)
        rpc_call_reply(call, TC_EINVAL, TC_SLICE_EMPTY);
    else if (request->events)
        event_exchange_serve(h->events, call, request->events);
    else
        queue_call(h, call, request->settings && rpc_call_role(call) == RPC_ROLE_UNRESTRICTED);
    tc_arena_deinit(&arena);
}

static void sample_cpu(struct daemon_health *h) {
    struct cpu_sample *now = cpu_sample_new();
    pthread_mutex_lock(&h->samples_lock);
    cpu_sample_free(h->older);
    h->older = h->newer;
    h->newer = now;
    pthread_mutex_unlock(&h->samples_lock);
}

static uint64_t run_round(void *user) {
    struct daemon_health *h = user;
    if (h->round_count++ % ROUNDS_PER_SAMPLE == 0) {
        sample_cpu(h);
        event_exchange_refresh(h->exchange);
    }
    event_exchange_run(h->exchange, EXCHANGE_DEADLINE_MS);
    return ROUND_MS;
}

tc_err daemon_health_open(struct daemon_health *h, struct daemon *d, struct rpc *rpc) {
    const struct daemon_periodic_config task = {
        .name = "health", .run = run_round, .user = h, .is_aligned = true};
    *h = (struct daemon_health){.daemon = d, .events = events_new()};
    h->exchange = event_exchange_new(h->events, rpc, &d->options);
    pthread_mutex_init(&h->samples_lock, NULL);
    pthread_mutex_init(&h->lock, NULL);
    d->on_wake = respond_to_calls;
    d->on_wake_user = h;
    events_record(h->events, EVENT_RESTART, d->node, "The daemon started.");
    events_record(h->events, EVENT_VERSION, d->node, "The daemon now runs version %s.",
                  daemon_version());
    return daemon_periodic_start(&task, &h->task);
}

struct rpc_method daemon_health_method(struct daemon_health *h) {
    return (struct rpc_method){RPC_DAEMON_HEALTH, on_call, h};
}

void daemon_health_listen(struct daemon_health *h, struct rpc *rpc) {
    const struct rpc_method method = daemon_health_method(h);
    daemon_health_listen_with(h, rpc, &method, 1);
}

void daemon_health_listen_with(struct daemon_health *h, struct rpc *rpc,
                               const struct rpc_method *methods, size_t count) {
    const struct rpc_server_config config = {
        .listen = h->daemon->common.rpc_listen.items[0], .methods = methods, .method_count = count};
    struct rpc_server *server = NULL;
    if (strcmp(strrchr(config.listen, ':'), ":0") == 0)
        return;
    tc_err err = rpc_server_start(rpc, &config, &server);
    if (err != TC_OK)
        DAEMON_ERROR(h->daemon->log,
                     "cannot listen, so `tercet status` reports this daemon as down: address=%s "
                     "err=%s help=\"correct --rpc-listen\"",
                     config.listen, tc_err_name(err));
}

void daemon_health_close(struct daemon_health *h) {
    pthread_mutex_lock(&h->lock);
    h->closed = true;
    pthread_mutex_unlock(&h->lock);
    for (struct daemon_health_call c; (c = take_call(h)).call != NULL;)
        rpc_call_reply(c.call, TC_EUNAVAILABLE, TC_SLICE_EMPTY);
    if (h->task == NULL)
        return;
    daemon_periodic_stop(h->task);
    h->task = NULL;
    events_record(h->events, EVENT_RESTART, h->daemon->node, "The daemon stopped%s.",
                  h->daemon->stop_signaled ? "" : " because of an error");
    event_exchange_flush(h->exchange, EXCHANGE_DEADLINE_MS);
}

void daemon_health_deinit(struct daemon_health *h) {
    event_exchange_free(h->exchange);
    events_free(h->events);
    cpu_sample_free(h->older);
    cpu_sample_free(h->newer);
}
